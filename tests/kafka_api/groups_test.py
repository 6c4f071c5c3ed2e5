"""Share groups beside the workers of other protocols, and the groups of Kafka 4 when nodes stop."""

import json
import signal
import urllib.request

from confluent_kafka import Consumer, TopicPartition

from connection import CLOSED
from kafka_versions import VersionsCase
from nodes import Client, until

ACCEPT, RELEASE, REJECT = 1, 2, 3
TOPIC_AUTHORIZATION_FAILED, INVALID_REQUEST, INVALID_RECORD_STATE = 29, 42, 121
EARLIEST = {"share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": "3600000"}


def configure(client, configs, operation=0):
    changes = [{"Name": name, "Value": value, "ConfigOperation": operation} for name, value in configs.items()]
    request = {"Resources": [{"ResourceType": 32, "ResourceName": "mail", "Configs": changes}]}
    return client.ask("IncrementalAlterConfigs", 1, request)["Responses"][0]["ErrorCode"]


def http(node, path, method="GET"):
    request = urllib.request.Request(f"http://127.0.0.1:{node.admin_port}/v1/{path}", method=method)
    with urllib.request.urlopen(request) as response:
        return json.loads(response.read() or "null")


class Worker:
    """A share session for partition 0 of `jobs`."""

    def __init__(self, client, member):
        self.client, self.member, self.epoch = client, member, -1
        self.topic = until(lambda: (topic := client.metadata("jobs")["Topics"][0])["ErrorCode"] == 0 and topic["TopicId"], "the topic")

    def send(self, api, batches=(), **fields):
        self.epoch += 1
        topics = [{"TopicId": self.topic, "Partitions": [{"PartitionIndex": 0, "AcknowledgementBatches": list(batches)}]}]
        self.client.send(api, 2, {"GroupId": "mail", "MemberId": self.member, "ShareSessionEpoch": self.epoch, "Topics": topics} | fields)
        return self

    def partition(self):
        return next((topic["Partitions"][0] for topic in self.client.receive()["Responses"]), {})

    def begin_fetch(self, count=1, wait_ms=60000):
        return self.send("ShareFetch", MaxRecords=count, MaxWaitMs=wait_ms, ShareAcquireMode=1)

    def acquired(self):
        """The first offset, last offset and delivery count of each range."""
        return [tuple(each.values()) for each in self.partition().get("AcquiredRecords", [])]

    def fetch(self, count=1):
        return until(lambda: self.begin_fetch(count).acquired(), "records")

    def acknowledge(self, offset, how):
        batch = {"FirstOffset": offset, "LastOffset": offset, "AcknowledgeTypes": [how]}
        return self.send("ShareAcknowledge", [batch]).partition()["ErrorCode"]


class Groups(VersionsCase):
    def at_coordinator(self, nodes, api, request):
        """The coordinator, and its response."""
        clients = {node: self.client(node.kafka_port) for node in nodes}

        def ask():
            responses = ((node, client.ask(api, 1, request)) for node, client in clients.items())
            return next((each for each in responses if each[1]["ErrorCode"] not in (15, 16)), None)
        return until(ask, "a coordinator")

    def fill(self, nodes, count, configs):
        text = Client(nodes)
        text.ask("REGISTER jobs")
        for number in range(count):
            text.ask(f"PUT jobs {number}")
        until(lambda: configure(self.client(nodes[0].kafka_port), configs) == 0, "the configs")
        self.at_coordinator(nodes, "ShareGroupHeartbeat", {"GroupId": "mail", "MemberId": "a", "SubscribedTopicNames": ["jobs"]})
        return text

    def join(self, nodes, **fields):
        request = {"GroupId": "audit", "MemberId": "a", "RebalanceTimeoutMs": 60000, "SubscribedTopicRegex": "j.*", "TopicPartitions": []}
        return self.at_coordinator(nodes, "ConsumerGroupHeartbeat", request | fields)

    def worker(self, node, member):
        return Worker(self.client(node.kafka_port), member)

    def test_workers_of_three_protocols_share_a_queue_and_its_dead_letters(self):
        node = self.start()
        text = self.fill([node], 3, EARLIEST | {"errors.deadletterqueue.topic.name": "dead"})
        first, second = self.worker(node, "a"), self.worker(node, "b")
        self.assertEqual(first.fetch(), [(0, 0, 1)])
        self.assertEqual(text.records("LEASE jobs mail"), [(1, 1)])
        self.assertEqual(http(node, "topics/jobs/groups/mail/lease", "POST")["records"][0]["offset"], 2)
        self.assertEqual(first.acknowledge(1, ACCEPT), INVALID_RECORD_STATE)
        second.begin_fetch()
        text.ask("NACK jobs mail 1")
        self.assertEqual(second.acquired(), [(1, 1, 2)])
        self.assertEqual(second.acknowledge(1, REJECT), 0)
        self.assertEqual(until(lambda: text.values("dead"), "a dead letter"), [1])
        first.client.socket.close()
        self.assertEqual(second.fetch(), [(0, 0, 2)])

        self.assertIn(b"a config of the share group", text.once("QUEUE jobs mail visible=5000"))
        text.ask("QUEUE jobs mail tries=9")
        self.assertEqual(configure(second.client, {"share.record.lock.duration.ms": None}, operation=1), 0)
        wanted = {"visible": 30000, "tries": 9, "delay": 0, "inflight": 2000, "dead": "dead"}
        until(lambda: http(node, "topics/jobs/groups/mail")["settings"] == wanted, "the queue's own lease time")

    def test_a_fetch_of_no_bytes_takes_no_record(self):
        node = self.start()
        self.fill([node], 2, EARLIEST)
        worker = self.worker(node, "a")
        self.assertEqual(worker.fetch(), [(0, 0, 1)])
        self.assertEqual(worker.send("ShareFetch", MaxRecords=1, MaxWaitMs=200, MaxBytes=0).acquired(), [])
        self.assertEqual(worker.send("ShareFetch", MaxRecords=1, MaxWaitMs=60000, MaxBytes=1).acquired(), [(1, 1, 1)])

    def test_a_group_starts_at_the_end_and_takes_or_deletes_nothing_that_is_not_its_own(self):
        node = self.start()
        text = self.fill([node], 2, {})
        text.ask("READ jobs mail")
        worker = self.worker(node, "a")
        until(lambda: worker.begin_fetch().partition()["ErrorCode"] == INVALID_REQUEST, "a refusal")
        text.ask("FORGET jobs mail")
        self.assertEqual(worker.begin_fetch(wait_ms=0).acquired(), [])
        worker.begin_fetch()
        text.ask("PUT jobs 2")
        self.assertEqual(worker.acquired(), [(2, 2, 1)])
        text.ask("REGISTER other")
        text.ask("QUEUE other mail tries=2")
        worker.client.ask("ShareGroupHeartbeat", 1, {"GroupId": "mail", "MemberId": "a", "MemberEpoch": -1})
        self.assertEqual(worker.client.ask("DeleteGroups", 2, {"GroupsNames": ["mail"]})["Results"][0]["ErrorCode"], 0)
        self.assertEqual([b'"mail"' in text.ask(f"CURSORS {topic}") for topic in ("jobs", "other")], [False, True])

    def test_leases_outlive_a_roll_and_a_planned_stop(self):
        nodes = self.start_cluster(3, "--max-segment-entries", "3")
        text = self.fill(nodes, 2, EARLIEST)
        first = self.worker(nodes[0], "a")
        self.assertEqual(first.fetch(2), [(0, 1, 1)])
        for number in (2, 3):
            text.ask(f"PUT jobs {number}")
        self.assertEqual(first.acknowledge(0, ACCEPT), 0)
        leader = nodes.pop(json.loads(text.ask("STATE jobs"))["leader_node"] - 1)
        self.assertEqual(self.worker(leader, "b").fetch(), [(2, 2, 1)])
        leader.process.terminate()
        leader.process.wait()
        second = self.worker(nodes[0], "b")
        self.assertEqual(second.fetch(9), [(3, 3, 1)])
        self.assertEqual([second.acknowledge(offset, ACCEPT) for offset in (1, 2)], [INVALID_RECORD_STATE, 0])

    def test_members_outlive_the_crash_of_their_coordinator(self):
        nodes = self.start_cluster(3)
        for node in nodes:
            Client([node]).ask("REGISTER jobs partitions=2")
        coordinator, joined = self.join(nodes)
        self.assertEqual(joined["Assignment"]["TopicPartitions"][0]["Partitions"], [0, 1])
        coordinator.process.kill()
        nodes.remove(coordinator)
        _, later = self.join(nodes, MemberEpoch=joined["MemberEpoch"], SubscribedTopicRegex=None, SubscribedTopicNames=[])
        self.assertEqual(later | {"HeartbeatIntervalMs": 0}, joined | {"HeartbeatIntervalMs": 0})

    def commit_second_of_two(self, nodes):
        """For the group `audit`. Returns its coordinator."""
        text = Client(nodes)
        for request in ("REGISTER jobs", "PUT jobs 0", "PUT jobs 1"):
            text.ask(request)
        clients = {node: self.client(node.kafka_port) for node in nodes}
        commit = {"GroupId": "audit", "Topics": [{"Name": "jobs", "Partitions": [{"CommittedOffset": 1}]}]}

        def accepts(node):
            return clients[node].ask("OffsetCommit", 9, commit)["Topics"][0]["Partitions"][0]["ErrorCode"] == 0
        return until(lambda: next(filter(accepts, nodes), None), "a commit")

    def test_each_node_tells_the_offsets_of_a_group(self):
        nodes = self.start_cluster(3)
        self.commit_second_of_two(nodes)
        for node in nodes:
            asked = {"GroupId": "audit", "Topics": [{"Name": "jobs", "PartitionIndexes": [0]}], "RequireStable": True}
            response = until(lambda: (told := self.client(node.kafka_port).ask("OffsetFetch", 7, asked)) != CLOSED and told, "a response")
            self.assertEqual(response["ErrorCode"], 0)
            self.assertEqual(response["Topics"][0]["Partitions"][0]["CommittedOffset"], 1)

    def test_librdkafka_reads_a_partition_that_it_got_while_its_coordinator_had_no_majority(self):
        nodes = self.start_cluster(3)
        coordinator = self.commit_second_of_two(nodes)
        nodes.remove(coordinator)
        consumer = Consumer({"bootstrap.servers": f"127.0.0.1:{coordinator.kafka_port}", "group.id": "audit", "log_level": 0,
                             "enable.auto.commit": False})
        self.addCleanup(consumer.close)
        self.assertEqual(consumer.committed([TopicPartition("jobs", 0)], 60)[0].offset, 1)
        for node in nodes:
            self.freeze(node)
        consumer.assign([TopicPartition("jobs", 0)])
        until(lambda: consumer.poll(0) is not None or "cannot know the offsets" in self.log(coordinator), "OffsetFetch fails")
        for node in nodes:
            node.process.send_signal(signal.SIGCONT)
        self.assertEqual(until(lambda: consumer.poll(0), "a record").value(), b"1")

    def test_patterns_and_dead_letters_need_the_acls_of_their_topics(self):
        node = self.start_secured()
        for topic in ("jobs", "jewels"):
            self.cli(node, "register", topic)
        self.cli(node, "acl", "add", "ANONYMOUS", "describe", "topic", "jobs")
        self.cli(node, "acl", "add", "ANONYMOUS", "all", "group", "*")
        client = self.client(node.kafka_port)
        until(lambda: configure(client, EARLIEST) == 0, "the ACL")
        self.assertEqual(configure(client, {"errors.deadletterqueue.topic.name": "jewels"}), TOPIC_AUTHORIZATION_FAILED)
        assigned = self.join([node])[1]["Assignment"]["TopicPartitions"]
        self.assertEqual([topic["TopicId"] for topic in assigned], [client.metadata("jobs")["Topics"][0]["TopicId"]])

    def test_all_kinds_are_in_one_list_and_can_be_moved(self):
        node = self.start()
        text = self.fill([node], 3, EARLIEST)
        worker = self.worker(node, "a")
        worker.fetch()
        text.ask("COMMIT jobs reader 1")
        text.ask("QUEUE jobs workers tries=2")
        epoch = self.join([node])[1]["MemberEpoch"]
        offsets = {"Topics": [{"Name": "jobs", "Partitions": [{"CommittedOffset": 1}]}]}
        worker.client.ask("OffsetCommit", 9, offsets | {"GroupId": "audit", "MemberId": "a", "GenerationIdOrMemberEpoch": epoch})
        worker.client.ask("OffsetCommit", 9, offsets | {"GroupId": "old"})
        for name, kind in (("audit", "consumer"), ("mail", "share")):
            group = http(node, f"topics/jobs/groups/{name}")
            self.assertEqual((group["type"], group["assignments"][0]["partitions"]), (kind, [0]))
        for name in "audit", "mail":
            self.assertIn("has 1 member", self.try_cli(node, "group", "seek", "jobs", name, "2").stderr)
        self.join([node], MemberEpoch=-1)
        member = {"GroupId": "mail", "MemberId": "a"}
        self.at_coordinator([node], "ShareGroupHeartbeat", member | {"MemberEpoch": -1})
        for name in ("audit", "mail", "old", "reader", "workers"):
            self.cli(node, "group", "seek", "jobs", name, "2")
        self.at_coordinator([node], "ShareGroupHeartbeat", member | {"SubscribedTopicNames": ["jobs"]})
        self.assertEqual([" ".join(line.split()) for line in self.cli(node, "group", "list").splitlines()],
                         ["GROUP TOPIC KIND MEMBERS LAG", "audit jobs consumer 0 1", "mail jobs share 1 1", "old jobs kafka 0 1",
                          "reader jobs cursor - 1", "workers jobs queue - 1"])
        self.assertEqual(worker.fetch(), [(2, 2, 1)])
