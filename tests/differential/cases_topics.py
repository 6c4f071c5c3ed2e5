"""Cases about topics, their configs, and the cluster."""

NUMBERS = ["0", "1", "-1", "-2", "-3", "5", " 2000000 ", "+1048576", "2147483648", "9223372036854775807", "1e3", "1_000", "", "7 days"]
SWITCHES = ["true", "false", "TRUE", " False ", "yes", "1", ""]
CONFIGS = {
    **dict.fromkeys(["compression.gzip.level", "compression.lz4.level", "compression.zstd.level", "delete.retention.ms",
                     "file.delete.delay.ms", "flush.messages", "flush.ms", "index.interval.bytes", "local.retention.bytes",
                     "local.retention.ms", "max.compaction.lag.ms", "max.decompressed.message.bytes", "max.message.bytes",
                     "message.timestamp.after.max.ms", "message.timestamp.before.max.ms", "min.compaction.lag.ms", "min.insync.replicas",
                     "remote.copy.lag.bytes", "remote.copy.lag.ms", "retention.bytes", "retention.ms", "segment.bytes",
                     "segment.index.bytes", "segment.jitter.ms", "segment.ms"], NUMBERS),
    **dict.fromkeys(["errors.deadletterqueue.group.enable", "preallocate", "remote.log.copy.disable", "remote.log.delete.on.disable",
                     "remote.storage.enable", "unclean.leader.election.enable"], SWITCHES),
    **dict.fromkeys(["follower.replication.throttled.replicas", "leader.replication.throttled.replicas"], ["", "*", "0:1, 1:1", "all"]),
    "cleanup.policy": ["delete", "compact", "compact,delete", "compact, delete", " delete ,compact", "delete,delete", "", "Compact",
                       "delete,"],
    "compression.type": ["producer", "zstd", " gzip ", "uncompressed", "none", "LZ4", "zip"],
    "message.timestamp.type": ["CreateTime", "LogAppendTime", " LogAppendTime", "createtime", ""],
    "min.cleanable.dirty.ratio": ["0.5", "0.10", "1", ".25", "1.1", "-0.1", "half", "5e-1"],
}
OTHER_NAMES = ["retension.ms", "log.retention.ms", "retention_ms", "Retention.ms", "", "message.format.version",
               "message.downconversion.enable", "message.timestamp.difference.max.ms"]
TOPIC, BROKER = 2, 4


def config(c):
    """A config that is valid on both servers, or on neither."""
    name = c.pick("retention.ms", "retention.bytes", "segment.ms", "max.message.bytes", "cleanup.policy", "cleanup.policy", "retension.ms")
    return {"Name": name,
            "Value": c.mostly(c.pick(*CONFIGS[name]) if name == "cleanup.policy" else c.pick("5000", "7000", "x"), None, share=0.05)}


def resource(c):
    return c.mostly({"ResourceType": TOPIC, "ResourceName": c.topic_name()}, {"ResourceType": 99, "ResourceName": "@a"}, share=0.02)


def describe_configs(c):
    def one():
        asked = c.mostly(resource(c), *({"ResourceType": BROKER, "ResourceName": name} for name in ("1", "1", "", "2", "one")))
        if asked["ResourceType"] == BROKER:
            return asked | {"ConfigurationKeys": ["num.partitions", "message.max.bytes", "auto.create.topics.enable", "min.insync.replicas",
                                                  "default.replication.factor", "broker.id", "no.such.config"]}
        return asked | {"ConfigurationKeys": c.pick(None, [], ["retention.ms", "cleanup.policy", "no.such.config"])}
    c.ask("DescribeConfigs", {"Resources": c.distinct(one, "ResourceName"), "IncludeSynonyms": c.chance(0.2),
                              "IncludeDocumentation": c.chance(0.1)})


def alter_configs(c):
    resources = c.some(lambda: resource(c) | {"Configs": c.distinct(lambda: config(c), "Name")})
    # Kafka never answers a request that names a resource twice.
    c.ask("AlterConfigs", {"ValidateOnly": c.chance(0.2), "Resources": list({one["ResourceName"]: one for one in resources}.values())})


def alter_configs_in_part(c):
    def change():
        return config(c) | {"ConfigOperation": c.pick(0, 0, 1, 2, 3)}
    c.ask("IncrementalAlterConfigs", {"ValidateOnly": c.chance(0.2),
                                      "Resources": c.distinct(lambda: resource(c) | {"Configs": c.distinct(change, "Name")},
                                                              "ResourceName")})


def create_topics(c):
    def topic():
        return {"Name": c.mostly(c.pick("@a", "@b", "@c"), "", ".", "@not valid", "@" + "x" * 242, "@" + "x" * 241),
                "NumPartitions": c.mostly(c.pick(1, 3, -1), 0, -2), "ReplicationFactor": c.mostly(c.pick(1, -1), 0, -2),
                "Configs": c.distinct(lambda: config(c), "Name") if c.chance(0.3) else []}
    c.ask("CreateTopics", {"Topics": c.distinct(topic, "Name"), "timeoutMs": 30000, "validateOnly": c.chance(0.2)})


def delete_topics(c):
    def topic():
        name = c.topic_name()
        return c.mostly(c.pick({"Name": name}, {"TopicId": f"id:{name}"}), {}, {"Name": name, "TopicId": f"id:{name}"}, share=0.1)
    c.ask("DeleteTopics", {"TopicNames": c.distinct(c.topic_name, None), "Topics": c.some(topic, 1), "TimeoutMs": 30000})


def create_partitions(c):
    def topic():
        return {"Name": c.topic_name(), "Count": c.mostly(c.pick(2, 3, 4), 0, -1), "Assignments": None}
    c.ask("CreatePartitions", {"Topics": c.distinct(topic, "Name"), "TimeoutMs": 30000, "ValidateOnly": c.chance(0.2)})


def metadata(c):
    version = c.version("Metadata")
    by_id = version >= 12 and c.chance(0.4)

    def topic():
        name = c.mostly(c.topic_name(), "@new", share=0.1)
        return {"Name": None, "TopicId": f"id:{name}"} if by_id else {"Name": name}
    c.ask("Metadata", {"Topics": c.mostly(c.distinct(topic, None), None), "AllowAutoTopicCreation": c.chance(0.15),
                       "IncludeClusterAuthorizedOperations": c.chance(0.5), "IncludeTopicAuthorizedOperations": c.chance(0.5)},
          version=version)


def topic_partitions(c):
    topics = [{"Name": c.topic_name() or "@b"} for _ in range(c.pick(1, 2, 3))]
    cursor = c.mostly(None, *({"TopicName": name, "PartitionIndex": index} for name in ("@a", "@b") for index in (0, 1, 9, -1)), share=0.4)
    c.ask("DescribeTopicPartitions", {"Topics": topics, "ResponsePartitionLimit": c.pick(2000, 1, 2, 3, 0), "Cursor": cursor})


def elect_leaders(c):
    c.ask("ElectLeaders",
          {"ElectionType": c.pick(0, 1), "TopicPartitions": c.mostly(c.topics("Topic", "Partitions", c.partition, None), None)})


def reassignments(c):
    c.ask("ListPartitionReassignments", {"Topics": c.mostly(c.topics("Name", "PartitionIndexes", c.partition, None), None, share=0.5)})


def config_resources(c):
    c.ask("ListConfigResources", {"ResourceTypes": c.pick([], [TOPIC], [TOPIC, BROKER], [16], [99])})


def describe_cluster(c):
    c.ask("DescribeCluster", {"IncludeClusterAuthorizedOperations": c.chance(0.5), "EndpointType": c.mostly(1, 2, 9, share=0.3),
                              "IncludeFencedBrokers": c.chance(0.5)})


def describe_quorum(c):
    c.ask("DescribeQuorum",
          {"Topics": [{"TopicName": c.mostly("__cluster_metadata", "@a"), "Partitions": [{"PartitionIndex": c.mostly(0, 1)}]}]})


def api_versions(c):
    c.ask("ApiVersions", {"ClientSoftwareName": c.mostly("differ", "not valid"), "ClientSoftwareVersion": "1.0"})


CLUSTER = [elect_leaders, reassignments, config_resources, describe_cluster, describe_quorum, api_versions]
REQUESTS = [create_topics, delete_topics, create_partitions, metadata, metadata, topic_partitions, describe_configs, alter_configs,
            alter_configs_in_part, *CLUSTER]


def topics(c):
    for _ in range(40):
        c.pick(create_topics, create_topics, create_topics, delete_topics, create_partitions, metadata, metadata, metadata,
               topic_partitions)(c)


def cluster(c):
    c.create_topic("@a")
    for _ in range(40):
        c.pick(*CLUSTER)(c)


def configs(c):
    c.create_topic("@a")
    c.create_topic("@b", configs={"retention.ms": "5000", "cleanup.policy": "compact"})
    for _ in range(20):
        c.pick(alter_configs, alter_configs_in_part, alter_configs_in_part)(c)
        describe_configs(c)


def spellings(c):
    """Every name with every value, and how it is shown."""
    c.create_topic("@a", 1)
    topic = {"ResourceType": TOPIC, "ResourceName": "@a"}
    for name, values in (CONFIGS | dict.fromkeys(OTHER_NAMES, ["true", "1000"])).items():
        for value in values:
            c.ask("IncrementalAlterConfigs", {"Resources": [topic | {"Configs": [{"Name": name, "Value": value}]}]})
            c.ask("DescribeConfigs", {"Resources": [topic | {"ConfigurationKeys": [name]}]}, at_least=3)
        c.ask("IncrementalAlterConfigs", {"Resources": [topic | {"Configs": [{"Name": name, "ConfigOperation": 1, "Value": None}]}]})


def other_topics(c):
    """Requests that one server accepts and the other does not."""
    c.create_topic("@a.b")
    for told in ({"ReplicationFactor": 3}, {"NumPartitions": 4097}, {"Name": "@a_b"}, {"Name": "__transaction_state"},
                 {"NumPartitions": -1, "ReplicationFactor": -1, "Assignments": [{"PartitionIndex": 0, "BrokerIds": [1]}]}):
        c.ask("CreateTopics", {"Topics": [{"Name": "@c", "NumPartitions": 1, "ReplicationFactor": 1} | told], "validateOnly": True})
    c.ask("CreatePartitions", {"Topics": [{"Name": "@a.b", "Count": 3, "Assignments": [{"BrokerIds": [1]}]}], "ValidateOnly": True,
                               "TimeoutMs": 30000})
    c.ask("IncrementalAlterConfigs", {"ValidateOnly": True, "Resources": [
        {"ResourceType": BROKER, "ResourceName": "", "Configs": [{"Name": "log.retention.ms", "ConfigOperation": 0, "Value": "5000"}]}]})
    for kind, name in ((8, "1"), (16, "@metrics"), (32, "@group")):
        c.ask("DescribeConfigs", {"Resources": [{"ResourceType": kind, "ResourceName": name, "ConfigurationKeys": ["none"]}]})


def assignments(c):
    """Manual assignments of replicas. There is no node 0."""
    manual = {"NumPartitions": -1, "ReplicationFactor": -1}
    for number, (counts, assigned) in enumerate([
            (manual, [(1, [1]), (0, [1]), (2, [1])]), (manual | {"NumPartitions": 1}, [(0, [1])]),
            (manual | {"ReplicationFactor": 1}, [(0, [1])]), (manual, [(1, [1])]), (manual, [(-1, [1])]), (manual, [(0, [1]), (0, [1])]),
            (manual, [(0, [])]), (manual, [(0, [1, 1])]), (manual, [(0, [-1])]), (manual, [(0, [1]), (1, [1, 2])]), (manual, [(0, [0])])]):
        topic = {"Name": f"@t{number}", "Assignments": [{"PartitionIndex": index, "BrokerIds": nodes} for index, nodes in assigned]}
        c.ask("CreateTopics", {"Topics": [topic | counts], "timeoutMs": 30000})
    for count, assigned in ((5, [[1]]), (4, []), (4, [[]]), (4, [[1, 2]]), (4, [[1, 1]]), (3, [[1]]), (5, [[1], [1]]), (6, [[0]])):
        c.ask("Metadata", {"Topics": [{"Name": "@t0"}], "AllowAutoTopicCreation": False}, at_least=4)
        topic = {"Name": "@t0", "Count": count, "Assignments": [{"BrokerIds": nodes} for nodes in assigned]}
        c.ask("CreatePartitions", {"Topics": [topic], "TimeoutMs": 30000})


def alter_reassignments(c):
    """There is only node 1, so nothing changes."""
    def partition():
        return {"PartitionIndex": c.partition(), "Replicas": c.mostly([1], None, [], [1, 1], [2], [1, 2], [-1], share=0.6)}
    c.create_topic("@a")
    c.create_user()
    for _ in range(40):
        c.ask("AlterPartitionReassignments", {"AllowReplicationFactorChange": c.chance(0.5),
                                              "Topics": c.topics("Name", "Partitions", partition, "PartitionIndex")},
              who=c.mostly("admin", "user"))
    for kind, name, config in ((BROKER, "1", "leader.replication.throttled.rate"), (TOPIC, "@a", "leader.replication.throttled.replicas")):
        c.ask("IncrementalAlterConfigs", {"Resources": [
            {"ResourceType": kind, "ResourceName": name, "Configs": [{"Name": config, "ConfigOperation": 1, "Value": None}]}]})


CASES = {topics: 8, cluster: 2, configs: 6, spellings: 1, other_topics: 1}
