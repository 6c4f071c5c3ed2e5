"""Backup, restore, tiering and import, with real nodes and clients."""

import json
import shutil
import subprocess

import confluent_kafka
from kafka.protocol.consumer import FetchRequest

from bucket_case import GOLDEN, OFTEN, DirectoryCase, http, kcat, put, slowly
from node_case import WALRUSD
from nodes import Client, until


def content(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


class DirectoryTest(DirectoryCase):
    def setUp(self):
        super().setUp()
        self.flags = ["--bucket", self.bucket, *OFTEN]

    def consumer(self, node, group):
        consumer = confluent_kafka.Consumer({"bootstrap.servers": f"127.0.0.1:{node.kafka_port}", "group.id": group, "log_level": 0,
                                             "auto.offset.reset": "earliest", "enable.auto.commit": False, "reconnect.backoff.max.ms": 200})
        self.addCleanup(consumer.close)
        return consumer

    def committed(self, node, group, topic):
        return self.consumer(node, group).committed([confluent_kafka.TopicPartition(topic, 0)], 60)[0].offset

    def fill(self, node):
        """The golden buckets have this content."""
        client = Client([node])
        client.ask("REGISTER t segment_entries=10 retention_records=1000")
        put(node, "t", range(25))
        client.ask("COMMIT t text 7")
        self.consumer(node, "idle").commit(offsets=[confluent_kafka.TopicPartition("t", 0, 13)], asynchronous=False)
        client.ask("REGISTER table cleanup.policy=compact max.compaction.lag.ms=200")
        self.cli(node, "produce", "table", "--key-separator", ":", stdin="a:1\nb:2\na:3\n")
        slowly(lambda: b"cleaned_id" in client.ask("DESCRIBE table"), "a pass")
        client.ask("REGISTER money partitions=2")
        producer = confluent_kafka.Producer({"bootstrap.servers": f"127.0.0.1:{node.kafka_port}", "transactional.id": "x", "log_level": 0})
        producer.init_transactions(60)
        producer.list_topics("money", 60)
        for value, end in (("committed", producer.commit_transaction), ("aborted", producer.abort_transaction), ("open", producer.flush)):
            producer.begin_transaction()
            for partition in range(2):
                producer.produce("money", value, partition=partition)
            producer.flush(60)
            end(60)
        client.ask("PUT money after")

    def expect_filled(self, node):
        client = Client([node])
        self.assertEqual(client.values("t"), list(range(25)))
        self.assertEqual(client.records("READ t text")[0], (7, 7))
        self.assertEqual(json.loads(client.ask("DESCRIBE t"))["options"]["retention_records"], 1000)
        self.assertEqual(self.committed(node, "idle", "t"), 13)
        self.assertEqual(kcat(node, "table", "-f", "%o:%k:%s\n"), ["1:b:2", "2:a:3"])
        slowly(lambda: "after" in kcat(node, "money"), "the open transaction is aborted")
        self.assertEqual(sorted(kcat(node, "money")), ["after", "committed", "committed"])

    def test_a_cluster_whose_disks_are_all_gone_comes_back_and_its_consumer_goes_on(self):
        nodes = self.start_cluster(3, *self.flags)
        self.fill(first := nodes[0])
        running, seen = self.consumer(first, "running"), []
        running.assign([confluent_kafka.TopicPartition("t", 0, 0)])

        def consume(count):
            until(lambda: seen.extend(int(each.value()) for each in running.consume(99, 0.1) if not each.error())
                  or len(seen) >= count, "records")
            self.assertEqual(seen, list(range(count)))

        consume(25)
        self.await_checkpoint(first)
        self.lose(*nodes)
        self.again(first, "--restore-from", self.bucket, *OFTEN)
        self.expect_filled(first)
        old_epoch = self.kafka(first).call(FetchRequest[9](-1, 0, 1, 999, 0, 0, -1, [("t", [(0, 5, 25, 0, 999)])], []))
        self.assertEqual(old_epoch.responses[0].partitions[0].error_code, 74, "FENCED_LEADER_EPOCH")
        for node in nodes[1:]:
            self.launch(node, *self.flags, first=first)
        for node in nodes:
            node.wait_until_ready()
        put(first, "t", range(25, 30))
        consume(30)
        self.await_checkpoint(first)
        self.assertIn("recovery point 20", self.cli(first, "status", "--wait", "60"))
        self.assertEqual(Client([nodes[2]]).values("t"), list(range(30)))

    def test_the_golden_buckets_restore_and_a_drill_changes_nothing(self):
        for golden in [GOLDEN / "level_5", GOLDEN / "level_8"]:
            shutil.copytree(golden, copy := self.folder / golden.name)
            before = content(copy)
            node = self.start("--restore-from", copy, "--drill", *OFTEN)
            self.expect_filled(node)
            put(node, "t", range(25, 40))
            self.again(node, "--restore-from", copy, "--drill", *OFTEN)
            self.assertEqual(Client([node]).values("t"), list(range(40)))
            self.assertIn("is not empty", self.refusal("--restore-from", copy))
            self.assertIn("This is a drill", self.cli(node, "status"))
            self.lose(node)
            self.assertEqual(content(copy), before)

    def test_of_two_restores_that_name_each_other_one_stops_and_says_why(self):
        shutil.copytree(GOLDEN / "level_5", self.bucket, dirs_exist_ok=True)
        first, settings = self.node(1), self.folder / "walrusd.toml"
        settings.write_text(f'join = "127.0.0.1:{first.raft_port}"')
        flags = ["--config", settings, "--restore-from", self.bucket, "--drill"]
        self.await_log(self.launch(first, *flags), "Kafka clients can connect")
        self.assertIn("start all other nodes without --restore-from", self.log(first))
        self.assertIn("Each node with --restore-from begins a cluster of its own", self.refusal("--node-id", "2", *flags))

    def test_a_restored_node_that_loses_its_disk_does_not_restore_beside_its_cluster(self):
        shutil.copytree(GOLDEN / "level_5", self.bucket, dirs_exist_ok=True)
        nodes = [self.node(number) for number in (1, 2, 3)]
        first, join = nodes[0], ["--join", ",".join(f"127.0.0.1:{node.raft_port}" for node in nodes)]
        for node in nodes[1:]:
            self.await_log(self.launch(node, "--bucket", self.bucket, *join), "not part of a cluster yet")
        self.await_log(self.launch(first, "--restore-from", self.bucket, *join), "Kafka clients can connect")
        slowly(lambda: all(node.metrics().get("voters") == 3 for node in nodes), "the others have joined")
        self.cli(first, "bucket", "checkpoint")
        self.cli(first, "status", "--wait", "60")  # until then the first node has the only replica of the open segments
        timelines = sorted(self.bucket.iterdir())
        self.lose(first)
        self.await_exit(self.launch(first, "--restore-from", self.bucket, *join), 4)
        self.assertIn(f"`rm -r {self.folder}/restoring_1`, and start with --bucket", self.log(first))
        self.assertEqual(sorted(self.bucket.iterdir()), timelines)
        (self.folder / "restoring_1").rmdir()
        self.again(first, "--bucket", self.bucket, *join)
        self.cli(first, "status", "--wait", "60")
        self.assertEqual(first.metrics()["voters"], 3)
        self.assertEqual(Client([first]).values("t"), list(range(25)))

    def test_a_restore_is_refused_beside_a_node_that_cannot_be_asked(self):
        shutil.copytree(GOLDEN / "level_5", self.bucket, dirs_exist_ok=True)
        self.authority("ca")
        self.certificate("node", "ca")
        old = self.start(number=2)
        flags = ["--restore-from", self.bucket, "--join", f"127.0.0.1:{old.raft_port}"]
        self.assertIn("cannot be asked", self.refusal(*flags, *self.own("node"), "--tls-ca", self.folder / "ca.crt"))
        self.freeze(old)
        self.assertIn("cannot be asked", self.refusal(*flags))
        self.assertFalse((self.folder / "node_1").exists())

    def test_a_restored_node_warns_of_the_old_cluster_and_restarts_beside_it(self):
        first, old, _ = nodes = self.start_cluster(3, "--bucket", self.bucket)
        self.cli(first, "bucket", "checkpoint")
        self.lose(first, nodes[2])
        self.stop(old)
        join = ["--join", f"127.0.0.1:{old.raft_port}"]
        self.again(first, "--restore-from", self.bucket, *join)
        self.launch(old, "--bucket", self.bucket)
        for node, other in (first, old), (old, first):
            warning = f"the node at 127.0.0.1:{other.raft_port} belong to different clusters"
            slowly(lambda: warning in self.try_cli(node, "status").stdout, warning)
        self.stop(first)
        self.await_exit(self.launch(first, "--restore-from", self.bucket, *join), 4)
        self.assertIn("left from the old cluster, stop that one", self.log(first))
        self.await_log(self.launch(first, "--bucket", self.bucket, *join), "it or this one was restored from a backup")
        self.stop(old)
        slowly(lambda: "different clusters" not in self.try_cli(first, "status").stdout, "the warning ends")
        self.assertIn("All is well.", self.cli(first, "status", "--wait", "60"))

    def test_check_finds_damaged_missing_and_foreign_objects(self):
        node = self.node(1)
        self.assertIn("no checkpoint", self.refusal("--restore-from", self.bucket))
        self.assertEqual(self.try_cli(node, "bucket", "check", self.bucket).returncode, 1)
        shutil.copytree(GOLDEN / "level_5", self.bucket, dirs_exist_ok=True)
        self.assertIn("the oldest is of", self.refusal("--restore-from", self.bucket, "--at", "2020-01-01"))
        (self.bucket / "notes").touch()
        self.assertIn("Not written by Walrus: notes", self.cli(node, "bucket", "check", self.bucket))
        for pattern in ("*/checkpoints/*", "*/data/*/*/*.0", "*/data/*/*/*.1"):
            sound = (path := min(self.bucket.glob(pattern))).read_bytes()
            path.write_bytes(sound[:-1] + bytes([sound[-1] ^ 1]))
            self.assertIn(path.name, self.try_cli(node, "bucket", "check", self.bucket).stdout)
            path.write_bytes(sound)
        unreadable = [min(self.bucket.glob("*/checkpoints/*")), path]
        for each in unreadable:  # a link to itself fails for root, too
            each.rename(self.folder / each.name)
            each.symlink_to(each)
        checked = self.try_cli(node, "bucket", "check", self.bucket)
        self.assertEqual(checked.returncode, 1, checked)
        self.assertRegex(checked.stdout, f"(?s)(?=.*{unreadable[0].name})(?=.*Not written by Walrus: notes)")
        for each in unreadable:
            (self.folder / each.name).replace(each)
        path.unlink()
        self.assertEqual(self.try_cli(node, "bucket", "check", "--quick", self.bucket).returncode, 1)

    def test_check_names_the_newest_intact_checkpoint_and_a_drill_tells_of_failed_reads(self):
        node = self.start("--bucket", self.bucket)
        self.cli(node, "topic", "create", "t")
        self.cli(node, "bucket", "checkpoint")
        before = {path.name for path in self.bucket.glob("*/checkpoints/*")}
        put(node, "t", range(100), 60_000)
        self.cli(node, "bucket", "checkpoint")
        first_block = max(self.bucket.glob("*/data/**/*"), key=lambda path: path.stat().st_size)  # later uploads share it
        for numbers in range(100, 110), range(0):
            put(node, "t", numbers)
            self.cli(node, "bucket", "checkpoint")
        self.lose(node)
        first_block.write_bytes(bytes(first_block.stat().st_size))
        report = json.loads(self.try_cli(node, "bucket", "check", "--json", self.bucket).stdout)
        self.assertEqual((report["faulty_checkpoints"], report["checkpoints"]), (3, len(before) + 3), report)
        intact, = report["newest_intact"].values()
        self.assertIn(intact, self.try_cli(node, "bucket", "check", self.bucket).stdout.splitlines()[-1])

        self.again(node, "--restore-from", self.bucket, "--drill")
        self.cli(node, "status", "--wait", "60")
        self.assertNotEqual(self.try_cli(node, "tail", "t", "--from", "0").returncode, 0)
        self.assertIn("reads from the bucket have failed", self.try_cli(node, "status").stdout)
        self.lose(node)
        self.again(node, "--restore-from", self.bucket, "--drill", "--at", intact)
        self.assertEqual(self.cli(node, "tail", "t"), "")

    def test_users_and_acls_come_back_as_of_the_time(self):
        node = self.start_secured(*self.flags)
        self.cli(node, "user", "add", "ann", stdin=(self.folder / "password").read_text())
        self.cli(node, "acl", "add", "ann", "all", "topic", "t")
        ann = ["--user", "ann", "--password-file", self.folder / "password"]
        self.cli(node, "produce", "t", stdin="hello\n")
        before = self.await_checkpoint(node)
        self.assertIn("not allowed", self.try_cli(node, "topic", "restore", "t", "--at", before, login=ann).stderr)
        self.cli(node, "user", "delete", "ann")
        self.await_checkpoint(node)
        self.lose(node)
        self.again(node, "--restore-from", self.bucket, "--at", before)
        self.assertEqual(slowly(lambda: self.try_cli(node, "tail", "t", login=ann).stdout, "ann reads"), "hello\n")
        self.assertNotEqual(self.try_cli(node, "tail", "t", login=[]).returncode, 0)

    def test_a_deletion_is_undone_online_with_the_groups(self):
        node = self.start(*self.flags)
        self.fill(node)
        before = self.await_checkpoint(node)
        for topic in ("t", "table", "money"):
            self.cli(node, "topic", "delete", topic, "--yes", *["--no-backup"] * (topic == "money"))  # it has an open transaction
        confluent_kafka.Producer({"bootstrap.servers": f"127.0.0.1:{node.kafka_port}", "transactional.id": "x"}).init_transactions(60)
        for topic in ("t", "table", "money"):
            self.assertIn("restored as of", self.cli(node, "topic", "restore", topic, "--at", before))
        self.again(node, *self.flags)
        self.expect_filled(node)

    def test_aborted_records_stay_hidden_when_their_index_is_in_the_bucket(self):
        node = self.start(*self.flags)
        Client([node]).ask("REGISTER t segment_entries=20")
        producer = confluent_kafka.Producer({"bootstrap.servers": f"127.0.0.1:{node.kafka_port}", "transactional.id": "x", "linger.ms": 0})
        producer.list_topics("t", 60)
        producer.init_transactions(60)
        for number in range(100):
            producer.begin_transaction()
            producer.produce("t", str(number))
            producer.flush(60)
            producer.abort_transaction(60) if number % 10 else producer.commit_transaction(60)
        self.cli(node, "topic", "restore", "t", "--at", self.await_checkpoint(node), "--as", "cold")
        self.assertEqual(kcat(node, "cold"), [str(number) for number in range(0, 100, 10)])

    def test_old_segments_leave_the_node_and_survive_a_change_of_the_bucket(self):
        node = self.start()
        self.assertNotIn("backup", node.metrics())
        self.cli(node, "topic", "create", "t", "segment_entries=1", "local.retention.ms=86400000")
        self.cli(node, "topic", "create", "stays", "segment_entries=1")
        self.cli(node, "import", stdin=json.dumps({"topic": "t", "value": "0", "timestamp_ms": 1000}))
        put(node, "t", range(1, 80))
        put(node, "stays", range(70))
        self.again(node, *self.flags, "--evict-above-percent", "0")
        folder = self.folder / "node_1" / "topics"
        slowly(lambda: len(list(folder.rglob("*.log"))) <= 70, "the files go")
        self.assertNotIn('"only"', self.cli(node, "topic", "describe", "stays", "--json"))
        self.cli(node, "topic", "alter", "t", "remote.storage.enable=true")
        self.assertEqual(kcat(node, "t", "-o", "s@1001"), [str(number) for number in range(1, 80)])
        self.assertEqual(json.loads(http(node, "/v1/topics/t/records?from=0&max=1"))["records"][0]["value"], "0")
        slowly(lambda: "walrus_bucket_only_bytes 5" in http(node, "/metrics"), "the metric")

        self.again(node)
        self.await_error(node, "no node has --bucket")
        put(node, "t", range(80, 90))
        other = self.folder / "other"
        other.mkdir()
        self.again(node, "--bucket", other, *OFTEN)
        self.await_error(node, "copy the former bucket")
        self.assertEqual(self.try_cli(node, "status").returncode, 1)
        shutil.copytree(self.bucket, other, dirs_exist_ok=True)
        self.await_checkpoint(node)

        timeline = self.backup(node)["timeline"]
        node.process.kill()
        node.process.wait()
        subprocess.run([WALRUSD, "--data-dir", self.folder, "--force-new-cluster"], check=True, capture_output=True)
        self.again(node, "--bucket", other, *OFTEN)
        self.await_checkpoint(node)
        self.assertNotEqual(self.backup(node)["timeline"], timeline)
        self.lose(node)
        self.again(node, "--restore-from", other, "--drill")
        self.assertEqual(Client([node]).values("t"), list(range(90)))

    def test_import_reads_what_export_writes(self):
        node = self.start()
        records = [{"topic": "t", "partition": 0, "offset": 0, "timestamp_ms": 5, "key": "k", "value": None},
                   {"topic": "t", "partition": 0, "offset": 1, "timestamp_ms": 3, "key": "", "value": "ü\n" * 200_000},
                   {"topic": "t", "partition": 2, "offset": 0, "timestamp_ms": -1, "key_base64": "/w==", "value_base64": "/v8=",
                    "headers": [{"name": "h", "value": "1"}, {"name": "h", "value_base64": "/w=="}]}]
        self.cli(node, "import", stdin="\ufeff" + "".join(json.dumps(each) + "\r\n" for each in records))
        wrong = self.try_cli(node, "import", "--topic", "u", stdin='{"value": "a"}\n\n{"value": 1}\n')
        self.assertRegex(wrong.stderr, "(?s)1 records imported.*line 3.*value is a string, not number")
        self.assertIn("no partition 2", self.try_cli(node, "import", "--topic", "u", stdin=json.dumps(records[2])).stderr)
        node.process.terminate()
        node.process.wait()
        exported = self.cli(node, "export", self.folder / "node_1", "--topic", "t")
        self.assertEqual([json.loads(line) for line in exported.splitlines()], records)
