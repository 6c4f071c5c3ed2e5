"""Certificates as organisations have them, and certificates that cannot work."""

import shutil
import signal
import socket
import ssl
import subprocess

from node_case import WALRUSD, NodeCase
from nodes import until


class OneRootWithIssuingCas(NodeCase):
    def setUp(self):
        super().setUp()
        self.authority("root")
        for ca, owner in ("nodes", "node"), ("clients", "shop"), ("web", "www"):
            self.authority(ca, "root")
            self.certificate(owner, ca)

    def cluster_with(self, of_nodes, of_clients):
        flags = [*self.own("node", "nodes"), "--tls-ca", self.bundle(*of_nodes), "--tls-client-ca", self.bundle(*of_clients)]
        first = self.start(*flags)
        self.start(*flags, number=2, first=first)
        for ca in "root", "nodes":
            self.cli(first, "metrics", login=["--tls-ca", self.bundle(ca), *self.own("shop", "clients")])
        return first

    def expect_no_node(self, first, number, owner, ca):
        intruder = self.launch(self.node(number), *self.own(owner, ca, "root"), "--tls-ca", self.bundle("root"), first=first)
        self.await_log(intruder, "not part of a cluster yet")
        self.await_log(first, "on the internal port")
        self.assertNotIn("is ready", self.log(intruder))

    def test_the_issuing_cas_alone(self):
        self.expect_no_node(self.cluster_with(["nodes"], ["clients"]), 3, "shop", "clients")

    def test_the_root_in_both_files(self):
        first = self.cluster_with(["nodes", "root"], ["root", "clients"])
        self.expect_no_node(first, 3, "shop", "clients")
        self.expect_no_node(first, 4, "www", "web")
        of_other_ca = self.try_cli(first, "metrics", login=["--tls-ca", self.bundle("root"), *self.own("www", "web")])
        self.assertNotEqual(of_other_ca.returncode, 0)

    def test_the_root_alone_for_nodes(self):
        first = self.cluster_with(["root"], ["clients"])
        self.assertIn("every CA below 'root' can make a program a node", self.log(first))
        self.expect_no_node(first, 3, "shop", "clients")
        self.assertIn("signs clients (--tls-client-ca), not nodes", self.log(first))

    def test_nodes_that_the_root_has_signed_itself(self):
        self.certificate("direct", "root")
        flags = [*self.own("direct"), "--tls-ca", self.bundle("nodes", "root")]
        self.start(*flags, number=2, first=self.start(*flags))


class NewFiles(NodeCase):
    def setUp(self):
        super().setUp()
        self.authority("ca")
        self.certificate("first", "ca")
        self.install("first")
        self.flags = [*self.own("node"), "--tls-ca", self.bundle("ca")]

    def install(self, name):
        for ending in "key", "crt":
            shutil.copy(self.folder / f"{name}.{ending}", self.folder / f"node.{ending}")

    def served(self, node):
        context = ssl.create_default_context(cafile=self.bundle("ca"))
        with context.wrap_socket(socket.create_connection(("127.0.0.1", node.kafka_port)), server_hostname="127.0.0.1") as tls:
            return tls.getpeercert()["subject"][0][0][1]

    def test_one_that_cannot_work_is_not_taken(self):
        self.authority("other")
        self.certificate("expired", "ca", days=-1)
        self.certificate("foreign", "other")
        self.certificate("neighbour", "ca", extensions=["subjectAltName=IP:127.0.0.9"])
        self.certificate("server", "ca", extensions=["subjectAltName=IP:127.0.0.1", "extendedKeyUsage=serverAuth"])
        node = self.start(*self.flags)
        for name, cause in (("expired", "has expired"), ("foreign", "a CA that is not trusted"),
                            ("neighbour", "is for 127.0.0.9, not for 127.0.0.1"), ("server", "both serverAuth and clientAuth")):
            with self.subTest(name):
                self.install(name)
                checked = subprocess.run([WALRUSD, "--check-config", *self.flags], text=True, capture_output=True)
                self.assertEqual(checked.returncode, 2)
                self.assertIn(cause, checked.stderr)
                node.process.send_signal(signal.SIGHUP)
                self.await_log(node, cause)
                self.assertEqual(self.served(node), "first")

    def test_a_renewed_one_is_taken_without_a_signal(self):
        node = self.start(*self.flags)
        self.certificate("renewed", "ca")
        self.install("renewed")
        until(lambda: self.served(node) == "renewed", "the node notices its files")

    def test_a_name_that_the_old_one_lacks_too_is_no_obstacle(self):
        for name in "public", "renewed":
            self.certificate(name, "ca", extensions=["subjectAltName=DNS:walrus.example"])
        self.install("public")
        node = self.start(*self.own("node"))
        self.install("renewed")
        node.process.send_signal(signal.SIGHUP)
        self.await_log(node, "certificates read again")

    def test_a_node_starts_with_an_expired_one_and_takes_the_next(self):
        self.certificate("expired", "ca", days=-1)
        self.install("expired")
        node = self.start(*self.flags)
        health = subprocess.run(["curl", "-sk", "--noproxy", "*", f"https://127.0.0.1:{node.admin_port}/healthz"], capture_output=True)
        self.assertEqual(health.stdout, b"its certificate has expired\n")
        self.install("first")
        self.await_log(node, "certificates read again")
        self.assertEqual(self.served(node), "first")
