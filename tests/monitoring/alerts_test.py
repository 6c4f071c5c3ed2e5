"""A real Prometheus scrapes real nodes, evaluates the shipped rules with shorter waits, and runs the queries of the board."""

import json
import os
import pathlib
import re
import subprocess
import urllib.parse

import yaml
from node_case import WALRUSD, NodeCase
from nodes import Client, hold_port, until
from scraping import SHIPPED, get, needs_prometheus

DISK_BYTES = 256 << 20


def shortened_rules():
    text = re.sub(r"for: \d+[sm]", "for: 1s", (SHIPPED / "alerts.yml").read_text())
    for real, short in ("lag_seconds) > 300", "lag_seconds) > 2"), ("offset 5m) - 30", "offset 2s) - 1"):
        assert real in text, real
        text = text.replace(real, short)
    return text


def instance(node):
    return f"127.0.0.1:{node.admin_port}"


@needs_prometheus
class WithPrometheus(NodeCase):
    def start_prometheus(self, nodes):
        """Call this before the nodes start, since Prometheus takes five seconds to discover its targets."""
        self.port = self.enterContext(hold_port()).getsockname()[1]
        (self.folder / "alerts.yml").write_text(shortened_rules())
        (self.folder / "prometheus.yml").write_text(yaml.safe_dump({
            "global": {"scrape_interval": "1s", "evaluation_interval": "250ms"}, "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": "walrus", "static_configs": [{"targets": [instance(node) for node in nodes]}]}]}))
        with open(self.folder / "prometheus.log", "w") as log:
            process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "prometheus", f"--web.listen-address=127.0.0.1:{self.port}",
                                        f"--config.file={self.folder}/prometheus.yml", f"--storage.tsdb.path={self.folder}/tsdb"],
                                       stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        until(lambda: get(self.port, "/-/ready")[0] == 200 or process.poll() is not None, "Prometheus is ready")
        self.assertIsNone(process.poll(), (self.folder / "prometheus.log").read_text())

    def watched_cluster(self, *flags):
        nodes = [self.node(number) for number in (1, 2, 3)]
        self.start_prometheus(nodes)
        for node in nodes:
            self.launch(node, *flags, first=nodes[0])
        for node in nodes:
            node.wait_until_ready()
        return nodes

    def api(self, path, **parameters):
        status, text = get(self.port, f"/api/v1/{path}?{urllib.parse.urlencode(parameters)}")
        self.assertEqual(status, 200, f"{parameters}: {text}")
        return json.loads(text)["data"]

    def query(self, expression):
        return self.api("query", query=expression)["result"]

    def firing(self, name, **labels):
        wanted = {"alertname": f"Walrus{name}", **labels}.items()
        return [alert for alert in self.api("alerts")["alerts"] if alert["state"] == "firing" and wanted <= alert["labels"].items()]

    def await_alert(self, name, **labels):
        """Returns its summary."""
        summary = until(lambda: self.firing(name, **labels), f"{name} {labels} fires")[0]["annotations"]["summary"]
        self.assertNotRegex(summary, r"<|  |^ ", "a label of the template is missing")
        return summary

    def await_silence(self, *names, nodes):
        until(lambda: self.query(f"sum(up) == {nodes}") and not any(self.firing(name) for name in names), f"none of {names} fires")

    def test_a_node_dies_and_then_the_majority(self):
        nodes = self.watched_cluster()
        client = Client(nodes[:1])
        client.ask("REGISTER logs partitions=3")
        client.ask("PUT logs x")
        alerts = "NodeDown", "NodeUnreachable", "UnderReplicated", "NoRaftLeader", "PartitionsUnavailable"
        self.await_silence(*alerts, nodes=3)

        nodes[2].process.kill()
        self.await_alert("NodeDown", instance=instance(nodes[2]))
        self.await_alert("NodeUnreachable", peer="3")
        self.await_alert("UnderReplicated")
        self.await_silence("NoRaftLeader", "PartitionsUnavailable", nodes=2)

        nodes[1].process.kill()
        self.await_alert("NoRaftLeader", severity="critical")
        self.await_alert("PartitionsUnavailable", severity="critical")

        for node in nodes[1:]:
            node.process.wait()
            self.launch(node, first=nodes[0])
        self.await_silence(*alerts, nodes=3)

    def test_a_disk_fills(self):
        """The node has a small file system in a mount namespace of its own."""
        if subprocess.run(["unshare", "-rm", "mount", "-t", "tmpfs", "none", self.folder], capture_output=True).returncode != 0:
            self.skipTest("SKIPPED: this user may not mount a file system in a namespace")
        node = self.node(1)
        self.start_prometheus([node])
        node.folder = self.folder / "disk"
        node.folder.mkdir()
        program = self.folder / "on_small_disk"
        program.write_text(f"#!/bin/sh\nexec unshare -rm sh -ec 'mount -t tmpfs -o size={DISK_BYTES} none \"$0\"; "
                           f"exec setpriv --pdeathsig KILL \"$@\"' '{node.folder}' '{WALRUSD}' \"$@\"\n")
        program.chmod(0o755)
        with open(self.folder / "log1", "w") as log:
            node.start(program, node, ["--admin-port", str(node.admin_port), "--shards", "1"], log)
        self.addCleanup(self.end, node, node.process)
        Client([node]).ask("REGISTER logs")
        self.await_silence("DiskNearlyFull", nodes=1)

        ballast = pathlib.Path(f"/proc/{node.process.pid}/root{node.folder}/ballast")
        with open(ballast, "wb") as file:
            disk = os.fstatvfs(file.fileno())
            os.posix_fallocate(file.fileno(), 0, disk.f_bavail * disk.f_frsize - (1 << 20))
        self.await_alert("DiskNearlyFull", instance=instance(node), severity="critical")
        self.await_alert("NodeDegraded", instance=instance(node))
        self.await_alert("NodeProblem", instance=instance(node), kind="disk_full")
        self.await_alert("PartitionsUnavailable")
        self.assertEqual([get(node.admin_port, probe)[0] for probe in ("/healthz", "/readyz")], [503, 200])
        ballast.unlink()
        self.await_silence("DiskNearlyFull", "NodeProblem", "PartitionsUnavailable", "ClockOff", nodes=1)

    def test_a_backup_never_begins_and_a_group_stalls_and_the_board_has_data(self):
        bucket = self.folder / "bucket"
        nodes = self.watched_cluster("--bucket", bucket, "--backup-interval-s", "1", "--start-empty")
        self.await_alert("BackupLate", severity="critical")
        self.await_alert("BackupFailing")
        bucket.mkdir()
        self.await_silence("BackupLate", "BackupFailing", nodes=3)
        (bucket / "timelines" / "00000000000000ab").write_text(f"walrus timeline 1\n{nodes[0].metrics()['backup']['timeline']}\n")
        self.await_alert("BackupHasAnotherCluster")

        client = Client(nodes)
        for request in "REGISTER logs", "PUT logs 0", "SEEK logs stalled 0", "SEEK logs done 1", "QUEUE logs mail tries=1", "GET logs":
            client.ask(request)
        self.assertRegex(self.await_alert("GroupBehind", topic="logs", group="stalled"), r"^The group stalled is \S+.* behind in logs\.$")
        self.assertEqual(self.firing("GroupBehind", group="done"), [])
        self.await_silence("DeadLetters", nodes=3)
        client.ask("LEASE logs mail")
        client.ask("NACK logs mail 0")
        client.ask("SEEK logs stalled latest")
        self.await_alert("DeadLetters", topic="logs", group="mail")
        self.await_silence("GroupBehind", nodes=3)

        self.check_board(nodes[0])

        source = self.start_mirror(nodes[0])
        self.await_silence("MirrorStopped", nodes=3)
        self.cli(source, "topic", "delete", "copied", "--yes")
        self.cli(source, "register", "copied")
        self.await_alert("MirrorStopped", mirror="old")
        self.await_alert("MirrorBehind", mirror="old")

        client.ask("REGISTER lone replicas=1 partitions=6")
        nodes[2].process.kill()
        self.assertRegex(self.await_alert("PartitionsUnreadable", severity="critical"), "^Records of lone")

        self.assertEqual({rule["health"] for group in self.api("rules")["groups"] for rule in group["rules"]}, {"ok"})
        named = set(re.findall(r"walrus_\w+", (SHIPPED / "alerts.yml").read_text()))
        self.assertEqual(named - set(self.api("label/__name__/values")), set())

    def check_board(self, node):
        def expanded(expression):
            return expression.replace("$job", "walrus").replace("$topic", ".*").replace("$__rate_interval", "1m")

        def has_data(expression):
            if any(series["value"][1] != "NaN" for series in self.query(expanded(expression))):
                return True
            for request in "PUT logs 1", "FETCH logs 0", "STATE missing":  # rates need traffic
                Client([node]).once(request)

        board = json.loads((SHIPPED / "grafana.json").read_text())
        expressions = [target["expr"] for panel in board["panels"] for target in panel.get("targets", [])]
        self.assertGreater(len(expressions), 25)
        for expression in expressions:
            until(lambda: has_data(expression), f"{expression} has data")
        for variable in board["templating"]["list"][1:]:
            selector, label = re.fullmatch(r"label_values\((.*), (\w+)\)", variable["query"]).groups()
            self.assertEqual(self.api(f"label/{label}/values", **{"match[]": expanded(selector)}), [{"job": "walrus"}.get(label, "logs")])
