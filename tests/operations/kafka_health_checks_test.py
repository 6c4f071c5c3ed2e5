"""The health checks that the image answers under the names of Kafka's tools."""

import pathlib
import random
import socket
import struct
import subprocess
import threading

from node_case import NodeCase

PROGRAM = pathlib.Path(__file__).parents[2] / "packaging/container/walrus-kafka-check"
LIST = "kafka-topics.sh --list --bootstrap-server {}"


class KafkaHealthChecksTest(NodeCase):
    def check(self, command, port, status=0):
        tool, *words = command.format(f"127.0.0.1:{port}").split()
        if not (self.folder / tool).exists():
            (self.folder / tool).symlink_to(PROGRAM)
        done = subprocess.run([self.folder / tool, *words], capture_output=True, text=True, timeout=60, env={})
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout + done.stderr

    def test_they_pass_while_the_broker_answers(self):
        node = self.start("--shards", "1")
        port = node.kafka_port
        for topic in "b", "a":
            self.cli(node, "topic", "create", topic, "partitions=2")
        self.assertEqual(self.check(LIST, port), "a\nb\n")
        self.assertRegex(self.check("kafka-broker-api-versions --bootstrap-server=PLAINTEXT://{}", port),
                         rf"(?s)^127.0.0.1:{port} \(id: 1 rack: null\).*API 18: 0 to ")
        self.assertRegex(self.check("kafka-cluster cluster-id -b {}", port), r"^Cluster ID: \S{8,}\n")
        self.check("cub kafka-ready -b {} 1 20", port)
        self.assertIn("only 1 of 2 brokers", self.check("cub kafka-ready 2 0 -b {}", port, 1))
        self.end(node, node.process)
        self.assertIn("refused", self.check(LIST, port, 1))

    def test_no_other_call_is_taken_for_done(self):
        port = self.node(1).kafka_port
        for command in "kafka-topics --create --topic a -b {}", LIST + " --command-config a", "kafka-topics --list", "cub zk-ready {} 1":
            self.assertIn("answers only these health checks", self.check(command, port, 2))

    def test_a_response_of_random_bytes_fails(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))

        def respond(body):
            with server.accept()[0] as connection:
                connection.recv(1000)
                connection.sendall(struct.pack(">ii", len(body) + 4, 1) + body)

        for seed in range(10):
            with self.subTest(seed=seed):
                threading.Thread(target=respond, args=[random.Random(seed).randbytes(seed * 7)], daemon=True).start()
                self.assertRegex(self.check(LIST, server.getsockname()[1], 1), "too short|no broker")
