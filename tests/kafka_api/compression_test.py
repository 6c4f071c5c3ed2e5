"""A topic's compression.type decides the codec of its batches."""

import json
import random
import signal
import struct
import subprocess
import time
import urllib.request

from confluent_kafka import Producer
from kafka import KafkaProducer

from batches import make_batch
from kafka_versions import VersionsCase
from nodes import Client, until

CODECS = ["uncompressed", "gzip", "snappy", "lz4", "zstd"]  # by their numbers in a batch
MESSAGE_TOO_LARGE = 10
CONTROL_BIT = 0x20


def lines(count):
    chance = random.Random(1)
    return [json.dumps({"n": n, "words": chance.choices(["request", "served", "slowly", "again"], k=12)}) for n in range(count)]


class CompressionCase(VersionsCase):
    def setUp(self):
        super().setUp()
        self.one = self.start("--shards", "2")
        self.port = self.one.kafka_port
        self.wire = self.client(self.port)

    def create(self, topic, codec, **configs):
        self.wire.create(topic, compression_type=codec, **configs)
        until(lambda: self.fetch(topic)["ErrorCode"] == 0, "the topic has a leader")

    def fetch(self, topic, version=12):
        asked = {"Topic": topic, "Partitions": [{"Partition": 0, "FetchOffset": 0, "PartitionMaxBytes": 1 << 24}]}
        return self.wire.ask("Fetch", version, {"Topics": [asked]})["Responses"][0]["Partitions"][0]

    def codecs(self, topic, version=12):
        """The codec of each batch but the markers."""
        data, found = self.fetch(topic, version)["Records"], []
        while data:
            size, attributes = struct.unpack_from(">8xi9xh", data)
            if not attributes & CONTROL_BIT:
                found.append(CODECS[attributes & 7])
            data = data[12 + size:]
        return found

    def produce(self, topic, version=9, **batch):
        records = make_batch({"times": [0]} | batch, int(time.time() * 1000), -1)
        asked = {"Acks": -1, "TimeoutMs": 60000, "TopicData": [{"Name": topic, "PartitionData": [{"Index": 0, "Records": records}]}]}
        answer = self.wire.ask("Produce", version, asked)["Responses"][0]["PartitionResponses"][0]
        return answer["ErrorCode"], answer["BaseOffset"]

    def producer(self, topics, **settings):
        producer = Producer({"bootstrap.servers": f"127.0.0.1:{self.port}", "log_level": 0, **settings})
        for topic in topics:
            producer.list_topics(topic, 60)
        return producer

    def send(self, producer, topics, values):
        for topic in topics:
            for value in values:
                producer.produce(topic, value.encode(), partition=0)
        self.assertEqual(producer.flush(60), 0)

    def values(self, topic):
        command = ["kcat", "-b", f"127.0.0.1:{self.port}", "-C", "-t", topic, "-e", "-q", "-X", "fetch.wait.max.ms=10",
                   "-X", "check.crcs=true"]
        return subprocess.check_output(command, timeout=120, text=True).splitlines()


class AsInKafka(CompressionCase):
    def test_batches_of_every_codec_get_that_of_the_topic_and_stay_in_order(self):
        topics = [*CODECS, "producer"]
        for topic in topics:
            self.create(topic, topic)
        for codec in ["none", *CODECS[1:]]:
            self.send(self.producer(topics, **{"compression.type": codec, "batch.num.messages": 20}), topics, lines(300))
        for topic in topics:
            self.assertEqual(set(self.codecs(topic)), set(CODECS) if topic == "producer" else {topic})
            self.assertEqual(self.values(topic), lines(300) * 5)

    def test_a_higher_level_stores_fewer_bytes(self):
        for codec, levels in {"gzip": (1, 9), "lz4": (9, 17), "zstd": (-5, 15)}.items():
            topics = [f"{codec}{level}" for level in levels]
            for topic, level in zip(topics, levels):
                self.create(topic, codec, **{f"compression_{codec}_level": level})
            self.send(self.producer(topics, **{"linger.ms": 1000, "batch.num.messages": 1000}), topics, lines(1000))
            low, high = (len(self.fetch(topic)["Records"]) for topic in topics)
            self.assertLess(high, 0.9 * low, codec)
            self.assertEqual(self.values(topics[1]), lines(1000))

    def test_a_batch_in_the_topics_codec_keeps_its_level(self):
        self.create("same", "gzip", compression_gzip_level=1)
        self.produce("same", gzip=True, size=50000)
        self.assertEqual(len(self.fetch("same")["Records"]), len(make_batch({"times": [0], "gzip": True, "size": 50000}, 0, -1)))

    def test_the_size_limit_applies_before_and_after(self):
        self.create("grows", "uncompressed", max_message_bytes=2000)
        self.create("shrinks", "gzip", max_message_bytes=2000)
        self.assertEqual(self.produce("grows", gzip=True, size=3000), (MESSAGE_TOO_LARGE, -1))
        self.assertEqual(self.produce("grows", gzip=True, size=1000), (0, 0))
        self.assertEqual(self.produce("shrinks", size=3000), (MESSAGE_TOO_LARGE, -1))

    def test_a_repeated_batch_is_stored_once(self):
        self.create("once", "lz4")
        producer = until(lambda: (got := self.wire.ask("InitProducerId", 0, {"TransactionalId": None}))["ErrorCode"] == 0 and got, "an id")
        answers = [self.produce("once", producer=producer["ProducerId"], sequence=sequence) for sequence in (0, 1, 0, 1)]
        self.assertEqual(answers, [(0, 0), (0, 1)] * 2)
        self.assertEqual(self.codecs("once"), ["lz4"] * 2)

    def test_only_committed_transactions_are_read(self):
        self.create("orders", "zstd")
        producer = self.producer(["orders"], **{"transactional.id": "shop"})
        producer.init_transactions(60)
        for value, end in ("lost", producer.abort_transaction), ("kept", producer.commit_transaction):
            producer.begin_transaction()
            self.send(producer, ["orders"], [value])
            end(60)
        self.assertEqual(until(lambda: self.values("orders"), "the commit is visible"), ["kept"])
        self.assertEqual(self.codecs("orders"), ["zstd"] * 2)

    def test_versions_from_before_zstd_write_and_fetch_a_zstd_topic(self):
        self.create("old", "zstd")
        self.assertEqual(self.produce("old", version=3), (0, 0))
        self.assertEqual([self.codecs("old", version) for version in (4, 9, 10)], [["zstd"]] * 3)


class OnlyInWalrus(CompressionCase):
    def test_records_of_other_protocols_are_compressed_if_they_shrink(self):
        self.cli(self.one, "topic", "create", "t", "compression.type=zstd", "max.message.bytes=10")
        text, long = Client([self.one]), "7" * 1000
        text.ask("PUT t 1")
        text.ask(f"PUT t {long}")
        urllib.request.urlopen(f"http://127.0.0.1:{self.one.admin_port}/v1/topics/t/records", long.encode()).close()
        self.assertEqual(self.codecs("t"), ["uncompressed", "zstd", "zstd"])
        self.assertEqual([text.ask("GET t").decode() for _ in range(3)], ["1", long, long])

    def test_dead_letters_are_compressed(self):
        self.create("dead", "gzip")
        text, long = Client([self.one]), "7" * 1000
        self.cli(self.one, "topic", "create", "jobs")
        text.ask(f"PUT jobs {long}")
        text.ask("QUEUE jobs workers tries=1 dead=dead")
        self.assertEqual(len(text.records("LEASE jobs workers")), 1)
        text.ask("NACK jobs workers 0")
        self.assertEqual(until(lambda: self.codecs("dead"), "the dead letter"), ["gzip"])
        self.assertEqual(self.values("dead"), [long])

    def test_a_cluster_wide_default_compresses(self):
        self.wire.create("t")
        change = {"ResourceType": 4, "ResourceName": "", "Configs": [{"Name": "compression.type", "Value": "snappy"}]}
        until(lambda: self.wire.ask("IncrementalAlterConfigs", 1, {"Resources": [change]})["Responses"][0]["ErrorCode"] == 0, "it is set")
        until(lambda: self.produce("t")[0] == 0 and self.codecs("t")[-1] == "snappy", "the shard compresses")

    def test_a_mirror_copies_the_config_and_the_batches_as_they_are(self):
        source = self.start_mirror(self.one)
        self.cli(source, "topic", "alter", "copied", "compression.type=lz4")
        asked = {"Resources": [{"ResourceType": 2, "ResourceName": "copied", "ConfigurationKeys": ["compression.type"]}]}
        until(lambda: self.wire.ask("DescribeConfigs", 4, asked)["Results"][0]["Configs"][0]["Value"] == "lz4", "the config is copied")
        self.cli(source, "put", "copied", "x" * 1000)
        until(lambda: self.codecs("copied") == ["uncompressed", "lz4"], "both batches are copied")

    def test_a_node_stops_cleanly_while_it_compresses(self):
        self.create("slow", "zstd", compression_zstd_level=19)
        producer, stored, values = self.producer(["slow"], **{"batch.num.messages": 500}), [], lines(20000)
        for value in values:
            producer.produce("slow", value.encode(), on_delivery=lambda error, _: stored.append(not error))
        until(lambda: producer.poll(0.01), "the first batch is written")
        self.one.process.send_signal(signal.SIGTERM)
        self.assertEqual(self.one.process.wait(60), 0)
        producer.purge()
        producer.flush(60)
        self.await_log(self.launch(self.one, "--shards", "2"), "Kafka clients can connect")
        self.assertGreater(sum(stored), 0)
        self.assertEqual(self.values("slow")[:sum(stored)], values[:sum(stored)])

    def test_a_producer_from_before_record_batches_is_named_in_the_log(self):
        self.create("logs", "producer")
        for acks, kafka, version in (1, (0, 10, 1), 2), (0, (0, 9), 1), (1, (0, 8, 2), 0):
            producer = KafkaProducer(bootstrap_servers=f"127.0.0.1:{self.port}", api_version=kafka, acks=acks, client_id="shipper")
            producer.send("logs", b"line")
            self.await_log(self.one, f"(client.id shipper) cannot write: Produce version {version}")
            producer.close(1)
