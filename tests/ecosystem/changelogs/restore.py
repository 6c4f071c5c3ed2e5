"""Quix Streams or Faust ($CLIENT) restores its state from a cleaned changelog that ends with a marker, or with a tombstone."""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

from checks import PATIENCE, ask_runner, eventually, run, same
from cluster import CLEAN_SOON, ON_WALRUS, SERVER, admin, configure, create, read_to_end
from confluent_kafka import Consumer, Producer, TopicPartition

CLIENT = os.environ["CLIENT"]


def count(topic, guarantee, words, expected):
    """Runs the application without local state, until it has counted these words and committed them."""
    producer, partition = Producer(SERVER), TopicPartition(topic, 0)
    for word in words:
        producer.produce(topic, json.dumps(word), key='"words"')
    same("records without an answer", producer.flush(PATIENCE), 0)
    group = Consumer({**SERVER, "group.id": topic})
    with tempfile.TemporaryDirectory() as folder, open(output := pathlib.Path(folder, "output"), "w") as file:
        program = subprocess.Popen([sys.executable, pathlib.Path(f"count_{CLIENT}.py").resolve(), topic, guarantee],
                                   cwd=folder, stdin=subprocess.DEVNULL, stdout=file)
        try:
            eventually("counts", lambda: list(map(int, re.findall(r"counted \S+ (\d+)", output.read_text()))), expected)
            eventually("the committed offset", lambda: group.committed([partition], PATIENCE)[0].offset, len(read_to_end(topic)))
            program.terminate()
            program.wait(PATIENCE)
        finally:
            program.kill()
            group.close()


def changelog_of(topic):
    [name] = [name for name in admin.list_topics(timeout=PATIENCE).topics if topic in name and "changelog" in name]
    return name


def await_cleaning(changelog, records):
    if ON_WALRUS:
        eventually("whether the changelog is cleaned", lambda: len(read_to_end(changelog)) <= records, True)
    else:
        time.sleep(10)  # Kafka leaves its active segment alone, so there is nothing to wait for


def last_marker():
    create(topic := f"{CLIENT}-marker", 1)
    count(topic, "exactly-once", ["a", "a", "b"], [1, 2, 1])
    ask_runner(f"kill-leader {(changelog := changelog_of(topic))}")
    ask_runner("heal")
    await_cleaning(changelog, 2)
    count(topic, "exactly-once", ["a", "b"], [3, 2])


def last_tombstone():
    create(topic := f"{CLIENT}-tombstone", 1)
    count(topic, "at-least-once", ["a", "b", "c", "-b", "-c"], [1, 1, 1, 0, 0])
    configure(changelog := changelog_of(topic), CLEAN_SOON | {"delete.retention.ms": "1000"})
    await_cleaning(changelog, 2)
    count(topic, "at-least-once", ["a", "b", "c"], [2, 1, 1])


# With transactions, Faust takes the changelog's end from a fetch that may not have happened yet, and then restores nothing. That also
# happens with Apache Kafka.
run({"last-tombstone": last_tombstone} | ({"last-marker": last_marker} if CLIENT == "quix" else {}))
