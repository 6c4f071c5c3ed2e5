"""The metadata's budget, expiry, and a level that is held, on real nodes with real clients."""

import json
import signal

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

from kafka.protocol.producer import InitProducerIdRequest
from nodes import Client, until
from queue_case import ACCEPT, START, Member, QueueCase, configure

POLICY_VIOLATION = KafkaError.POLICY_VIOLATION


def entries(node, table):
    return next(each["entries"] for each in node.metrics()["metadata"]["tables"] if each["name"] == table)


class Budget(QueueCase):
    def settings(self, node):
        return {"bootstrap.servers": f"127.0.0.1:{node.kafka_port}", "log_level": 0}

    def consumer(self, node, group):
        consumer = Consumer(self.settings(node) | {"group.id": group})
        self.addCleanup(consumer.close)
        return consumer

    def commit(self, consumer, offset):
        try:
            return [each.error and each.error.code() for each in consumer.commit(offsets=[TopicPartition("t", 0, offset)],
                                                                                 asynchronous=False)][0]
        except KafkaException as refusal:
            return refusal.args[0].code()

    def fill_with_ids(self, node):
        port, number = self.kafka(node), 0
        for length in 1000, 10:
            while port.call(InitProducerIdRequest[0](f"{number:0{length}}", 60000)).error_code == 0:
                number += 1
        self.assertEqual(port.call(InitProducerIdRequest[0]("one more" * 3, 60000)).error_code, POLICY_VIOLATION)

    def restart(self, node, *flags, first=None):
        node.process.send_signal(signal.SIGTERM)
        self.assertEqual(node.process.wait(), 0)
        return self.launch(node, *flags, first=first)

    def test_at_the_limit_newcomers_are_refused_with_its_name_and_the_others_go_on(self):
        node = self.start("--metadata-bytes", str(1 << 20))
        text = Client([node])
        text.ask("REGISTER t segment_entries=2")
        text.ask("SEEK t reader 0")
        billing = self.consumer(node, "billing")
        self.assertIsNone(self.commit(billing, 0))
        payments = Producer(self.settings(node) | {"transactional.id": "payments"})
        payments.init_transactions(60)
        self.assertIn("All is well", self.cli(node, "status"))

        self.fill_with_ids(node)
        for request in "REGISTER new", f"SEEK t {'new' * 80} 0":
            self.assertRegex(text.once(request).decode(), r"^ERR .* budget \(--metadata-bytes\): 1 MiB, of which transactional_ids")
        self.assertEqual(self.commit(self.consumer(node, "new"), 0), POLICY_VIOLATION)
        self.assertEqual(configure(self.client(node.kafka_port), {START: "earliest"}), POLICY_VIOLATION)
        joined = self.client(node.kafka_port).ask("ShareGroupHeartbeat", 1, {"GroupId": "new", "MemberId": "a",
                                                                             "SubscribedTopicNames": ["t"]})
        self.assertEqual((joined["ErrorCode"], "--metadata-bytes" in joined["ErrorMessage"]), (POLICY_VIOLATION, True))
        self.assertRegex(self.log(node), "a new transactional id is refused: .*--metadata-bytes")

        payments.begin_transaction()
        payments.produce("t", b"1")
        payments.send_offsets_to_transaction([TopicPartition("t", 0, 1)], billing.consumer_group_metadata(), 60)
        payments.commit_transaction(60)
        self.assertIsNone(self.commit(billing, 2))
        text.ask("SEEK t reader 1")

        status = self.try_cli(node, "status")
        self.assertRegex(status.stdout, r"(?s)Metadata: .*transactional_ids .*! the metadata takes \d+ % of its budget")
        self.server = node
        findings = until(lambda: self.http("GET", "cluster")["findings"], "the node's next sample")
        self.assertRegex(findings[0]["text"], "of its budget, most of it for transactional_ids")

        self.restart(node, "--metadata-bytes", str(2 << 20))
        text.ask("REGISTER new")
        self.assertIn("All is well", self.cli(node, "status"))

    def test_tiny_segments_take_half_of_the_budget_and_writers_go_on(self):
        node = self.start("--metadata-bytes", str(1 << 20), "--fsync", "never")
        text = Client([node])
        text.ask("REGISTER t segment_entries=1")
        for number in range(1500):
            text.ask(f"PUT t {number}")
        self.assertAlmostEqual(entries(node, "segments"), (1 << 19) // 1284, delta=2)
        self.assertEqual(text.values("t"), list(range(1500)))
        self.assertIn("topic t: its segments last up to 1 GiB", self.log(node))
        text.ask("REGISTER other")

    def test_what_is_abandoned_expires_and_what_is_used_stays(self):
        quickly = [f"--{name}-ms=3000" for name in ("offsets-retention", "share-group-retention", "transactional-id-expiration")]
        self.server = node = self.start(*quickly)
        client, text = self.client(node.kafka_port), Client([node])
        text.ask("REGISTER t")
        text.ask("QUEUE t of-text")
        text.ask("PUT t 1")
        self.assertEqual(configure(client, {START: "earliest"}), 0)
        member = Member(client, "t")
        member.acknowledge(member.take(), ACCEPT)
        self.assertIsNone(self.commit(self.consumer(node, "billing"), 1))
        self.assertEqual(self.kafka(node).call(InitProducerIdRequest[0]("job", 60000)).error_code, 0)

        until(lambda: entries(node, "offsets") + entries(node, "transactional_ids") == 0, "offsets and the id expire")
        self.assertEqual((entries(node, "consumer_groups"), entries(node, "group_configs")), (1, 1), "it has a member")
        self.assertEqual(member.beat(MemberEpoch=-1), 0)
        until(lambda: entries(node, "consumer_groups") + entries(node, "group_configs") == 0, "the share group expires")
        self.assertEqual({each["group"] for each in json.loads(text.ask("CURSORS t"))} - {"_shared"}, {"of-text"})
        self.assertIn("group mail: unused for --share-group-retention-ms", self.log(node))

        self.assertEqual(configure(client, {START: "earliest"}), 0)
        self.assertEqual(Member(client, "t", name="b").take(), [(0, 0, 1)], "a group of that name begins anew")

    def test_a_setting_holds_the_level_until_it_is_raised_on_all_nodes(self):
        nodes = self.start_cluster(3, "--max-metadata-level", "7")
        Client(nodes).ask("REGISTER t")
        for node in nodes:
            self.assertEqual({each.metrics()["metadata_level"] for each in nodes}, {7})
            self.restart(node, first=nodes[0]).wait_until_ready()
        until(lambda: all(node.metrics()["metadata_level"] > 7 for node in nodes), "the level rises")

        nodes[2].process.send_signal(signal.SIGTERM)
        nodes[2].process.wait()
        with open(self.folder / "refusal", "w+") as log:
            nodes[2].start(nodes[2].process.args[3], nodes[0], ["--max-metadata-level", "7"], log)
            self.assertNotEqual(nodes[2].process.wait(60), 0)
        self.assertIn("If it has --max-metadata-level, raise that", (self.folder / "refusal").read_text())
