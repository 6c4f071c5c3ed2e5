"""walrusd --dev."""

import subprocess

from node_case import WALRUSD, NodeCase


class DevTest(NodeCase):
    def start_dev(self, *flags):
        node = self.node(1)
        ports = [f"--client-port={node.port}", f"--kafka-port={node.kafka_port}", f"--admin-port={node.admin_port}"]
        with open(self.folder / "log1", "w") as log:
            node.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", WALRUSD, "--dev", *ports, *flags], stderr=log,
                                            cwd=self.folder, env={"TMPDIR": self.folder})
        self.addCleanup(self.end, node, node.process)
        self.await_log(node, "Kafka clients can connect")
        return node

    def stop(self, node):
        node.process.terminate()
        self.assertEqual(node.process.wait(), 0)
        return sorted(path.name for path in self.folder.iterdir())

    def kcat(self, node, *words, stdin=b""):
        return subprocess.check_output(["kcat", "-q", "-b", f"127.0.0.1:{node.kafka_port}", *words], input=stdin, timeout=120)

    def run_dev(self, *flags, **variables):
        return subprocess.run([WALRUSD, "--dev", *flags], env={"TMPDIR": self.folder} | variables, capture_output=True,
                              text=True, timeout=60)

    def test_it_serves_a_group_and_leaves_nothing_behind(self):
        node = self.start_dev()
        self.kcat(node, "-P", "-t", "logs", stdin=b"hello")
        self.assertEqual(self.kcat(node, "-G", "new", "-o", "beginning", "-c1", "logs"), b"hello\n")
        self.assertEqual(len(list(self.folder.glob("walrus-dev-*/node_1"))), 1)
        self.assertEqual(self.stop(node), ["log1"])

    def test_a_named_directory_stays(self):
        node = self.start_dev("--data-dir", "kept")
        self.kcat(node, "-P", "-t", "logs", stdin=b"hello")
        self.assertEqual(self.stop(node), ["kept", "log1"])
        self.assertEqual(self.kcat(self.start_dev("--data-dir", "kept"), "-C", "-t", "logs", "-c1"), b"hello\n")

    def test_it_changes_only_defaults(self):
        said = self.run_dev("--check-config", WALRUS_SHARDS="2").stdout
        for line in "kafka-port +9092 +--dev", "shards +2 +WALRUS_SHARDS", "fsync +always +default", "kafka-host +127.0.0.1 +default":
            self.assertRegex(said, line)
        self.assertRegex(self.run_dev("--check-config", "--kafka-listeners", "A://localhost:9092").stdout, "kafka-port +0 ")

    def test_a_start_that_fails_says_why_and_leaves_nothing_behind(self):
        self.assertIn("--dev is a single node", self.run_dev("--check-config", WALRUS_JOIN="127.0.0.1:1").stderr)
        self.assertIn("set TMPDIR or --data-dir", self.run_dev(TMPDIR=self.folder / "missing").stderr)
        self.assertIn("missing.crt", self.run_dev("--tls-cert", self.folder / "missing.crt").stderr)
        self.assertEqual(list(self.folder.iterdir()), [])
