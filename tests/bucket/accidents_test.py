"""The ways out of accidents, as docs/operating/bucket-failures.md gives them."""

import json
import re
import shutil

import confluent_kafka

from bucket_case import OFTEN, SHORT, DirectoryCase, http, kcat, put, slowly
from nodes import Client
from servers import MemoryS3, Server


class Accidents(DirectoryCase):
    def problems(self, node):
        status = json.loads(self.try_cli(node, "status", "--json").stdout)
        self.assertEqual(status["well"], not status["problems"])
        return " ".join(status["problems"])

    def test_nothing_is_well_without_a_recovery_point(self):
        store = MemoryS3()
        server = self.enterContext(Server(lambda request: store(request) if "/checkpoints/" not in request.path else (500, b"")))
        node = self.start("--bucket", "s3://backup", *OFTEN, *self.s3_flags(server))
        slowly(lambda: self.backup(node), "the node has a bucket")
        self.assertIn("no complete checkpoint yet", self.problems(node))
        slowly(lambda: "no complete checkpoint yet" in str(json.loads(http(node, "/v1/cluster"))["findings"]), "the console says so")
        server.respond = store
        self.cli(node, "status", "--wait", "60")

    def test_the_bucket_is_lost_with_evicted_records(self):
        node = self.start("--bucket", self.bucket, *OFTEN)
        self.tiered(node, "clicks")
        self.cli(node, "topic", "create", "orders")
        put(node, "orders", range(5))
        self.stop(node)
        shutil.rmtree(self.bucket)
        self.bucket.mkdir()

        self.again(node, "--bucket", self.bucket, *OFTEN)
        self.await_error(node, f"such as --bucket {self.bucket}/2")
        (new := self.bucket / "2").mkdir()
        self.again(node, "--bucket", new, *OFTEN)
        self.await_error(node, "topic clicks segment 0: neither a node nor the bucket")
        missing = self.try_cli(node, "bucket", "checkpoint").stderr
        start = re.search(r"topic clicks partition 0 from offset 0 and before offset (\d+)", missing)[1]
        self.cli(node, "topic", "trim", "clicks", start)
        self.cli(node, "bucket", "checkpoint")
        self.cli(node, "status", "--wait", "60")
        self.lose(node)
        self.again(node, "--restore-from", new, "--drill")
        self.assertEqual(Client([node]).values("orders"), list(range(5)))
        self.assertEqual(Client([node]).values("clicks", int(start)), list(range(int(start), 70)))

    def test_another_server_has_a_bucket_of_the_same_name(self):
        old, new = (self.s3_flags(self.enterContext(Server(MemoryS3()))) for _ in range(2))
        node = self.start("--bucket", "s3://backup/prod", *OFTEN, *old)
        self.cli(node, "produce", "t", stdin="1\n")
        self.await_checkpoint(node)
        self.again(node, "--bucket", "s3://backup/prod", *OFTEN, *new)
        self.await_error(node, "a new prefix, such as --bucket s3://backup/prod/2")
        self.again(node, "--bucket", "s3://backup/prod/2", *OFTEN, *new)
        self.cli(node, "bucket", "checkpoint")
        self.assertIn("can be restored", self.cli(node, "bucket", "check", "s3://backup/prod/2", *new))

    def test_a_full_quota_clears_when_a_topic_is_deleted(self):
        store = MemoryS3()
        self.fill_quota_and_delete_the_topic(self.s3_flags(self.enterContext(Server(store))), lambda size: setattr(store, "quota", size))

    def test_an_old_cluster_is_told_of_its_successor(self):
        old = self.start("--bucket", self.bucket, *OFTEN)
        self.cli(old, "produce", "t", stdin="1\n")
        self.await_checkpoint(old)
        self.stop(old)
        new = self.start("--restore-from", self.bucket, *SHORT, number=2)
        slowly(lambda: "still needed" not in self.cli(new, "bucket", "list", self.bucket), "its hold ends")
        timeline = self.backup(new)["timeline"]

        self.again(old, "--bucket", self.bucket, *OFTEN)
        slowly(lambda: f"in timeline {timeline}. If it has replaced this one, stop this one" in self.problems(old), "the warning")
        self.cli(new, "status", "--wait", "60")
        self.stop(new)
        (self.bucket / "timelines" / timeline).unlink()
        self.cli(old, "status", "--wait", "60")

    def test_a_cluster_takes_its_records_back_and_leaves_the_bucket(self):
        first = self.start("--bucket", self.bucket, *OFTEN)
        self.cli(first, "topic", "create", "restored", "segment_entries=7")
        put(first, "restored", range(40))
        self.cli(first, "bucket", "checkpoint")
        self.lose(first)
        self.again(first, "--restore-from", self.bucket, *OFTEN)
        nodes = [first, *(self.start("--bucket", self.bucket, *OFTEN, number=number, first=first) for number in (2, 3))]
        first.wait_until_ready()
        self.tiered(first, "evicted")
        self.assertEqual(self.config(first, "evicted"), "true")

        for topic in "restored", "evicted":
            self.cli(first, "topic", "alter", topic, "remote.storage.enable=false")
        slowly(lambda: "; 0 kB only in the bucket" in self.cli(first, "status", "--wait", "60"), "all records are back")
        for node in nodes:
            self.stop(node)
        shutil.rmtree(self.bucket)
        shutil.rmtree(self.folder / "node_1")
        for node in nodes[1:]:
            self.launch(node, "--scrub-interval-s", "1", first=first)
        self.assertEqual(Client(nodes[1:]).values("restored"), list(range(40)))
        self.assertEqual(Client(nodes[1:]).values("evicted"), list(range(70)))
        slowly(lambda: "backup" not in (told := nodes[1].metrics()) and told["repair"]["scrubbed_segments"] > 70, "no bucket, and a scrub")
        self.assertEqual(nodes[1].metrics()["repair"]["damage_found"], 0)

    def config(self, node, topic):
        configs = json.loads(http(node, f"/v1/topics/{topic}"))
        return next(each["value"] for each in configs["configs"] if each["name"] == "remote.storage.enable")

    def test_an_unavailable_partition_stops_the_others_only_if_a_transaction_ties_them(self):
        nodes = self.start_cluster(3, "--bucket", self.bucket, "--backup-interval-s", "3600")
        client = Client(nodes)
        client.ask("REGISTER orders")
        client.ask("REGISTER table partitions=3 replicas=1 cleanup.policy=compact max.compaction.lag.ms=200")
        producer = confluent_kafka.Producer({"bootstrap.servers": f"127.0.0.1:{nodes[0].kafka_port}", "transactional.id": "x",
                                             "log_level": 0})
        producer.init_transactions(60)
        producer.list_topics("table", 60)

        def write(value, end):
            producer.begin_transaction()
            for partition in range(3):
                producer.produce("table", value, "key", partition)
            producer.flush(60)
            end(60)

        def kill_and_ask():
            """Compaction rolls the segments, and each roll may move a partition. So a node may have none."""
            leaders = [json.loads(self.cli(nodes[0], "state", name))["leader_node"] for name in ("table", "table#1", "table#2")]
            nodes[1:] = sorted(nodes[1:], key=lambda node: leaders.count(node.number))
            nodes[2].process.kill()
            nodes[2].process.wait()
            slowly(lambda: nodes[0].metrics()["partitions_unavailable"], "a partition is unavailable")
            put(nodes[0], "orders", [1])
            self.try_cli(nodes[0], "bucket", "checkpoint", "--wait", "1")

        slowly(lambda: self.backup(nodes[0]).get("recovery_point_ms"), "the first checkpoint")
        write("old", producer.commit_transaction)
        kill_and_ask()
        self.await_error(nodes[0], "transactions may tie other partitions to it")
        self.assertNotIn("partial", self.cli(nodes[0], "bucket", "list", self.bucket))

        self.launch(nodes[2], "--bucket", self.bucket, first=nodes[0])
        slowly(lambda: self.try_cli(nodes[0], "status", "--json").stdout.count('"answers":true') == 3, "it is back")
        write("new", producer.commit_transaction)
        write("aborted", producer.abort_transaction)
        slowly(lambda: "walrus_transactions_open 0" in http(nodes[0], "/metrics") and len(kcat(nodes[0], "table")) == 3, "a pass")
        self.cli(nodes[0], "bucket", "checkpoint")
        kill_and_ask()
        self.await_error(nodes[0], "it is partial")
        self.lose(*nodes)
        self.again(nodes[0], "--restore-from", self.bucket, "--drill")
        self.assertIn("ends earlier", self.log(nodes[0]))
        self.assertEqual(Client(nodes[:1]).values("orders"), [1, 1])
        self.assertEqual(kcat(nodes[0], "table"), ["new"] * 3)
