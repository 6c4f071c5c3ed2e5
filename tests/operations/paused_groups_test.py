"""Groups that nobody uses for weeks, on real nodes with real clients."""

import json
import re
import signal
import urllib.request

from confluent_kafka import Consumer, KafkaError, TopicPartition

from nodes import until
from passed_time import let_days_pass
from queue_case import ACCEPT, START, Member, QueueCase, configure


class PausedGroups(QueueCase):
    def consumer(self, group, *topics):
        """With librdkafka's defaults, so it starts at the end if it has no offset."""
        consumer = Consumer({"bootstrap.servers": f"127.0.0.1:{self.server.kafka_port}", "group.id": group, "log_level": 0})
        self.addCleanup(self.close, consumer)
        if topics:
            consumer.subscribe(list(topics))
            until(lambda: (consumer.poll(0.1), consumer.assignment())[1], "it has partitions")
        return consumer

    def close(self, consumer):
        try:
            consumer.close()
        except RuntimeError:
            pass  # the test has closed it

    def commit(self, client, group, offset, topic="t"):
        asked = {"GroupId": group, "Topics": [{"Name": topic, "Partitions": [{"CommittedOffset": offset}]}]}
        return client.ask("OffsetCommit", 9, asked)["Topics"][0]["Partitions"][0]["ErrorCode"]

    def offsets(self, group):
        told, = self.client(self.server.kafka_port).ask("OffsetFetch", 8, {"Groups": [{"GroupId": group, "Topics": None}]})["Groups"]
        return {topic["Name"]: topic["Partitions"][0]["CommittedOffset"] for topic in told["Topics"]}

    def restart_after(self, days, node, *flags):
        node.process.send_signal(signal.SIGTERM)
        self.assertEqual(node.process.wait(), 0)
        let_days_pass(node, days)
        self.await_log(self.launch(node, *flags), "Kafka clients can connect")

    def series(self, name, *nodes):
        """The groups that have this series."""
        text = "".join(urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}/metrics").read().decode() for node in nodes)
        return set(re.findall(rf'^walrus_{name}{{.*group="(.*?)"', text, re.MULTILINE))

    def inactive(self):
        return {group["name"] for group in self.http("GET", "groups")["groups"] if group["inactive"]}

    def test_they_keep_their_place_and_are_shown_as_inactive(self):
        self.server = node = self.start()
        client = self.client(node.kafka_port)
        client.create("t")
        self.put("t", 2)
        for group, offset in ("behind", 1), ("caught-up", 2):
            member = self.consumer(group, "t")
            member.commit(offsets=[TopicPartition("t", 0, offset)], asynchronous=False)
            member.close()
        self.assertEqual(self.commit(client, "assigns", 0), 0)
        joining = {"GroupId": "new-protocol", "MemberId": "a", "SubscribedTopicNames": ["t"], "RebalanceTimeoutMs": 1000,
                   "TopicPartitions": []}
        self.assertEqual(self.commit(client, "new-protocol", 1), 0)
        for epoch in 0, -1:
            self.assertEqual(client.ask("ConsumerGroupHeartbeat", 1, joining | {"MemberEpoch": epoch})["ErrorCode"], 0)
        self.assertEqual(configure(client, {START: "earliest"}), 0)
        worker = Member(client, "t")
        worker.acknowledge(worker.take(), ACCEPT)
        self.assertEqual(worker.beat(MemberEpoch=-1), 0)
        paused = {"behind", "caught-up", "assigns", "new-protocol", "mail"}

        self.restart_after(6, node)
        self.assertEqual(self.inactive(), set())
        self.restart_after(100, node)
        self.put("t")
        self.assertEqual(self.commit(self.client(node.kafka_port), "recent", 0), 0)
        until(lambda: self.inactive() == paused and "recent" in self.series("group_lag_seconds", node), "they are inactive")
        self.assertEqual(self.series("inactive_group_lag_records", node), paused)
        self.assertEqual(self.series("(?:group|queue)_[a-z_]*", node), {"recent"})
        self.assertEqual([group["name"] for group in self.http("GET", "cluster")["lagging_groups"]], ["recent"])
        self.assertIn("All is well.", self.cli(node, "status"))
        self.assertEqual(set(re.findall(r"^(\S+) .* \d \(inactive\)$", self.cli(node, "group", "list"), re.MULTILINE)), paused)
        self.assertEqual({each["group"] for each in json.loads(self.cli(node, "group", "list", "--json")) if each["inactive"]}, paused)
        self.assertRegex(self.cli(node, "group", "describe", "behind"), r"state +Empty \(inactive\)")

        for group, offset in ("behind", 1), ("caught-up", 2):
            member = self.consumer(group)
            member.subscribe(["t"])
            self.assertEqual(until(lambda: member.poll(0.1), "a record").offset(), offset)
        self.assertEqual(Member(self.client(node.kafka_port), "t").take(), [(0, 2, 1)])
        until(lambda: self.inactive() == {"assigns", "new-protocol"}, "the others are active again")

    def test_the_longest_unused_make_room_for_new_groups_and_the_log_has_their_offsets(self):
        flags = "--metadata-bytes", str(1 << 20)
        self.server = node = self.start(*flags)
        client = self.client(node.kafka_port)
        client.create("t")
        names = [f"{number:0500}" for number in range(1000)]
        count = next(number for number, name in enumerate(names) if self.commit(client, name, 7) != 0)
        self.assertEqual(self.commit(client, names[-1], 7), KafkaError.POLICY_VIOLATION)

        self.restart_after(8, node, *flags)
        until(lambda: self.commit(self.client(node.kafka_port), names[-1], 7) == 0, "a new group fits")
        until(lambda: (told := node.metrics()["metadata"])["used_bytes"] < 0.76 * told["budget_bytes"], "a quarter is free")
        self.assertEqual((self.offsets(names[0]), self.offsets(names[count // 2])), ({}, {"t": 7}))
        self.assertRegex(self.log(node), f"group {names[0]}: inactive, and deleted .*: t:0:7\n")
        self.assertIn("has deleted inactive groups", self.cli(node, "status"))

    def test_with_a_retention_each_offset_expires_as_in_kafka(self):
        self.server = node = self.start("--offsets-retention-ms", "3000")
        client = self.client(node.kafka_port)
        for topic in "t", "former":
            client.create(topic)
            self.put(topic, 2)
        member = self.consumer("running", "t")
        member.commit(offsets=[TopicPartition("t", 0, 1), TopicPartition("former", 0, 1)], asynchronous=False)
        self.assertEqual(self.commit(client, "assigns", 1, "former"), 0)
        self.assertEqual(self.offsets("running"), {"t": 1, "former": 1})

        def only_the_used_are_left():
            self.assertEqual(self.commit(client, "assigns", 1), 0)
            return self.offsets("running") == self.offsets("assigns") == {"t": 1}
        until(only_the_used_are_left, "the other offsets expire")
        self.await_log(node, "consumer group running: offsets in former were unused for --offsets-retention-ms")
        member.commit(offsets=[TopicPartition("t", 0, 0)], asynchronous=False)
        self.assertEqual(self.offsets("running"), {"t": 0})
        member.close()
        until(lambda: self.offsets("running") == self.offsets("assigns") == {}, "the groups expire, though records are unread")

    def test_a_mirror_keeps_a_paused_group(self):
        self.server = node = self.start()
        source = self.start_mirror(node)
        for group in "paused", "expired":
            self.assertEqual(self.commit(self.client(source.kafka_port), group, 0, "copied"), 0)
        until(lambda: self.offsets("paused") == self.offsets("expired") == {"copied": 0}, "the groups are copied")
        self.cli(source, "group", "delete", "expired")
        self.restart_after(8, node)
        until(lambda: self.inactive() == {"paused", "expired"}, "the copies are inactive")
        until(lambda: "group expired has offsets here" in self.try_cli(node, "mirror", "verify").stdout, "verify names the deletion")
        self.assertEqual(self.commit(self.client(source.kafka_port), "paused", 1, "copied"), 0)
        until(lambda: self.offsets("paused") == {"copied": 1} and self.inactive() == {"expired"}, "the copy follows")
