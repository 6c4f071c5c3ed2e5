"""A test case with work queues, and a member of a share group that speaks Kafka's protocol by hand."""

import base64
import json
import urllib.request

from kafka_versions import VersionsCase
from node_case import ROOT_PASSWORD
from nodes import until

ACCEPT, RELEASE, REJECT = 1, 2, 3
DEAD, START = "errors.deadletterqueue.topic.name", "share.auto.offset.reset"


def configure(client, configs, group="mail"):
    changes = [{"Name": name, "Value": value} for name, value in configs.items()]
    request = {"Resources": [{"ResourceType": 32, "ResourceName": group, "Configs": changes}]}
    return client.ask("IncrementalAlterConfigs", 1, request)["Responses"][0]["ErrorCode"]


class Member:
    """A member of the share group `mail`. A record is its partition, its offset and its delivery count."""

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
