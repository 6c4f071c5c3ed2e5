"""count_faust.py TOPIC GUARANTEE: as count_quix.py."""
import os
import sys

import faust

topic, guarantee = sys.argv[1:]
app = faust.App(topic, broker=[f"kafka://{each}" for each in os.environ["BOOTSTRAP"].split(",")], topic_partitions=1,
                topic_replication_factor=len(os.environ["BOOTSTRAP"].split(",")), processing_guarantee=guarantee.replace("-", "_"),
                broker_commit_interval=0.2)
counts = app.Table("counts", default=int)


@app.agent(app.topic(topic))
async def count(words):
    async for word in words:
        if word.startswith("-"):
            del counts[word[1:]]
        else:
            counts[word] += 1
        print("counted", word, counts[word], file=sys.__stdout__, flush=True)  # Faust logs what goes to sys.stdout


sys.argv[1:] = ["--quiet", "worker", "--without-web"]
app.main()
