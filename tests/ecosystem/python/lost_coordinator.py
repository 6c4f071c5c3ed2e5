#!/usr/bin/env python3
"""Transactional producers of librdkafka add offsets after the coordinator of their group was killed (ADR 54)."""
import threading

from checks import PATIENCE, ask_runner, eventually, run, same
from cluster import NODES, ON_WALRUS, SERVER, admin, create
from confluent_kafka import Consumer, Producer, TopicPartition

NAME = "lost-coordinator"
PRODUCERS = 6  # so some have their transaction coordinator on a node that stays up


def lost_coordinator() -> None:
    create(NAME, PRODUCERS)
    consumer = Consumer({**SERVER, "group.id": NAME})
    group = consumer.consumer_group_metadata()
    producers = [Producer({**SERVER, "transactional.id": f"{NAME}-{number}"}) for number in range(PRODUCERS)]
    committed: set[tuple[int, int]] = set()

    def commit(partition: int, offset: int) -> None:
        producer = producers[partition]
        producer.begin_transaction()
        producer.send_offsets_to_transaction([TopicPartition(NAME, partition, offset)], group, PATIENCE)
        producer.commit_transaction(PATIENCE)
        committed.add((partition, offset))

    for partition, producer in enumerate(producers):
        producer.init_transactions(PATIENCE)
        commit(partition, 1)  # from now on the producer remembers the group's coordinator
    ask_runner(f"kill-node {admin.describe_consumer_groups([NAME])[NAME].result().coordinator.id}")
    if ON_WALRUS:
        eventually("nodes in the metadata", lambda: {len(each.list_topics(NAME, PATIENCE).brokers) for each in producers}, {NODES - 1})
    for partition in range(PRODUCERS):  # in threads, since a stalled call ignores its timeout
        threading.Thread(target=commit, args=[partition, 2], daemon=True).start()
    eventually("transactions that are committed", lambda: len(committed), 2 * PRODUCERS)
    ask_runner("heal")
    offsets = consumer.committed([TopicPartition(NAME, partition) for partition in range(PRODUCERS)], PATIENCE)
    same("committed offsets", [each.offset for each in offsets], [2] * PRODUCERS)
    consumer.close()


run({"lost-coordinator": lost_coordinator})
