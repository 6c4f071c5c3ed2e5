"""What docs/operating/install.md tells an operator to do, and the probes that are shipped."""

import os
import pathlib
import subprocess
import urllib.error
import urllib.request

from node_case import NodeCase
from nodes import until

HEALTH_CHECK = pathlib.Path(__file__).parents[2] / "packaging/container/walrus-health"


class DocumentedSteps(NodeCase):
    def test_one_machine_becomes_three_and_keeps_its_records(self):
        alone = self.start()
        self.cli(alone, "register", "logs")
        self.cli(alone, "put", "logs", "kept")
        alone.process.terminate()
        alone.process.wait()

        nodes = [self.node(number) for number in (1, 2, 3)]  # the first one has another address now
        for node in nodes:
            self.launch(node, "--join", ",".join(f"127.0.0.1:{each.raft_port}" for each in nodes))
        until(lambda: all(node.metrics().get("voters") == 3 for node in nodes), "all nodes vote")
        self.assertIn("kept", self.cli(nodes[2], "get", "logs"))

    def health_check(self, node):
        return subprocess.run([HEALTH_CHECK], env={**os.environ, "WALRUS_ADMIN_PORT": str(node.admin_port)}, capture_output=True, text=True)

    def test_probes_need_no_certificate_and_no_login(self):
        self.authority("clients")
        self.certificate("node")
        node = self.start(*self.own("node"), "--tls-client-ca", self.bundle("clients"), "--tls-clients", "certificate", "--require-login")
        self.assertEqual(until(lambda: (done := self.health_check(node)).returncode == 0 and done.stdout, "it is healthy"), "ok\n")
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://127.0.0.1:{node.admin_port}/healthz") as page:
            self.assertEqual(page.status, 200)
        with self.assertRaises(urllib.error.HTTPError) as refused:
            direct.open(f"http://127.0.0.1:{node.admin_port}/metrics")
        refused.exception.close()

    def test_the_health_check_fails_for_a_node_without_its_cluster(self):
        node = self.launch(self.node(2), first=self.node(1))
        self.await_log(node, "not part of a cluster yet")
        done = self.health_check(node)
        self.assertEqual((done.returncode, done.stderr), (1, ""))
