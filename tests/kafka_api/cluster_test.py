"""What Kafka clients are told of several nodes: lost replicas, racks, where to read, and groups whose coordinator is killed."""

import json
import time

from kafka_versions import VersionsCase
from nodes import Client as TextClient, until


def now_ms():
    return int(time.time() * 1000)


def segments(node, topic):
    return json.loads(TextClient([node]).ask(f"STATE {topic}"))["segments"]


class ClusterTest(VersionsCase):
    def start_in_racks(self, racks, *flags):
        nodes = []
        for number, rack in enumerate(racks, 1):
            nodes.append(self.start("--rack", rack, "--shards", "1", *flags, number=number, first=nodes[0] if nodes else None))
        until(lambda: all([told.get("rack") for told in node.metrics().get("nodes", [])] == list(racks) for node in nodes),
              "racks are known")
        until(lambda: nodes[0].metrics()["voters"] == min(len(racks), 5), "the nodes vote")
        return nodes

    def test_lost_replicas_are_those_that_status_counts(self):
        nodes = self.start_cluster(3)
        client = self.client(nodes[0].kafka_port)
        written = client.create("written", 3)
        client.create("idle", 3, 3)
        client.create("single", 1, 3)
        nodes[2].process.kill()
        until(lambda: 3 not in [broker["NodeId"] for broker in client.metadata()["Brokers"]], "node 3 is down")
        client.write(written, now_ms())

        def counts():
            partitions = [each for topic in ("written", "idle", "single") for each in client.partitions(topic)]
            return (sum(len(each["IsrNodes"]) < len(each["ReplicaNodes"]) for each in partitions),
                    sum(each["LeaderId"] == -1 for each in partitions))

        def status():
            return tuple(nodes[0].metrics()[name] for name in ("partitions_short_of_copies", "partitions_unavailable"))
        until(lambda: status() == (5, 1), "status counts them")
        self.assertEqual(counts(), (5, 1))
        self.assertEqual(client.partitions("written")[0]["OfflineReplicas"], [3])
        nodes[2].process.wait()
        self.launch(nodes[2], first=nodes[0])
        until(lambda: counts() == (0, 0) and status() == (0, 0), "all is whole again")

    def test_every_node_tells_how_far_the_raft_group_is(self):
        for node in self.start_cluster(3):
            asked = {"Topics": [{"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}]}
            answer = until(lambda: (told := self.client(node.kafka_port).ask("DescribeQuorum", 2, asked))["Topics"] and told, "an answer")
            quorum = answer["Topics"][0]["Partitions"][0]
            self.assertEqual([voter["ReplicaId"] for voter in quorum["CurrentVoters"]], [1, 2, 3])
            self.assertGreaterEqual(sorted(voter["LogEndOffset"] for voter in quorum["CurrentVoters"])[1], quorum["HighWatermark"])

    def test_a_consumer_with_an_old_epoch_is_sent_to_the_leader_unless_it_is_behind(self):
        nodes = self.start_cluster(3, "--max-segment-entries", "2")
        clients = {node.number: self.client(node.kafka_port) for node in nodes}
        topic = clients[1].create("logs")
        for _ in range(3):
            clients[1].write(topic, now_ms())
        state = clients[1].partitions("logs")[0]
        other = clients[state["LeaderId"] % 3 + 1]
        until(lambda: other.partitions("logs")[0]["LeaderEpoch"] == state["LeaderEpoch"] > 0, "the roll is known")
        sent, whole = other.fetch(topic, 3, epoch=0)
        self.assertEqual((sent["ErrorCode"], sent["CurrentLeader"]),
                         (74, {"LeaderId": state["LeaderId"], "LeaderEpoch": state["LeaderEpoch"]}))
        self.assertEqual([broker["Port"] for broker in whole["NodeEndpoints"]], [nodes[state["LeaderId"] - 1].kafka_port])
        self.assertEqual(other.fetch(topic, 3, epoch=0, version=15)[0]["ErrorCode"], 0)
        self.assertEqual([batch["BaseOffset"] for batch in other.fetch(topic, 0, epoch=0)[0]["Records"]], [0, 1, 2])

    def test_a_consumer_reads_from_its_own_rack(self):
        nodes = self.start_in_racks("abc")
        clients = {node.number: self.client(node.kafka_port) for node in nodes}
        topic = clients[1].create("logs")
        leader = clients[1].partitions("logs")[0]["LeaderId"]
        near = leader % 3 + 1
        rack = "abc"[near - 1]
        clients[leader].write(topic, now_ms())
        sent, _ = clients[leader].fetch(topic, 0, RackId=rack)
        self.assertEqual((sent["PreferredReadReplica"], sent["HighWatermark"], sent["Records"]), (near, 1, []))
        self.assertEqual(len(clients[leader].fetch(topic, 0, RackId="none has it")[0]["Records"]), 1)
        for _ in range(3):
            clients[leader].write(topic, now_ms(), size=20_000)
        read, _ = clients[near].fetch(topic, 0, RackId=rack)
        self.assertEqual((read["PreferredReadReplica"], read["HighWatermark"]), (-1, 4))
        self.assertEqual(read["Records"], clients[leader].fetch(topic, 0)[0]["Records"][:len(read["Records"])])
        self.assertTrue(read["Records"])
        # Clients reset an offset only when the leader refuses it, and follow a preferred replica before that.
        refusals = [clients[number].fetch(topic, 1000, RackId=rack)[0] for number in (near, leader)]
        self.assertEqual([(one["ErrorCode"], one["PreferredReadReplica"]) for one in refusals], [(1, leader), (1, -1)])

    def test_copies_and_votes_are_spread_over_racks_also_when_a_rack_comes_late(self):
        nodes = self.start_in_racks("aaabb", "--max-segment-entries", "2")
        self.assertIn("The nodes stand in 2 racks", self.cli(nodes[0], "status", "--wait", "60"))
        client = self.client(nodes[0].kafka_port)
        topic = client.create("logs")
        for _ in range(5):
            client.write(topic, now_ms())
        nodes.append(self.start("--rack", "c", "--shards", "1", number=6, first=nodes[0]))

        def racks(numbers):
            return "".join(sorted("aaabbc"[number - 1] for number in numbers))
        until(lambda: {racks(segment["replicas"]) for segment in segments(nodes[0], "logs")} == {"abc"}, "each segment is in each rack")
        until(lambda: racks(nodes[0].metrics()["membership_config"]["membership"]["configs"][0]) == "aabbc", "no rack has a majority")
        self.assertRegex(self.cli(nodes[0], "node", "list"), r"(?s)RACK +KAFKA ADDRESS\n.* c +127")
        for node in nodes[:3]:
            node.process.kill()
        survivor = self.client(nodes[5].kafka_port)
        survivor.write(topic, now_ms())
        until(lambda: len(survivor.fetch(topic, 0)[0]["Records"]) >= 6, "all records are read without rack a")

    def test_members_go_on_when_their_coordinator_is_killed(self):
        nodes = self.start_cluster(3)
        clients = {node.number: self.client(node.kafka_port) for node in nodes}
        clients[1].create("logs")

        def coordinator(asked):
            return clients[asked].ask("FindCoordinator", 3, {"Key": "billing"})["NodeId"]
        until(lambda: len(clients[1].metadata()["Brokers"]) == 3 and len({coordinator(number) for number in clients}) == 1, "all agree")
        first = coordinator(1)
        member = {"GroupId": "billing", "GroupInstanceId": "pod-0"}
        joined = clients[first].ask("JoinGroup", 9, member | {"SessionTimeoutMs": 120_000, "RebalanceTimeoutMs": 120_000,
                                                              "ProtocolType": "consumer",
                                                              "Protocols": [{"Name": "range", "Metadata": b"logs"}]})
        member |= {"MemberId": joined["MemberId"], "GenerationId": joined["GenerationId"]}
        assignments = {"Assignments": [{"MemberId": joined["MemberId"], "Assignment": b"all"}]}
        self.assertEqual(clients[first].ask("SyncGroup", 4, member | assignments)["ErrorCode"], 0)
        nodes[first - 1].process.kill()
        other = first % 3 + 1
        until(lambda: coordinator(other) != first, "another coordinator")
        second = clients[coordinator(other)]
        self.assertEqual(until(lambda: (told := second.ask("Heartbeat", 4, member))["ErrorCode"] not in (15, 16) and told, "an answer"),
                         {"ThrottleTimeMs": 0, "ErrorCode": 0})
        self.assertEqual(second.ask("SyncGroup", 4, member)["Assignment"], b"all")
