"""Cases about consumer groups of KIP-848. Where several members share a topic they are static and use `range`, whose result is fixed."""

import struct

from cases_groups import subscription

GROUP = "@group"
JOIN = {"MemberEpoch": 0, "RebalanceTimeoutMs": 300000, "SubscribedTopicNames": ["@a"], "TopicPartitions": []}


def beat(c, who, about, version=None, **fields):
    c.ask("ConsumerGroupHeartbeat", {"GroupId": GROUP, "MemberId": who, "MemberEpoch": f"generation:{who}"} | fields,
          who=who, version=version, about=about)


def owns(*partitions):
    return [{"TopicId": "id:@a", "Partitions": list(partitions)}]


def describe(c, about):
    c.ask("ConsumerGroupDescribe", {"GroupIds": [GROUP, "@missing"], "IncludeAuthorizedOperations": c.chance(0.5)}, about=about)
    c.ask("ListGroups", {"TypesFilter": c.pick([], [], ["Consumer"], ["classic"])}, at_least=4, about=about)


def commit(c, who, epoch, partition, about):
    topics = [{"Name": "@a", "TopicId": "id:@a", "Partitions": [{"PartitionIndex": partition, "CommittedOffset": 1}]}]
    c.ask("OffsetCommit", {"GroupId": GROUP, "MemberId": who, "GenerationIdOrMemberEpoch": epoch, "Topics": topics},
          at_least=9, about=about)
    c.ask("OffsetFetch", {"Groups": [{"GroupId": GROUP, "MemberId": who or None, "MemberEpoch": epoch, "Topics": None}]},
          at_least=9, about=about)


def administer(c, about):
    c.ask("DescribeGroups", {"Groups": [GROUP]}, version=c.pick(5, 6), about=about)
    c.ask("OffsetDelete", {"GroupId": GROUP, "Topics": [{"Name": "@a", "Partitions": [{"PartitionIndex": 0}]}]}, about=about)
    c.ask("DeleteGroups", {"GroupsNames": [GROUP]}, about=about)


def consumer_life(c):
    c.create_topic("@a", 4)
    beat(c, "one", "joins", **JOIN, InstanceId="1", ServerAssignor="range", RackId="r")
    beat(c, "one", "confirms", TopicPartitions=owns(0, 1, 2, 3))
    describe(c, "one member")
    beat(c, "two", "joins", **JOIN, InstanceId="2", ServerAssignor="range")
    beat(c, "one", "is told to revoke")
    beat(c, "one", "still has them", TopicPartitions=owns(0, 1, 2, 3))
    beat(c, "two", "waits")
    commit(c, "one", "generation:one", 3, "while revoking")
    describe(c, "revoking")
    beat(c, "one", "has revoked", TopicPartitions=owns(0, 1))
    beat(c, "two", "gets them")
    for who, epoch, partition in (("one", "previous:one", 0), ("one", "previous:one", 3), ("one", 99, 0), ("nobody", 1, 0), ("", -1, 0)):
        commit(c, who, epoch, partition, f"{who} at {epoch} in {partition}")
    beat(c, "one", "has missed a response", **JOIN | {"MemberEpoch": "previous:one", "TopicPartitions": owns(0, 1)})
    beat(c, "one", "old epoch with too much", MemberEpoch="previous:one", TopicPartitions=owns(0, 3))
    beat(c, "one", "future epoch", MemberEpoch=99)
    beat(c, "nobody", "unknown")
    beat(c, "three", "takes an instance id in use", **JOIN, InstanceId="2")
    beat(c, "three", "another's instance id", InstanceId="2")
    beat(c, "two", "goes away", MemberEpoch=-2, InstanceId="2")
    describe(c, "away")
    beat(c, "three", "returns", **JOIN, InstanceId="2", ServerAssignor="range")
    beat(c, "two", "was replaced", InstanceId="2")
    administer(c, "with members")
    c.ask("LeaveGroup", {"GroupId": GROUP, "Members": [{"MemberId": "", "GroupInstanceId": "2"}]}, at_least=3)
    describe(c, "removed")
    beat(c, "one", "gets all")
    beat(c, "one", "leaves", MemberEpoch=-1)
    describe(c, "empty")
    commit(c, "", -1, 1, "empty")
    administer(c, "empty")
    describe(c, "deleted")


def consumer_topics(c):
    beat(c, "one", "before its topic", **JOIN)
    c.create_topic("@a")
    c.create_topic("@b")
    beat(c, "one", "created")
    c.ask("CreatePartitions", {"Topics": [{"Name": "@a", "Count": 3, "Assignments": None}], "TimeoutMs": 30000})
    beat(c, "one", "grown")
    beat(c, "one", "more topics", SubscribedTopicNames=["@b", "@a", "@missing"])
    describe(c, "two topics")
    c.ask("DeleteTopics", {"TopicNames": ["@b"], "Topics": [{"Name": "@b"}], "TimeoutMs": 30000})
    beat(c, "one", "deleted")
    beat(c, "one", "confirms", TopicPartitions=owns(0, 1, 2))
    beat(c, "one", "joins again", **JOIN)
    c.ask("ConsumerGroupHeartbeat", JOIN | {"GroupId": "@other", "MemberId": "two", "SubscribedTopicNames": None,
                                            "SubscribedTopicRegex": "@[a-c]"}, who="two", version=1, until_assigned=True)


def consumer_flaws(c):
    c.create_topic("@a")
    beat(c, "one", "no group")
    beat(c, "one", "joins", **JOIN)
    for flaw in ({"GroupId": ""}, {"MemberId": ""}, {"InstanceId": ""}, {"RackId": ""}, {"MemberEpoch": -3}, {"MemberEpoch": -2},
                 {"MemberEpoch": -1}, {"RebalanceTimeoutMs": -1}, {"TopicPartitions": None}, {"TopicPartitions": owns(0)},
                 {"SubscribedTopicNames": None}, {"ServerAssignor": "sticky"}, {"SubscribedTopicRegex": "("}):
        beat(c, "two", str(flaw), version=1, **JOIN | flaw)


def mixed_group(c):
    """A classic member, then one of KIP-848 beside it, then the classic one alone again."""
    old = {"GroupId": GROUP, "MemberId": "member:old", "GroupInstanceId": "1"}
    current = old | {"GenerationId": "generation:old"}
    user_data = struct.pack(">ib", 1, 7) if c.number == 1 else struct.pack(">i", -1)
    both = "hex:" + (struct.pack(">hih9siii", 2, 1, 9, b"@" * 8 + b"a", 2, 0, 1) + user_data).hex()

    def join(about, assignments=(), **fields):
        c.ask("JoinGroup", old | {"SessionTimeoutMs": 60000, "RebalanceTimeoutMs": 60000, "ProtocolType": "consumer",
                                  "Protocols": [{"Name": "range", "Metadata": subscription("@a")}]} | fields,
              who="old", at_least=5, about=about)
        c.ask("SyncGroup", current | {"ProtocolType": "consumer", "ProtocolName": "range", "Assignments": list(assignments)},
              who="old", at_least=3, about=about)

    c.create_topic("@a")
    join("classic", [{"MemberId": "member:old", "Assignment": both}], MemberId="")
    beat(c, "new", "converts", **JOIN, InstanceId="2", ServerAssignor="range")
    describe(c, "converted")
    c.ask("Heartbeat", current, at_least=3, about="converted")
    if c.number == 1:
        return
    join("mixed")
    c.ask("Heartbeat", current, at_least=3, about="mixed")
    c.ask("Heartbeat", current | {"GenerationId": 99}, at_least=3)
    beat(c, "new", "gets its partition")
    commit(c, "member:old", "generation:old", 0, "mixed")
    describe(c, "mixed")
    beat(c, "new", "leaves", MemberEpoch=-1)
    describe(c, "classic again")
    c.ask("Heartbeat", current, at_least=3, about="classic again")
    join("classic again", [{"MemberId": "member:old", "Assignment": both}])


CASES = {consumer_life: 2, consumer_topics: 1, consumer_flaws: 1, mixed_group: 2}
