"""count_quix.py TOPIC GUARANTEE: prints how often each word of the topic has come. "-word" forgets the word."""
import os
import sys

from quixstreams import Application

topic, guarantee = sys.argv[1:]
app = Application(broker_address=os.environ["BOOTSTRAP"], consumer_group=topic, auto_offset_reset="earliest",
                  processing_guarantee=guarantee, commit_every=1, loglevel="WARNING")


def count(word, state):
    if word.startswith("-"):
        state.delete(word[1:])
    else:
        state.set(word, state.get(word, 0) + 1)
    print("counted", word, state.get(word, 0), flush=True)


app.dataframe(app.topic(topic, value_deserializer="json")).update(count, stateful=True)
app.run()
