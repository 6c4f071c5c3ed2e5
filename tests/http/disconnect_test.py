"""A client that disconnects in the middle of a change leaves it whole and audited, or not made at all."""

import contextlib
import json
import signal
import socket
import struct
import time

from api_case import ApiCase
from kafka.protocol.admin import CreateTopicsRequest, DeleteGroupsRequest, DeleteTopicsRequest
from kafka.protocol.consumer import OffsetCommitRequest
from kafka.protocol.metadata import ApiVersionsRequest
from kafka_port import frame as kafka_frame
from nodes import until

ATTEMPTS = 40


def reset(connection):
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.close()


def text_frame(text):
    return struct.pack("<I", len(text)) + text.encode()


def create_topics(names):
    return kafka_frame(CreateTopicsRequest[2]([(name, 3, 1, [], []) for name in names], 30_000, False))


def exchange(port, frame):
    """Gives the response without its length."""
    with socket.create_connection(("127.0.0.1", port), 120) as connection:
        connection.sendall(frame)
        return connection.recv(4, socket.MSG_WAITALL) and connection.recv(1024)


@contextlib.contextmanager
def frozen(node):
    node.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        node.process.send_signal(signal.SIGCONT)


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

    def lines(self):
        lines = self.audit.read_text().splitlines(keepends=True)
        return [json.loads(line[line.index("{"):]) for line in lines if line.endswith("\n")]

    def audited(self):
        return " ".join(line["change"] for line in self.lines())

    def check_audited(self, names):
        self.assertIn(f"change{ATTEMPTS - 1}", names)
        until(lambda: all(name in self.audited() for name in names), f"each of {names} has its line")

    def groups(self):
        return {row["name"] for row in self.api("GET /groups")["groups"]}

    def check_topics(self):
        topics = self.api("GET /topics")["topics"]
        self.assertEqual({topic["partitions"] for topic in topics}, {3})
        self.check_audited([topic["name"] for topic in topics])

    def http(self, request):
        return f"{request} HTTP/1.1\r\nHost: 127.0.0.1:{self.api.node.admin_port}\r\nContent-Length: 0\r\n\r\n".encode()

    def test_a_topic_over_the_text_protocol(self):
        self.disconnect_at_each_moment(self.api.node.port, lambda name: text_frame(f"REGISTER {name} partitions=3"))
        self.check_topics()

    def test_a_topic_over_kafkas_protocol(self):
        self.disconnect_at_each_moment(self.api.node.kafka_port, lambda name: create_topics([name]))
        self.check_topics()

    def test_many_topics_in_one_request_of_kafka(self):
        names = [f"many{number:03}" for number in range(300)]
        connection = socket.create_connection(("127.0.0.1", self.api.node.kafka_port), 120)
        connection.sendall(kafka_frame(ApiVersionsRequest[0]()))
        self.assertTrue(connection.recv(1))
        with frozen(self.api.node):
            connection.sendall(create_topics(names))
            reset(connection)
        until(lambda: self.audited().count("create topic many") == len(names), "all topics are created and audited")

    def test_each_of_many_requests_of_kafka_is_made_whole_or_not_at_all(self):
        connections = [socket.create_connection(("127.0.0.1", self.api.node.kafka_port), 120) for _ in range(100)]
        for connection in connections:
            connection.sendall(kafka_frame(ApiVersionsRequest[0]()))
            self.assertTrue(connection.recv(1))
        invalid = [f"not valid {number}" for number in range(200)]
        with frozen(self.api.node):
            for number, connection in enumerate(connections):
                connection.sendall(create_topics([f"first{number}", *invalid, f"last{number}"]))
                reset(connection)

        def all_that_began_have_ended():
            names = {topic["name"] for topic in self.api("GET /topics?max=1000")["topics"]}
            began, ended = ({number for number in range(100) if f"{which}{number}" in names} for which in ("first", "last"))
            return len(began) >= 64 and began == ended

        until(all_that_began_have_ended, "each request that has created its first topic has created its last one")

    def test_a_topic_over_http(self):
        self.disconnect_at_each_moment(self.api.node.admin_port, lambda name: self.http(f"PUT /v1/topics/{name}?partitions=3"))
        self.check_topics()

    def test_a_group_over_kafkas_protocol(self):
        port = self.api.node.kafka_port
        self.api("PUT /topics/t")
        for number in range(ATTEMPTS):
            exchange(port, kafka_frame(OffsetCommitRequest[2](f"change{number:02}", -1, "", -1, [("t", [(0, 0, "")])])))
        before = until(lambda: len(names := self.groups()) == ATTEMPTS and names, "all groups are listed")
        self.disconnect_at_each_moment(port, lambda name: kafka_frame(DeleteGroupsRequest[1]([name])))
        self.check_audited(until(lambda: before - self.groups(), "the list of groups is current"))

    def test_a_deletion_of_offsets_has_a_line_for_each_outcome(self):
        def string(text):
            return struct.pack(">h", len(text)) + text.encode()
        port = self.api.node.kafka_port
        self.api("PUT /topics/t")
        exchange(port, kafka_frame(OffsetCommitRequest[2]("g", -1, "", -1, [("t", [(0, 0, "")])])))
        offset_delete = (struct.pack(">hhih", 47, 0, 1, -1) + string("g") + struct.pack(">i", 2)
                         + string("t") + struct.pack(">iii", 2, 0, 7) + string("none") + struct.pack(">ii", 1, 0))
        exchange(port, struct.pack(">i", len(offset_delete)) + offset_delete)
        until(lambda: "topic none" in self.audited(), "the last line is written")
        self.assertEqual([(line["change"].removeprefix("delete offsets of group g in "), line["outcome"]) for line in self.lines()[-3:]],
                         [("topic t, 1 of 2 partitions", "OK"), ("topic t, 1 of 2 partitions", "refused: unknown_topic_or_partition"),
                          ("topic none", "refused: unknown_topic_or_partition")])

    def test_a_group_over_http(self):
        self.api("PUT /topics/t")
        self.disconnect_at_each_moment(self.api.node.admin_port, lambda name: self.http(f"POST /v1/topics/t/groups/{name}/seek?to=latest"))
        self.api("POST /topics/t/groups/last/seek", to="latest")
        self.check_audited(until(lambda: "last" in (names := self.groups()) and names, "the list of groups is current"))
        self.assertEqual({line["outcome"] for line in self.lines() if "/seek" in line["change"]}, {"OK"})

    def test_an_acl_for_the_host_applies_to_a_client_that_resets_at_once(self):
        node = self.api.node
        self.api("PUT /topics/kept")
        self.assertEqual(exchange(node.port, text_frame("GRANT ANONYMOUS deny=1 host=127.0.0.1 delete topics=kept"))[:2], b"OK")
        requests = ((node.port, text_frame("DELETE kept")), (node.admin_port, self.http("DELETE /v1/topics/kept")),
                    (node.kafka_port, kafka_frame(DeleteTopicsRequest[1](["kept"], 30_000))))
        with frozen(node):  # so the resets come before the node accepts the connections
            for port, request in requests:
                connection = socket.create_connection(("127.0.0.1", port), 120)
                connection.sendall(request)
                reset(connection)
        for number in range(3):  # each change takes a round of Raft, as the deletions would
            self.api(f"PUT /topics/later{number}")
        self.assertIn("kept", [topic["name"] for topic in self.api("GET /topics")["topics"]])
