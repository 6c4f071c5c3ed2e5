"""status, top, the HTTP API and the gauges give one verdict (docs/operating/health.md)."""

import json
import re
import urllib.request

from node_case import NodeCase
from nodes import until

CA = ["basicConstraints=critical,CA:TRUE"]
GAUGE = re.compile(r'^walrus_findings{kind="(\w+)",severity="(\w+)"} (\d+)$', re.MULTILINE)


def get(node, path):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}{path}") as response:
        return response.read().decode()


class Health(NodeCase):
    def health(self, node):
        return json.loads(self.try_cli(node, "status", "--json").stdout)["health"]

    def await_finding(self, node, kind, words):
        """Waits until all four have it."""
        finding, = until(lambda: [one for one in self.health(node)["findings"] if one["kind"] == kind and words in one["text"]], words)
        until(lambda: finding in json.loads(get(node, "/v1/cluster"))["health"]["findings"], f"the API has {finding}")
        until(lambda: finding["text"] in self.cli(node, "top", "--once"), f"top has {finding}")
        until(lambda: (kind, finding["severity"], "1") in GAUGE.findall(get(node, "/metrics")), f"the gauge counts {finding}")

    def await_tolerance(self, node, text):
        until(lambda: f"\nFailures tolerated: {text}\n" in self.try_cli(node, "status").stdout, f"{text} is tolerated")

    def test_credentials_for_any_server_and_a_large_quarantine_get_warnings(self):
        login = "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.username=u\nsasl.password=p\n"
        (credentials := self.folder / "credentials").mkdir()
        for name, text in {"loose": login, "bound": login + "bootstrap.servers=127.0.0.1:1", "plain": "security.protocol=SSL"}.items():
            (credentials / name).write_text(text)
        node = self.start("--mirror-credentials-dir", credentials)
        status = self.cli(node, "status", "--wait", "60")
        self.assertIn("credentials loose have no bootstrap.servers", status)
        self.assertNotRegex(status, "credentials (bound|plain)|quarantine")
        (self.folder / "node_1/quarantine").mkdir(exist_ok=True)
        with open(self.folder / "node_1/quarantine/sparse.log", "wb") as sparse:
            sparse.truncate(11 << 30)
        until(lambda: "node 1 has 11264 MiB in quarantine/" in self.cli(node, "status"), "the quarantine is measured again")

    def test_a_new_cluster_waits_some_seconds_for_the_nodes_of_its_join_list(self):
        first, second = self.node(1), self.node(2)
        # The second node responds at two addresses, so a third one seems to be on its way.
        join = f"127.0.0.1:{first.raft_port},127.0.0.1:{second.raft_port},localhost:{second.raft_port}"
        for node in second, first:
            self.launch(node, "--shards", "1", "--join", join)
        until(lambda: "waits for 1 node of --join" in self.try_cli(second, "status").stdout, "the finding")
        self.assertNotIn("--join", self.cli(second, "status", "--wait", "60"))

    def test_tolerance_follows_voters_and_replicas(self):
        first, second = self.start_cluster(2, "--shards", "1")
        self.cli(first, "topic", "create", "orders")
        self.await_finding(first, "no_failure_tolerated", "stops the cluster")
        self.assertIn("All is well for now", self.cli(first, "status", "--wait", "60"))
        self.start("--shards", "1", number=3, first=first)
        self.await_tolerance(first, "1 node")

        self.cli(first, "topic", "create", "lone", "replicas=1", "partitions=2")
        self.await_finding(first, "no_failure_tolerated", "2 partitions can stop")
        self.cli(first, "topic", "delete", "lone", "--yes")
        self.await_tolerance(first, "1 node")
        self.cli(first, "topic", "alter", "orders", "replicas=2")
        self.await_finding(first, "no_failure_tolerated", "1 partition can stop")

        second.process.kill()
        self.await_finding(first, "node_down", "Node 2 is down")
        self.await_finding(first, "no_failure_tolerated", "stops the cluster")

    def test_tolerance_names_the_racks(self):
        first = self.start("--shards", "1", "--rack", "a")
        for number in 2, 3:
            self.start("--shards", "1", "--rack", "b", number=number, first=first)
        self.await_tolerance(first, "1 node, or rack a, but not rack b")

    def test_each_certificate_of_the_chain_is_watched(self):
        self.certificate("root", days=20, extensions=CA)
        self.certificate("issuing", "root", days=10, extensions=CA)
        self.certificate("node", "issuing")
        self.certificate("gone", days=-1, extensions=CA)
        self.authority("clients")
        node = self.start(*self.own("node"), "--tls-clients", "optional", "--tls-ca", self.bundle("issuing", "root"),
                          "--tls-client-ca", self.bundle("gone", "clients"))
        status = self.cli(node, "status", "--wait", "60")
        for warning in (r"'issuing' in --tls-ca of node 1 expires within 1[01] days", r"'root' in --tls-ca of node 1 expires within 2[01]",
                        r"'gone' in --tls-client-ca of node 1 has expired"):
            self.assertRegex(status, f"\nWarning: the CA certificate {warning}")
        self.assertIn("the CA certificate 'issuing' in --tls-ca expires on", self.log(node))
        self.assertEqual([one["name"] for one in node.metrics()["certificates"] if not one["needed"]], ["gone"])
        end, = (one["expires_seconds"] for one in node.metrics()["certificates"] if one["name"] == "issuing")
        self.assertIn(f"\nwalrus_certificate_expires_timestamp_seconds {end}\n", get(node, "/metrics"))

    def test_an_expired_ca_is_critical_until_it_is_replaced(self):
        ca = self.certificate("ca", days=-1, extensions=CA)
        self.certificate("node", "ca")
        node = self.start(*self.own("node"), "--tls-clients", "optional", "--tls-ca", ca)
        self.await_finding(node, "certificate_expired", "'ca' in --tls-ca")
        self.assertRaisesRegex(OSError, "503", get, node, "/readyz")
        self.authority("ca")
        self.certificate("node", "ca")
        self.assertNotIn("certificate", self.cli(node, "status", "--wait", "60"))

    def test_an_open_cluster_with_users_gets_a_warning_and_a_stranger_a_refusal(self):
        node = self.start()
        self.cli(node, "topic", "create", "orders")  # a cluster without topics would close itself
        self.cli(node, "user", "add", "admin", "--admin", stdin="a long password\n")
        self.await_finding(node, "open_to_all", "do not log in")
        (self.folder / "password").write_text("a long password")
        admin = ["--user", "admin", "--password-file", self.folder / "password"]
        self.cli(node, "acl", "remove", "ANONYMOUS", login=admin)
        until(lambda: "do not log in" not in self.cli(node, "status", login=admin), "the warning ends")
        until(lambda: "is refused: " in self.try_cli(node, "status").stdout, "a stranger is refused")
        self.assertEqual(self.try_cli(node, "status").returncode, 1)

    def test_a_rolling_restart_can_add_and_remove_the_bucket(self):
        (bucket := self.folder / "bucket").mkdir()
        nodes = self.start_cluster(3, "--shards", "1")
        self.cli(nodes[0], "topic", "create", "orders")
        for flags in ["--bucket", bucket, "--backup-interval-s", "1"], []:
            for node in nodes:
                node.process.terminate()
                node.process.wait()
                self.launch(node, "--shards", "1", *flags, first=nodes[0])
                differ = node is not nodes[-1]
                until(lambda: ("the same --bucket" in self.cli(node, "status", "--wait", "60")) == differ, "the cluster knows the setting")
