"""What a work queue does with records that fail, where a share group starts, and whose ACLs decide about dead letters."""

import base64
import json
import urllib.error
import urllib.request

from kafka.record.default_records import DefaultRecordBatchBuilder

from kafka_versions import VersionsCase
from node_case import ROOT_PASSWORD
from nodes import Client, until

ACCEPT, RELEASE, REJECT = 1, 2, 3
SHARE_SESSION_NOT_FOUND = 122
DEAD, START = "errors.deadletterqueue.topic.name", "share.auto.offset.reset"


def configure(client, configs, group="mail"):
    changes = [{"Name": name, "Value": value} for name, value in configs.items()]
    request = {"Resources": [{"ResourceType": 32, "ResourceName": group, "Configs": changes}]}
    return client.ask("IncrementalAlterConfigs", 1, request)["Responses"][0]["ErrorCode"]


class Member:
    """Of the share group `mail`. A record is its partition, its offset and its delivery count."""

    def __init__(self, client, topic="jobs", name="a", joins=True):
        self.client, self.named, self.epoch = client, {"GroupId": "mail", "MemberId": name}, -1
        self.topic = until(lambda: (found := client.metadata(topic)["Topics"][0])["ErrorCode"] == 0 and found["TopicId"], "the topic")
        until(lambda: not joins or self.beat(SubscribedTopicNames=[topic]) == 0, "a coordinator")

    def beat(self, **fields):
        return self.client.ask("ShareGroupHeartbeat", 1, self.named | fields)["ErrorCode"]

    def ask(self, api, partitions, client=None, **fields):
        self.epoch += 1
        request = {"ShareSessionEpoch": self.epoch, "Topics": [{"TopicId": self.topic, "Partitions": partitions}]}
        return (client or self.client).ask(api, 2, self.named | request | fields)

    def poll(self, *partitions):
        response = self.ask("ShareFetch", [{"PartitionIndex": index} for index in partitions or [0]], MaxRecords=500, MaxWaitMs=200)
        assert response["ErrorCode"] == 0, response
        return [(part["PartitionIndex"], offset, acquired["DeliveryCount"]) for topic in response["Responses"]
                for part in topic["Partitions"] for acquired in part["AcquiredRecords"]
                for offset in range(acquired["FirstOffset"], acquired["LastOffset"] + 1)]

    def take(self, *partitions):
        return until(lambda: self.poll(*partitions), "records")

    def acknowledge(self, records, how, **more):
        batches = {}
        for partition, offset, _ in sorted(records):
            batches.setdefault(partition, []).append({"FirstOffset": offset, "LastOffset": offset, "AcknowledgeTypes": [how]})
        response = self.ask("ShareAcknowledge", [{"PartitionIndex": index, "AcknowledgementBatches": some}
                                                 for index, some in batches.items()], **more)
        errors = [response["ErrorCode"], *(part["ErrorCode"] for topic in response["Responses"] for part in topic["Partitions"])]
        assert not any(errors), response


class QueueCase(VersionsCase):
    def http(self, method, path, body=None, user=None):
        request = urllib.request.Request(f"http://127.0.0.1:{self.server.admin_port}/v1/{path}", body, method=method)
        if self.login:
            login = f"{user}:secret" if user else f"root:{ROOT_PASSWORD}"
            request.add_header("Authorization", "Basic " + base64.b64encode(login.encode()).decode())
        with urllib.request.urlopen(request) as response:
            return json.loads(response.read() or "null")

    def put(self, topic, count=1, partition=0):
        for _ in range(count):
            self.http("POST", f"topics/{topic}/records?partition={partition}", b"job")

    def records(self, topic):
        return self.http("GET", f"topics/{topic}/records")["records"]

    def await_figures(self, topic="jobs", **wanted):
        until(lambda: wanted.items() <= self.http("GET", f"topics/{topic}/groups/mail").items(), f"the queue has {wanted}")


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


class DeadLetterAcls(QueueCase):
    def setUp(self):
        super().setUp()
        self.server = self.start_secured()
        for topic in "jobs", "dead", "scratch":
            self.http("PUT", f"topics/{topic}")
        self.root = self.log_in("root", ROOT_PASSWORD)
        until(lambda: configure(self.root, {START: "earliest"}) == 0, "the configs")

    def log_in(self, user, password="secret"):
        client = self.client(self.server.kafka_port)
        self.assertEqual(client.log_in(user, password)["ErrorCode"], 0)
        return client

    def add_user(self, user, *acls):
        self.cli(self.server, "user", "add", user, stdin="secret\n")
        for acl in acls:
            self.acl("add", f"{user} {acl}")

    def acl(self, verb, acl):
        self.cli(self.server, "acl", verb, *acl.split())

    def reject_one(self, client, topic="jobs"):
        self.put(topic)
        member = Member(client, topic)
        member.acknowledge(member.take(), REJECT)
        return member

    def await_held(self, why, topic="jobs"):
        self.await_log(self.server, why)
        self.await_figures(topic, dead_waiting=1)
        self.assertEqual(self.records("dead"), [])

    def await_moved(self, topic="jobs"):
        self.await_figures(topic, dead_waiting=0, dead=1)
        self.assertEqual(len(self.records("dead")), 1)

    def test_a_worker_needs_no_acl_for_the_dead_letters_of_a_topic_that_it_only_reads(self):
        self.add_user("worker", "read topic jobs", "read group mail")
        self.assertEqual(configure(self.root, {DEAD: "dead"}), 0)
        self.reject_one(self.log_in("worker"))
        self.await_moved()

    def test_a_worker_cannot_write_through_a_topic_of_its_own(self):
        self.add_user("worker", "read,write topic scratch", "read group mail")
        self.assertEqual(configure(self.root, {DEAD: "dead"}), 0)
        member = self.reject_one(self.log_in("worker"), "scratch")
        self.acl("remove", "worker write topic scratch")
        member.poll()
        self.await_held("user worker has brought topic scratch into the group", "scratch")
        self.http("PUT", "topics/scratch/groups/mail?dead=dead")
        self.await_moved("scratch")

    def test_a_member_whose_acls_suffice_takes_the_place_of_the_one_who_subscribed(self):
        self.add_user("old", "read,write topic jobs", "read group mail")
        self.add_user("new", "read topic jobs", "read group mail")
        self.assertEqual(configure(self.root, {DEAD: "dead"}), 0)
        self.reject_one(self.log_in("old"))
        self.await_held("user old has brought")
        Member(self.log_in("new"), name="b").poll()
        self.await_moved()

    def test_who_may_configure_a_group_cannot_read_its_topics(self):
        self.add_user("tuner", "alter_configs group mail", "read,write topics dead")
        tuner = self.log_in("tuner")
        self.assertEqual(configure(tuner, {DEAD: "dead"}), 0)
        self.reject_one(self.root)
        self.assertNotEqual(configure(tuner, {DEAD: "dead2"}), 0)
        self.assertEqual(configure(self.root, {START: "latest"}), 0)
        self.await_held("user tuner, who has set the dead-letter topic, has no right to read topic jobs")
        self.assertEqual(configure(self.root, {DEAD: "dead"}), 0)
        self.await_moved()

    def test_who_may_configure_a_group_cannot_make_its_records_dead_letters(self):
        self.add_user("tuner", "alter_configs group mail", "read topic dead")
        tuner = self.log_in("tuner")
        Member(self.root).poll()
        self.assertEqual(configure(tuner, {"share.delivery.count.limit": "4"}), 0)
        self.assertEqual(configure(self.root, {DEAD: "dead"}), 0)
        for change in {"share.delivery.count.limit": "1"}, {"share.record.lock.duration.ms": "100"}:
            self.assertNotEqual(configure(tuner, change), 0)
        self.assertEqual(configure(tuner, {"share.delivery.count.limit": "4", START: "latest"}), 0)

    def test_a_member_cannot_bring_in_a_topic_that_the_dead_letters_user_may_not_read(self):
        self.add_user("owner", "alter_configs group mail", "read topic jobs", "write topic dead")
        self.add_user("worker", "read topic scratch", "read group mail")
        self.assertEqual(configure(self.log_in("owner"), {DEAD: "dead"}), 0)
        self.reject_one(self.log_in("worker"), "scratch")
        self.await_held("has no right to read topic scratch", "scratch")

    def fail_one(self):
        self.put("jobs")
        for request in "lease", "nack?offset=0":
            self.http("POST", f"topics/jobs/groups/mail/{request}")

    def test_a_revocation_holds_dead_letters_back_also_after_a_restart(self):
        self.add_user("former", "read topic jobs", "read group mail", "write topic dead")
        (self.folder / "secret").write_text("secret")
        self.cli(self.server, login=["--user", "former", "--password-file", self.folder / "secret"],
                 stdin="QUEUE jobs mail tries=1 dead=dead\n")
        self.acl("remove", "former write topic dead")
        self.server.process.terminate()
        self.server.process.wait()
        self.await_log(self.launch(self.server), "Kafka clients can connect")
        until(lambda: self.try_cli(self.server, "user", "list").returncode == 0, "the node knows its users")
        self.fail_one()
        self.await_held("user former, who has set the dead-letter topic, has no right to write topic dead")
        self.acl("add", "former write topic dead")
        self.await_moved()

    def test_a_deleted_user_has_not_even_the_acls_of_everybody(self):
        self.add_user("former", "read group mail")
        self.acl("add", "* read,write topic *")
        self.http("PUT", "topics/jobs/groups/mail?tries=1&dead=dead", user="former")
        self.cli(self.server, "user", "delete", "former")
        self.fail_one()
        self.await_held("user former, who has set")

    def test_a_deleted_topic_is_not_created_again_for_a_user_who_is_denied_that(self):
        self.add_user("former", "read topic jobs", "read group mail", "write topic gone")
        self.http("PUT", "topics/gone")
        self.acl("add", "former create topic gone --deny")
        self.http("PUT", "topics/jobs/groups/mail?tries=1&dead=gone", user="former")
        self.http("DELETE", "topics/gone")
        self.fail_one()
        self.await_held("has no right to create topic gone")
