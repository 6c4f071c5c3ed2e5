"""Requests in any version of Kafka's protocol, by the codec of tests/differential and the schemas of Apache Kafka."""

import recording
from batches import make_batch, read_batches
from connection import Connection
from node_case import NodeCase
from nodes import until

SCHEMAS = recording.load()["schemas"]


class Client(Connection):
    def __init__(self, port):
        super().__init__(SCHEMAS, port, 120)

    def create(self, topic, replicas=-1, partitions=-1, **configs):
        wanted = {"Name": topic, "NumPartitions": partitions, "ReplicationFactor": replicas,
                  "Configs": [{"Name": name.replace("_", "."), "Value": str(value)} for name, value in configs.items()]}
        created, = self.ask("CreateTopics", 7, {"Topics": [wanted]})["Topics"]
        assert created["ErrorCode"] == 0, created
        return created

    def set_defaults(self, **configs):
        """Changes cluster-wide defaults; None deletes one. The answer."""
        changes = [{"Name": name.replace("_", "."), "ConfigOperation": int(value is None), "Value": None if value is None else str(value)}
                   for name, value in configs.items()]
        resource = {"ResourceType": 4, "ResourceName": "", "Configs": changes}
        return self.ask("IncrementalAlterConfigs", 1, {"Resources": [resource]})["Responses"][0]

    def configs(self, name, kind=2):
        """The value and the source of each config of a topic, or of another kind of resource."""
        result, = self.ask("DescribeConfigs", 4, {"Resources": [{"ResourceType": kind, "ResourceName": name}]})["Results"]
        return {config["Name"]: (config["Value"], config["ConfigSource"]) for config in result["Configs"]}

    def metadata(self, *topics):
        return self.ask("Metadata", 13, {"Topics": [{"Name": name} for name in topics], "AllowAutoTopicCreation": False})

    def partitions(self, topic):
        return self.metadata(topic)["Topics"][0]["Partitions"]

    def produce(self, topic, now_ms, **batch):
        """`topic`: as create() gave it. The error and the offset."""
        data = {"TopicId": topic["TopicId"], "PartitionData": [{"Index": 0, "Records": make_batch({"times": [0]} | batch, now_ms, -1)}]}
        answer = self.ask("Produce", 13, {"Acks": -1, "TimeoutMs": 60000, "TopicData": [data]})["Responses"][0]["PartitionResponses"][0]
        return answer["ErrorCode"], answer["BaseOffset"]

    def write(self, *what, **batch):
        until(lambda: self.produce(*what, **batch)[0] == 0, "a write")

    def fetch(self, topic, offset, epoch=-1, version=18, **more):
        """The answer for partition 0, with its batches read, and the whole one."""
        asked = {"Partition": 0, "FetchOffset": offset, "CurrentLeaderEpoch": epoch, "PartitionMaxBytes": 1 << 24}
        whole = self.ask("Fetch", version, {"MinBytes": 1, "Topics": [{"TopicId": topic["TopicId"], "Partitions": [asked]}]} | more)
        partition = whole["Responses"][0]["Partitions"][0]
        return partition | {"Records": read_batches(partition["Records"])}, whole


class VersionsCase(NodeCase):
    def client(self, port):
        client = Client(port)
        self.addCleanup(client.socket.close)
        return client
