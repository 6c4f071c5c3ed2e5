"""The tables of docs/reference/ list exactly the settings, metrics and topic configs that walrusd has."""

import json
import pathlib
import re
import subprocess
import urllib.request

from kafka.admin import ConfigResource, KafkaAdminClient
from node_case import WALRUSD, NodeCase
from nodes import until

ROOT = pathlib.Path(__file__).parents[2]
# The configs that Kafka 4 has dropped.
SHOWN_ONLY_WHEN_SET = {"message.downconversion.enable": "true", "message.format.version": "3.0-IV1",
                       "message.timestamp.difference.max.ms": "1000"}


def rows(page, header):
    """The tables whose first column has this header: for each name in that column, the other cells of its row."""
    text = (ROOT / "docs/reference" / page).read_text(encoding="utf-8")
    found = {}
    for table in re.findall(rf"^\| {header} \|.*\n\|[-|]+\n((?:\|.*\n)+)", text, re.MULTILINE):
        for line in table.splitlines():
            first, *others = (cell.strip() for cell in line.strip("|").split("|"))
            for name in re.findall(r"`([^`]+)`", first):
                assert name not in found, f"{page} lists {name} twice"
                found[name] = others
    assert found, f"{page} has no table of {header}"
    return found


def walrusd(*flags):
    return subprocess.run([WALRUSD, *flags], capture_output=True, text=True, check=True).stdout


class Settings(NodeCase):
    def test_the_page_has_the_flags_of_the_help(self):
        spellings = re.findall(r"^  (-[-\w,]+)", walrusd("--help"), re.MULTILINE)
        flags = {flag for each in spellings for flag in each.split(",") if flag.startswith("--")}
        self.assertEqual(set(rows("configuration.md", "flag")), flags)

    def test_the_page_has_their_defaults(self):
        documented = {flag: cells[0].replace("`", "") for flag, cells in rows("configuration.md", "flag").items() if len(cells) == 2}
        lines = (re.fullmatch(r"(\S+) +(.*?) +default", line) for line in walrusd("--check-config", "--memory-bytes", "64GiB").splitlines())
        defaults = {f"--{line[1]}": "off" if line[2] == "false" else line[2] for line in lines if line}
        defaults["--port"] = defaults["--client-port"]
        defaults |= {flag: documented[flag] for flag in ("--shards", "--memory-bytes")}  # these depend on the machine
        self.maxDiff = None
        self.assertEqual(documented, defaults)

    def test_only_the_log_level_has_an_irregular_variable(self):
        variables = re.findall(r"^  --([-\w]+)(?:(?!\n  -).)*?\[(WALRUS_\w+)\]", walrusd("--help"), re.MULTILINE | re.DOTALL)
        irregular = {name: variable for name, variable in variables if variable != "WALRUS_" + name.upper().replace("-", "_")}
        self.assertEqual(irregular, {"log-level": "WALRUS_LOG"})


class Metrics(NodeCase):
    def test_the_page_has_the_prometheus_series_and_their_types(self):
        self.certificate("node")  # one series exists only with a certificate
        node = self.start(*self.own("node"), "--tls-clients", "optional", "--bucket", self.folder)
        until(lambda: "backup" in node.metrics(), "the node has a bucket")
        self.start_mirror(node)
        self.cli(node, "register", "logs")
        self.cli(node, "put", "logs", "x")
        self.try_cli(node, stdin="QUEUE logs workers\nSTATE missing\n")  # so that the labels of groups and errors are served
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://127.0.0.1:{node.admin_port}/metrics") as response:
            text = response.read().decode()
        served = dict(re.findall(r"^# TYPE (\S+) (\S+)$", text, re.MULTILINE))
        table = rows("metrics.md", "series")
        for name, labels in re.findall(r"^(\w+)(?:\{(.*)\})? \S+$", text, re.MULTILINE):
            family = name if name in served else re.sub(r"_(bucket|sum|count)$", "", name)
            cells = table[family if served[family] != "untyped" else family + "_total"]
            self.assertEqual([label for label in re.findall(r'(\w+)="', labels) if label != "le"],
                             re.findall(r"`(\w+)`", cells[1]) if len(cells) == 3 else [], name)

        documented = {name: cells[0] for name, cells in table.items()}
        page = (ROOT / "docs/reference/metrics.md").read_text(encoding="utf-8")
        with_older_name = page.split("### Repair and scrubbing\n")[1].split("\n#")[0]
        documented |= {name: "untyped" for name in re.findall(r"^\| `(\w+)_total`", with_older_name, re.MULTILINE)}
        self.maxDiff = None
        self.assertEqual(documented, served)

    def test_the_page_has_the_fields_of_metrics(self):
        nodes = self.start_cluster(2, "--rack", "a", "--bucket", self.folder)  # some fields exist only with a peer, a rack or a bucket
        self.start_mirror(nodes[0])
        until(lambda: all({"backup", "mirrors"} <= set(node.metrics()) for node in nodes), "the nodes have a bucket and a mirror")
        metrics = until(lambda: next((told for node in nodes if (told := node.metrics()).get("peers")), None), "a node leads Raft")
        served = set(metrics)
        for name, value in metrics.items():
            keyed_by_node = name in ("membership_config", "replication")
            for inner in value if isinstance(value, list) else [value]:
                if isinstance(inner, dict) and not keyed_by_node:
                    served |= {f"{name}.{field}" for field in inner}
        self.assertEqual(set(rows("metrics.md", "field")), served)

    def test_other_pages_name_only_series_that_exist(self):
        pages = [*(ROOT / "docs/operating").glob("*.md"), ROOT / "docs/reference/glossary.md"]
        named = {name for page in pages for name in re.findall(r"`(walrus_[a-z_]+)`", page.read_text(encoding="utf-8"))}
        self.assertIn("walrus_lost_segments", named)
        self.assertEqual(named - set(rows("metrics.md", "series")), set())


class Topics(NodeCase):
    def test_the_page_has_the_options_of_a_topic(self):
        node = self.start()
        aliases = (cells[0].strip("`") for cells in rows("topic-configs.md", "setting").values() if cells[0])
        documented = {*rows("topic-configs.md", "name"), *aliases}
        self.cli(node, "topic", "create", "logs", *(f"{name}={'always' if name == 'fsync' else 2}" for name in documented))
        described = json.loads(self.cli(node, "topic", "describe", "logs", "--json"))
        self.assertEqual(set(documented), {*described["options"], "partitions"})

    def test_the_page_has_the_kafka_configs_of_a_topic(self):
        """A unit test of the table of configs checks that each is in the right section."""
        node = self.start()
        admin = KafkaAdminClient(bootstrap_servers=f"127.0.0.1:{node.kafka_port}")
        self.addCleanup(admin.close)
        admin.create_topics({"logs": {"num_partitions": 1, "replication_factor": 1, "configs": SHOWN_ONLY_WHEN_SET}})
        served = set(admin.describe_configs([ConfigResource("topic", "logs")], config_filter="all")["topic"]["logs"])
        documented = {*rows("topic-configs.md", "setting"), *rows("topic-configs.md", "config")}
        self.assertEqual({name for name in documented if not name.startswith("walrus.")}, served)
