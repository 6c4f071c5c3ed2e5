"""What a work queue does with records that fail, and where a share group starts."""

import urllib.error

from kafka.record.default_records import DefaultRecordBatchBuilder

from nodes import Client, until
from queue_case import ACCEPT, DEAD, REJECT, RELEASE, START, Member, QueueCase, configure

SHARE_SESSION_NOT_FOUND = 122


class Deliveries(QueueCase):
    def setUp(self):
        super().setUp()
        self.server = self.start()
        self.text, self.admin = Client([self.server]), self.client(self.server.kafka_port)

    def member(self, name="a"):
        return Member(self.client(self.server.kafka_port), name=name)

    def fill(self, partitions, count, configs):
        self.text.ask(f"REGISTER jobs partitions={partitions}")
        until(lambda: configure(self.admin, {START: "earliest"} | configs) == 0, "the configs")
        for index in range(partitions):
            self.put("jobs", count, index)

    def test_a_poison_record_is_the_only_one_that_a_share_group_drops(self):
        self.fill(3, 70, {})
        member, done = self.member(), set()
        while len(done) < 209:
            records = member.take(0, 1, 2)
            self.assertTrue(len(records) == 1 or all(count < 5 for _, _, count in records), records)
            poisoned = any(record[:2] == (1, 0) for record in records)
            member.acknowledge(records, RELEASE if poisoned else ACCEPT)
            done |= set() if poisoned else {record[:2] for record in records}
        while records := member.poll():
            member.acknowledge(records, RELEASE)
        self.await_log(self.server, 'work queue "mail" of jobs#1 has dropped 1 failed record(s), at offset 0')
        self.await_figures(dead=1, dropped=1, lag_records=0)

    def test_a_poison_record_is_the_only_one_that_text_and_http_workers_lose(self):
        self.text.ask("REGISTER jobs")
        for number in range(200):
            self.text.ask(f"PUT jobs {number}")
        leases = {"text": lambda: [offset for offset, _ in self.text.records("LEASE jobs text max=500")],
                  "http": lambda: [one["offset"] for one in self.http("POST", "topics/jobs/groups/http/lease?max=500")["records"]]}
        for group, lease in leases.items():
            self.text.ask(f"QUEUE jobs {group} tries=4")
            done, poisoned = [], []
            while offsets := lease():
                (poisoned.append if 100 in offsets else done.extend)(offsets)
                for offset in offsets:
                    self.text.ask(f"{'NACK' if 100 in offsets else 'ACK'} jobs {group} {offset}")
            self.assertEqual([len(offsets) for offsets in poisoned], [200, 16, 4, 1])
            self.assertEqual(sorted(done), [offset for offset in range(200) if offset != 100])

    def test_a_limit_that_is_set_later_gives_up_only_records_that_fail_alone(self):
        self.text.ask("REGISTER jobs")
        for number in range(20):
            self.text.ask(f"PUT jobs {number}")
        for _ in range(3):
            for offset, _ in self.text.records("LEASE jobs mail max=500"):
                self.text.ask(f"NACK jobs mail {offset}")
        self.assertEqual(len(self.text.records("LEASE jobs mail max=5 visible=3600000")), 5)
        self.text.ask("QUEUE jobs mail tries=2")
        self.server.process.terminate()
        self.server.process.wait()
        self.await_log(self.launch(self.server), "Kafka clients can connect")
        for offset in range(5):
            self.text.ask(f"NACK jobs mail {offset}")
        for offset in range(20):
            self.assertEqual([leased for leased, _ in self.text.records("LEASE jobs mail max=500")], [offset])
            self.text.ask(f"{'ACK' if offset else 'NACK'} jobs mail {offset}")
        self.await_figures(dropped=1, lag_records=0)

    def test_a_busy_worker_gets_no_last_attempt(self):
        for request in "REGISTER jobs", "PUT jobs 0", "QUEUE jobs mail tries=2", "LEASE jobs mail busy=1", "NACK jobs mail 0":
            self.text.ask(request)
        self.assertRegex(self.text.once("LEASE jobs mail busy=1"), b"^ERR conflict.*at its last attempt")
        with self.assertRaisesRegex(urllib.error.HTTPError, "409"):
            self.http("POST", "topics/jobs/groups/mail/lease?busy=1")
        self.assertEqual(self.text.records("LEASE jobs mail"), [(0, 0)])

    def test_a_member_that_fetches_ahead_has_nothing_beside_a_last_attempt(self):
        self.fill(2, 1, {"share.delivery.count.limit": "2", "share.record.lock.duration.ms": "3600000"})
        member, held = self.member(), []
        while len(held) < 2:
            held += member.take(0, 1)
        member.acknowledge([(0, 0, 1)], RELEASE)
        self.assertEqual(member.poll() + member.poll(), [])
        member.acknowledge([(1, 0, 1)], ACCEPT)
        self.assertEqual(member.take(), [(0, 0, 2)])
        self.put("jobs", partition=1)
        self.assertEqual(member.poll() + member.poll(), [])
        member.acknowledge([(0, 0, 2)], ACCEPT)
        self.assertEqual(member.take(), [(1, 1, 1)])

    def test_the_sessions_of_a_member_take_turns_with_last_attempts(self):
        # Before the topic exists: a new node causes rolls, and a roll forgets the turn until it is renewed.
        second = self.start(number=2, first=self.server)
        until(lambda: Client([self.server]).ask("NODES").count(b'"up"') == 2, "both nodes are up")
        self.fill(2, 1, {"share.delivery.count.limit": "2", "share.record.lock.duration.ms": "3600000"})
        here, there = Member(self.admin, joins=False), Member(self.client(second.kafka_port), joins=False)
        until(lambda: any(session.beat(SubscribedTopicNames=["jobs"]) == 0 for session in (here, there)), "a coordinator")
        for partition, session in enumerate((here, there)):
            session.acknowledge(session.take(partition), RELEASE)
        self.assertEqual(here.take(0), [(0, 0, 2)])
        self.assertEqual(there.poll(1) + there.poll(1), [])
        here.acknowledge([(0, 0, 2)], ACCEPT)
        self.assertEqual(there.take(1), [(1, 0, 2)])
        here.acknowledge([(1, 0, 2)], ACCEPT)
        self.put("jobs", partition=1)
        self.assertEqual(there.take(1), [(1, 1, 1)], "a last attempt may be acknowledged through another node")

    def test_a_member_acknowledges_and_closes_through_other_connections(self):
        self.fill(1, 3, {"share.record.lock.duration.ms": "3600000"})
        member = self.member()
        records = member.take()
        others = [self.client(self.server.kafka_port) for _ in range(2)]  # one for each shard
        for record, other in zip(records, others):
            member.acknowledge([record], ACCEPT, client=other)
            self.assertEqual(member.poll(), [])
        member.acknowledge([], ACCEPT, client=others[0], ShareSessionEpoch=-1)
        for client in member.client, *others:
            self.assertEqual(member.ask("ShareAcknowledge", [], client)["ErrorCode"], SHARE_SESSION_NOT_FOUND)
        self.assertEqual(self.member("b").take(), [(0, 2, 2)])

    def add_partition(self, index):
        self.text.ask(f"ALTER jobs partitions={index + 1}")
        self.put("jobs", partition=index)

    def test_a_share_group_gets_all_of_a_partition_that_is_added_after_it_has_subscribed(self):
        self.text.ask("REGISTER jobs")
        self.add_partition(1)
        self.member().beat(MemberEpoch=-1)
        self.add_partition(2)  # it has no members, and has never fetched
        member = self.member()
        self.assertEqual(member.take(0, 1, 2), [(2, 0, 1)])
        self.add_partition(3)
        self.assertEqual(member.take(3), [(3, 0, 1)])
        self.await_figures(lag_records=2)
        self.assertEqual(member.poll(), [])

    def test_an_added_partition_gets_the_dead_letter_topic_of_the_first(self):
        self.fill(1, 0, {})
        member = self.member()
        member.poll()
        self.http("PUT", "topics/jobs/groups/mail?dead=dead")
        self.add_partition(1)
        member.acknowledge(member.take(1), REJECT)
        self.await_figures(dead=1, dropped=0)
        self.assertEqual(len(self.records("dead")), 1)

    def test_a_share_group_starts_at_the_end_of_all_partitions_once_its_offsets_are_deleted(self):
        self.text.ask("REGISTER jobs")
        self.member().beat(MemberEpoch=-1)
        self.add_partition(1)
        deletion = {"GroupId": "mail", "Topics": [{"TopicName": "jobs"}]}
        self.assertEqual(self.admin.ask("DeleteShareGroupOffsets", 0, deletion)["Responses"][0]["ErrorCode"], 0)
        member = self.member()
        self.assertEqual(member.poll(1), [])
        self.put("jobs", partition=1)
        self.assertEqual(member.take(1), [(1, 1, 1)])

    def test_a_dead_letter_says_where_it_came_from_and_goes_back_only_there(self):
        self.fill(2, 0, {DEAD: "dead"})
        self.http("POST", "topics/jobs/records?partition=1&header=own=1&header=__dlq.errors.topic=forged", b"job")
        member = self.member()
        member.acknowledge(member.take(1), REJECT)
        self.await_figures(dead=1, dropped=0)
        origin = {"topic": "jobs", "partition": "1", "offset": "0", "group": "mail", "delivery.count": "1",
                  "message": "Offset rejected by client."}
        own = {"name": "own", "value": "1"}
        self.assertEqual(self.records("dead")[0]["headers"],
                         [own, *({"name": f"__dlq.errors.{name}", "value": value} for name, value in origin.items())])
        for request in "REGISTER other", "QUEUE other mail dead=dead":
            self.text.ask(request)
        with self.assertRaisesRegex(urllib.error.HTTPError, "409"):
            self.http("POST", "topics/other/groups/mail/redrive?offsets=0")
        self.http("POST", "topics/jobs/groups/mail/redrive?offsets=0")
        self.assertEqual(sorted(len(record["headers"]) for record in self.records("jobs")), [1, 2])

    def test_the_dead_letter_of_a_record_at_the_limits_can_be_read(self):
        for request in "REGISTER jobs", "QUEUE jobs mail tries=1 dead=dead":
            self.text.ask(request)
        kafka, largest = self.kafka(self.server), b"x" * (16 << 20)
        for offset, (value, headers) in enumerate(((b"job", [("h", b"")] * 65535), (largest, []))):
            builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1 << 30)
            builder.append(0, 1000, None, value, headers)
            self.assertEqual(kafka.produce("jobs", bytes(builder.build())), (0, offset))
            self.text.ask("LEASE jobs mail")
            self.text.ask(f"NACK jobs mail {offset}")
            self.await_figures(dead=offset + 1)
        self.assertIn(b"Its last 6 headers are left out.", self.text.once("FETCH dead 0"))
        self.assertTrue(self.text.once("FETCH dead 1").endswith(largest))

    def test_a_topic_can_refuse_dead_letters(self):
        self.fill(1, 1, {DEAD: "dead"})
        self.text.ask("REGISTER dead errors.deadletterqueue.group.enable=false")
        for name in "dead", "__consumer_offsets":
            self.assertNotEqual(configure(self.admin, {DEAD: name}, "other"), 0)
            self.assertIn(b"another dead-letter topic", self.text.once(f"QUEUE jobs other dead={name}"))
        member = self.member()
        member.acknowledge(member.take(), REJECT)
        self.await_log(self.server, "topic dead has errors.deadletterqueue.group.enable=false")
        self.text.ask("ALTER dead errors.deadletterqueue.group.enable=true")
        until(lambda: self.records("dead"), "the dead letter")
