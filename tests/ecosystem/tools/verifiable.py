"""Kafka's VerifiableProducer and two VerifiableConsumers against $BOOTSTRAP, while nodes are killed (../README.md)."""
import os
import pathlib
import re
import sys

import history
from kafka_tools import ON_WALRUS, ask_runner, eventually, tool
from programs import PATIENCE, Program, start_producer

PROTOCOL = os.environ["VARIANT"]
NAME = f"verifiable-{PROTOCOL}"  # of the topic and of the group
PARTITIONS = 3


def start_consumer(number):
    return Program(f"consumer-{number}", "VerifiableConsumer", NAME, "--group-id", NAME, "--group-protocol", PROTOCOL, "--verbose")


def committed(consumers):
    """For each partition, the highest commit that was confirmed."""
    offsets = [each for consumer in consumers for event in history.named(consumer.events(), "offsets_committed") if event["success"]
               for each in event["offsets"]]
    return [max((each["offset"] for each in offsets if each["partition"] == partition), default=0) for partition in range(PARTITIONS)]


def acknowledged(producer):
    """For each partition, the offset behind its last acknowledged record."""
    sent = history.named(producer.events(), "producer_send_success")
    return [max((each["offset"] + 1 for each in sent if each["partition"] == partition), default=0) for partition in range(PARTITIONS)]


def wait_for_commits(consumers, offsets):
    eventually(lambda: [min(pair) for pair in zip(committed(consumers), offsets)], offsets, PATIENCE)


def coordinator():
    return re.search(r"127\.0\.0\.1:\d+\s+\((\d+)\)", tool(f"kafka-consumer-groups --describe --group {NAME} --state"))[1]


def leader(partition):
    return re.search(rf"Partition: {partition}\s+Leader: (\d+)", tool(f"kafka-topics --describe --topic {NAME}"))[1]


def make_history():
    def goes_on():
        """Both consumers have partitions, and new records of every partition are written, consumed and committed."""
        eventually(lambda: [bool(consumer.partitions()) for consumer in consumers[-2:]], [True, True], PATIENCE)
        wait_for_commits(consumers, [offset + 30 for offset in acknowledged(producer)])

    def kill(node, replace_consumer=False):
        if replace_consumer:  # the next one must find what this one has committed
            consumers[-2].stop()
        ask_runner(f"kill-node {node}")
        if replace_consumer:
            consumers.append(start_consumer(len(consumers)))
        goes_on()
        ask_runner("heal")
        goes_on()

    tool(f"kafka-topics --create --topic {NAME} --partitions {PARTITIONS}")
    producer, consumers = start_producer(NAME), [start_consumer(0), start_consumer(1)]
    goes_on()
    revocations = [history.named(consumer.events(), "partitions_revoked") for consumer in consumers]
    kill(coordinator())
    if ON_WALRUS:  # Kafka's one node may take longer than a session to return
        assert revocations == [history.named(consumer.events(), "partitions_revoked") for consumer in consumers], "a member was stopped"
    for partition in range(PARTITIONS if ON_WALRUS else 0):  # Kafka's one node is both coordinator and leader
        kill(leader(partition))
    kill(coordinator(), replace_consumer=True)
    producer.stop()
    wait_for_commits(consumers, acknowledged(producer))
    for consumer in consumers[-2:]:
        consumer.stop()
    return [event for program in (producer, *consumers) for event in program.events()]


def main():
    history.self_test()
    events = make_history()
    counted = ("producer_send_success", "producer_send_error", "record_data", "offsets_committed", "partitions_assigned")
    print(", ".join(f"{len(history.named(events, name))} {name}" for name in counted))
    faults = {rule.__name__: list(rule(events)) for rule in history.RULES}
    faults["failed_sends"] = history.named(events, "producer_send_error")
    for name, found in faults.items():
        print(f"FAILED {len(found)} {name}, the first: {found[0]}" if found else f"ok no {name}")
    if any(faults.values()):
        sys.exit(f"the events: {pathlib.Path.cwd()}/*.jsonl")


main()
