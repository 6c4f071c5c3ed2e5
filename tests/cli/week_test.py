"""The commands of an ordinary week, with walrus-cli on a cluster with logins. Kafka's client is the witness."""

import json
import os
import re

from kafka import KafkaConsumer, TopicPartition
from node_case import ROOT_PASSWORD, NodeCase
from nodes import until

DAY_MS = 86_400_000


class Week(NodeCase):
    def setUp(self):
        super().setUp()
        self.one = self.start_secured("--cluster-name", "shop", "--shards", "1")

    def say(self, line, **how):
        return self.cli(self.one, *line.split(), **how)

    def change(self, line):
        """Commands that have always printed OK say what they changed on stderr."""
        done = self.try_cli(self.one, *line.split())
        self.assertEqual((done.returncode, done.stdout), (0, "OK\n"), done.stderr)
        return done.stderr

    def json(self, line):
        return json.loads(self.say(line + " --json"))

    def refusal(self, line, code=1, **how):
        done = self.try_cli(self.one, *line.split(), **how)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stderr

    def fill(self, topic, partitions=2, records=10):
        self.say(f"topic create {topic} --partitions {partitions}")
        for partition in range(partitions):
            self.say(f"produce {topic} -p {partition}", stdin="".join(f"{number}\n" for number in range(records)))

    def consumer(self, *topics, **settings):
        consumer = KafkaConsumer(*topics, bootstrap_servers=f"127.0.0.1:{self.one.kafka_port}", security_protocol="SASL_PLAINTEXT",
                                 sasl_mechanism="SCRAM-SHA-256", sasl_plain_username="root", sasl_plain_password=ROOT_PASSWORD,
                                 enable_auto_commit=False, auto_offset_reset="earliest", **settings)
        self.addCleanup(consumer.close)
        return consumer

    def offsets(self, group):
        return {(topic["topic"], one["partition"]): one["offset"]
                for topic in self.json(f"group describe {group}")["topics"] for one in topic["partitions"]}

    def test_topics_take_units_and_say_what_has_changed(self):
        self.assertIn("604800000 (7d)", self.change("topic create orders --partitions 3 retention.ms=7d retention.bytes=1GiB"))
        self.assertIn("nothing was changed", self.change("topic create orders -p 3"))
        altered = self.change("topic alter orders PARTITIONS=4 retention.ms=30d cleanup_policy=compact")
        self.assertRegex(altered, r"(?s)cleanup.policy: .*-> compact.*partitions: 3 -> 4.*\(7d\) -> 2592000000")
        self.assertEqual(self.json("topic alter orders retention.ms=30d"), {"changes": []})
        settings = {each["name"]: each["value"] for each in self.json("topic describe orders")["settings"]}
        self.assertEqual((settings["retention.ms"], settings["retention.bytes"]), (str(30 * DAY_MS), str(1 << 30)))
        self.assertIn("-> 172800000 (2d)", self.change("defaults segment.ms=2d"))
        self.assertIn("nothing was changed", self.change("defaults segment.ms=48h"))
        self.assertNotIn("nodes join", self.change("topic create single -r 1") + self.change("topic create plain"))
        self.assertIn("only 1 of its 5 replicas", self.change("topic create five -r 5"))
        self.assertIn("only 1 of its 2 replicas", self.change("topic alter single -r 2"))
        self.assertIn("cannot see this topic", self.try_cli(self.one, "topic", "create", "shop/orders").stderr)

    def test_sizes_count_the_open_segment_and_a_trim_is_exact(self):
        self.fill("orders")
        until(lambda: self.json("topic ls")[0]["records"] == 20, "20 records are listed")
        self.assertRegex(self.say("topic ls"), r"LEADER .* PARTITIONS +RECORDS.*\norders +2 +1 of 3 +1 +0 +0 +0 +2 +20 ")
        self.assertIn("3 of 10 records", self.say("topic trim orders --before 3 -p 1 --dry-run"))
        self.assertIn("say --yes", self.refusal("topic trim orders --before 3 -p 1", 2))
        self.assertIn("start: 0 -> 3", self.say("topic trim orders --before 3 -p 1 --yes"))
        partitions = [TopicPartition("orders", number) for number in (0, 1)]
        witness = self.consumer()
        self.assertEqual(witness.beginning_offsets(partitions), dict(zip(partitions, (0, 3))))
        self.say("topic trim orders --before latest --yes")
        self.assertEqual([(one["start"], one["end"]) for one in self.json("topic describe orders")["partition_offsets"]], [(10, 10)] * 2)
        self.assertIn("nothing was changed", self.say("topic trim orders --before latest --yes"))

    def test_profiles_are_listed_without_their_passwords(self):
        profiles = self.folder / ".config/walrus"
        profiles.mkdir(parents=True)
        (profiles / "prod.toml").write_text(f'addr = "127.0.0.1:{self.one.port}"\nuser = "ann"\npassword = "secret"\n')
        self.assertRegex(self.say("profile ls"), f"\nprod +127.0.0.1:{self.one.port} +ann +- +-\n$")
        self.assertNotIn("secret", self.say("profile list --json"))
        (profiles / "old.toml").write_text("port = 1\n")
        self.assertIn("old.toml line 1", self.refusal("profile list"))

    def test_a_script_is_told_what_a_lower_retention_deletes(self):
        self.fill("orders")
        self.assertRegex(self.change("topic alter orders retention.ms=30"), r"(?s)20 of 20 records are deleted.*within the next hour")

    def test_a_group_is_shown_and_moved_across_its_topics(self):
        self.fill("orders")
        self.fill("payments", partitions=1)
        consumer = self.consumer("orders", "payments", group_id="billing", client_id="biller")
        read = []
        until(lambda: read.extend(sum(consumer.poll(200).values(), [])) or len(read) == 30, "all is read")
        consumer.commit()
        self.assertRegex(self.say("group describe billing"), r"biller .* orders:0,1 payments:0")
        self.assertIn("biller", self.say("client list --topic payments"))
        self.assertIn("stop its consumers", self.refusal("group reset billing --to earliest"))
        consumer.close()
        at_end = {("orders", 0): 10, ("orders", 1): 10, ("payments", 0): 10}
        planned = self.json("group reset billing --to beginning --dry-run")
        self.assertEqual(([topic["again"] for topic in planned["topics"]], self.offsets("billing")), ([20, 10], at_end))
        self.say("group reset billing --to -1h")
        self.say("group reset billing --topic orders --partition 0 --shift 1")
        self.assertEqual(self.offsets("billing"), dict.fromkeys(at_end, 0) | {("orders", 0): 1})
        self.assertEqual(self.consumer(group_id="billing").committed(TopicPartition("orders", 0)), 1)
        self.refusal("group reset billing --topic orders --to 1798843085000")
        self.assertIn("payments", self.say("group rm billing"))
        self.assertIn("no group billing", self.refusal("group describe billing"))
        self.assertIn("no group billing", self.refusal("group rm billing"), "the Kafka group is gone, too")

    def test_a_cursor_counts_all_partitions_and_its_deletion_can_be_undone(self):
        self.fill("orders", partitions=3)
        self.assertIn("is new in orders", self.say("group reset billing --topic orders --partition 1 --to 4"))
        for where in "", " -t orders -p 0":
            self.assertIn("no offset in partition 0 of orders", self.refusal("group reset billing --shift -1" + where))
        self.assertRegex(self.say("group reset billing -p 1 --shift -1 --dry-run"), r"orders +1 +4 +3\n")
        planned = self.say("group reset billing -t orders -p 0 --to earliest --dry-run")
        self.assertRegex(planned, r"orders +0 +- +0\n\nPartitions that get their first offset: 1.\nRecords")
        self.assertRegex(self.say("group ls"), r"billing +orders +cursor +- +26\*")
        self.assertRegex(self.say("group ls orders"), r"(?s)_shared .*billing +2 +- +- +10 +10\n")
        self.assertRegex(self.say("group describe billing"), r"(?s)lag +26\n.*orders +0 +- +10 +10\n")
        self.assertIn("billing has not read 26 of them", self.say("topic alter orders retention.ms=0 --dry-run"))
        self.assertIn("with --partition", self.try_cli(self.one, *"group reset billing --to 5".split()).stderr)
        self.assertRegex(self.say("group delete billing"), r" 1:4\b(?!,)")
        self.say("group reset billing --topic orders --to 1:4")
        self.assertRegex(self.say("group describe billing"), r"orders +0 +- .*\norders +1 +4 .*\norders +2 +- ")
        self.say("group reset billing --topic orders --to 0:0,1:4,2:0")
        self.assertEqual(self.offsets("billing"), {("orders", 0): 0, ("orders", 1): 4, ("orders", 2): 0})

    def test_quotas_and_acls_say_what_has_changed(self):
        self.assertIn("10000000", self.say("quota set user=ann client-id=app producer_byte_rate=10MB"))
        self.assertEqual(self.json("quota set user=ann client-id=app producer_byte_rate=10MB"), {"changes": []})
        self.assertRegex(self.say("quota ls"), r"ann +app +- +10000000")
        self.assertIn("deleted", self.say("quota rm user=ann client-id=app"))
        self.assertEqual(self.json("quota list"), [])
        self.say("user add ann", stdin="her password\n")
        self.assertNotIn("walrus-cli:", self.change("acl add ann all topic payments") + self.change("acl add * describe group *"))
        self.assertIn("has no user anne", self.change("acl add anne read topic payments"))
        self.assertIn("has no user anne", self.try_cli(self.one, *"quota set user=anne producer_byte_rate=1MB".split()).stderr)
        warning = self.change("acl add ann read topic pay*")
        self.assertIn("walrus-cli acl add ann read topics pay\n", warning)
        self.assertIn("walrus-cli acl remove ann read topic 'pay*'\n", warning)
        absent = {"acls": [{"user": "ann", "operations": ["write"], "resource": "topic", "name": "payments", "absent": True}]}
        self.assertIn("still applies", self.try_cli(self.one, "apply", "-f", "-", stdin=json.dumps(absent)).stderr)
        self.assertIn("allow ann describe_configs on topic orders", self.change("acl add User:ann DescribeConfigs topic orders"))
        self.assertIn("nothing was changed", self.change("acl add ann describe_configs topic orders"))

    def test_the_person_on_call_gets_checks_a_bundle_and_debug_lines(self):
        self.say("produce secrets", stdin="the text of a record\n")
        checked = self.try_cli(self.one, "check").stdout
        for subject in "disk of node 1", "limits of node 1", "clock of", "backup":
            self.assertIn(subject, checked)
        self.assertRegex(self.say("log-level debug --for 2s"), r"1 +debug +info")
        until(lambda: re.search(r"1 +info +info", self.say("log-level")), "the configured level returns")
        self.assertIn("--for: the level default does not end", self.refusal("log-level --for 1h DEFAULT", 2))
        path = self.folder / "bundle.json"
        self.say(f"support-bundle -o {path}")
        self.assertEqual(os.stat(path).st_mode & 0o777, 0o600)
        self.assertIn("Kafka clients can connect", json.dumps(json.loads(path.read_text())["nodes"]["1"]))
        for secret in ROOT_PASSWORD, "the text of a record":
            self.assertNotIn(secret, path.read_text())
        self.assertIn("File exists", self.refusal(f"support-bundle -o {path}"))
        self.say("user add ann", stdin="her password\n")
        (self.folder / "hers").write_text("her password")
        as_ann = ["--user", "ann", "--password-file", self.folder / "hers"]
        self.assertIn("the bundle lacks", self.refusal("support-bundle -o -", login=as_ann))
        for line in "check", "log-level debug", "client list", "quota list":
            self.assertRegex(self.refusal(line, login=as_ann), "not allowed.*\nIt needs the ACL '(describe|alter) cluster'")
        self.assertIn("It needs the ACL 'create topic hers',", self.refusal("topic create hers", login=as_ann))

    def test_mistakes_are_named_in_the_words_that_were_typed(self):
        self.assertIn("not expected: a b c", self.refusal("topic ls a b c", 2))
        self.assertIn("did you mean walrus-cli topic describe?", self.refusal("topic descibe t", 2))
        self.assertEqual(self.say("help group reset"), self.say("group reset --help"))
        self.assertNotIn("[]", self.say("help group describe"))
        self.assertIn("Kafka's clients cannot see this topic", self.change("topic create .."))
        self.one.port, client_port = self.one.kafka_port, self.one.port
        self.assertIn(f"--client-port, which is {client_port}", self.refusal("node list", 3))
        self.one.port = client_port
        self.fill("orders")
        self.assertRegex(self.cli(self.one, stdin="topic list\n"), r"orders +2")
