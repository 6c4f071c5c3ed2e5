"""Storms and delayed writes keep no other client waiting (docs/operating/overload.md). The simulator has full resources."""

import contextlib
import select
import signal
import socket
import ssl

from kafka.protocol.metadata import MetadataRequest

from kafka_port import batch
from node_case import NodeCase

STORM = 400


def answered(sockets):
    poll = select.poll()
    for each in sockets:
        poll.register(each, select.POLLIN)
    return len(poll.poll(0))


class Overload(NodeCase):
    def assert_write_passes(self, node, writer, storm, send):
        """The node finds the whole storm in its sockets, and the write behind it."""
        self.assertEqual(writer.create("light"), 0)
        self.assertEqual(writer.produce("light", batch([b"x"])), (0, 0))
        self.freeze(node)
        send()
        writer.begin_produce("light", batch([b"y"]))
        node.process.send_signal(signal.SIGCONT)
        self.assertEqual(writer.end_produce(), (0, 1))
        self.assertLess(answered(storm), STORM // 2)
        for each in storm:
            self.assertTrue(each.recv(1), "the storm is served, too")

    def test_a_write_passes_a_storm_of_handshakes(self):
        self.openssl("req", "-x509", "-newkey", "rsa:4096", "-nodes", "-subj", "/CN=node", "-addext", "subjectAltName=IP:127.0.0.1",
                     "-keyout", self.folder / "node.key", "-out", self.folder / "node.crt")
        node = self.start("--shards", "1", *self.own("node"), "--tls-clients", "optional")
        sent = ssl.MemoryBIO()
        with contextlib.suppress(ssl.SSLWantReadError):
            ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), sent, server_hostname="node").do_handshake()
        hello = sent.read()
        storm = [self.enterContext(socket.create_connection(("127.0.0.1", node.kafka_port), 120)) for _ in range(STORM)]
        self.assert_write_passes(node, self.kafka(node), storm, lambda: [each.sendall(hello) for each in storm])

    def test_a_write_passes_a_storm_of_large_metadata_requests(self):
        node = self.start("--shards", "1")
        writer = self.kafka(node)
        for topic in "one", "two":
            self.assertEqual(writer.create(topic, 4_000), 0)
        storm = [self.kafka(node) for _ in range(STORM)]
        self.assert_write_passes(node, writer, [each.socket for each in storm],
                                 lambda: [each.send(MetadataRequest[1](None)) for each in storm])

    def test_writes_that_wait_for_a_rate_limit_keep_no_others_out(self):
        node = self.start("--shards", "1")
        self.cli(node, "topic", "create", "limited", "max_bytes_per_second=10000")
        other, large = self.kafka(node), batch([bytes(600_000)])
        self.assertEqual(other.create("free"), 0)
        limited = [self.kafka(node) for _ in range(60)]
        for each in limited:
            each.begin_produce("limited", large, timeout_ms=300_000)
        for offset in range(5):
            self.assertEqual(other.produce("free", large), (0, offset))
        self.assertLessEqual(answered([each.socket for each in limited]), 1, "each takes a minute")
