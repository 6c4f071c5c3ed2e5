"""walrus-cli apply and dump on real nodes, and the image's use of them. tests/kubernetes has the chart's."""

import json
import os
import pathlib
import shutil
import subprocess
import tomllib

from kafka.admin import KafkaAdminClient
from node_case import ROOT_PASSWORD, WALRUS_CLI, WALRUSD, NodeCase
from nodes import until

SOURCE = pathlib.Path(__file__).parents[2]
FILE = """
[defaults]
"retention.bytes" = "1GiB"

[[topics]]
name = "orders"
partitions = 3
config = { "retention.ms" = "7d", "cleanup.policy" = ["compact", "delete"], "min.cleanable.dirty.ratio" = 0.50 }

[[topics]]
name = "größe"

[[acls]]
user = "User:shop"
operations = ["read", "DescribeConfigs"]
resource = "topic"
prefix = "shop-"

[[acls]]
user = 'a "b" c'
operations = ["write"]
resource = "transactional-id"
name = "x y"
deny = true
future_user = true
host = "0::1"

[[quotas]]
user = "shop"
client_id = "<default>"
producer_byte_rate = "10MB"
"""


def write(user, **more):
    return {"user": user, "operations": ["write"], "resource": "topic", "name": "orders"} | more


class ApplyTest(NodeCase):
    def apply(self, node, file, *flags, status=0, **how):
        """Returns the changes as (outcome, subject), and stderr."""
        done = self.try_cli(node, "apply", "-f", "-", "--json", *flags, stdin=file if isinstance(file, str) else json.dumps(file), **how)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return [(change["outcome"], change["subject"]) for change in json.loads(done.stdout or '{"changes": []}')["changes"]], done.stderr

    def dump(self, node):
        return json.loads(self.cli(node, "dump", "--json"))

    def acls(self, node):
        return {f"{acl['user']}{' denied' * acl.get('deny', False)}" for acl in self.dump(node)["acls"]}

    def test_a_dump_makes_a_second_cluster_the_same(self):
        first, second = self.start_secured(), self.start("--admin-user-file", self.folder / "first", number=2)
        empty = self.dump(first)
        planned, _ = self.apply(first, FILE, "--dry-run")
        self.assertEqual(({outcome for outcome, _ in planned}, self.dump(first)), ({"planned"}, empty))
        self.assertEqual(self.apply(first, FILE)[0], [("done", subject) for _, subject in planned])
        self.assertEqual([subject.split()[0] for _, subject in planned], ["ACL:", "topic", "topic", "the", "quota", "ACL:", "ACL:"])
        self.assertIn("nothing was changed", self.cli(first, "apply", "-f", "-", stdin=FILE))
        admin = KafkaAdminClient(bootstrap_servers=f"127.0.0.1:{first.kafka_port}", security_protocol="SASL_PLAINTEXT",
                                 sasl_mechanism="SCRAM-SHA-256", sasl_plain_username="root", sasl_plain_password=ROOT_PASSWORD)
        self.addCleanup(admin.close)
        admin.create_topics({"of-kafka": {"num_partitions": 2, "replication_factor": 1}})
        dumped = self.cli(first, "dump")
        self.assertEqual(tomllib.loads(dumped), self.dump(first))
        self.assertIn('config."retention.ms" = 604800000', dumped)
        until(lambda: self.try_cli(second, "user", "list").returncode == 0, "the second cluster knows its administrator")
        self.cli(second, "user", "add", 'a "b" c', stdin="secret")
        self.apply(second, dumped)
        self.assertEqual(self.cli(second, "dump"), dumped)
        self.assertEqual(self.apply(second, self.dump(first), "--prune", "settings,topics,acls,quotas")[0], [])

    def test_nothing_is_deleted_unless_told(self):
        node = self.start_secured()
        self.apply(node, FILE)
        self.cli(node, "put", "größe", "one")
        self.cli(node, "put", "größe", "two")
        before, small = self.dump(node), {"topics": [{"name": "orders"}]}
        self.assertEqual(self.apply(node, small, "--yes")[0], [])
        self.assertIn("would delete everything", self.apply(node, "", "--prune", "topics", "--yes", status=2)[1])
        self.assertIn("keeps its 3 partitions", self.apply(node, {"topics": [{"name": "orders", "partitions": 2}]})[1])
        shorter = {"topics": [{"name": "new"}, {"name": "größe", "config": {"retention.ms": "1ms"}}]}
        for file, *flags in [shorter], [small, "--prune", "topics"], [{"topics": [{"name": "größe", "absent": True}]}]:
            self.assertRegex(self.apply(node, file, *flags, status=1)[1], "(?s)größe: up to 2 of 2 records.*say --yes")
            self.assertIn("the real run would fail", self.apply(node, file, *flags, "--dry-run", status=1)[1])
            self.apply(node, file, *flags, "--dry-run", "--yes")
        self.apply(node, {"topics": [{"name": "orders#1", "absent": True}]}, "--yes", status=1)
        self.assertEqual(self.dump(node), before)
        self.assertEqual(self.apply(node, shorter, "--yes")[0], [("done", "topic new"), ("done", "topic größe")])
        others = {"acls": [write("ann")], "quotas": [{"user": "ann", "producer_byte_rate": 1}]}
        self.apply(node, small | others, "--prune", "settings,topics,acls,quotas", "--yes")
        after = self.dump(node)
        self.assertEqual([(topic["name"], topic["partitions"], list(topic["config"])) for topic in after["topics"]],
                         [("orders", 3, ["max.message.bytes"])])
        self.assertEqual((self.acls(node), after["quotas"]), ({"root", "ann"}, others["quotas"]))

    def test_access_is_taken_away_first_and_given_only_if_that_succeeds(self):
        node = self.start_secured()
        self.apply(node, {"acls": [write("ann"), write("bob", operations=["read", "write"])]})
        file = {"topics": [{"name": "logs", "config": {"retention.mss": 1}}, {"name": "orders"}],
                "acls": [write("cy"), write("bob", operations=["all"], absent=True), write("di", deny=True, future_user=True)]}
        self.apply(node, file, "--only", "revocations")
        self.assertEqual((self.acls(node), "topics" in self.dump(node)), ({"root", "ann", "di denied"}, False))
        for wrong, words in [(write("eve", deny=True, host="1.2.3.4 x"), "is no IP address"),
                             (write("eve", absent=True, operations=["wirte"]), "'wirte' is none of"),
                             ({"user": "*", "operations": "all", "resource": "cluster", "deny": True}, "lock out")]:
            self.assertRegex(self.apply(node, {"acls": [write("cy"), wrong]}, status=1)[1], f"(?s){words}.*a revocation has failed")
        self.assertIn("with and without absent", self.apply(node, {"acls": [write("ann"), write("ann", absent=True)]}, status=1)[1])
        changes, errors = self.apply(node, file, status=1)
        self.assertEqual([outcome for outcome, _ in changes], ["failed", "done", "done"])
        self.assertIn("retention.mss", errors)
        self.assertEqual(self.acls(node), {"root", "cy", "di denied"})
        self.cli(node, "user", "add", "cy", stdin=ROOT_PASSWORD)
        as_cy = ["--user", "cy", "--password-file", self.folder / "password"]
        self.apply(node, {"acls": [write("cy", operations=["read"])]}, status=1, login=as_cy)
        refused = self.try_cli(node, "dump", login=as_cy)
        self.assertEqual((refused.returncode, refused.stdout), (1, ""))

    def test_a_file_without_the_pruned_part_changes_nothing(self):
        node = self.start_secured()
        self.apply(node, FILE)
        before, whole = self.dump(node), tomllib.loads(FILE)
        for part in "topics", "acls", "quotas":
            for left in {}, {part: []}, {part: [whole[part][0] | {"absent": True}]} if part != "quotas" else {}:
                file = {name: entries for name, entries in whole.items() if name != part} | left
                self.assertIn(f"lists no {part}", self.apply(node, file, "--prune", part, "--yes", status=2)[1])
        self.assertEqual(self.dump(node), before)

    def test_prune_spares_what_the_file_cannot_know(self):
        node = self.start("--http-api", "full")
        self.start_mirror(node)
        spared = ["_schemas", "kafkasql-journal", "connect-offsets", "docker-connect-status", "app-store-changelog", "app-x-repartition",
                  "mm2-offsets.a.internal", "schema-changes.shop", "orders.set-aside-8", "legacy-1", "failed"]
        for topic in *spared, "orders", "old", "connections":
            self.cli(node, "register", topic)
        self.cli(node, stdin="QUEUE orders mail dead=failed\n")
        file = {"topics": [{"name": "orders"}], "prune": {"keep_topic_prefixes": ["legacy-"]}}
        changes, notes = self.apply(node, file, "--prune", "topics", "--yes")
        self.assertEqual(changes, [("done", "topic connections"), ("done", "topic old")])
        self.assertEqual(notes.count("--prune spares the topic"), len(spared) + 1)
        self.assertIn("without * or blanks", self.apply(node, '[prune]\nkeep_topic_prefixes = ["legacy-*"]', status=2)[1])
        self.assertEqual(self.apply(node, {"topics": [{"name": "_schemas", "absent": True}]}, "--yes")[0], [("done", "topic _schemas")])

    def test_the_dump_of_an_open_cluster_changes_nothing(self):
        node = self.start()
        self.cli(node, "register", "orders")
        self.cli(node, "user", "add", "root", "--admin", stdin=ROOT_PASSWORD)
        self.cli(node, "acl", "add", "User:user:odd", "read", "topic", "orders")
        (self.folder / "password").write_text(ROOT_PASSWORD)
        as_root = ["--user", "root", "--password-file", self.folder / "password"]
        self.assertEqual(self.apply(node, self.cli(node, "dump"), "--prune", "settings,topics,acls,quotas", login=as_root)[0], [])
        self.cli(node, "put", "orders", "x")
        self.apply(node, {"acls": [write("ANONYMOUS", operations=["all"], name="*", absent=True)]}, login=as_root)
        self.assertIn("log in first", self.try_cli(node, "put", "orders", "x").stderr)

    def test_a_dry_run_fails_as_the_real_one_does(self):
        node = self.start_secured()
        self.cli(node, "user", "add", "intern", stdin="secret")
        denied = [write("intern", name="secret*"), *map(write, ["Group:*", "oidc:*", "group:dev", "Intern"])]
        files = [{"acls": [write("ann"), acl | {"deny": True}]} for acl in denied]
        files += [{"quotas": [whose | {"connection_creation_rate": 1}]} for whose in ({"user": "intern"}, {"ip": "host"})]
        files += [{"acls": [write("*", operations=["alter"], deny=True)], "topics": [{"name": "orders", "partitions": 2}]}]
        self.cli(node, "register", "orders")
        for file in files:
            before = self.dump(node)
            planned, foreseen = self.apply(node, file, "--dry-run", status=1)
            self.assertEqual(self.dump(node), before)
            done, errors = self.apply(node, file, status=1)
            self.assertEqual(([(outcome.replace("planned", "done"), subject) for outcome, subject in planned], foreseen), (done, errors))

    def test_files_as_people_save_them(self):
        node, path = self.start(), self.folder / "my cluster.txt"
        self.apply(node, FILE)
        self.assertNotIn("ANONYMOUS", self.cli(node, "dump"))
        for text in FILE, json.dumps(tomllib.loads(FILE), indent="\t", ensure_ascii=False):
            for saved in text.replace("\n", "\r\n").encode("utf-8-sig"), text.encode("utf-16"), text.strip().encode():
                path.write_bytes(saved)
                self.assertIn("nothing was changed", self.cli(node, "apply", "-f", path))
        for text, words in [("topics:\n  - name: a\n", "it is YAML"), ('[topics]\nname = "a"', "[[topics]]"), ('{"topics": [', "line 1"),
                            ('[[topics]]\nname = "a"\npartitons = 1', "line 3: a topic has"), (FILE + FILE[FILE.index("[["):], "twice"),
                            ({"acls": [write("a", resource="topics")]}, "not 'topics'"), ({"users": []}, "not 'users'"),
                            ('// ours\n{"acls": [], "acls": []}', "'acls' is given twice"), ({"quotas": [{"user": "a"}]}, "no rate"),
                            ({"topics": [{"name": "a", "config": {"retention.ms": "1 week or so"}}]}, "retention.ms")]:
            self.assertIn(words, self.apply(node, text, status=2)[1])

    def test_the_image_applies_a_mounted_file(self):
        programs, node, file = self.folder / "opt/walrus/bin", self.node(1), self.folder / "cluster.toml"
        programs.mkdir(parents=True)
        for name in "walrus-start", "walrus-apply":
            shutil.copy(SOURCE / "packaging/container" / name, programs)
        (programs / "walrusd").symlink_to(WALRUSD)
        (programs / "walrus-cli").symlink_to(WALRUS_CLI)
        (self.folder / "password").write_text(password := "a:b c")
        self.login = ["--user", "root", "--password-file", self.folder / "password"]
        ports = {"CLIENT": node.port, "RAFT": node.raft_port, "KAFKA": node.kafka_port, "ADMIN": node.admin_port}
        variables = {f"WALRUS_{name}_PORT": str(port) for name, port in ports.items()}
        variables |= {f"WALRUS_{name}_HOST": "127.0.0.1" for name in (*ports, "RAFT_ADVERTISE", "CLIENT_ADVERTISE")}
        variables |= {"PATH": os.defpath, "WALRUS_NODE_ID": "1", "WALRUS_SHARDS": "1", "WALRUS_DATA_DIR": str(self.folder),
                      "WALRUS_ADMIN_USER": f"root:{password}", "NODE_APPLY_FILE": str(file)}
        command = ["setpriv", "--pdeathsig", "KILL", programs / "walrus-start"]
        self.assertIn("cannot read a file", subprocess.run(command, env=variables, capture_output=True, text=True, timeout=60).stderr)
        for text, words in (FILE, "cluster.toml is applied"), ("[[topic]]", "is not applied in full"):
            file.write_text(text)
            with open(self.folder / "log1", "w") as log:
                node.process = subprocess.Popen(command, env=variables, stderr=log)
            self.addCleanup(self.end, node, node.process)
            self.await_log(node, words)
            self.assertEqual(self.apply(node, FILE, "--dry-run")[0], [])
            self.end(node, node.process)
