"""A client that disconnects in the middle of a change leaves it whole and audited, or not made at all."""

import json
import socket
import struct
import time

from api_case import ApiCase
from kafka.protocol.admin import CreateTopicsRequest
from nodes import until

ATTEMPTS = 40


def reset(connection):
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.close()


class Disconnect(ApiCase):
    def setUp(self):
        super().setUp()
        self.audit = self.folder / "audit"
        self.api = self.serve("--audit-file", self.audit)

    def disconnect_at_each_moment(self, port, request_for):
        """Resets a connection for each of the names change00, change01, …: change00 at once, the last one after its response."""
        took = 0
        for number in reversed(range(ATTEMPTS)):
            connection = socket.create_connection(("127.0.0.1", port), 120)
            begin = time.monotonic()
            connection.sendall(request_for(f"change{number:02}"))
            if number == ATTEMPTS - 1:
                self.assertTrue(connection.recv(1))
                took = time.monotonic() - begin
            time.sleep(took * number / ATTEMPTS)
            reset(connection)

    def audited(self):
        lines = self.audit.read_text().splitlines(keepends=True)
        return " ".join(json.loads(line[line.index("{"):])["change"] for line in lines if line.endswith("\n"))

    def check_audited(self, names):
        self.assertIn(f"change{ATTEMPTS - 1}", names)
        until(lambda: all(name in self.audited() for name in names), f"each of {names} has its line")

    def check_topics(self):
        topics = self.api("GET /topics")["topics"]
        self.assertEqual({topic["partitions"] for topic in topics}, {3})
        self.check_audited([topic["name"] for topic in topics])

    def http(self, request):
        return f"{request} HTTP/1.1\r\nHost: 127.0.0.1:{self.api.node.admin_port}\r\nContent-Length: 0\r\n\r\n".encode()

    def test_a_topic_over_the_text_protocol(self):
        def request_for(name):
            text = f"REGISTER {name} partitions=3".encode()
            return struct.pack("<I", len(text)) + text
        self.disconnect_at_each_moment(self.api.node.port, request_for)
        self.check_topics()

    def test_a_topic_over_kafkas_protocol(self):
        def request_for(name):
            request = CreateTopicsRequest[2]([(name, 3, 1, [], [])], 30_000, False)
            frame = struct.pack(">hhih", request.API_KEY, request.API_VERSION, 1, -1) + request.encode()
            return struct.pack(">i", len(frame)) + frame
        self.disconnect_at_each_moment(self.api.node.kafka_port, request_for)
        self.check_topics()

    def test_a_topic_over_http(self):
        self.disconnect_at_each_moment(self.api.node.admin_port, lambda name: self.http(f"PUT /v1/topics/{name}?partitions=3"))
        self.check_topics()

    def test_a_group_over_http(self):
        self.api("PUT /topics/t")
        self.disconnect_at_each_moment(self.api.node.admin_port, lambda name: self.http(f"POST /v1/topics/t/groups/{name}/seek?to=latest"))
        self.api("POST /topics/t/groups/last/seek", to="latest")
        self.check_audited(until(lambda: "last" in (names := [row["name"] for row in self.api("GET /groups")["groups"]]) and names,
                                 "the list of groups is current"))
