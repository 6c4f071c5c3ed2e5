"""A restore gives what was asked for, or names a command that does (docs/operating/backup.md)."""

import json
import re
import shlex
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import confluent_kafka
from bucket_case import DirectoryCase, kcat, put, slowly
from kafka.protocol.admin import DeleteRecordsRequest
from kafka_port import KafkaPort
from node_case import WALRUS_CLI
from nodes import Client


class Restores(DirectoryCase):
    def setUp(self):
        super().setUp()
        self.server = self.start("--bucket", self.bucket, "--monitor-check-ms", "100")
        self.checkpoint()  # the backup has begun
        self.do("topic", "create", "t", "-p", "1", "segment_entries=5")

    def do(self, *words):
        return self.cli(self.server, *words)

    def checkpoint(self):
        return self.do("bucket", "checkpoint").split()[-1]

    def restore(self, *words, code=0):
        done = self.try_cli(self.server, "topic", "restore", *words)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def state(self, topic="t"):
        return json.loads(self.do("topic", "describe", topic, "--json"))

    def follow(self, advice):
        """Runs the command at the end of the advice, which must need no further one. Gives the topic that it has made."""
        words = shlex.split(advice.rsplit("walrus-cli topic restore ", 1)[1])
        self.assertEqual(self.restore(*words).stderr, "")
        return words[words.index("--as") + 1]

    def settings(self, topic):
        return {each["name"]: each["value"] for each in self.state(topic)["settings"]}

    def put_keyed(self, numbers):
        subprocess.run(["kcat", "-b", f"127.0.0.1:{self.server.kafka_port}", "-t", "t", "-P", "-K:", "-X", "batch.num.messages=5"],
                       input="".join(f"key:{number}\n" for number in numbers), text=True, check=True, timeout=60)

    def test_a_mistaken_compaction_is_undone_from_a_time_before_it(self):
        self.put_keyed(range(10))
        self.checkpoint()
        self.put_keyed(range(10, 20))
        before = str(int(time.time() * 1000))
        self.do("topic", "alter", "t", "cleanup.policy=compact")
        slowly(lambda: len(kcat(self.server, "t")) < 20, "the compaction")
        self.do("topic", "alter", "t", "min.cleanable.dirty.ratio=0.01")
        for start in (20, 40):
            self.checkpoint()
            self.put_keyed(range(start, start + 20))
            time.sleep(1.2)  # the controller looks each second for partitions to clean
            self.assertGreaterEqual(len(kcat(self.server, "t")), 20)
            self.checkpoint()
            slowly(lambda: len(kcat(self.server, "t")) < 15, "the compaction of later records")
        self.checkpoint()
        advice = self.restore("t", "--at", before, "--as", "x").stderr
        self.assertIn("50 records were written after that checkpoint", advice)
        copy = self.follow(advice)
        self.assertEqual(self.settings(copy)["cleanup.policy"], "delete")
        self.assertEqual(kcat(self.server, copy), [str(number) for number in range(60)])

        forced = re.search(r"the one of (\S+Z)", advice)[1]
        advice = self.restore("t", "--at", forced, "--as", "z", "--with-later-records").stderr
        self.assertIn("z is compacted", advice)
        self.assertEqual(len(kcat(self.server, self.follow(advice))), 60)
        self.do("topic", "create", "u", "segment_entries=5")
        put(self.server, "u", range(3))
        self.do("topic", "alter", "u", "cleanup.policy=compact")
        advice = self.restore("u", "--at", self.checkpoint(), "--as", "y").stderr
        self.assertIn("y is compacted", advice)
        self.assertEqual(self.settings(self.follow(advice))["cleanup.policy"], "delete")

    def test_a_retention_and_then_a_deletion_are_undone(self):
        put(self.server, "t", range(20))
        self.do("topic", "alter", "t", "retention.ms=1")
        slowly(lambda: self.state()["start_offset"] == 20, "the retention")
        forced = max(re.findall(r"\S+\.\d{3}Z", self.do("bucket", "list", self.bucket)))
        self.do("topic", "delete", "t", "--yes")
        advice = self.restore("t").stderr
        self.assertIn("earlier checkpoints have more records", advice)
        copy = self.follow(advice)
        self.assertEqual(self.settings(copy)["retention.ms"], "-1")
        self.assertEqual(Client([self.server]).values(copy), list(range(20)))

        advice = self.restore("t", "--at", forced, "--as", "x").stderr
        self.assertIn("delete the oldest restored records again", advice)
        self.assertEqual(Client([self.server]).values(self.follow(advice)), list(range(20)))

    def test_settings_are_checked_and_reach_every_partition(self):
        self.do("topic", "alter", "t", "-p", "3", "retention.bytes=1GiB")
        at = ("--at", self.checkpoint())
        self.assertIn("cleanup.policy", self.restore("t", *at, "--as", "x", "cleanup.policy=never", code=1).stderr)
        self.assertIn("keeps the partitions", self.restore("t", *at, "--as", "x", "partitions=5", code=2).stderr)
        self.assertIn("the topic exists", self.restore("t", *at, "retention.ms=-1", code=1).stderr)
        self.restore("t", *at, "--as", "x", "retention_ms=2d", "retention.bytes=")
        self.again(self.server, "--bucket", self.bucket)
        settings = self.settings("x")
        self.assertEqual((settings["retention.ms"], settings["retention.bytes"], settings["walrus.segment.records"]),
                         ("172800000", "-1", "5"))

    def test_a_missing_checkpoint_is_not_replaced_by_another(self):
        first = self.checkpoint()
        files = set(self.bucket.glob("*/checkpoints/*"))
        second = self.checkpoint()
        for file in set(self.bucket.glob("*/checkpoints/*")) - files:
            file.unlink()
        neighbours = f"no checkpoint is named {second}. Before it is {first}, and after it {self.checkpoint()}"
        self.assertIn(neighbours, self.restore("t", "--at", second, "--as", "x", code=1).stderr)
        self.lose(self.server)
        self.assertIn(neighbours, self.refusal("--restore-from", self.bucket, "--drill", "--at", second))

    def test_trimmed_records_come_back_for_a_cursor_that_nobody_has_used(self):
        self.checkpoint()
        before, client = str(int(time.time() * 1000)), Client([self.server])  # a time, since that checkpoint lacks two topics
        self.do("topic", "create", "used", "segment_entries=5")
        self.do("topic", "create", "open")  # its leader stays, and has the cursor in its memory
        for topic in ("t", "used", "open"):
            put(self.server, topic, range(20))
        self.assertEqual(self.do("get", "used").split(), ["0"])
        slowly(lambda: self.state("used")["committed_cursor"] == 1, "the cursor is stored")
        self.checkpoint()
        for topic in ("t", "used", "open"):
            self.do("topic", "trim", topic, "--before", "17", "--yes")
            time.sleep(0.3)  # the leader stores the cursor that the trim has moved
            self.assertEqual(self.restore(topic, "--at", before).stdout,
                             f"restored 17 records at the start of {topic}, which keeps all its later ones\n")
            self.assertEqual(client.values(topic), list(range(20)))
        slowly(lambda: self.state()["committed_cursor"] == 0, "the cursor goes back")
        self.assertNotIn("_shared", self.do("topic", "delete", "t", "--dry-run"))
        self.assertEqual([self.do("get", topic).split() for topic in ("t", "used", "open")], [["0"], ["1"], ["0"]])

    def test_groups_go_back_with_trimmed_records_or_are_named(self):
        client = Client([self.server])
        self.do("topic", "create", "open")  # its leader stays, and has the cursors in its memory

        def offsets(topic):
            return {each["group"].removesuffix(topic): each["offset"] for each in json.loads(client.ask(f"CURSORS {topic}"))}

        def commit(topic, offset, group="kafka"):
            consumer = confluent_kafka.Consumer({"bootstrap.servers": f"127.0.0.1:{self.server.kafka_port}", "group.id": group + topic})
            consumer.commit(offsets=[confluent_kafka.TopicPartition(topic, 0, offset)], asynchronous=False)
            consumer.close()

        for topic in ("t", "open"):
            put(self.server, topic, range(20))
            for name in ("idle", "reader", "queue"):
                self.do("group", "reset", name + topic, "--topic", topic, "--to", "3")
            client.ask(f"QUEUE {topic} queue{topic}")
            client.ask(f"COMMIT {topic} _shared 3")
            commit(topic, 3)
        before = self.checkpoint()
        for topic in ("t", "open"):
            self.do("topic", "trim", topic, "--before", "17", "--yes")
            client.ask(f"COMMIT {topic} reader{topic} 18")
            client.ask(f"COMMIT {topic} _shared 18")
            commit(topic, 19)
            commit(topic, 17, group="later")
            advice = self.restore(topic, "--at", before).stderr
            self.assertIn(f"group idle{topic} goes back from offset 17 to 3", advice)
            self.assertEqual(offsets(topic), {"idle": 3, "reader": 18, "queue": 17, "_shared": 18, "kafka": 19, "later": 17})
            for command in re.findall("walrus-cli (group reset .*)", advice):
                self.do(*shlex.split(command))
            self.assertEqual(offsets(topic), {"idle": 3, "reader": 3, "queue": 3, "_shared": 3, "kafka": 3, "later": 0})
            client.ask(f"COMMIT {topic} idle{topic} 4")
            self.assertEqual(offsets(topic)["idle"], 4)

    def test_each_group_gets_one_command_for_all_its_partitions(self):
        self.do("topic", "create", "wide", "-p", "24", "segment_entries=5")
        for partition in range(24):
            put(self.server, f"wide#{partition}", range(12))
        groups = {"all": range(24), "--two": (3, 23), "it's\na \\ name": (1,)} | {f"last-{number}": (23,) for number in range(25)}
        consumers = {group: confluent_kafka.Consumer({"bootstrap.servers": f"127.0.0.1:{self.server.kafka_port}", "group.id": group})
                     for group in groups}
        for consumer in consumers.values():
            self.addCleanup(consumer.close)

        def commit(offset):
            for group, partitions in groups.items():
                offsets = [confluent_kafka.TopicPartition("wide", each, offset) for each in partitions]
                consumers[group].commit(offsets=offsets, asynchronous=False)

        commit(2)
        before = self.checkpoint()
        self.do("topic", "trim", "wide", "--before", ",".join(f"{each}:10" for each in range(24)), "--yes")
        commit(11)
        commands = re.findall("walrus-cli (group reset .*)", self.restore("wide", "--at", before).stderr)
        self.assertEqual(len(commands), len(groups))
        for command in commands:
            subprocess.run(["bash", "-c", f"'{WALRUS_CLI}' --addr 127.0.0.1:{self.server.port} {command}"], check=True, capture_output=True)
        for group, partitions in groups.items():
            committed = consumers[group].committed([confluent_kafka.TopicPartition("wide", each) for each in range(24)], timeout=30)
            self.assertEqual({each.partition: each.offset for each in committed if each.offset >= 0}, dict.fromkeys(partitions, 2))

    def test_a_running_consumer_that_has_jumped_without_a_commit_is_named(self):
        put(self.server, "t", range(20))
        settings = {"bootstrap.servers": f"127.0.0.1:{self.server.kafka_port}", "enable.partition.eof": True}
        consumers = {group: confluent_kafka.Consumer(settings | {"group.id": group}) for group in ("old", "new", "done")}
        for group, offset in (("old", 5), ("done", 20)):
            consumers[group].commit(offsets=[confluent_kafka.TopicPartition("t", 0, offset)], asynchronous=False)
        before = self.checkpoint()
        self.do("topic", "trim", "t", "--before", "latest", "--yes")
        for group in ("old", "new"):
            consumers[group].subscribe(["t"])
            self.assertEqual(consumers[group].poll(60).offset(), 20)
        advice = self.restore("t", "--at", before).stderr
        for consumer in consumers.values():
            consumer.close()
        self.assertEqual(re.findall(r"--to (\S+) -- (\w+)", advice), [("0:0", "new"), ("0:5", "old")])
        self.assertIn("skipped none of the restored records: done", advice)

    def test_a_preview_has_exact_counts_and_says_that_there_are_more_groups(self):
        self.do("topic", "create", "two", "-p", "2")
        client = Client([self.server])
        for partition in ("two", "two#1"):
            put(self.server, partition, range(20))
        for number in range(150):
            client.ask(f"COMMIT two g{number:03} {20 if number < 20 else 0}")
        for words in (("trim", "two", "--before", "latest"), ("delete", "two")):
            said = self.do("topic", *words, "--dry-run")
            self.assertEqual(re.findall(r"group (\w+) has not read (\d+)", said),
                             [(f"g{number:03}", "20" if number < 20 else "40") for number in range(100)])
            self.assertIn("More groups have not read them", said)

    def test_a_preview_counts_the_partitions_in_which_a_kafka_group_has_not_committed(self):
        self.do("topic", "create", "two", "-p", "2")
        for partition in ("two", "two#1"):
            put(self.server, partition, range(20))
        consumer = confluent_kafka.Consumer({"bootstrap.servers": f"127.0.0.1:{self.server.kafka_port}", "group.id": "half"})
        consumer.commit(offsets=[confluent_kafka.TopicPartition("two", 0, 15)], asynchronous=False)
        consumer.close()
        self.assertIn("half has not read 25 of them", self.do("topic", "trim", "two", "--before", "latest", "--dry-run"))

    def test_a_named_checkpoint_without_the_topic_is_not_replaced_by_a_later_one(self):
        before = self.checkpoint()
        self.do("topic", "create", "young")
        put(self.server, "young", range(20))
        later = self.checkpoint()
        self.do("topic", "trim", "young", "--before", "10", "--yes")
        self.assertIn("has no topic young; name a later checkpoint", self.restore("young", "--at", before, code=1).stderr)
        self.restore("young", "--at", later)
        self.assertEqual(Client([self.server]).values("young"), list(range(20)))

    def test_a_restore_that_races_with_trims_succeeds_or_says_what_to_do(self):
        put(self.server, "t", range(100))
        before = self.checkpoint()
        with ThreadPoolExecutor() as pool:
            trims = pool.submit(lambda: [self.do("topic", "trim", "t", "--before", str(end), "--yes") for end in range(5, 100, 2)])
            while not trims.done():
                done = self.try_cli(self.server, "topic", "restore", "t", "--at", before)
                self.assertRegex(done.stdout + done.stderr, "restored|nothing was trimmed|meanwhile: try again")
            trims.result()
        self.do("topic", "trim", "t", "--before", "99", "--yes")
        self.restore("t", "--at", before)
        self.assertEqual(Client([self.server]).values("t"), list(range(100)))

    def test_a_loss_long_before_the_deletion_is_told(self):
        put(self.server, "t", range(20))
        self.do("topic", "trim", "t", "--before", "17", "--yes")
        for _ in range(5):
            self.checkpoint()
        self.do("topic", "delete", "t", "--yes")
        done = self.restore("t")
        self.assertIn("\nt has 3 records\n", done.stdout)
        self.assertRegex(done.stderr, "lost its first 17 offsets .*\n.*earlier checkpoints have more")
        self.assertEqual(Client([self.server]).values(self.follow(done.stderr)), list(range(20)))
        self.assertIn("with --as", self.restore("t", "--at", self.checkpoint(), code=1).stderr)

    def test_records_that_are_spread_over_checkpoints_come_back_in_one_copy(self):
        put(self.server, "t", range(20))
        self.do("topic", "alter", "t", "retention.ms=1")
        slowly(lambda: self.state()["start_offset"] == 20, "the retention")
        self.do("topic", "alter", "t", "-p", "2")
        put(self.server, "t#1", range(5))
        put(self.server, "t", range(20, 30))
        self.checkpoint()
        slowly(lambda: self.state()["start_offset"] == 30, "the retention")
        for _ in range(5):
            self.checkpoint()
        put(self.server, "t", range(30, 33))
        self.do("topic", "delete", "t", "--yes")
        self.checkpoint()
        command, = re.findall("walrus-cli topic restore (.*)", self.restore("t").stderr)
        self.assertIn("with the later records up to", self.restore(*shlex.split(command)).stdout)
        self.assertEqual([Client([self.server]).values(name) for name in ("t-2", "t-2#1")], [list(range(33)), list(range(5))])

    def test_a_transaction_that_commits_during_the_deletion_comes_back_committed(self):
        producer = confluent_kafka.Producer({"bootstrap.servers": f"127.0.0.1:{self.server.kafka_port}", "transactional.id": "tx"})
        producer.init_transactions(30)
        producer.begin_transaction()
        producer.produce("t", "1")
        producer.flush(30)
        during = self.checkpoint()
        address = f"127.0.0.1:{self.server.port}"
        deletion = self.enterContext(subprocess.Popen([WALRUS_CLI, "--addr", address, "topic", "delete", "t", "--yes"]))
        self.addCleanup(deletion.kill)
        slowly(lambda: self.state().get("being_deleted"), "the deletion begins")
        self.checkpoint()
        self.checkpoint()
        self.assertTrue(self.state()["being_deleted"])
        producer.commit_transaction(30)
        self.assertEqual(deletion.wait(30), 0)
        self.assertIn("markers that end transactions", self.restore("t").stdout)
        self.assertEqual(kcat(self.server, "t", "-X", "isolation.level=read_committed"), ["1"])
        self.assertIn("aborted in the restored topic: tx", self.restore("t", "--at", during, "--as", "x").stderr)

    def test_a_copy_has_all_or_nothing_of_a_transaction_whose_first_records_were_trimmed_while_it_was_open(self):
        producer = confluent_kafka.Producer({"bootstrap.servers": f"127.0.0.1:{self.server.kafka_port}", "transactional.id": "tx"})
        producer.init_transactions(30)
        for topic, end, kept in ("a", producer.abort_transaction, 3), ("c", producer.commit_transaction, 15):
            self.do("topic", "create", topic, "-p", "1", "segment_entries=5")
            put(self.server, topic, range(3))
            producer.begin_transaction()
            for value in range(3, 15):
                producer.produce(topic, str(value))
                producer.flush(30)
            before = self.checkpoint()
            self.do("topic", "trim", topic, "--before", "11", "--yes")
            self.checkpoint()
            end(30)
            for copy, count in (topic + "1", 3), (topic + "2", kept):
                done = self.restore(topic, "--at", before, "--with-later-records", "--as", copy)
                self.assertIn(f"{topic} has got since then is not in the copy", done.stdout)
                put(self.server, copy, [99])  # it can be read once the transaction has its marker
                slowly(lambda: "99" in kcat(self.server, copy, "-X", "isolation.level=read_committed"), "the marker")
                self.assertEqual(kcat(self.server, copy, "-X", "isolation.level=read_committed"), [*map(str, range(count)), "99"])
                self.checkpoint()

    def test_records_that_no_checkpoint_has_end_a_copy_and_are_named(self):
        put(self.server, "t", range(10))
        before = self.checkpoint()
        put(self.server, "t", range(10, 23))
        self.do("topic", "trim", "t", "--before", "20", "--no-backup", "--yes")
        self.checkpoint()
        done = self.restore("t", "--at", before, "--with-later-records", "--as", "x")
        self.assertIn("x has 10 records", done.stdout)
        self.assertIn("among the offsets 10 to 19 of partition 0", done.stderr)
        self.assertEqual(kcat(self.server, self.follow(done.stderr)), ["20", "21", "22"])

    def test_records_that_kafkas_tools_have_deleted_come_back(self):
        self.do("topic", "create", "wide", "-p", "70")
        self.do("topic", "create", "app-x-repartition")
        before, port = self.checkpoint(), KafkaPort(self.server)
        self.addCleanup(port.close)

        def delete_records(topic, partitions):
            count = len(list(self.bucket.glob("*/checkpoints/*")))
            (_, answers), = port.call(DeleteRecordsRequest[0]([(topic, [(index, -1) for index in range(partitions)])], 30000)).topics
            self.assertEqual(([error for _, _, error in answers], answers[-1][1]), ([0] * partitions, 3))
            return len(list(self.bucket.glob("*/checkpoints/*"))) - count

        for name in ("wide", "wide#69", "app-x-repartition"):
            put(self.server, name, range(3))
        self.assertEqual((delete_records("app-x-repartition", 1), delete_records("wide", 70)), (0, 1))
        self.assertIn("restored 6 records", self.restore("wide", "--at", before).stdout)
        self.assertEqual(Client([self.server]).values("wide#69"), [0, 1, 2])


class PartialRestores(DirectoryCase):
    def test_the_short_partitions_are_named(self):
        nodes = self.start_cluster(3, "--bucket", self.bucket, "--backup-interval-s", "3600")
        self.cli(nodes[0], "topic", "create", "t", "-p", "3", "replicas=1")
        self.cli(nodes[0], "bucket", "checkpoint")
        leaders = [json.loads(self.cli(nodes[0], "state", name))["leader_node"] for name in ("t", "t#1", "t#2")]
        nodes[2].process.kill()
        nodes[2].process.wait()
        slowly(lambda: nodes[0].metrics()["partitions_unavailable"], "a partition is unavailable")
        put(nodes[0], f"t#{leaders.index(nodes[0].number)}".removesuffix("#0"), [1])
        self.try_cli(nodes[0], "bucket", "checkpoint", "--wait", "1")
        self.await_error(nodes[0], "it is partial")
        done = self.try_cli(nodes[0], "topic", "restore", "t", "--at", str(int(time.time() * 1000)), "--as", "x")
        self.assertIn(" partial\n", done.stdout, done.stderr)
        self.assertIn(f"newest records of these partitions: {leaders.index(nodes[2].number)}\n", done.stderr)
