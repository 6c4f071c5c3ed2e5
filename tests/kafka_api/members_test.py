"""A member of a group gets and keeps its place, whatever other clients ask of its coordinator."""

from kafka_versions import VersionsCase
from nodes import until

LOAD_IN_PROGRESS, REBALANCE_IN_PROGRESS, UNSUPPORTED_VERSION, MAX_SIZE_REACHED = 14, 27, 35, 81
GROUP = 32
NEW_MEMBER = {"MemberId": "a", "RebalanceTimeoutMs": 60000, "SubscribedTopicNames": ["jobs"], "TopicPartitions": []}


def join(client, group, size, member=""):
    return client.ask("JoinGroup", 3, {"GroupId": group, "MemberId": member, "SessionTimeoutMs": 1_800_000, "RebalanceTimeoutMs": 1_800_000,
                                       "ProtocolType": "consumer", "Protocols": [{"Name": "range", "Metadata": bytes(size)}]})


def sync(client, group, joined, size):
    member = {"MemberId": joined["MemberId"]}
    request = {"GroupId": group, "GenerationId": joined["GenerationId"], "Assignments": [member | {"Assignment": bytes(size)}]}
    return client.ask("SyncGroup", 2, member | request)["ErrorCode"]


class Members(VersionsCase):
    def setUp(self):
        super().setUp()
        self.one = self.start("--shards", "1")
        self.shop = self.client(self.one.kafka_port)
        self.shop.create("jobs", partitions=2)
        until(lambda: self.beat("first")["ErrorCode"] == 0, "a coordinator")

    def beat(self, group, api="ConsumerGroupHeartbeat", **fields):
        return self.shop.ask(api, 1, NEW_MEMBER | {"GroupId": group} | fields)

    def test_heartbeats_have_kafkas_interval_also_while_partitions_move(self):
        for api in ("ConsumerGroupHeartbeat", "ShareGroupHeartbeat"):
            self.assertEqual([self.beat(api, api, MemberId=member)["HeartbeatIntervalMs"] for member in "ab"], [5000, 5000])

    def test_a_short_session_shortens_the_default_interval(self):
        group = {"ResourceType": GROUP, "ResourceName": "brief"}
        configs = [{"Name": "consumer.session.timeout.ms", "Value": "3000"}]
        self.shop.ask("IncrementalAlterConfigs", 1, {"Resources": [group | {"Configs": configs}]})
        self.assertEqual(self.beat("brief")["HeartbeatIntervalMs"], 1000)
        shown = self.shop.ask("DescribeConfigs", 4, {"Resources": [group | {"ConfigurationKeys": ["consumer.heartbeat.interval.ms"]}]})
        self.assertEqual([config["Value"] for config in shown["Results"][0]["Configs"]], ["1000"])

    def test_a_member_with_an_epoch_commits_with_version_9(self):
        request = {"GroupId": "audit", "MemberId": "a", "GenerationIdOrMemberEpoch": self.beat("audit")["MemberEpoch"],
                   "Topics": [{"Name": "jobs", "Partitions": [{"CommittedOffset": 1}]}]}
        errors = [self.shop.ask("OffsetCommit", version, request)["Topics"][0]["Partitions"][0]["ErrorCode"] for version in (8, 9)]
        self.assertEqual(errors, [UNSUPPORTED_VERSION, 0])

    def test_large_joins_hold_up_only_their_own_connection(self):
        member = join(self.shop, "shop", 100)
        self.assertEqual(sync(self.shop, "shop", member, 100), 0)
        greedy, groups = self.client(self.one.kafka_port), []
        for size in (15 << 20, 1 << 20):
            while (joined := join(greedy, f"greedy-{len(groups)}", size))["ErrorCode"] == 0:
                groups.append(joined)
            self.assertEqual(joined["ErrorCode"], MAX_SIZE_REACHED)
        self.assertEqual(sync(greedy, "greedy-0", groups[0], 4 << 20), MAX_SIZE_REACHED)
        wide = NEW_MEMBER | {"GroupId": "wide", "SubscribedTopicNames": [f"{number:0200}" for number in range(10_000)]}
        self.assertEqual(greedy.ask("ConsumerGroupHeartbeat", 1, wide)["ErrorCode"], MAX_SIZE_REACHED)
        self.await_log(self.one, "has its share of the coordinator's memory")

        self.assertEqual(join(greedy, "greedy-0", 15 << 20, groups[0]["MemberId"])["ErrorCode"], 0, "it adds nothing")
        self.assertEqual(join(self.shop, "shop", 200, member["MemberId"])["ErrorCode"], 0)
        self.assertEqual(join(self.shop, "new", 1 << 20)["ErrorCode"], 0)
        self.assertEqual(self.beat("audit")["ErrorCode"], 0)
        greedy.ask("LeaveGroup", 0, {"GroupId": "greedy-0", "MemberId": groups[0]["MemberId"]})
        self.assertEqual(greedy.ask("ConsumerGroupHeartbeat", 1, wide)["ErrorCode"], 0)

    def test_topics_that_grow_under_many_groups_hold_up_only_their_own_connection(self):
        greedy, groups = self.client(self.one.kafka_port), [{"GroupId": f"greedy-{number}", "MemberId": "a"} for number in range(400)]
        for group in groups:
            joined = greedy.ask("ConsumerGroupHeartbeat", 1, NEW_MEMBER | group | {"SubscribedTopicNames": ["wide"]})
            group["MemberEpoch"] = joined["MemberEpoch"]
        self.shop.create("wide", partitions=2000)
        errors = [greedy.ask("ConsumerGroupHeartbeat", 1, group | {"SubscribedTopicNames": None, "TopicPartitions": None})["ErrorCode"]
                  for group in groups]
        self.assertEqual((errors[0], errors[-1]), (0, MAX_SIZE_REACHED))
        self.assertEqual(greedy.ask("ConsumerGroupHeartbeat", 1, groups[-1] | {"MemberEpoch": -1})["ErrorCode"], 0)
        self.assertEqual(self.beat("audit")["ErrorCode"], 0)

    def test_a_client_that_finds_the_memory_taken_by_others_is_told_to_retry(self):
        member, groups = join(self.shop, "shop", 100), []
        while (joined := join(self.client(self.one.kafka_port), f"large-{len(groups)}", 15 << 20))["ErrorCode"] == 0:
            groups.append(joined)
        self.assertEqual(joined["ErrorCode"], LOAD_IN_PROGRESS)
        self.assertEqual(sync(self.shop, "shop", member, 15 << 20), REBALANCE_IN_PROGRESS)
        self.assertEqual(join(self.shop, "small", 100)["ErrorCode"], 0)
        self.shop.ask("LeaveGroup", 0, {"GroupId": "large-0", "MemberId": groups[0]["MemberId"]})
        self.assertEqual(sync(self.shop, "shop", member, 15 << 20), 0)
