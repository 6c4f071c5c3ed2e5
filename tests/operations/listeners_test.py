"""Networks as people have them: several listeners, what the log says of clients that are refused, and odd names."""

import signal
import socket
import ssl
import types
import struct
import time

from connection import CLOSED
from kafka import KafkaProducer
from kafka_versions import VersionsCase
from node_case import ROOT_PASSWORD
from nodes import Client, hold_port, until


class ListenersTest(VersionsCase):
    def port(self):
        return self.enterContext(hold_port()).getsockname()[1]

    def test_each_listener_tells_its_own_addresses(self):
        ports, nodes = {number: (self.port(), self.port()) for number in (1, 2)}, []
        for number, (inside, outside) in ports.items():
            nodes.append(self.start("--kafka-listeners", f"INSIDE://127.0.0.1:{inside},OUTSIDE://127.0.0.1:{outside}",
                                    "--kafka-advertise", f"OUTSIDE://walrus-{number}.example:19092",
                                    number=number, first=nodes[0] if nodes else None))

        def told(port):
            return sorted((broker["Host"], broker["Port"]) for broker in self.client(port).metadata()["Brokers"])
        outside = [(f"walrus-{number}.example", 19092) for number in ports]
        until(lambda: told(ports[1][1]) == outside, "node 1 knows the listeners of node 2")
        self.assertEqual(told(ports[1][0]), sorted(("127.0.0.1", inside) for inside, _ in ports.values()))
        self.assertEqual(told(nodes[0].kafka_port), sorted(("127.0.0.1", node.kafka_port) for node in nodes))
        found = self.client(ports[1][1]).ask("FindCoordinator", 3, {"Key": "billing"})
        self.assertIn((found["Host"], found["Port"]), outside)

    def test_nodes_that_advertise_one_address_say_so(self):
        nodes = self.start_cluster(2, "--kafka-advertise", "balancer.example:9092")
        self.await_log(nodes[0], "node 2 advertises balancer.example:9092 to Kafka clients, as this one does")

    def test_a_node_that_gets_the_metadata_while_it_stops_leaves_its_kafka_port_closed(self):
        *others, node = self.start_cluster(3)
        for _ in range(4):  # the metadata must arrive within the quarter of a second that the stop takes
            node.process.kill()
            node.process.wait()
            for other in others:
                self.freeze(other)
            self.launch(node, first=others[0])
            until(node.metrics, "the node answers")
            node.process.terminate()
            self.await_log(node, "stopping")
            for other in others:
                other.process.send_signal(signal.SIGCONT)
            self.await_exit(node, 0)
            self.assertNotIn("Kafka clients can connect", self.log(node))

    def test_the_cli_tells_wrong_ports_from_a_missing_certificate(self):
        self.authority("ca")
        self.certificate("node", "ca")
        node = self.start(*self.own("node"), "--tls-ca", self.bundle("ca"), "--tls-client-ca", self.authority("clients"),
                          "--tls-clients", "certificate", "--shards", "1")
        for port, code, words in ((node.admin_port, 3, "wrong port.*--admin-port"), (node.raft_port, 3, "wrong port.*--raft-port"),
                                  (node.port, 1, "the other side asks for a certificate")):
            astray = self.try_cli(types.SimpleNamespace(port=port), "node", "list", login=["--tls-ca", self.bundle("ca")])
            self.assertRegex(astray.stderr, words)
            self.assertEqual(astray.returncode, code, astray.stderr)

    def test_each_listener_has_its_own_security(self):
        self.authority("ca")
        self.certificate("node", "ca")
        plain, login, secured = self.port(), self.port(), self.port()
        node = self.start_secured(*self.own("node"), "--tls-clients", "optional", "--kafka-listeners",
                                  f"PLAINTEXT://127.0.0.1:{plain},SASL_PLAINTEXT://127.0.0.1:{login},OUTSIDE://127.0.0.1:{secured}",
                                  "--kafka-listener-protocols", "OUTSIDE:SSL")
        tls = ssl.create_default_context(cafile=self.bundle("ca"))
        self.assertNotEqual(self.client(plain).metadata(), CLOSED)
        self.assertEqual(self.client(login).metadata(), CLOSED)
        self.await_log(node, "Metadata without a login")
        root = self.client(login)
        root.log_in("root", ROOT_PASSWORD)
        root.create("logs")
        self.assertEqual(self.client(secured).metadata(), CLOSED)
        self.await_log(node, "client 127.0.0.1: it does not speak TLS")
        for words in [], self.login:
            astray = self.try_cli(types.SimpleNamespace(port=secured), "node", "list", login=words)
            self.assertEqual(astray.returncode, 3, astray.stderr)
            self.assertRegex(astray.stderr, f"wrong port.*--client-port, which is {node.port}")
        inside = self.client(secured)
        inside.socket = self.enterContext(tls.wrap_socket(inside.socket, server_hostname="127.0.0.1"))
        self.assertEqual(inside.metadata()["Brokers"][0]["Port"], secured)
        with self.assertRaises(OSError), socket.create_connection(("127.0.0.1", plain)) as link:
            tls.wrap_socket(link, server_hostname="127.0.0.1")
        self.await_log(node, "it speaks TLS, and this port has none")

    def test_plain_without_tls_is_refused_with_the_name_of_its_setting(self):
        node = self.start_secured()
        offer = self.client(node.kafka_port).ask("SaslHandshake", 1, {"Mechanism": "PLAIN"})
        self.assertEqual(offer, {"ErrorCode": 33, "Mechanisms": ["SCRAM-SHA-256", "SCRAM-SHA-512"]})
        self.await_log(node, "--allow-plain-without-tls")
        self.assertRegex(Client([node]).once(f"AUTH PLAIN root {ROOT_PASSWORD}"), b"^ERR .*--allow-plain-without-tls")

    def test_plain_without_tls_can_be_allowed(self):
        port = self.port()
        node = self.start_secured("--allow-plain-without-tls", "--kafka-listeners", f"SASL_PLAINTEXT://127.0.0.1:{port}")
        self.assertIn("PLAIN", self.client(port).ask("SaslHandshake", 1, {"Mechanism": "PLAIN"})["Mechanisms"])
        self.assertEqual(self.kafka(node).log_in("root", "wrong"), 58)
        producer = KafkaProducer(bootstrap_servers=f"127.0.0.1:{port}", security_protocol="SASL_PLAINTEXT", sasl_mechanism="PLAIN",
                                 sasl_plain_username="root", sasl_plain_password=ROOT_PASSWORD, retries=100)
        self.addCleanup(producer.close)
        self.assertEqual(producer.send("logs", b"x").get(60).offset, 0)
        self.assertEqual(Client([node]).once(f"AUTH PLAIN root {ROOT_PASSWORD}"), b"OK")

    def test_refusals_are_logged_once_with_their_address(self):
        node = self.start_secured()
        for _ in range(3):
            self.assertEqual(self.client(node.kafka_port).log_in("root", "wrong")["ErrorCode"], 58)
            self.assertEqual(self.client(node.kafka_port).metadata("payroll")["Topics"][0]["ErrorCode"], 29)
            with socket.create_connection(("127.0.0.1", node.kafka_port)) as link:
                link.sendall(struct.pack(">ihhih", 16, 3, 99, 1, 6) + b"sarama")
                self.assertEqual(link.recv(1), b"")
        for line in ("client 127.0.0.1: the login of user root failed",
                     "client 127.0.0.1: not allowed: log in first, to describe topic payroll",
                     "127.0.0.1 (client.id sarama) is disconnected: not supported: Kafka API key 3 version 99"):
            self.await_log(node, line)
            self.assertEqual(self.log(node).count(line), 1)

    def test_the_cli_takes_every_name_that_a_kafka_client_can_use(self):
        node = self.start()
        client = self.client(node.kafka_port)
        topic = client.create("-logs")
        client.write(topic, int(time.time() * 1000))
        for group in ("billing (new)", "zwei\tW\u00f6rter", "g" * 1024):
            offsets = [{"Name": "-logs", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 1}]}]
            until(lambda: client.ask("OffsetCommit", 8,
                                     {"GroupId": group, "Topics": offsets})["Topics"][0]["Partitions"][0]["ErrorCode"] == 0,
                  "a commit")

            def committed():
                asked = {"GroupId": group, "Topics": [{"Name": "-logs", "PartitionIndexes": [0]}]}
                return client.ask("OffsetFetch", 7, asked)["Topics"][0]["Partitions"][0]["CommittedOffset"]
            self.assertIn("kafka", self.cli(node, "group", "describe", "--", "-logs", group))
            self.cli(node, "group", "seek", "--", "-logs", group, "0")
            until(lambda: committed() == 0, "the group has moved")
            self.cli(node, "group", "delete", "--", "-logs", group)
            until(lambda: committed() == -1, "the offset is gone")
        self.cli(node, "user", "add", "Ada Lovelace", stdin="secret")
        self.cli(node, "acl", "add", "CN=Ada Lovelace,O=Example", "read", "group", "billing (new)")
        self.assertIn('"user":"CN=Ada Lovelace,O=Example","host":"*","operation":"read",'
                      '"resource":"group","prefixed":false,"name":"billing (new)"',
                      self.cli(node, "acl", "list", "--json"))
        until(lambda: self.client(node.kafka_port).log_in("Ada Lovelace")["ErrorCode"] == 0, "a login")
        self.cli(node, "user", "delete", "Ada Lovelace")
