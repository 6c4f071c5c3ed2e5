"""The values of /metrics, its bound of series, /readyz and `walrus-cli top`, on real nodes."""

import json
import re
import subprocess
import time

from kafka.protocol.consumer import OffsetCommitRequest
from kafka.record.default_records import DefaultRecordBatchBuilder
from kafka_port import LATEST, batch
from node_case import NodeCase
from nodes import Client, Trouble, until
from scraping import Scrape, get, needs_prometheus

HOUR = 3600


def records_aged(*seconds):
    builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1 << 20)
    for offset, age in enumerate(seconds):
        builder.append(offset, int((time.time() - age) * 1000), None, b"value", [])
    return bytes(builder.build())


class SeriesCase(NodeCase):
    def expect(self, nodes, wanted, name, **labels):
        """Waits until the sum over the nodes is `wanted`. Returns that scrape."""
        seen = []

        def holds():
            seen[:] = [Scrape(*nodes)]
            return seen[0].values(name, **labels) and seen[0].sum(name, **labels) == wanted
        try:
            until(holds, name)
        except Trouble:
            self.fail(f"{name} {labels} is not {wanted}: {seen and seen[0].values(name, **labels)}")
        return seen[0]

    def produce(self, kafka, topic, records, partition=0):
        kafka.offset(topic, LATEST)  # waits until the connection's shard knows the topic
        self.assertEqual(kafka.produce(topic, records, partition=partition)[0], 0)

    def commit(self, kafka, group, topic, offset):
        request = OffsetCommitRequest[2](group, -1, "", -1, [(topic, [(0, offset, "")])])
        until(lambda: kafka.call(request).topics[0].partitions[0].error_code == 0, f"a commit of {group}")


class Counters(SeriesCase):
    def test_counters_end_in_total_and_keep_their_first_names_beside(self):
        node = self.start()
        self.expect([node], 1, "raft_is_leader")
        text = get(node.admin_port, "/metrics")[1]
        self.assertRegex(text, r"# TYPE walrus_raft_term gauge\nwalrus_raft_term [1-9]\d*\n")
        self.assertIn("# TYPE walrus_damage_healed_total counter\nwalrus_damage_healed_total 0\n", text)
        self.assertIn("# TYPE walrus_damage_healed untyped\nwalrus_damage_healed 0\n", text)
        counters = re.findall(r"^# TYPE (\w+) counter$", text, re.MULTILINE)
        self.assertTrue(counters)
        self.assertEqual([name for name in counters if not name.endswith("_total")], [])

    def test_records_and_requests_are_counted_by_protocol_and_topic(self):
        node = self.start()
        client, kafka = Client([node]), self.kafka(node)
        client.ask("REGISTER logs")
        client.ask("REGISTER other partitions=2")
        for number in range(7):
            client.ask(f"PUT logs {number:0100}")
        self.assertEqual(len(client.records("FETCH logs 2")), 5)
        self.produce(kafka, "other", batch([b"v"] * 4), partition=1)
        self.assertEqual(get(node.admin_port, "/v1/topics/logs/records", b"hello")[0] // 100, 2)
        self.assertTrue(client.once("STATE missing").startswith(b"ERR"))

        scrape = self.expect([node], 1, "request_errors_total", protocol="text", code="topic_not_found", fault="client")
        for protocol, records, requests in ("text", 7, 7), ("kafka", 4, 1), ("http", 1, 1):
            self.expect([node], records, "records_total", protocol=protocol, direction="in")
            self.expect([node], requests, "request_duration_seconds_count", protocol=protocol, op="write")
            scrape = self.expect([node], requests, "request_duration_seconds_bucket", protocol=protocol, op="write", le="+Inf")
        self.assertEqual(scrape.sum("records_total", direction="out"), 5)
        self.assertEqual(scrape.sum("topic_records_total", topic="logs", direction="in"), 8)
        self.assertEqual(scrape.sum("topic_records_total", topic="other", direction="in"), 4)
        self.assertTrue(700 <= scrape.sum("record_bytes_total", protocol="text", direction="in") < 1400)
        self.assertEqual(scrape.sum("topic_bytes_total"), scrape.sum("record_bytes_total"))
        self.assertGreater(scrape.sum("topic_size_bytes", topic="logs"), 700)
        self.assertGreater(scrape.sum("wal_sync_duration_seconds_count"), 0)
        self.assertEqual(scrape.sum("partitions_led"), 3)

    def test_a_forwarded_record_counts_once_on_the_node_that_was_asked(self):
        nodes = self.start_cluster(3)
        Client(nodes).ask("REGISTER logs")
        for node in nodes:
            client = Client([node])
            for _ in range(node.number):
                client.ask("PUT logs x")
        for node in nodes:
            self.expect([node], node.number, "topic_records_total", topic="logs", direction="in")
        Client(nodes).ask("SEEK logs readers 1")
        self.expect(nodes, 5, "group_lag_records", topic="logs", group="readers")


class Lag(SeriesCase):
    def test_is_the_count_of_unread_records_and_the_age_of_the_first(self):
        node = self.start()
        client, kafka = Client([node]), self.kafka(node)
        client.ask("REGISTER logs")
        self.produce(kafka, "logs", records_aged(9 * HOUR, 5 * HOUR, 2 * HOUR))
        for offset, hours in (0, 9), (2, 2), (1, 5), (3, 0):
            client.ask(f"SEEK logs text-readers {offset}")
            self.commit(kafka, "kafka-readers", "logs", offset)
            for kind, group in ("cursor", "text-readers"), ("kafka", "kafka-readers"):
                self.expect([node], 3 - offset, "group_lag_records", topic="logs", group=group, kind=kind)
                until(lambda: Scrape(node).sum("group_lag_seconds", group=group) // HOUR == hours, f"{group} is {hours} h behind")
        self.assertEqual(Scrape(node).values("group_lag_seconds"), [0, 0])
        client.ask("FORGET logs text-readers")
        until(lambda: "text-readers" not in Scrape(node).labels("group_lag_records", "group"), "the series goes with its group")

    def test_a_work_queue_counts_leased_failed_and_dead_records(self):
        node = self.start()
        client = Client([node])
        client.ask("REGISTER jobs")
        for number in range(6):
            client.ask(f"PUT jobs {number}")
        client.ask("QUEUE jobs mail visible=3600000 tries=2")
        self.assertEqual(len(client.records("LEASE jobs mail max=5")), 5)
        client.ask("NACK jobs mail 0")
        self.assertEqual(client.records("LEASE jobs mail wait=10000"), [(0, 0)])
        client.ask("NACK jobs mail 0")
        client.ask("NACK jobs mail 1 delay=3600000")
        client.ask("ACK jobs mail 3")
        for name, wanted in (("queue_dead_total", 1), ("queue_dropped_total", 1), ("queue_dead_waiting", 0), ("queue_failed", 1),
                             ("queue_leased", 2), ("group_lag_records", 4)):
            self.expect([node], wanted, name, topic="jobs", group="mail")


class Bounds(SeriesCase):
    def test_topics_beyond_the_setting_add_up_under_the_empty_name(self):
        node = self.start("--metrics-topics", "3")
        client = Client([node])
        for number in range(10):
            client.ask(f"REGISTER t{number}")
            client.ask(f"PUT t{number} x")
        scrape = self.expect([node], 10, "topic_records_total", direction="in")
        self.assertEqual(scrape.sum("topic_records_total", topic="", direction="in"), 7)
        self.assertEqual(scrape.sum("stats_omitted", kind="topic"), 7)
        for name in "topic_records_total", "topic_bytes_total", "topic_size_bytes":
            self.assertEqual(len(scrape.labels(name, "topic") - {""}), 3, name)

    def test_a_crowd_stays_below_the_bound_and_hides_no_lag(self):
        node = self.start("--fsync", "never")
        Client([node]).ask("REGISTER old")
        self.produce(self.kafka(node), "old", records_aged(HOUR))
        requests = [f"REGISTER t{n}\nPUT t{n} x\nSEEK t{n} readers 0\nQUEUE t{n} workers\n" for n in range(520)]
        self.cli(node, stdin="".join(requests) + "SEEK old worst 0\n")
        self.expect([node], 41, "stats_omitted", kind="group")
        until(lambda: Scrape(node).sum("group_lag_seconds", group="worst") >= HOUR, "the worst group has a series")
        scrape = Scrape(node)
        self.assertEqual(scrape.sum("stats_omitted", kind="queue"), 320)
        self.assertEqual(scrape.sum("stats_omitted", kind="topic"), 21)
        self.assertEqual(len(scrape.values("group_lag_seconds")), 1000)
        self.assertLess(len(scrape.samples), 6100)


class Format(SeriesCase):
    @needs_prometheus
    def test_promtool_accepts_the_page_whatever_the_names_are(self):
        node = self.start()
        client = Client([node])
        topic = 'a"b\\n{ü}'
        client.ask(f"REGISTER {topic}")
        client.ask(f"PUT {topic} x")
        client.ask(f"QUEUE {topic} workers")
        client.ask("REGISTER logs")
        self.commit(self.kafka(node), 'x"} 1\n\x1b[2J\\', "logs", 0)
        self.expect([node], 0, "group_lag_records", kind="kafka")
        done = subprocess.run(["promtool", "check", "metrics"], input=get(node.admin_port, "/metrics")[1], text=True, capture_output=True)
        self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""))


class Readiness(NodeCase):
    def test_a_node_is_ready_once_its_cluster_has_formed(self):
        nodes = [self.node(number) for number in (1, 2, 3)]
        join = [word for node in nodes for word in ("--join", f"127.0.0.1:{node.raft_port}")]
        self.launch(nodes[0], *join)
        self.assertEqual(until(lambda: get(nodes[0].admin_port, "/readyz")[0], "the admin port answers"), 503)
        self.assertEqual(Scrape(nodes[0]).values("raft_has_leader"), [0])
        for node in nodes[1:]:
            self.launch(node, *join)
        until(lambda: all(get(node.admin_port, "/readyz")[0] == 200 for node in nodes), "all are ready")
        Client(nodes).ask("REGISTER logs")

    def test_a_restarted_node_has_all_its_replicas_once_it_says_so(self):
        nodes = self.start_cluster(3)
        client = Client(nodes[:1])
        nodes[2].process.terminate()
        nodes[2].process.wait()
        client.ask("REGISTER logs")
        client.ask("PUT logs missed")
        self.launch(nodes[2])
        until(lambda: get(nodes[2].admin_port, "/readyz?replicas")[0] == 200, "it has caught up")
        segments = json.loads(client.ask("STATE logs"))["segments"]
        self.assertEqual({len(segment["replicas"]) for segment in segments}, {3})


class Top(NodeCase):
    def test_shows_traffic_lag_and_a_dead_node(self):
        nodes = self.start_cluster(3)
        client = Client(nodes[:1])
        client.ask("REGISTER logs")
        client.ask("SEEK logs readers 0")
        frame = until(lambda: [client.ask("PUT logs x")] and "\nlogs " in (shown := self.cli(nodes[1], "top")) and shown, "a rate")
        self.assertRegex(frame, r"\nreaders +logs +cursor +[1-9]")
        self.assertRegex(frame, r"p50 [\d.]+ m?s")
        self.assertEqual(len(json.loads(self.cli(nodes[1], "top", "--json"))["nodes"]), 3)
        nodes[2].process.kill()
        until(lambda: "Node 3 is down." in self.try_cli(nodes[0], "top").stdout, "the finding")
