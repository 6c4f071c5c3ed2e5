"""Nothing is deleted, moved or shown otherwise than walrus-cli and the routes have said."""

import json
import os
import pty
import subprocess
import time

from node_case import WALRUS_CLI
from nodes import Client, until
from queue_case import REJECT, START, Member, QueueCase, configure
from transactional import Transactional

NON_EMPTY_GROUP = 68


class AnnouncedChanges(QueueCase):
    def setUp(self):
        super().setUp()
        self.server = self.start("--http-api", "full")

    def say(self, line, **how):
        return self.cli(self.server, *line.split(), **how)

    def confirm(self, words, meanwhile, question=b"[y/N]", answer=b"y", status=0):
        """Agrees at a terminal after `meanwhile` has run. Returns what was shown until the question."""
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        command = [WALRUS_CLI, "--addr", f"127.0.0.1:{self.server.port}", *words]
        with subprocess.Popen(command, stdin=theirs, stdout=theirs, stderr=theirs) as program:
            os.close(theirs)
            shown = b""
            while question not in shown:
                shown += os.read(ours, 4096)
            meanwhile()
            os.write(ours, answer + b"\n")
            self.assertEqual(program.wait(60), status)
        return shown.decode()

    def start_of(self, partition):
        return json.loads(self.say(f"state {partition}"))["start_offset"]

    def test_a_trim_ends_where_its_preview_has_counted(self):
        for topic, position in ("a", "latest"), ("b", f"@{int(time.time()) + 50}"):
            self.say(f"topic create {topic} --partitions 2")

            def write(topic=topic):
                self.put(topic, 10)
                self.put(topic, 10, 1)
            write()
            self.assertIn("up to 20 of 20 records", self.confirm(["topic", "trim", topic, "--before", position], write))
            self.assertEqual([self.start_of(topic), self.start_of(f"{topic}#1")], [10, 10])

    def test_a_trim_of_whole_segments_spares_one_that_is_sealed_meanwhile(self):
        self.say("topic create t segment_entries=10")

        def write(count, sealed):
            self.put("t", count)
            until(lambda: len(self.http("GET", "topics/t/segments")["segments"]) > sealed, "a segment is sealed")
        write(10, 1)
        self.put("t", 5)
        self.assertIn("up to 10 of 15 records", self.confirm(["topic", "trim", "t", "20"], lambda: write(5, 2)))
        self.assertEqual(self.start_of("t"), 10)

    def test_consent_is_not_for_a_new_topic_of_the_same_name(self):
        def create():
            self.say("topic create t")
            self.put("t", 10)

        def replace():
            self.say("topic delete t --yes")
            create()
        create()
        self.confirm(["topic", "trim", "t", "--before", "latest"], replace, status=1)
        self.confirm(["topic", "alter", "t", "retention.ms=1"], replace, status=1)
        self.confirm(["topic", "delete", "t"], replace, question=b"to go on:", answer=b"t", status=1)
        self.assertEqual(self.start_of("t"), 0)

    def test_a_running_share_group_is_neither_reset_nor_deleted(self):
        self.say("topic create jobs --partitions 2")
        self.put("jobs", 5)
        client = self.client(self.server.kafka_port)
        until(lambda: configure(client, {START: "earliest"}) == 0, "the configs")
        worker = Member(client)
        worker.take()
        for line in ("group reset mail --to latest", "group reset mail --topic jobs --to latest", "group seek jobs mail latest",
                     "group delete mail", "group delete mail --topic jobs", "group delete jobs mail",
                     "consume jobs --group mail --from latest"):
            self.assertIn("group mail has 1 member: stop its consumers first", self.try_cli(self.server, *line.split()).stderr, line)
        for request in ("SEEK jobs mail 5", "SEEK jobs#1 mail 0", "FORGET jobs mail", "QUEUE jobs mail off",
                        "API POST /v1/topics/jobs/groups/mail/seek?to=latest", "API DELETE /v1/topics/jobs/groups/mail"):
            self.assertIn("stop its consumers first", Client([self.server]).once(request).decode(), request)
        self.assertIn("has 1 member", Client([self.server]).once("API DELETE /v1/groups/mail").decode())
        offsets = {"GroupId": "mail", "Topics": [{"TopicName": "jobs", "Partitions": [{"StartOffset": 5}]}]}
        self.assertEqual(client.ask("AlterShareGroupOffsets", 0, offsets)["ErrorCode"], NON_EMPTY_GROUP)
        topics = {"GroupId": "mail", "Topics": [{"TopicName": "jobs"}]}
        self.assertEqual(client.ask("DeleteShareGroupOffsets", 0, topics)["ErrorCode"], NON_EMPTY_GROUP)
        self.assertEqual(client.ask("DeleteGroups", 2, {"GroupsNames": ["mail"]})["Results"][0]["ErrorCode"], NON_EMPTY_GROUP)
        self.assertIn("Records skipped: 5", self.say("group reset mail --to latest --dry-run"))
        self.await_figures(lag_records=5)
        self.assertEqual(worker.beat(MemberEpoch=-1), 0)
        self.say("group reset mail --to latest")
        self.await_figures(lag_records=0)
        self.say("group delete mail")

    def test_a_dead_letter_goes_back_to_its_partition(self):
        self.say("topic create jobs --partitions 4")
        client = self.client(self.server.kafka_port)
        until(lambda: configure(client, {START: "earliest", "errors.deadletterqueue.topic.name": "dead"}) == 0, "the configs")
        worker = Member(client)
        for partition in range(4):
            self.http("POST", f"topics/jobs/records?partition={partition}&key=same", b"%d" % partition)
            worker.acknowledge(worker.take(partition), REJECT)
        until(lambda: self.try_cli(self.server, "tail", "dead").stdout.count("\n") == 4, "all are dead letters")
        self.http("POST", "topics/jobs/groups/mail/redrive?offsets=0-3")
        for partition in range(4):
            self.assertEqual(self.say(f"tail jobs -p {partition}"), f"{partition}\n" * 2)

    def test_the_last_acl_without_a_login_names_its_consequence(self):
        self.say("register t")
        said = self.try_cli(self.server, "acl", "remove", "ANONYMOUS", "all", "topic", "*").stderr
        self.assertIn("can no longer use any topic. The cluster has no users, so that shuts out all clients", said)

    def test_a_newline_in_a_name_begins_no_line(self):
        name = "a\nforged\tx"
        self.say("register t")
        self.put("t", 2)
        client = self.client(self.server.kafka_port)
        commit = {"GroupId": name, "Topics": [{"Name": "t", "Partitions": [{"CommittedOffset": 1}]}]}
        until(lambda: client.ask("OffsetCommit", 9, commit)["Topics"][0]["Partitions"][0]["ErrorCode"] == 0, "a group")
        transaction = Transactional(self.server, name, **{"client.id": name})
        transaction.begin("x")
        for words in (["acl", "add", "shop", "read", "group", name], ["acl", "list"], ["group", "list"], ["group", "list", "t"],
                      ["group", "describe", name], ["client", "list"], ["transaction", "list"], ["topic", "describe", "t"], ["tail", "t"],
                      ["topic", "delete", "t", "--dry-run"], ["quota", "set", f"client-id={name}", "producer_byte_rate=1MB"],
                      ["quota", "list"], ["acl", "remove", "shop"], ["group", "delete", name]):
            done = self.try_cli(self.server, *words)
            self.assertIn(r"a\x0aforged\x09x", done.stdout + done.stderr, words)
            self.assertNotIn("\nforged", done.stdout + done.stderr, words)
