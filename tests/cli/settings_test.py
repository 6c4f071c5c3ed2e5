"""Topic settings, group names, and what is said before records are deleted (docs/reference/topic-configs.md)."""

import json
import os
import pty
import re
import select
import subprocess
import time
import urllib.request

from confluent_kafka import Consumer, Producer, TopicPartition
from kafka import KafkaAdminClient

from kafka_versions import VersionsCase
from node_case import WALRUS_CLI, NodeCase
from nodes import Client, until


def http(node, method, path, body=None):
    request = urllib.request.Request(f"http://127.0.0.1:{node.admin_port}{path}", body and json.dumps(body).encode(), method=method,
                                     headers={"Content-Type": "application/json"} if body else {})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
        return response.read().decode()


class SettingsCase(NodeCase):
    def fill(self, node, topic, count):
        self.cli(node, "produce", topic, stdin="".join(f"{number}\n" for number in range(count)))

    def settings(self, node, topic):
        rows = json.loads(self.cli(node, "topic", "describe", topic, "--json"))["settings"]
        return {row["name"]: (row["value"], row["source"]) for row in rows}

    def restart(self, node, *flags):
        node.process.terminate()
        self.await_exit(node, 0)
        self.await_log(self.launch(node, *flags), "Kafka clients can connect")


class Settings(SettingsCase):
    def test_each_value_has_one_source_whatever_the_flags_of_the_node_are_later(self):
        node = self.start("--default-retention-ms", "5000000", "--default-retention-bytes", "9000000")
        self.cli(node, "topic", "create", "t", "retention_records=50", "compression.type=zstd", "partitions=2")
        self.cli(node, "defaults", "retention_bytes=0")
        self.restart(node, "--default-retention-ms", "1")
        found = self.settings(node, "t")
        self.assertEqual([found[name] for name in ("walrus.retention.records", "retention.bytes", "retention.ms", "segment.jitter.ms")],
                         [("50", "topic"), ("-1", "cluster"), ("5000000", "creation"), ("0", "default")])
        self.cli(node, "defaults", "retention.bytes=")
        self.assertEqual(self.settings(node, "t")["retention.bytes"], ("9000000", "creation"))
        self.cli(node, "defaults", "max.message.bytes=100000")
        self.cli(node, "topic", "create", "later")
        self.assertEqual(self.settings(node, "later")["max.message.bytes"], ("100000", "cluster"))

    def test_the_values_of_an_earlier_level_stay(self):
        node = self.start("--max-metadata-level", "9", "--default-retention-ms", "5000000")
        self.cli(node, "topic", "create", "usual")
        self.cli(node, "topic", "create", "own", "retention_ms=0", "fsync=never", "segment_entries=7", "retention_records=90")
        before = [self.settings(node, topic) for topic in ("usual", "own")]
        self.restart(node, "--default-retention-ms", "5000000")
        until(lambda: self.try_cli(node, "defaults", "retention.ms=7000000").returncode == 0, "the level has risen")
        self.assertEqual(self.settings(node, "own"), before[1])
        self.assertEqual(self.settings(node, "usual"), before[0] | {"retention.ms": ("7000000", "cluster")})

    def test_create_fails_for_a_topic_with_other_settings(self):
        node = self.start()
        self.cli(node, "topic", "create", "t", "retention.ms=60000")
        self.cli(node, "topic", "create", "t", "retention_ms=60000")
        refused = self.try_cli(node, "topic", "create", "t", "retention.ms=604800000")
        self.assertEqual((refused.returncode, "with other options: retention.ms" in refused.stderr), (1, True))


class Previews(SettingsCase):
    def at_terminal(self, node, typed, *words):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        os.write(ours, typed)
        done = subprocess.run([WALRUS_CLI, "--addr", f"127.0.0.1:{node.port}", *words], stdin=theirs, stderr=theirs, stdout=theirs)
        os.close(theirs)
        said = b""
        while b"[y/N]" not in said:
            said += os.read(ours, 4096)
        return done.returncode, said.decode()

    def test_a_lower_retention_is_counted_asked_about_and_logged(self):
        node = self.start("--http-api=full", "--monitor-check-ms", "100")
        self.fill(node, "t", 100)
        self.fill(node, "other", 5)
        self.cli(node, "topic", "alter", "other", "retention.ms=-1")
        self.cli(node, "group", "seek", "t", "billing", "60")
        said = "t: up to 100 of 100 records are deleted.\n  The group billing has not read 40 of them.\n"
        for words in (("topic", "alter", "t", "retention.ms=0"), ("defaults", "retention.ms=0"), ("topic", "delete", "t")):
            self.assertEqual(self.cli(node, *words, "--dry-run"), said + "The cluster has no backup, so this cannot be undone.\n")
        self.assertIn("up to 30 of 100", self.cli(node, "topic", "alter", "t", "retention_records=70", "--dry-run"))
        self.assertIn("none of the present", self.cli(node, "topic", "alter", "t", "retention.ms=86400000", "--dry-run"))
        trim = json.loads(http(node, "POST", "/v1/topics/t/trim?before=70&dry_run=true"))["topics"][0]
        self.assertEqual((trim["records"], trim["groups"]), (70, [{"name": "billing", "unread": 10}]))
        wide = json.loads(http(node, "PATCH", "/v1/defaults?dry_run=true", {"configs": {"retention.ms": "0"}}))
        self.assertEqual([topic["name"] for topic in wide["topics"]], ["t"])

        status, asked = self.at_terminal(node, b"n\n", "group", "delete", "billing")
        self.assertEqual((status, "Delete the group billing, with its offsets for t, in the cluster" in asked), (1, True))
        self.assertIn("kept for only 30 ms", self.at_terminal(node, b"n\n", "topic", "alter", "t", "retention.ms=30")[1])
        status, asked = self.at_terminal(node, b"n\n", "topic", "alter", "t", "retention.ms=0")
        self.assertEqual((status, "has not read 40" in asked), (1, True))
        self.assertEqual((self.settings(node, "t")["retention.ms"], Client([node]).values("t")), (("-1", "default"), list(range(100))))
        self.assertEqual(self.at_terminal(node, b"y\n", "topic", "alter", "t", "retention.ms=0")[0], 0)
        self.await_log(node, '"values":{"retention.ms":{"old":"-1","new":"0"}}')
        self.await_log(node, "topic t: retention has deleted the offsets 0 to 99")
        self.assertIn("billing", self.cli(node, "group", "delete", "billing", "-y"))

    def test_the_shell_asks_at_a_terminal_and_not_on_a_pipe(self):
        node = self.start()
        self.cli(node, "topic", "create", "t", "segment_entries=4")
        for number in range(10):
            Client([node]).ask(f"PUT t {number}")
        until(lambda: "up to 8 of 10" in self.cli(node, "topic", "trim", "t", "8", "--dry-run"), "two segments are sealed")
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        shell = self.enterContext(subprocess.Popen([WALRUS_CLI, "--addr", f"127.0.0.1:{node.port}"], stdin=theirs, stderr=theirs,
                                                   stdout=theirs, env=os.environ | {"HOME": str(self.folder)}))
        self.addCleanup(shell.kill)
        os.close(theirs)

        def answer(typed, *awaited):
            os.write(ours, typed.encode())
            said = ""
            while not re.search(".*".join(map(re.escape, awaited)), said, re.DOTALL):
                self.assertTrue(select.select([ours], [], [], 30)[0], said)
                said += os.read(ours, 4096).decode(errors="replace")

        answer("", "> ")
        for line in ("alter t retention.ms=30", "DEFAULTS retention.ms=30", "TRIM t 8", "DELETE t"):
            answer(line + "\n", "of 10 records are deleted", "[y/N]")
            answer("n\n", "nothing was changed", "> ")
        answer("ALTER t compression.type=zstd\n", "OK", "> ")
        self.assertEqual(Client([node]).values("t"), list(range(10)))
        answer("TRIM t 4\n", "[y/N]")
        answer("y\n", "4", "> ")
        self.assertIn("up to 6 of 6", self.cli(node, "topic", "delete", "t", "--dry-run"))
        self.assertEqual(self.cli(node, stdin="DELETE t\n"), "OK\n")

    def test_smaller_segments_let_the_present_retention_delete_more(self):
        node = self.start()
        self.cli(node, "topic", "create", "t", "retention_records=10")
        self.fill(node, "t", 50)
        for setting in ("segment_entries=5", "segment.ms=1"):
            self.assertIn("up to 40 of 50", self.cli(node, "topic", "alter", "t", setting, "--dry-run"))
        self.assertIn("none of the present", self.cli(node, "topic", "alter", "t", "compression.type=zstd", "--dry-run"))

    def test_the_count_is_not_below_what_is_deleted_with_uneven_sizes_and_times(self):
        node = self.start()
        self.cli(node, "topic", "create", "t", "segment_entries=100")
        for _ in range(5):  # a batch is not split, so only then do the large records begin a segment
            self.fill(node, "t", 100)
        self.cli(node, "produce", "t", stdin=50 * ("x" * 10_000 + "\n"))
        self.assertRegex(self.cli(node, "topic", "alter", "t", "retention.bytes=400000", "--dry-run"), r"up to 51\d of 550")
        producer = Producer({"bootstrap.servers": f"127.0.0.1:{node.kafka_port}"})
        producer.produce("ahead", b"x", timestamp=int(time.time() * 1000) + 3_000_000)
        self.assertEqual(producer.flush(60), 0)
        self.assertIn("up to 1 of 1", self.cli(node, "topic", "alter", "ahead", "retention.ms=5000", "--dry-run"))


class GroupNames(SettingsCase, VersionsCase):
    def consumer(self, node):
        consumer = Consumer({"bootstrap.servers": f"127.0.0.1:{node.kafka_port}", "group.id": "billing", "log_level": 0})
        self.addCleanup(consumer.close)
        return consumer

    def rows(self, node, topic="t"):
        rows = json.loads(self.cli(node, "group", "list", topic, "--json"))
        return [(row.get("kind", "cursor"), row["offset"]) for row in rows if row["group"] == "billing"]

    def member(self, node, topic):
        """Returns a consumer that has joined, and commits only when it is told to."""
        consumer = Consumer({"bootstrap.servers": f"127.0.0.1:{node.kafka_port}", "group.id": "billing", "log_level": 0,
                             "enable.auto.commit": False})
        self.addCleanup(consumer.close)
        consumer.subscribe([topic])
        until(lambda: consumer.poll(0.1) or consumer.assignment(), "the consumer has joined")
        return consumer

    def offsets(self, node):
        admin = KafkaAdminClient(bootstrap_servers=f"127.0.0.1:{node.kafka_port}")
        self.addCleanup(admin.close)
        return {tuple(where): found.offset for where, found in admin.list_group_offsets("billing")["billing"].items()}

    def test_until_its_first_commit_a_consumer_group_has_the_offsets_of_the_cursor(self):
        node = self.start("--http-api=full")
        self.cli(node, "topic", "create", "t", "partitions=3")
        for partition in range(3):
            self.fill(node, f"t#{partition}", 10)
        for group in ("billing", "modern"):
            self.cli(node, "group", "reset", group, "-t", "t", "-p", "0", "--to", "latest")
            self.cli(node, "group", "reset", group, "-t", "t", "-p", "1", "--to", "6" if group == "billing" else "7")
        Client([node]).ask("COMMIT t#1 billing 7")
        consumer = self.member(node, "t")
        beat = {"GroupId": "modern", "MemberId": "a", "RebalanceTimeoutMs": 60000, "SubscribedTopicNames": ["t"], "TopicPartitions": []}
        until(lambda: self.client(node.kafka_port).ask("ConsumerGroupHeartbeat", 1, beat)["ErrorCode"] == 0, "a KIP-848 member has joined")

        def lags():
            series = http(node, "GET", "/metrics")
            return sorted(re.findall(r'walrus_group_lag_records{topic="t",group="(\w+)",kind="(\w+)"[^}]*} (\d+)', series))

        until(lambda: lags() == [("billing", "kafka", "13"), ("modern", "kafka", "13")], "each group has one lag")
        listed = self.try_cli(node, "group", "list")
        self.assertEqual(([row.split() for row in listed.stdout.splitlines()[1:4]], listed.stderr),
                         ([["billing", "t", "kafka", "1", "13*"], ["modern", "t", "consumer", "1", "13*"], []], ""))
        self.assertEqual(self.offsets(node), {("t", 0): 10, ("t", 1): 7})
        for group, kind in ("billing", "kafka"), ("modern", "consumer"):
            self.assertRegex(self.cli(node, "group", "describe", group), rf"kind +{kind}\n.*\nmembers +1\nlag +13\n")
            for words in ("reset", group, "--to", "earliest"), ("delete", group), ("seek", "t", group, "0"), ("delete", "t", group):
                self.assertIn("has 1 member", self.try_cli(node, "group", *words).stderr, words)
        self.assertIn("has 1 members", self.try_cli(node, "consume", "t#1", "--group", "modern", "--max", "1").stderr)
        self.assertIn("has 1 members", Client([node]).once("COMMIT t#0 billing 3").decode(), "nobody has read with this cursor")
        self.assertIn("OK", Client([node]).once("COMMIT t#1 billing 8").decode(), "the cursor's readers go on")
        until(lambda: self.rows(node) == [("kafka", 10), ("kafka", 8), ("kafka", 0)], "the group has the cursor's new offset")
        consumer.commit(offsets=[TopicPartition("t", 2, 1)], asynchronous=False)
        self.assertEqual(self.offsets(node), {("t", 0): 10, ("t", 1): 8, ("t", 2): 1})

    def test_a_positioned_group_is_an_empty_group_for_kafka_and_a_cursor_lags_in_all_partitions(self):
        node = self.start()
        self.cli(node, "topic", "create", "t", "partitions=3")
        for partition in range(3):
            self.fill(node, f"t#{partition}", 10)
        self.cli(node, "topic", "trim", "t", "--partition", "2", "--before", "3", "--yes")
        self.cli(node, "group", "reset", "billing", "-t", "t", "--to", "latest")
        self.cli(node, "group", "reset", "reader", "-t", "t", "-p", "0", "--to", "0")
        Client([node]).ask("COMMIT t#0 reader 4")
        until(lambda: 'walrus_group_lag_records{topic="t",group="reader",kind="cursor"} 23\n' in http(node, "GET", "/metrics"), "all count")
        self.assertRegex(self.cli(node, "group", "list"), r"reader +t +cursor +- +23\*")
        self.assertRegex(self.cli(node, "group", "list", "t"), r"reader +2 +- +- +10 +7\n")
        self.assertRegex(self.cli(node, "group", "describe", "reader"), r"lag +23\n")

        client = self.client(node.kafka_port)

        def states():
            listed = {group["GroupId"]: group["GroupState"] for group in client.ask("ListGroups", 4, {})["Groups"]}
            return listed, [group["GroupState"] for group in client.ask("DescribeGroups", 5, {"Groups": ["billing", "reader"]})["Groups"]]

        def delete():
            return [group["ErrorCode"] for group in client.ask("DeleteGroups", 2, {"GroupsNames": ["billing", "reader"]})["Results"]]

        self.assertEqual(states(), ({"billing": "Empty"}, ["Empty", "Dead"]))
        self.assertEqual(client.ask("ListGroups", 4, {"StatesFilter": ["Stable"]})["Groups"], [])
        one = {"GroupId": "billing", "Topics": [{"Name": "t", "Partitions": [{"PartitionIndex": 1}]}]}
        self.assertEqual(client.ask("OffsetDelete", 0, one)["ErrorCode"], 0)
        self.assertEqual(self.offsets(node), {("t", 0): 10, ("t", 2): 10})
        self.assertEqual(delete(), [0, 69])
        self.assertEqual((states(), self.offsets(node), self.rows(node), delete()), (({}, ["Dead", "Dead"]), {}, [], [69, 69]))
        self.assertRegex(self.cli(node, "group", "describe", "reader"), r"lag +23\n")

    def test_offsets_before_the_start_and_a_positioned_group_whose_consumer_has_left(self):
        node = self.start("--http-api=full")
        self.cli(node, "topic", "create", "t", "partitions=3")
        for partition in range(3):
            self.fill(node, f"t#{partition}", 10)
        client = self.client(node.kafka_port)
        one = {"Name": "t", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 1}]}
        client.ask("OffsetCommit", 7, {"GroupId": "late", "GenerationIdOrMemberEpoch": -1, "Topics": [one]})
        for wrong in ("0:4,3:1", "7:1", "0:4,1:11", "0:4,1"):
            self.assertNotEqual(self.try_cli(node, "topic", "trim", "t", "--before", wrong, "--yes").returncode, 0, wrong)
        self.assertNotIn("partition 1", self.cli(node, "topic", "trim", "t", "--before", "0:3,2:5", "--yes"))
        self.assertRegex(self.cli(node, "group", "list"), r"late +t +kafka +0 +7\n")
        self.assertRegex(self.cli(node, "group", "describe", "late"), r"t +0 +1 +10 +7\n")
        self.assertIn("1 is before the start of partition 0, which is 3",
                      self.try_cli(node, "group", "reset", "late", "-p", "0", "--to", "1").stderr)
        self.cli(node, "group", "reset", "late", "--to", "0:4,1:9")
        self.assertIn("0:4,1:9", self.cli(node, "group", "delete", "late"))

        for has_consumer in (False, True):
            said = self.try_cli(node, "group", "reset", "billing", "-t", "t", "--to", "0:4,2:2").stderr
            self.assertRegex(said, r"^.*2 is before the start of partition 2, which is 5\n$")
            if has_consumer:
                self.member(node, "t").close()
                until(lambda: not re.search(r"members +1", self.cli(node, "group", "describe", "billing")), "the consumer has left")
            self.assertEqual(self.offsets(node), {("t", 0): 4, ("t", 2): 5})
            one = {"GroupId": "billing", "Topics": [{"Name": "t", "Partitions": [{"PartitionIndex": 2}]}]}
            self.assertEqual((client.ask("OffsetDelete", 0, one)["ErrorCode"], self.offsets(node)), (0, {("t", 0): 4}))
            http(node, "DELETE", "/v1/groups/billing")
            self.assertEqual((self.offsets(node), self.rows(node), client.ask("ListGroups", 4, {})["Groups"]), ({}, [], []))

    def test_a_reset_moves_the_consumer_group_in_a_topic_that_it_has_not_read(self):
        node = self.start()
        for topic in ("t", "stock", "early", "audit"):
            self.fill(node, topic, 10)
        self.cli(node, "group", "reset", "billing", "-t", "early", "--to", "1")
        Client([node]).ask("COMMIT audit billing 2")
        consumer = self.member(node, "t")
        consumer.commit(offsets=[TopicPartition("t", 0, 5)], asynchronous=False)
        self.assertRegex(self.cli(node, "group", "describe", "billing"), r"kind +kafka\n.*\nmembers +1\n")
        for topic in ("stock", "early"):
            self.assertIn("stop its consumers", self.try_cli(node, "group", "reset", "billing", "-t", topic, "--to", "latest").stderr)
        self.assertIn("has 1 member", Client([node]).once("API POST /v1/topics/stock/groups/billing/seek?to=latest").decode())
        plan = self.try_cli(node, "group", "reset", "billing", "-t", "t", "--to", "latest", "--dry-run")
        self.assertEqual((plan.returncode, "Records skipped: 5." in plan.stdout, "stop its consumers" in plan.stderr), (0, True, True))
        Client([node]).ask("SEEK audit billing 3")
        self.assertEqual((self.rows(node, "stock"), self.offsets(node)), ([], {("t", 0): 5}))

        consumer.close()
        until(lambda: re.search(r"members +0", self.cli(node, "group", "describe", "billing")), "the consumer has left")
        for topic in ("stock", "early", "audit"):
            self.cli(node, "group", "reset", "billing", "-t", topic, "--to", "9")
        self.assertEqual(self.offsets(node), {("t", 0): 5, ("stock", 0): 9, ("early", 0): 9})
        self.assertEqual([self.rows(node, topic) for topic in ("early", "audit")], [[("kafka", 9)], [("cursor", 9)]])

    def test_a_consumer_group_takes_over_the_cursor_of_its_name(self):
        node = self.start()
        self.fill(node, "t", 100)
        self.cli(node, "group", "seek", "t", "billing", "50")
        consumer = self.consumer(node)
        self.assertEqual(consumer.committed([TopicPartition("t", 0)], 60)[0].offset, 50)
        consumer.commit(offsets=[TopicPartition("t", 0, 80)], asynchronous=False)
        self.assertEqual(self.rows(node), [("kafka", 80)])
        self.cli(node, "group", "seek", "t", "billing", "earliest")
        self.assertEqual(consumer.committed([TopicPartition("t", 0)], 60)[0].offset, 0)
        self.assertIn("is a group of Kafka clients", Client([node]).once("READ t billing").decode())
        self.assertIn("the topic ends at 100", self.try_cli(node, "group", "seek", "t", "billing", "1798843085000").stderr)
        self.assertEqual(self.rows(node), [("kafka", 0)])

    def test_the_first_commit_takes_over_the_cursors_of_all_partitions(self):
        node = self.start()
        self.cli(node, "topic", "create", "t", "partitions=2")
        for partition in ("t#0", "t#1"):
            self.fill(node, partition, 10)
            Client([node]).ask(f"COMMIT {partition} billing 5")
        self.consumer(node).commit(offsets=[TopicPartition("t", 1, 8)], asynchronous=False)
        self.assertEqual(self.rows(node), [("kafka", 5), ("kafka", 8)])

    def test_no_cursor_arises_in_a_partition_that_the_consumer_group_has_left_out(self):
        node = self.start()
        self.cli(node, "topic", "create", "t", "partitions=2")
        for partition in ("t#0", "t#1"):
            self.fill(node, partition, 10)
        self.consumer(node).commit(offsets=[TopicPartition("t", 0, 8)], asynchronous=False)
        self.assertIn("is a group of Kafka clients", self.try_cli(node, "consume", "t", "-p", "1", "-g", "billing").stderr)
        self.cli(node, "group", "reset", "billing", "-t", "t", "-p", "1", "--to", "3")
        self.assertEqual(self.rows(node), [("kafka", 8), ("kafka", 3)])

    def test_the_cursor_of_a_twin_leaves_its_offset_where_the_consumer_group_has_none(self):
        node = self.start("--max-metadata-level", "10")
        self.cli(node, "topic", "create", "t", "partitions=2")
        for partition in ("t#0", "t#1"):
            self.fill(node, partition, 10)
            Client([node]).ask(f"COMMIT {partition} billing 5")
        self.consumer(node).commit(offsets=[TopicPartition("t", 1, 8)], asynchronous=False)
        self.restart(node)
        until(lambda: node.metrics()["metadata_level"] > 10, "the level has risen")
        self.cli(node, "group", "delete", "t", "billing", "--kind", "cursor")
        self.assertEqual(self.rows(node), [("kafka", 5), ("kafka", 8)])

    def test_twins_of_an_earlier_level_are_shown_and_can_be_resolved(self):
        node = self.start("--max-metadata-level", "10")
        self.fill(node, "t", 100)
        Client([node]).ask("COMMIT t billing 50")
        self.consumer(node).commit(offsets=[TopicPartition("t", 0, 80)], asynchronous=False)
        self.restart(node)
        until(lambda: node.metrics()["metadata_level"] > 10, "the level has risen")
        self.assertIn("billing is both a cursor and a group of Kafka clients", self.try_cli(node, "group", "list").stderr)
        self.assertIn("--kind", self.try_cli(node, "group", "seek", "t", "billing", "0").stderr)
        for request in "POST /v1/topics/t/groups/billing/seek?to=0", "DELETE /v1/topics/t/groups/billing":
            self.assertIn("kind=cursor or kind=kafka", Client([node]).once(f"API {request}").decode())
        self.cli(node, "group", "seek", "t", "billing", "70", "--kind", "kafka")
        self.assertEqual(self.rows(node), [("cursor", 50), ("kafka", 70)])
        self.cli(node, "group", "delete", "t", "billing", "--kind", "cursor")
        self.assertEqual(self.rows(node), [("kafka", 70)])

    def test_partition_0_can_be_named(self):
        node = self.start()
        self.cli(node, "topic", "create", "t", "partitions=2")
        self.fill(node, "t#0", 10)
        self.fill(node, "t#1", 10)
        self.cli(node, "group", "seek", "t", "billing", "5")
        self.cli(node, "group", "seek", "t#0", "billing", "6")
        self.assertEqual(self.rows(node), [("cursor", 6), ("cursor", 5)])
        self.cli(node, "group", "reset", "billing", "--topic", "t#0", "--to", "7")
        self.cli(node, "group", "reset", "billing", "--topic", "t#1", "--to", "8")
        self.assertEqual(self.rows(node), [("cursor", 7), ("cursor", 8)])
        self.assertIn("t#0 is a partition", self.try_cli(node, "group", "delete", "billing", "--topic", "t#0", "--yes").stderr)
        self.cli(node, "topic", "trim", "t#0", "--before", "2", "--yes")
        self.assertEqual([json.loads(self.cli(node, "state", name))["start_offset"] for name in ("t", "t#1")], [2, 0])
        for words in (("topic", "delete", "t#0", "--yes"), ("topic", "create", "new#0"), ("register", "new#0")):
            self.assertEqual(self.try_cli(node, *words).returncode, 1, words)
        self.assertEqual([topic["topic"] for topic in json.loads(self.cli(node, "topic", "list", "--json"))], ["t"])

    def test_a_look_with_the_shared_cursor_is_no_use_and_can_be_removed(self):
        node = self.start()
        self.fill(node, "t", 10)
        self.cli(node, "consume", "t", "--max", "1")
        until(lambda: 'walrus_shared_cursor_relied_on{topic="t",group="_shared"} 0' in http(node, "GET", "/metrics"), "it is listed")
        self.cli(node, "group", "delete", "t", "_shared")
        until(lambda: 'group="_shared"' not in http(node, "GET", "/metrics"), "its series are gone")
