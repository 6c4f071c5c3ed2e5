"""On which connections a producer of protocol v1 may send the requests of its transactions."""

from connection import CLOSED
from kafka_versions import VersionsCase


class LateRequestsTest(VersionsCase):
    def connections(self, node, count):
        clients = [self.client(node.kafka_port) for _ in range(count)]
        for client in clients:
            client.ask("ApiVersions", 0, {})
        return clients

    def init(self, client):
        told = client.ask("InitProducerId", 0, {"TransactionalId": "a", "TransactionTimeoutMs": 600_000})
        self.assertEqual(told["ErrorCode"], 0)
        return {"TransactionalId": "a", "ProducerId": told["ProducerId"], "ProducerEpoch": told["ProducerEpoch"]}

    def add(self, client, producer):
        return client.ask("AddOffsetsToTxn", 0, producer | {"GroupId": "g"})

    def commit(self, client, producer):
        return client.ask("EndTxn", 0, producer | {"Committed": True})

    def test_only_the_first_add_may_come_on_a_connection_that_is_older_than_the_init(self):
        node = self.start()
        for _ in ("a new id", "a new instance"):
            for_init, for_transactions, *others = self.connections(node, 4)
            producer = self.init(for_init)
            self.assertEqual(self.add(for_transactions, producer)["ErrorCode"], 0)
            self.assertEqual(self.add(others[0], producer), CLOSED)
            self.assertEqual(self.commit(for_init, producer), CLOSED)
            self.assertEqual(self.commit(for_transactions, producer)["ErrorCode"], 0)
            self.assertEqual(self.add(others[1], producer), CLOSED)

    def test_an_earlier_instance_cannot_send_the_first_add(self):
        old, new = self.connections(self.start(), 2)
        fenced = self.init(old)
        self.init(new)
        self.assertEqual(self.add(old, fenced)["ErrorCode"], 47)

    def test_metadata_level_9_keeps_its_rule(self):
        for_init, for_transactions = self.connections(self.start("--max-metadata-level", "9"), 2)
        self.assertEqual(self.add(for_transactions, self.init(for_init)), CLOSED)
