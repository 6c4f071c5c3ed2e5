"""Clients of a node that cannot serve yet, and clients that vanish (docs/operating/network-faults.md)."""

import pathlib
import socket

from kafka.protocol.metadata import MetadataRequest
from node_case import NodeCase
from nodes import until


class Absent(NodeCase):
    def test_a_node_that_waits_for_its_cluster_refuses_kafka_connections(self):
        first = self.node(1)
        second = self.launch(self.node(2), first=first)
        until(second.metrics, "it runs")
        self.assertRaises(ConnectionRefusedError, self.kafka, second)
        self.launch(first)
        self.await_log(second, "Kafka clients can connect")
        self.assertTrue(self.kafka(second).call(MetadataRequest[1]([])).brokers)

    def test_an_idle_connection_is_probed_within_a_minute(self):
        node = self.start()
        for port in node.port, node.kafka_port:
            client = self.enterContext(socket.create_connection(("127.0.0.1", port)))
            ends = [f"0100007F:{each:04X}" for each in (port, client.getsockname()[1])]

            def keepalive_seconds():
                rows = (line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines())
                return [int(row[5][3:], 16) / 100 for row in rows if row[1:3] == ends and row[5].startswith("02:")]

            self.assertLessEqual(until(keepalive_seconds, "keepalive is on")[0], 60)
