"""Cases about share groups (KIP-932), and the configs of groups."""

import cases_consumer_groups
import cases_security
from cases_records import write

GROUP, GROUP_RESOURCE = "@group", 32
ACCEPT, RELEASE, REJECT, RENEW = 1, 2, 3, 4


def configure(c, configs, name=GROUP, operation=0):
    changes = [{"Name": key, "Value": value, "ConfigOperation": operation} for key, value in configs.items()]
    c.ask("IncrementalAlterConfigs", {"Resources": [{"ResourceType": GROUP_RESOURCE, "ResourceName": name, "Configs": changes}]},
          about=str(configs))


def describe_configs(c, *keys):
    c.ask("DescribeConfigs", {"Resources": [{"ResourceType": GROUP_RESOURCE, "ResourceName": GROUP, "ConfigurationKeys": list(keys)}]})


def offsets(c, about, topics=None):
    c.ask("DescribeShareGroupOffsets", {"Groups": [{"GroupId": GROUP, "Topics": topics}]}, about=about)


def move(c, about, offset, topic="@a", partition=0):
    c.ask("AlterShareGroupOffsets", {"GroupId": GROUP, "Topics": [
        {"TopicName": topic, "Partitions": [{"PartitionIndex": partition, "StartOffset": offset}]}]}, about=about)


def forget(c, about, topic="@a"):
    c.ask("DeleteShareGroupOffsets", {"GroupId": GROUP, "Topics": [{"TopicName": topic}]}, about=about)


def describe(c, about):
    c.ask("ShareGroupDescribe", {"GroupIds": [GROUP, "@missing"], "IncludeAuthorizedOperations": c.chance(0.5)}, about=about)
    c.ask("ListGroups", {"TypesFilter": c.pick([], ["share"])}, version=5, about=about)


class Member:
    def __init__(self, c, who):
        self.c, self.who, self.epoch = c, who, 0
        self.named = {"GroupId": GROUP, "MemberId": who.ljust(22, "A")}

    def beat(self, about, **fields):
        self.c.ask("ShareGroupHeartbeat", self.named | {"MemberEpoch": f"generation:{self.who}"} | fields, who=self.who, about=about)

    def join(self):
        self.c.ask("ShareGroupHeartbeat", self.named | {"SubscribedTopicNames": ["@a"]}, who=self.who, until_assigned=True)
        return self

    def ask(self, api, about, batches, fields):
        batches = [{"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": types} for first, last, *types in batches]
        topics = [{"TopicId": "id:@a", "Partitions": [{"PartitionIndex": 0, "AcknowledgementBatches": batches}]}]
        self.c.ask(api, self.named | {"ShareSessionEpoch": self.epoch, "Topics": topics} | fields, who=self.who, about=about,
                   at_least=2 if {"IsRenewAck", "ShareAcquireMode"} & set(fields) else 0)
        self.epoch += "ShareSessionEpoch" not in fields

    def fetch(self, about, *batches, **fields):
        self.ask("ShareFetch", about, batches, {"MaxWaitMs": 10000, "MinBytes": 1, "MaxRecords": 100, "BatchSize": 100} | fields)

    def fetch_nothing(self, about, *batches, **fields):
        self.fetch(about, *batches, MaxWaitMs=200, **fields)

    def acknowledge(self, about, *batches, **fields):
        self.ask("ShareAcknowledge", about, batches, fields)


def prepare(c, batches):
    c.create_topic("@a", 1)
    configure(c, {"share.auto.offset.reset": "earliest", "share.delivery.count.limit": "3", "share.record.lock.duration.ms": "60000"})
    for _ in range(batches):
        write(c, "@a", {"times": [0, 1, 2]})


def share_records(c):
    prepare(c, 2)
    one, two = Member(c, "one").join(), Member(c, "two").join()
    one.fetch("whole batches", MaxRecords=2)
    two.fetch("exactly two", MaxRecords=2, ShareAcquireMode=1)
    two.fetch("the rest")
    two.acknowledge("another's", (0, 0, ACCEPT))
    two.acknowledge("partly another's", (2, 3, ACCEPT))
    one.acknowledge("each its own", (0, 2, ACCEPT, RELEASE, REJECT))
    one.acknowledge("before the start", (0, 0, ACCEPT))
    one.acknowledge("rejected before", (2, 2, ACCEPT))
    one.acknowledge("never delivered", (50, 50, ACCEPT))
    offsets(c, "in flight")
    two.acknowledge("renews", (3, 5, RENEW), IsRenewAck=True)
    two.fetch("renews", (3, 3, RENEW), IsRenewAck=True, MaxWaitMs=0, MinBytes=0, MaxBytes=0, MaxRecords=0)
    for count in (2, 3):
        one.fetch(f"delivery {count}")
        one.acknowledge("releases", (1, 1, RELEASE))
    one.fetch_nothing("at the limit")
    two.acknowledge("closes", (3, 3, ACCEPT), ShareSessionEpoch=-1)
    one.fetch("what the other had")
    one.fetch_nothing("accepts", (4, 5, ACCEPT))
    offsets(c, "done")


def share_flaws(c):
    prepare(c, 1)
    one = Member(c, "one").join()
    for flaw in ({"GroupId": ""}, {"MemberId": ""}, {"RackId": ""}, {"MemberEpoch": -2}, {"MemberEpoch": 0}, {"MemberEpoch": 99},
                 {"MemberEpoch": 0, "SubscribedTopicNames": []}, {"MemberId": "nobody"}):
        one.beat(str(flaw), **flaw)
    for epoch in (1, -1):
        one.fetch_nothing("no session", ShareSessionEpoch=epoch)
        one.acknowledge("no session", ShareSessionEpoch=epoch)
    one.fetch_nothing("opens with acknowledgements", (0, 0, ACCEPT), ShareSessionEpoch=0)
    one.acknowledge("opens", ShareSessionEpoch=0)
    one.fetch("opens")
    for flaw in ({}, {"GroupId": None}, {"MemberId": None}):
        one.fetch_nothing(f"wrong epoch {flaw}", ShareSessionEpoch=7, **flaw)
        one.acknowledge(f"wrong epoch {flaw}", ShareSessionEpoch=7, **flaw)
    for batches in ([(1, 0, ACCEPT)], [(0, 0)], [(0, 2, ACCEPT, ACCEPT)], [(0, 0, 9)], [(0, 0, RENEW)], [(1, 2, ACCEPT), (0, 0, ACCEPT)]):
        one.acknowledge(str(batches), *batches)
    accepted = [{"FirstOffset": 0, "LastOffset": 0, "AcknowledgeTypes": [ACCEPT]}]
    for topic, index in (("id:other", 0), ("id:@a", 5)):
        one.acknowledge("unknown", Topics=[
            {"TopicId": topic, "Partitions": [{"PartitionIndex": index, "AcknowledgementBatches": accepted}]}])
    one.fetch_nothing("unknown", Topics=[{"TopicId": "id:@a", "Partitions": [{"PartitionIndex": 5}]}])
    cases_consumer_groups.beat(c, "two", "another type", **cases_consumer_groups.JOIN)
    cases_consumer_groups.commit(c, "", -1, 0, "another type")
    cases_consumer_groups.administer(c, "another type")
    cases_consumer_groups.beat(c, "two", "joins", **cases_consumer_groups.JOIN, GroupId="@other")
    one.beat("another type", GroupId="@other", MemberEpoch=0, SubscribedTopicNames=["@a"])


def share_offsets(c):
    prepare(c, 2)
    c.create_topic("@b", 1)
    offsets(c, "no group")
    forget(c, "no group")
    move(c, "creates", 3)
    move(c, "no topic", 0, "@missing")
    move(c, "no partition", 0, partition=5)
    offsets(c, "named", [{"TopicName": name, "Partitions": [0]} for name in ("@a", "@b", "@missing")])
    one = Member(c, "one").join()
    describe(c, "one member")
    one.fetch("from there")
    move(c, "with members", 0)
    forget(c, "with members")
    one.acknowledge("closes", (3, 5, ACCEPT), ShareSessionEpoch=-1)
    one.beat("leaves", MemberEpoch=-1)
    describe(c, "empty")
    move(c, "back", 1)
    offsets(c, "back")
    for topic in ("@missing", "@b", "@a")[:2 + c.number]:
        forget(c, topic, topic)
    c.ask("DeleteGroups", {"GroupsNames": [GROUP]})
    offsets(c, "deleted")
    describe(c, "deleted")


def group_configs(c):
    start = "share.auto.offset.reset"
    for value in ("earliest", "by_duration:P1DT2H", "by_duration:1h", "by_duration:-PT1H", "none", " latest "):
        configure(c, {start: value})
    for configs in ({"share.lock": "1"}, {"share.delivery.count.limit": "many"}, {"share.delivery.count.limit": "0"},
                    {"consumer.session.timeout.ms": "50000"}, {"share.isolation.level": "read_committed"},
                    {"share.isolation.level": "read_uncommitted"}, {"share.session.timeout.ms": "2000"}):
        configure(c, configs)
    configure(c, {start: "latest"}, name="")
    configure(c, {start: "latest"}, operation=2)
    describe_configs(c, start, "consumer.session.timeout.ms", "share.record.lock.duration.ms", "share.partition.max.record.locks")
    configure(c, {start: None}, operation=1)
    describe_configs(c, start, "share.delivery.count.limit", "share.renew.acknowledge.enable")


def group_acls(c):
    """The user may do nothing; then everything with the groups, but nothing with their topic."""
    c.create_user()
    prepare(c, 1)
    move(c, "creates", 0)
    cases_consumer_groups.beat(c, "two", "joins", **cases_consumer_groups.JOIN, GroupId="@other")
    for about in ("nothing", "groups"):
        c.who, user = "user", Member(c, "user")
        cases_consumer_groups.beat(c, "user", about, **cases_consumer_groups.JOIN, GroupId="@other")
        c.ask("ConsumerGroupDescribe", {"GroupIds": ["@other"]}, about=about)
        user.beat(about, MemberEpoch=0, SubscribedTopicNames=["@a"])
        user.fetch_nothing(about)
        user.acknowledge(about, (0, 0, ACCEPT))
        offsets(c, about)
        offsets(c, about, [{"TopicName": "@a", "Partitions": [0]}])
        move(c, about, 0)
        forget(c, about)
        configure(c, {"share.auto.offset.reset": "latest"})
        describe_configs(c, "share.auto.offset.reset")
        c.ask("CreateAcls", {"Creations": [{"ResourceType": cases_security.GROUP, "ResourceName": "@", "Host": "*", "Operation": 2,
                                            "ResourcePatternType": cases_security.PREFIXED, "Principal": cases_security.USER,
                                            "PermissionType": cases_security.ALLOW}]}, who="admin")


CASES = {share_records: 1, share_flaws: 1, share_offsets: 2, group_configs: 1, group_acls: 1}
