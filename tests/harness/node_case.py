"""A test case with real nodes, certificates and walrus-cli. The programs are those of WALRUSD and WALRUS_CLI."""

import os
import pathlib
import signal
import subprocess
import tempfile
import time
import unittest

from kafka_port import KafkaPort
from nodes import Node, until

WALRUSD, WALRUS_CLI = os.environ["WALRUSD"], os.environ["WALRUS_CLI"]
for variable in [name for name in os.environ if name.startswith("WALRUS_")]:
    del os.environ[variable]
ROOT_PASSWORD = "root's password"


def validity(days):
    """The flags of `openssl x509` for a certificate that expires in so many days. Since 3.4 it refuses a negative -days."""
    if days >= 0 or "-not_after" not in subprocess.getoutput("openssl x509 -help"):
        return ["-days", str(days)]
    begin, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + each * 86400)) for each in (days - 1, days))
    return ["-not_before", begin, "-not_after", end]


class NodeCase(unittest.TestCase):
    def setUp(self):
        self.awaited = []
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.login = []  # flags of each call of walrus-cli

    # Nodes.

    def node(self, number):
        node = Node(number, self.folder)
        for held in node.held:
            self.addCleanup(held.close)
        return node

    def launch(self, node, *flags, first=None):
        with open(self.folder / f"log{node.number}", "w") as log:
            node.start(WALRUSD, first or node, ["--kafka-port", str(node.kafka_port), "--admin-port", str(node.admin_port), *flags], log)
        self.addCleanup(self.end, node, node.process)
        return node

    def end(self, node, process):
        ended = process.poll()
        process.kill()
        process.wait()
        if process not in self.awaited:
            self.assertIn(ended, (None, 0, -signal.SIGKILL), self.log(node))

    def await_exit(self, node, code):
        self.assertEqual(node.process.wait(60), code, self.log(node))
        self.awaited.append(node.process)

    def log(self, node):
        return (self.folder / f"log{node.number}").read_text(errors="replace")

    def await_log(self, node, words, times=1):
        until(lambda: self.log(node).count(words) >= times or node.process.poll() is not None, f"node {node.number} logs {words}")
        self.assertIn(words, self.log(node))

    def start(self, *flags, number=1, first=None):
        if first and self.login and not {"--tls-ca", "--join-token-file"} & set(flags):
            (self.folder / "join-token").write_text(self.cli(first, "node", "token"))
            flags = (*flags, "--join-token-file", self.folder / "join-token")
        node = self.launch(self.node(number), *flags, first=first)
        self.await_log(node, "Kafka clients can connect")
        return node

    def start_secured(self, *flags):
        """Starts a node with the administrator `root`, as whom cli() logs in from now on."""
        (self.folder / "first").write_text(f"root:{ROOT_PASSWORD}")
        (self.folder / "password").write_text(ROOT_PASSWORD)
        self.login += ["--user", "root", "--password-file", self.folder / "password"]
        node = self.start("--admin-user-file", self.folder / "first", *flags)
        until(lambda: self.try_cli(node, "user", "list").returncode == 0, "all shards know the user")
        return node

    def start_cluster(self, size, *flags):
        nodes = [self.start(*flags)]
        nodes += [self.start(*flags, number=number, first=nodes[0]) for number in range(2, size + 1)]
        until(lambda: all(node.metrics().get("voters") == size for node in nodes), "all nodes vote")
        return nodes

    def freeze(self, node):
        """Returns when all its threads have stopped: some go on for a moment after the signal."""
        node.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)

    # Clients.

    def kafka(self, node, tls=None):
        connection = KafkaPort(node, tls)
        self.addCleanup(connection.close)
        return connection

    def start_mirror(self, node):
        """The mirror `old` copies the topic `copied`, with one record, from a new cluster. Returns that cluster's node."""
        source = self.start(number=11)
        self.cli(source, "register", "copied")
        self.cli(source, "put", "copied", "x")
        self.cli(node, "mirror", "add", "old", "--source", f"127.0.0.1:{source.kafka_port}", "--topics", "copied", "--refresh-ms", "200")
        until(lambda: any(each["partitions"] and each["state"] == "copying" for each in node.metrics().get("mirrors", [])), "it copies")
        return source

    def try_cli(self, node, *words, login=None, stdin="", host="127.0.0.1"):
        command = [WALRUS_CLI, "--addr", f"{host}:{node.port}", *(self.login if login is None else login), *words]
        return subprocess.run(command, input=stdin, text=True, capture_output=True, timeout=120, env={**os.environ, "HOME": self.folder})

    def cli(self, node, *words, **how):
        done = self.try_cli(node, *words, **how)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    # Certificates.

    def certificate(self, name, ca=None, subject=None, days=90, extensions=("subjectAltName=IP:127.0.0.1",)):
        """Makes <name>.crt and <name>.key, and gives the first. Without `ca` it signs itself."""
        path = self.folder / name
        request = self.openssl("req", "-new", "-config", os.devnull, "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
                               "-keyout", f"{path}.key", "-utf8", "-multivalue-rdn", "-subj", subject or f"/CN={name}",
                               *(word for each in extensions for word in ("-addext", each)))
        signer = ["-CA", self.folder / f"{ca}.crt", "-CAkey", self.folder / f"{ca}.key"] if ca else ["-key", f"{path}.key"]
        self.openssl("x509", "-req", *signer, "-copy_extensions", "copy", *validity(days), "-out", f"{path}.crt", stdin=request)
        return self.folder / f"{name}.crt"

    def authority(self, name, ca=None):
        return self.certificate(name, ca, extensions=["basicConstraints=critical,CA:TRUE", "keyUsage=critical,keyCertSign"])

    def own(self, name, *between):
        """The flags with which a program shows this certificate."""
        return ["--tls-cert", self.bundle(name, *between), "--tls-key", self.folder / f"{name}.key"]

    def bundle(self, *names):
        path = self.folder / ("+".join(names) + ".crt")
        if len(names) > 1:
            path.write_text("".join((self.folder / f"{name}.crt").read_text() for name in names))
        return path

    def openssl(self, *words, stdin=b""):
        done = subprocess.run(["openssl", *words], input=stdin, capture_output=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout
