"""Two clusters, librdkafka, and walrus-cli mirror."""

import json
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition
from node_case import NodeCase
from nodes import until


class MirrorCase(NodeCase):
    def start_both(self, *flags):
        self.source = self.start(*flags, number=11)
        self.target = self.start(*flags)

    def settings(self, node):
        return {"bootstrap.servers": f"127.0.0.1:{node.kafka_port}", "log_level": 0}

    def create(self, topic, partitions=1, **configs):
        self.cli(self.source, "topic", "create", topic, f"partitions={partitions}",
                 *(f"{name.replace('_', '.')}={value}" for name, value in configs.items()))

    def write(self, node, topic, count, word="v", partition=0, **settings):
        producer, errors = Producer(self.settings(node) | settings), []
        producer.list_topics(topic, 60)
        for number in range(count):
            producer.produce(topic, None if number % 7 == 6 else f"{word}{number}" * 20, f"k{number % 10}", partition,
                             headers=[("h", word), ("empty", "")], timestamp=1_700_000_000_000 + number,
                             on_delivery=lambda error, _: error and errors.append(error))
        self.assertEqual(producer.flush(60), 0)
        return errors

    def consumer(self, node, group="unused", **settings):
        consumer = Consumer({**self.settings(node), "group.id": group, "enable.auto.commit": False, "auto.offset.reset": "error",
                             "fetch.wait.max.ms": 20, "check.crcs": True, **settings})
        self.addCleanup(consumer.close)
        return consumer

    def read(self, node, topic, partition=0, level="read_committed"):
        consumer = self.consumer(node, **{"enable.partition.eof": True, "isolation.level": level})
        consumer.list_topics(topic, 60)
        consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING)])
        found = []
        while not (message := consumer.poll(60)).error():
            found.append((message.offset(), message.timestamp(), message.key(), message.value(), message.headers()))
        self.assertEqual(message.error().code(), KafkaError._PARTITION_EOF)
        consumer.unassign()
        return found

    def commit(self, node, group, topic, offset):
        self.consumer(node, group).commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=False)

    def committed(self, node, group, topic):
        return self.consumer(node, group).committed([TopicPartition(topic, 0)], 60)[0].offset

    def mirror(self, *words):
        if words[0] != "status":
            return self.cli(self.target, "mirror", *words)
        done = self.try_cli(self.target, "mirror", *words)
        self.assertEqual((done.returncode in (0, 1), done.stderr), (True, ""))  # 1: it shows a failing mirror
        return done.stdout

    def refusal(self, *words):
        done = self.try_cli(self.target, *words)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        return done.stderr

    def add(self, *flags, refresh_ms=200):
        source = f"127.0.0.1:{self.source.kafka_port}"
        return self.mirror("add", "m", "--source", source, "--topics", ".*", "--refresh-ms", str(refresh_ms), *flags)

    def status(self, topic=None):
        time.sleep(0.1)  # it is polled
        mirror, = json.loads(self.mirror("status", "--json"))["mirrors"]
        return next((each for each in mirror["topics"] if each["name"] == topic), {}) if topic else mirror

    def verify(self, *flags, complete=True):
        done = self.try_cli(self.target, "mirror", "verify", *flags)
        self.assertEqual(done.returncode, 0 if complete else 1, done.stdout + done.stderr)
        return done.stdout

    def range_of(self, node, partition):
        done = self.try_cli(node, "state", partition)
        state = json.loads(done.stdout) if done.returncode == 0 else {}
        return state.get("start_offset"), state.get("total_entries")

    def await_copy(self, *partitions):
        for name in partitions:
            self.assertIsNotNone(self.range_of(self.source, name)[1])
            # The source's end is read each time: a marker is written after its transaction has ended.
            until(lambda: self.range_of(self.target, name)[1] == self.range_of(self.source, name)[1], f"{name} is copied")

    def await_stop(self, topic, reason):
        until(lambda: self.status(topic).get("state") == "stopped", f"{topic} stops")
        self.assertIn(reason, self.status(topic)["problem"])

    def assert_same(self, topic, partition=0):
        self.await_copy(f"{topic}#{partition}" if partition else topic)
        records = self.read(self.source, topic, partition)
        self.assertEqual(self.read(self.target, topic, partition, "read_uncommitted"), records)
        return records

    def restart(self, node, meanwhile=lambda: None, flags=()):
        node.process.kill()
        node.process.wait()
        meanwhile()
        self.await_log(self.launch(node, *flags), "Kafka clients can connect")
