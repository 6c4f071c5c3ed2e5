"""Kafka's LogCompactionTester against $BOOTSTRAP, while each node is killed in turn (../README.md)."""
import os
import pathlib
import re
import subprocess
import tempfile
import time

from checks import JAVA, PATIENCE, ask_runner, eventually
from cluster import CLEAN_SOON, NODES, ON_WALRUS, admin, configure

TOPICS = 3
LOG = pathlib.Path("compaction-tester.log").resolve()


def its_topics() -> list[str]:
    return [name for name in admin.list_topics(timeout=PATIENCE).topics if name.startswith("log-cleaner-test")]


with LOG.open("w") as log, tempfile.TemporaryDirectory() as folder:
    tester = subprocess.Popen([*JAVA, f"-Djava.io.tmpdir={folder}", "org.apache.kafka.tools.LogCompactionTester", "--bootstrap-server",
                               os.environ["BOOTSTRAP"], "--topics", str(TOPICS), "--messages", "100000", "--duplicates", "10",
                               "--percent-deletes", "10", "--compression-type", "lz4", "--sleep", "45"],
                              stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    eventually("the tester's topics", lambda: len(its_topics()), TOPICS)
    for topic in its_topics():
        configure(topic, CLEAN_SOON)
    for node in range(1, NODES + 1):
        time.sleep(1)  # spreads the kills over writing and cleaning
        ask_runner(f"kill-node {node}")
        time.sleep(2)
        ask_runner("heal")
    assert tester.wait() == 0 and "Data verification is completed" in LOG.read_text(), f"the tester has failed: {LOG}"
summary = re.search(r"\d+ rows of data produced.*\(([\d.]+)% reduction\)", LOG.read_text())
assert summary and (float(summary[1]) >= 89 or not ON_WALRUS), f"too little was cleaned: {LOG}"  # Kafka does not clean its open segment
print("ok", summary[0])
