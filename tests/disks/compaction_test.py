"""Compacted topics on real nodes: every way to read them, the pause, and kills while they are cleaned."""

import itertools
import json
import os
import random
import signal
import struct
import subprocess
import time
import urllib.request

from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition
from kafka.protocol.producer import AddPartitionsToTxnRequest, EndTxnRequest, InitProducerIdRequest, ProduceRequest
from kafka.record.default_records import DefaultRecordBatchBuilder

from node_case import NodeCase
from nodes import Client, until

QUICKLY = "cleanup.policy=compact max.compaction.lag.ms=200"


def encoded(key, value):
    body = struct.pack("<BI", 2 if value is not None else 10, len(key)) + key.encode() + (value or "").encode()
    return struct.pack("<I", len(body)) + body


def put(client, records, options=""):
    return int(client.ask(f"MPUT t {len(records)}{options}\n", b"".join(encoded(*each) for each in records)))


def offsets_in(reply, leased=False):
    body, at, offsets = reply.partition(b"\n")[2], 0, []
    while at < len(body):
        at += 4 if leased else 0
        size, _, offset = struct.unpack_from("<IBQ", body, at)
        offsets.append(offset)
        at += 4 + size
    return offsets


def compaction(client):
    return json.loads(client.ask("DESCRIBE t"))["compaction"]


def http(node, path):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}{path}") as response:
        return response.read().decode()


def metric(node, name):
    return next(float(line.split()[1]) for line in http(node, "/metrics").splitlines() if line.startswith(f"walrus_{name} "))


def kcat(node, *words, stdin=""):
    return subprocess.run(["kcat", "-b", f"127.0.0.1:{node.kafka_port}", "-t", "t", *words],
                          input=stdin, text=True, capture_output=True, check=True, timeout=90).stdout


def consume(node, start="beginning", *flags):
    return kcat(node, "-C", "-e", "-Z", "-o", str(start), "-X", "check.crcs=true", "-X", "fetch.wait.max.ms=10", *flags,
                "-f", "%o %k %s\n").splitlines()


def table_of(log):
    newest = {key: (offset, key, value) for offset, (key, value) in enumerate(log)}
    return [f"{offset} {key} {value or 'NULL'}" for offset, key, value in sorted(newest.values()) if value or offset == len(log) - 1]


class CompactionTest(NodeCase):
    def read_until_end_offset(self, node):
        """As Quix Streams restores its state."""
        consumer = Consumer({"bootstrap.servers": f"127.0.0.1:{node.kafka_port}", "group.id": "unused", "enable.auto.commit": False})
        self.addCleanup(consumer.close)
        partition = TopicPartition("t", 0, OFFSET_BEGINNING)
        end = consumer.get_watermark_offsets(partition, 60)[1]
        consumer.assign([partition])
        until(lambda: consumer.poll(0.1) is None and consumer.position([partition])[0].offset == end, "the position is the end offset")

    def test_the_last_tombstone_stays_until_a_record_follows(self):
        node = self.start()
        client = Client([node])
        client.ask(f"REGISTER t {QUICKLY} delete.retention.ms=0")
        put(client, [("a", "1"), ("b", "1"), ("a", None), ("b", None)])
        until(lambda: consume(node) == ["3 b NULL"], "the other tombstone has expired")
        self.read_until_end_offset(node)
        put(client, [("c", "1")])
        until(lambda: consume(node) == ["4 c 1"], "the tombstone is gone")

    def test_every_reader_gets_the_newest_records_from_every_offset(self):
        node = self.start()
        client = Client([node])
        self.cli(node, "topic", "create", "t", *QUICKLY.split(), "delete.retention.ms=0")
        log = []
        for number, codec in enumerate(["none", "gzip", "snappy", "lz4", "zstd"]):
            records = [(key, f"{len(log) + i}" + "x" * 200) for i, key in enumerate(["hot", codec, "hot", "gone"])]
            kcat(node, "-P", "-K:", "-z", codec, "-X", f"enable.idempotence={number % 2}",
                 stdin="".join(f"{k}:{v}\n" for k, v in records))
            log += records
        log += [("gone", None), ("last", "v")]
        put(client, log[-2:])
        table = table_of(log)
        kept = [int(line.split()[0]) for line in table]
        until(lambda: consume(node) == table, "the topic is clean, and its tombstone is gone")

        for start in range(len(log) + 1):
            rest = [offset for offset in kept if offset >= start]
            self.assertEqual(consume(node, start), table[len(kept) - len(rest):])
            self.assertEqual(offsets_in(client.ask(f"FETCH t {start} max=1")), rest[:1])
            self.assertEqual(offsets_in(client.ask(f"FETCH t {start} max=4 gaps=1")), rest[:4])
            self.assertEqual([each["offset"] for each in json.loads(http(node, f"/v1/topics/t/records?from={start}"))["records"]], rest)
        self.assertEqual(consume(node, "s@1"), table)
        self.assertEqual(offsets_in(client.ask("FETCH t @1 max=1")), kept[:1])
        values = [log[offset][1] for offset in kept]
        self.assertEqual([client.once("GET t").decode() for _ in range(len(kept) + 1)], [f"OK {value}" for value in values] + ["EMPTY"])
        self.assertEqual(self.cli(node, "consume", "t", "--group", "cli").split(), values)
        self.assertEqual(self.cli(node, "tail", "t", "--from", "earliest").split(), values)
        for verb in ("READ", "LEASE"):
            replies = iter(lambda: offsets_in(client.ask(f"{verb} t {verb} max=100"), verb == "LEASE"), [])
            self.assertEqual(list(itertools.chain(*replies)), kept)
        for offset in kept:
            client.ask(f"ACK t LEASE {offset}")
        self.assertEqual({group["lag"] for group in json.loads(client.ask("CURSORS t"))}, {0})

        for text in (client.ask("STATE t"), client.ask("DESCRIBE t"), http(node, "/v1/topics/t/segments")):
            cleaned, last = json.loads(text)["segments"]
            self.assertEqual((cleaned["base_offset"], cleaned["segment_id"] + 1), (0, last["segment_id"]))
            self.assertTrue(list(self.folder.glob(f"node_1/topics/*/{cleaned['cleaned_id']}.log")))
        self.assertIn("cleaned", self.cli(node, "topic", "describe", "t", "--segments"))
        until(lambda: metric(node, "cleaner_removed_records_total") == len(log) - len(kept), "the removed records are counted")
        client.ask("PUT t without a key")
        node.process.kill()
        node.process.wait()
        self.cli(node, "inspect", self.folder)
        self.assertEqual([json.loads(line)["offset"] for line in self.cli(node, "export", self.folder).splitlines()], kept + [len(log)])

    def test_only_committed_records_replace_others_and_an_open_transaction_holds_cleaning_back(self):
        node = self.start()
        client, port, sequences = Client([node]), self.kafka(node), itertools.count()
        client.ask("REGISTER t segment_entries=1")
        told = until(lambda: (answer := port.call(InitProducerIdRequest[0]("x", 600_000))).error_code == 0 and answer, "an id")
        me = "x", told.producer_id, told.producer_epoch

        def write(value):
            port.call(AddPartitionsToTxnRequest[0](*me, [("t", [0])]))
            builder = DefaultRecordBatchBuilder(2, 0, True, *me[1:], next(sequences), 1 << 20)
            builder.append(0, int(time.time() * 1000), b"k", value.encode(), [])
            port.send(ProduceRequest[7]("x", -1, 60_000, [("t", [(0, bytes(builder.build()))])]))
            error, offset = port.end_produce()
            self.assertEqual(error, 0)
            return f"{offset} k {value}"

        def end(commit):
            self.assertEqual(port.call(EndTxnRequest[0](*me, commit)).error_code, 0)

        def stored():
            return consume(node, "beginning", "-X", "isolation.level=read_uncommitted")

        put(client, [("k", "plain")])
        committed = write("committed")
        end(True)
        write("aborted")
        end(False)
        unfinished = write("unfinished")
        client.ask(f"ALTER t {QUICKLY}")
        until(lambda: compaction(client)["clean_offset"], "a pass is complete")
        self.assertEqual(consume(node), [committed])
        self.assertIn(unfinished, stored())
        end(False)
        until(lambda: stored() == [committed], "the aborted records are gone")
        self.read_until_end_offset(node)
        last = write("last")
        end(True)
        until(lambda: stored() == [last], "the next transaction of the producer has replaced the record")
        self.read_until_end_offset(node)

    def test_the_pause_holds_until_the_settings_are_reloaded(self):
        settings = self.folder / "walrus.toml"
        settings.write_text("pause-cleaner = true\n")
        node = self.start("--config", settings)
        client = Client([node])
        client.ask("REGISTER t segment_entries=2")
        put(client, [("k", "old"), ("k", "new")])
        for wrong, cause in [("cleanup.policy=compakt", b"none of compact, delete"), ("cleanup.polcy=compact", b"did you mean")]:
            self.assertIn(cause, client.once(f"ALTER t {wrong}"))
        client.ask("ALTER t cleanup.policy=compact")
        # The controller plans retention and cleaning in the same step.
        client.ask("REGISTER clock segment_entries=1 retention_ms=1000")
        client.ask("PUT clock tick")
        until(lambda: json.loads(client.ask("DESCRIBE clock"))["start_offset"], "the controller has planned")
        self.assertEqual(consume(node), ["0 k old", "1 k new"])
        self.assertEqual((compaction(client)["failed_passes"], metric(node, "cleaner_paused")), (0, 1))
        settings.write_text("")
        node.process.send_signal(signal.SIGHUP)
        until(lambda: consume(node) == ["1 k new"], "the topic is cleaned")
        client.ask("ALTER t cleanup.policy=")
        self.assertNotIn("compaction", json.loads(client.ask("DESCRIBE t")))

    def test_killed_cleaners_lose_nothing_and_leave_equal_replicas(self):
        print("seed", seed := int(os.environ.get("SEED", time.time_ns())))
        chance = random.Random(seed)
        nodes = self.start_cluster(3)
        client = Client(nodes)
        client.ask(f"REGISTER t {QUICKLY} delete.retention.ms=0")
        producer, log = client.ask("PRODUCER p").decode(), []

        def write_and_find_cleaner():
            records = [(f"k{chance.randrange(500)}", chance.choice([None, f"v{len(log)}", f"w{len(log)}"])) for _ in range(100)]
            self.assertEqual(put(client, records, f" producer={producer}:{len(log)}"), len(log))
            log.extend(records)
            state = compaction(client)
            return state["clean_offset"] > clean and state["cleaner_node"]

        for _ in range(3):
            clean = compaction(client)["clean_offset"]
            victim = nodes[until(write_and_find_cleaner, "one pass is complete, and the next is in flight") - 1]
            victim.process.kill()
            victim.process.wait()
            self.launch(victim, first=nodes[0]).wait_until_ready()
        until(lambda: consume(nodes[0]) == table_of(log), "the topic is clean")

        def replicas_are_equal():
            try:
                files = [{path.name: path.read_bytes() for path in self.folder.glob(f"node_{node.number}/topics/*/*.log")}
                         for node in nodes]
            except FileNotFoundError:
                return False
            return len(files[0]) == 1 and files[0] == files[1] == files[2]
        until(replicas_are_equal, "each node has the one cleaned segment, and nothing else")
