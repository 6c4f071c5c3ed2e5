"""Kafka's verifiable clients, each in a JVM of its own."""
import json
import pathlib
import subprocess

from kafka_tools import BOOTSTRAP, java

PATIENCE = 120


class Program:
    """Its events go to NAME.jsonl, its warnings to NAME.log."""

    def __init__(self, name, main, topic, *arguments):
        self.name = name
        with open(f"{name}.jsonl", "w") as output, open(f"{name}.log", "w") as log:
            self.process = subprocess.Popen(java(f"org.apache.kafka.tools.{main}", "--bootstrap-server", BOOTSTRAP, "--topic", topic,
                                                 *arguments), stdin=subprocess.DEVNULL, stdout=output, stderr=log)

    def events(self):
        whole_lines = pathlib.Path(f"{self.name}.jsonl").read_text().split("\n")[:-1]
        return [json.loads(line) | {"client": self.name} for line in whole_lines if line.startswith("{")]

    def partitions(self):
        owned = set()
        for event in self.events():
            if event["name"] in ("partitions_assigned", "partitions_revoked"):
                changed = {each["partition"] for each in event["partitions"]}
                owned = owned | changed if event["name"] == "partitions_assigned" else owned - changed
        return owned

    def stop(self):
        assert self.process.poll() is None, f"{self.name} has ended by itself: {pathlib.Path(f'{self.name}.log').resolve()}"
        self.process.terminate()
        self.process.wait(PATIENCE)


def start_producer(topic):
    # The tool's own default is not to send again. With few keys, all partitions get records all the time.
    pathlib.Path("producer.properties").write_text("enable.idempotence=true\nretries=2147483647\n")
    return Program("producer", "VerifiableProducer", topic, "--throughput", 100, "--acks", -1, "--repeating-keys", 20,
                   "--command-config", "producer.properties")
