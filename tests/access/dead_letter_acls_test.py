"""Whose ACLs decide about dead letters."""

from node_case import ROOT_PASSWORD
from nodes import until
from queue_case import DEAD, REJECT, START, Member, QueueCase, configure


class DeadLetterAcls(QueueCase):
    def setUp(self):
        super().setUp()
        self.server = self.start_secured()
        for topic in "jobs", "dead", "scratch":
            self.http("PUT", f"topics/{topic}")
        self.root = self.log_in("root", ROOT_PASSWORD)
        until(lambda: configure(self.root, {START: "earliest"}) == 0, "the configs")

    def log_in(self, user, password="secret"):
        client = self.client(self.server.kafka_port)
        self.assertEqual(client.log_in(user, password)["ErrorCode"], 0)
        return client

    def add_user(self, user, *acls):
        self.cli(self.server, "user", "add", user, stdin="secret\n")
        for acl in acls:
            self.acl("add", f"{user} {acl}")

    def acl(self, verb, acl):
        self.cli(self.server, "acl", verb, *acl.split())

    def reject_one(self, client, topic="jobs"):
        self.put(topic)
        member = Member(client, topic)
        member.acknowledge(member.take(), REJECT)
        return member

    def await_held(self, why, topic="jobs"):
        self.await_log(self.server, why)
        self.await_figures(topic, dead_waiting=1)
        self.assertEqual(self.records("dead"), [])

    def await_moved(self, topic="jobs"):
        self.await_figures(topic, dead_waiting=0, dead=1)
        self.assertEqual(len(self.records("dead")), 1)

    def test_a_worker_needs_no_acl_for_the_dead_letters_of_a_topic_that_it_only_reads(self):
        self.add_user("worker", "read topic jobs", "read group mail")
        self.assertEqual(configure(self.root, {DEAD: "dead"}), 0)
        self.reject_one(self.log_in("worker"))
        self.await_moved()

    def test_a_worker_cannot_show_a_topic_to_the_readers_of_the_dead_letters(self):
        self.add_user("worker", "read topic scratch", "read group mail")
        self.add_user("support", "read topic dead", "read topic jobs")
        self.assertEqual(configure(self.root, {DEAD: "dead"}), 0)
        self.reject_one(self.log_in("worker"), "scratch")
        self.await_held("support may read topic dead but not topic scratch", "scratch")
        until(lambda: "1 partition keeps dead letters (scratch)" in self.cli(self.server, "status"), "status warns")
        self.http("PUT", "topics/scratch/groups/mail?dead=dead")
        self.await_moved("scratch")
        until(lambda: "dead letters" not in self.cli(self.server, "status"), "the warning ends")

    def test_nor_to_a_reader_who_is_denied_that_topic(self):
        self.add_user("worker", "read group mail")
        self.add_user("intern", "read topic jobs --deny")
        self.acl("add", "* read topic *")
        self.assertEqual(configure(self.root, {DEAD: "dead"}), 0)
        self.reject_one(self.log_in("worker"))
        self.await_held("intern may read topic dead but not topic jobs")
        self.acl("add", "intern read topic dead --deny")
        self.await_moved()

    def test_a_worker_cannot_write_through_a_topic_of_its_own(self):
        self.add_user("worker", "read,write topic scratch", "read group mail")
        self.assertEqual(configure(self.root, {DEAD: "dead"}), 0)
        member = self.reject_one(self.log_in("worker"), "scratch")
        self.acl("remove", "worker write topic scratch")
        member.poll()
        self.await_held("user worker has brought topic scratch into the group", "scratch")
        self.http("PUT", "topics/scratch/groups/mail?dead=dead")
        self.await_moved("scratch")

    def test_a_member_whose_acls_suffice_takes_the_place_of_the_one_who_subscribed(self):
        self.add_user("old", "read,write topic jobs", "read group mail")
        self.add_user("new", "read topic jobs", "read group mail")
        self.assertEqual(configure(self.root, {DEAD: "dead"}), 0)
        self.reject_one(self.log_in("old"))
        self.await_held("user old has brought")
        Member(self.log_in("new"), name="b").poll()
        self.await_moved()

    def test_who_may_configure_a_group_cannot_read_its_topics(self):
        self.add_user("tuner", "alter_configs group mail", "read,write topics dead")
        tuner = self.log_in("tuner")
        self.assertEqual(configure(tuner, {DEAD: "dead"}), 0)
        self.reject_one(self.root)
        self.assertNotEqual(configure(tuner, {DEAD: "dead2"}), 0)
        self.assertEqual(configure(self.root, {START: "latest"}), 0)
        self.await_held("user tuner, who has set the dead-letter topic, has no right to read topic jobs")
        self.assertEqual(configure(self.root, {DEAD: "dead"}), 0)
        self.await_moved()

    def test_who_may_configure_a_group_cannot_make_its_records_dead_letters(self):
        self.add_user("tuner", "alter_configs group mail", "read topic dead")
        tuner = self.log_in("tuner")
        Member(self.root).poll()
        self.assertEqual(configure(tuner, {"share.delivery.count.limit": "4"}), 0)
        self.assertEqual(configure(self.root, {DEAD: "dead"}), 0)
        for change in {"share.delivery.count.limit": "1"}, {"share.record.lock.duration.ms": "100"}:
            self.assertNotEqual(configure(tuner, change), 0)
        self.assertEqual(configure(tuner, {"share.delivery.count.limit": "4", START: "latest"}), 0)

    def test_a_member_cannot_bring_in_a_topic_that_the_dead_letters_user_may_not_read(self):
        self.add_user("owner", "alter_configs group mail", "read topic jobs", "write topic dead")
        self.add_user("worker", "read topic scratch", "read group mail")
        self.assertEqual(configure(self.log_in("owner"), {DEAD: "dead"}), 0)
        self.reject_one(self.log_in("worker"), "scratch")
        self.await_held("has no right to read topic scratch", "scratch")

    def fail_one(self):
        self.put("jobs")
        for request in "lease", "nack?offset=0":
            self.http("POST", f"topics/jobs/groups/mail/{request}")

    def test_a_revocation_holds_dead_letters_back_also_after_a_restart(self):
        self.add_user("former", "read topic jobs", "read group mail", "write topic dead")
        (self.folder / "secret").write_text("secret")
        self.cli(self.server, login=["--user", "former", "--password-file", self.folder / "secret"],
                 stdin="QUEUE jobs mail tries=1 dead=dead\n")
        self.acl("remove", "former write topic dead")
        self.server.process.terminate()
        self.server.process.wait()
        self.await_log(self.launch(self.server), "Kafka clients can connect")
        until(lambda: self.try_cli(self.server, "user", "list").returncode == 0, "the node knows its users")
        self.fail_one()
        self.await_held("user former, who has set the dead-letter topic, has no right to write topic dead")
        self.acl("add", "former write topic dead")
        self.await_moved()

    def test_the_log_says_if_that_user_was_deleted(self):
        self.add_user("former", "read topic jobs", "read group mail", "write topic dead")
        (self.folder / "secret").write_text("secret")
        self.cli(self.server, login=["--user", "former", "--password-file", self.folder / "secret"],
                 stdin="QUEUE jobs mail tries=1 dead=dead\n")
        self.cli(self.server, "user", "delete", "former")
        self.fail_one()
        self.await_held("user former, who has set the dead-letter topic, was deleted")

    def test_held_dead_letters_move_after_a_restart_without_any_worker(self):
        self.add_user("former", "read topic jobs", "read group mail", "write topic dead")
        self.http("PUT", "topics/jobs/groups/mail?tries=1&dead=dead", user="former")
        self.acl("remove", "former write topic dead")
        self.fail_one()
        self.await_held("user former, who has set")
        self.server.process.terminate()
        self.server.process.wait()
        self.await_log(self.launch(self.server), "Kafka clients can connect")
        until(lambda: self.try_cli(self.server, "user", "list").returncode == 0, "the node knows its users")
        self.acl("add", "former write topic dead")
        until(lambda: len(self.records("dead")) == 1, "the dead letter moves")

    def test_a_deleted_user_has_not_even_the_acls_of_everybody(self):
        self.add_user("former", "read group mail")
        self.acl("add", "* read,write topic *")
        self.http("PUT", "topics/jobs/groups/mail?tries=1&dead=dead", user="former")
        self.cli(self.server, "user", "delete", "former")
        self.fail_one()
        self.await_held("user former, who has set")

    def test_a_deleted_topic_is_not_created_again_for_a_user_who_is_denied_that(self):
        self.add_user("former", "read topic jobs", "read group mail", "write topic gone")
        self.http("PUT", "topics/gone")
        self.acl("add", "former create topic gone --deny")
        self.http("PUT", "topics/jobs/groups/mail?tries=1&dead=gone", user="former")
        self.http("DELETE", "topics/gone")
        self.fail_one()
        self.await_held("has no right to create topic gone")
