"""`mirror reverse`: the old site keeps what both sites have, and its extra records are set aside."""

import json
import shutil

from confluent_kafka import OFFSET_INVALID, KafkaError, TopicPartition
from kafka.protocol.admin import DeleteRecordsRequest
from kafka_versions import VersionsCase
from mirror_case import MirrorCase
from nodes import until
from transactional import Transactional

FENCED_LEADER_EPOCH = 74


class ReversalTest(MirrorCase, VersionsCase):
    def fail_over(self, before_promotion=lambda: None):
        """What `before_promotion` writes stays at the old site, which is the target from now on."""
        self.verify()
        self.assertEqual(self.mirror("pause", "m", "--json"), '{"action":"pause","mirror":"m"}\n')
        before_promotion()
        self.mirror("promote", "--all", "m", "--force")
        self.mirror("remove", "m")
        self.source, self.target = self.target, self.source

    def start_parted_sites(self, common, extra):
        """Both sites have `common` records in the one partition of `t`, and the old site has `extra` more."""
        self.start_both()
        self.create("t", 1)
        self.write(self.source, "t", common, "both")
        self.add()
        self.fail_over(lambda: self.write(self.source, "t", extra, "extra"))

    def part_again(self, extra):
        """The site that was just promoted gets a standby, and is then the old site of another failover."""
        self.mirror("remove", "m")
        self.source, self.target = self.target, self.source
        self.mirror(*self.reversal_words())
        self.fail_over(lambda: self.write(self.source, "t", extra, "extra again"))

    def reversal_words(self, *flags):
        return ["reverse", "m", "--source", f"127.0.0.1:{self.source.kafka_port}", "--refresh-ms", "200", *flags]

    def reverse(self, *flags):
        reversal, = json.loads(self.mirror(*self.reversal_words("--json", *flags)))["reversals"]
        return reversal

    def stopped_copy(self, node):
        copy = self.folder / f"copy{len(list(self.folder.iterdir()))}"
        self.restart(node, lambda: shutil.copytree(self.folder / f"node_{node.number}", copy / f"node_{node.number}"))
        return copy

    def assert_caught_up(self, partition=0):
        self.assertNotIn("Warning", self.verify("--records"))
        self.assertEqual(self.read(self.target, "t", partition), self.read(self.source, "t", partition))

    def test_extra_records_are_set_aside_and_a_consumer_is_told_of_the_cut(self):
        self.start_both()
        self.create("t", 2)
        self.write(self.source, "t", 100, "both")
        self.write(self.source, "t", 20, "both", partition=1)
        self.add()
        self.fail_over(lambda: (self.write(self.source, "t", 30, "extra"), self.commit(self.source, "g", "t", 125)))
        extra = self.read(self.target, "t")[100:]
        reader = self.consumer(self.target)
        reader.assign([TopicPartition("t", 0, 0)])
        self.assertEqual([reader.poll(60).offset() for _ in range(130)][-1], 129)
        self.cli(self.target, "group", "seek", "t", "text", "latest")
        client = self.client(self.target.kafka_port)
        topic = client.metadata("t")["Topics"][0]
        read_in = client.partitions("t")[0]["LeaderEpoch"]
        # The log will end below the reader's position, which a consumer notices even without leader epochs.
        self.write(self.source, "t", 20, "new")

        reversal = self.reverse()
        self.assertEqual([(each["cut"], each["former_end"], each["copied_anew"]) for each in reversal["partitions"]],
                         [(100, 130, False), (20, 20, False)])
        self.assertEqual(self.read(self.target, reversal["set_aside_topic"]), extra)
        error = reader.poll(60).error()
        self.assertEqual(error.code(), KafkaError._AUTO_OFFSET_RESET, error)
        self.assertEqual(self.write(self.target, "t", 1)[0].code(), KafkaError.POLICY_VIOLATION)
        self.write(self.source, "t", 30, "newer")
        self.commit(self.source, "g", "t", 140)
        self.assert_caught_up()
        # A consumer with leader epochs is told even after the log has grown past its position.
        self.assertEqual(client.fetch(topic, 130, epoch=read_in)[0]["ErrorCode"], FENCED_LEADER_EPOCH)
        asked = {"Topic": "t", "Partitions": [{"Partition": 0, "CurrentLeaderEpoch": -1, "LeaderEpoch": read_in}]}
        told = client.ask("OffsetForLeaderEpoch", 4, {"ReplicaId": -1, "Topics": [asked]})["Topics"][0]["Partitions"][0]
        self.assertEqual((told["ErrorCode"], told["EndOffset"]), (0, 100))
        self.assertEqual(self.committed(self.target, "g", "t"), 140)
        self.assertRegex(self.cli(self.target, "group", "describe", "t", "text"), r"\b100 +150\b")

        self.restart(self.target)
        self.assertRegex(self.mirror("history", "t"), rf"in topic {reversal['set_aside_topic']}.\n.*\n0 +100 +130 +100 to 129 +the cut\n")
        self.assertEqual(self.reverse(), reversal)
        exported = self.try_cli(self.target, "export", self.stopped_copy(self.target))
        self.assertEqual(exported.returncode, 0, exported.stderr)
        self.assertEqual(self.read(self.target, reversal["set_aside_topic"]), extra)
        self.assert_caught_up()
        self.mirror("promote", "t")
        self.assertIn("run mirror reverse at the other one", self.refusal("mirror", *self.reversal_words()))

    def commit_in_epoch(self, group, offset, epoch):
        client = self.client(self.target.kafka_port)
        partition = {"PartitionIndex": 0, "CommittedOffset": offset, "CommittedLeaderEpoch": epoch, "CommittedMetadata": ""}
        commit = {"GroupId": group, "GenerationIdOrMemberEpoch": -1, "MemberId": "", "Topics": [{"Name": "t", "Partitions": [partition]}]}
        until(lambda: client.ask("OffsetCommit", 9, commit)["Topics"][0]["Partitions"][0]["ErrorCode"] == 0, "a commit")
        return self.committed(self.target, group, "t")

    def leader_epoch(self):
        return self.client(self.target.kafka_port).partitions("t")[0]["LeaderEpoch"]

    def test_a_commit_of_records_that_were_set_aside_is_lowered_to_the_cut(self):
        self.start_parted_sites(common=100, extra=30)
        self.commit(self.target, "unselected", "t", 120)
        before = self.leader_epoch()
        self.write(self.source, "t", 80, "new")
        self.reverse("--groups", "other")
        self.assert_caught_up()
        self.restart(self.target)
        after = self.leader_epoch()
        self.assertEqual([self.commit_in_epoch("g", offset, before) for offset in (99, 100, 101, 130, 131)], [99, 100, 100, 100, 131])
        self.assertEqual(self.commit_in_epoch("g", 130, after), 130)
        self.assertNotIn("has committed offset", self.verify())
        self.assertEqual(self.committed(self.target, "unselected", "t"), 100)
        self.assertEqual(json.loads(self.mirror("status", "--json"))["mirrors"][0]["group_count"], 0)
        self.mirror("promote", "t")
        self.assertEqual([self.commit_in_epoch("g", 130, epoch) for epoch in (before, after)], [100, 130])

        self.part_again(extra=5)
        self.assertEqual(self.reverse("--topics", "t")["partitions"][0]["cut"], 180)
        self.assertEqual([self.commit_in_epoch("g", 130, before), self.commit_in_epoch("g", 185, after)], [100, 180])

    def test_a_commit_is_not_lowered_by_a_reversal_from_before_its_epoch(self):
        self.start_parted_sites(common=10, extra=100)
        before = self.leader_epoch()
        self.write(self.source, "t", 80, "new")
        self.reverse()
        self.assert_caught_up()
        after = self.leader_epoch()
        self.mirror("promote", "t")
        self.part_again(extra=5)
        self.assertEqual(self.reverse("--topics", "t")["partitions"][0]["cut"], 90)
        self.assertEqual([self.commit_in_epoch("g", 95, epoch) for epoch in (before, after)], [10, 90])
        self.mirror("promote", "t")
        self.kafka(self.target).call(DeleteRecordsRequest[0]([("t", [(0, 90)])], 30_000))
        self.assertEqual(self.commit_in_epoch("g", 95, after), 90)

    def test_a_promotion_keeps_a_group_that_the_source_never_had(self):
        self.start_parted_sites(common=100, extra=30)
        for node, group in ((self.target, "only-here"), (self.target, "deleted"), (self.source, "deleted")):
            self.commit(node, group, "t", 60)
        self.reverse()
        self.assert_caught_up()
        self.commit(self.source, "marker", "t", 1)  # it is copied in the same round as the others, or later
        until(lambda: self.committed(self.target, "marker", "t") == 1, "the groups are copied")
        self.cli(self.source, "group", "delete", "deleted", "--yes")
        self.assertNotIn("only-here", self.mirror("promote", "t"))
        self.assertEqual([self.committed(self.target, group, "t") for group in ("only-here", "deleted")], [60, OFFSET_INVALID])

    def test_offsets_in_an_open_transaction_are_lowered_to_the_cut(self):
        self.start_parted_sites(common=100, extra=30)
        producer = Transactional(self.target, "w").begin()
        producer.send_offsets_to_transaction([TopicPartition("t", 0, 130)], self.consumer(self.target, "g").consumer_group_metadata(), 60)
        self.reverse()
        producer.commit_transaction(60)
        self.assertEqual(self.committed(self.target, "g", "t"), 100)
        producer.begin_transaction()
        producer.send_offsets_to_transaction([TopicPartition("t", 0, 130)], self.consumer(self.target, "g").consumer_group_metadata(), 60)
        self.assertIn("group g has committed offset 130", self.verify())

    def test_a_group_that_commits_past_the_cut_without_an_epoch_is_named(self):
        self.start_parted_sites(common=100, extra=30)
        self.write(self.source, "t", 80, "new")
        self.assertIn("reset their groups to the cuts", self.mirror(*self.reversal_words()))
        self.assert_caught_up()
        for group, offset in (("at-the-cut", 100), ("late", 130), ("beyond", 131)):
            self.commit(self.target, group, "t", offset)
        warning = "group late has committed offset 130 of partition 0, which was cut at 100"
        until(lambda: warning in self.mirror("status"), "the group is named")
        for said in (self.verify(), self.mirror("promote", "t")):
            self.assertIn(warning, said)
            self.assertNotRegex(said, "at-the-cut|beyond")

    def test_a_site_that_has_gone_back_in_time_parts_after_its_last_equal_record(self):
        self.start_both()
        self.create("t", 4)
        for partition in range(4):
            self.write(self.source, "t", 25, "both", partition)
        earlier = self.stopped_copy(self.source)
        for partition in range(4):
            self.write(self.source, "t", 200, "lost", partition)
        self.add()
        self.fail_over()
        self.restart(self.target, lambda: (shutil.rmtree(self.folder / "node_11"), (earlier / "node_11").rename(self.folder / "node_11")))
        Transactional(self.target, "w").begin("aborted", "aborted").abort_transaction(60)
        self.write(self.target, "t", 300, "extra", partition=1)
        self.write(self.target, "t", 30, "extra", partition=3)
        deleted = self.kafka(self.source).call(DeleteRecordsRequest[0]([("t", [(3, 200)])], 60000))
        self.assertEqual(deleted.topics[0].partitions[0].error_code, 0)
        before = [self.read(self.target, "t", partition) for partition in range(4)]
        reversal = self.reverse()
        self.assertEqual([(each["cut"], each["former_end"]) for each in reversal["partitions"]], [(25, 28), (25, 325), (25, 25), (0, 55)])
        self.assertEqual([self.read(self.target, reversal["set_aside_topic"], partition) for partition in range(4)],
                         [[], before[1][25:], [], before[3]])
        for partition in range(4):
            self.assert_caught_up(partition)

    def test_a_partition_that_ends_at_its_cut_stays_although_no_record_can_be_compared(self):
        self.start_both()
        self.create("t", 2)
        Transactional(self.source, "w").begin("aborted").abort_transaction(60)
        self.write(self.source, "t", 20, partition=1)
        self.add()
        self.fail_over()
        deleted = self.kafka(self.source).call(DeleteRecordsRequest[0]([("t", [(1, 20)])], 60000))
        self.assertEqual(deleted.topics[0].partitions[0].error_code, 0)
        self.assertRegex(self.mirror(*self.reversal_words()), r"^Topic t is a copy now. It had no extra records.\nThis cluster is")

    def test_a_site_that_is_restored_from_its_backup_is_reversed(self):
        bucket = self.folder / "bucket"
        bucket.mkdir()
        self.source, self.target = self.start("--bucket", bucket, number=11), self.start()
        self.create("t")
        self.write(self.source, "t", 20, "both")
        self.add()
        self.fail_over(lambda: self.write(self.source, "t", 7, "extra"))
        self.cli(self.target, "bucket", "checkpoint")
        self.target.process.kill()
        self.write(self.source, "t", 10, "new")
        self.target = self.start("--bucket", bucket, "--restore-from", bucket, number=12)
        self.assertEqual([record[0] for record in self.read(self.target, self.reverse()["set_aside_topic"])], list(range(20, 27)))
        self.assert_caught_up()

    def test_after_a_promotion_within_a_reversal_the_other_site_is_reversed(self):
        self.start_both()
        self.create("t")
        self.write(self.source, "t", 20, "both")
        self.add()
        self.fail_over(lambda: self.write(self.source, "t", 70, "extra"))
        self.write(self.source, "t", 10, "new")
        new = self.read(self.source, "t")[20:]
        # Its coordinator cannot take a step while the mirror is paused.
        self.try_cli(self.target, "mirror", *self.reversal_words("--wait", "0"))
        self.mirror("pause", "m")
        if "its reversal had not finished" not in (promoted := self.mirror("promote", "--all", "m", "--force")):
            self.skipTest("the reversal was faster than the pause")
        self.assertNotIn("offsets behind", promoted)
        self.assertIn("run mirror reverse at the other one", self.refusal("mirror", *self.reversal_words()))
        self.source, self.target = self.target, self.source
        self.assertEqual(self.read(self.target, self.reverse()["set_aside_topic"]), new)
        self.assert_caught_up()

    def test_aborted_records_stay_hidden_although_the_marker_with_their_index_goes(self):
        self.start_both()
        self.create("t")
        writer = Transactional(self.source, "w")

        def write(transactions, word):
            for number in range(transactions):
                writer.begin(f"aborted {word}{number}").abort_transaction(60)
                writer.begin(f"{word}{number}").commit_transaction(60)

        write(30, "both")
        self.add()
        self.fail_over(lambda: (write(10, "extra"), writer.begin("open")))
        self.write(self.source, "t", 5, "new")
        self.assertIn("open transaction", self.refusal("mirror", *self.reversal_words("--wait", "0")))
        self.assertEqual(self.mirror("status"), "There is no mirror.\n")
        writer.producer.abort_transaction(60)
        aside = self.reverse()["set_aside_topic"]
        self.assertEqual([record[3] for record in self.read(self.target, aside, level="read_uncommitted")],
                         [f"extra{number}".encode() for number in range(10)])
        self.assert_caught_up()
        self.mirror("promote", "t")
        writer.begin("again").commit_transaction(60)
        values = [record[3] for record in self.read(self.target, "t")]
        self.assertEqual((len(values), values[-1]), (36, b"again"))

    def test_a_node_that_is_away_drops_the_extra_records_when_it_returns(self):
        old = self.start_cluster(3)
        self.source, self.target = old[0], self.start(number=11)
        self.cli(self.source, "topic", "create", "t", "segment_entries=40")
        self.cli(self.source, "produce", "t", stdin="both\n" * 30)
        self.add()
        self.fail_over(lambda: [self.cli(self.source, "produce", "t", stdin="extra\n" * 30) for _ in range(5)])
        self.cli(self.source, "produce", "t", stdin="new\n" * 200)
        self.restart(old[2], lambda: (self.reverse(), self.verify()))
        self.assert_caught_up()
        self.cli(old[0], "scrub", "--wait")
        until(lambda: self.try_cli(old[0], "status").returncode == 0, "all is well")
        self.assertFalse([file for node in old for file in self.folder.glob(f"node_{node.number}/topics/*/*.log")
                          if b"both" in file.read_bytes() and b"extra" in file.read_bytes()])

    def test_a_partition_that_was_compacted_past_its_cut_is_copied_anew(self):
        self.start_both()
        self.create("t", cleanup_policy="compact", segment_ms=100, min_cleanable_dirty_ratio=0)
        self.write(self.source, "t", 6, "both")
        self.add()
        self.fail_over(lambda: self.write(self.source, "t", 6, "extra"))
        until(lambda: len(self.read(self.target, "t")) == 6, "the extra records replace the others")
        extra = self.read(self.target, "t")
        reversal = self.reverse()
        self.assertTrue(reversal["partitions"][0]["copied_anew"])
        self.assertEqual(self.read(self.target, reversal["set_aside_topic"]), extra)
        self.assert_caught_up()
        self.assertEqual([record[3][:4] for record in self.read(self.target, "t")], [b"both"] * 6)

    def test_a_backup_of_the_old_site_has_the_reversed_topic(self):
        bucket = self.folder / "bucket"
        bucket.mkdir()
        self.source, self.target = self.start("--bucket", bucket, number=11), self.start()
        self.cli(self.source, "topic", "create", "t", "segment_entries=2", "local.retention.ms=0")
        self.cli(self.source, "produce", "t", stdin="both\n")
        self.add()
        self.fail_over(lambda: [self.cli(self.source, "put", "t", "extra") for _ in range(150)])
        self.cli(self.target, "bucket", "checkpoint")
        until(lambda: not list(self.folder.glob("node_11/topics/*/0.log")), "the segment with the cut is evicted")
        self.cli(self.source, "produce", "t", stdin="new\n" * 200)
        self.assertEqual(len(self.read(self.target, self.reverse()["set_aside_topic"])), 150)
        self.assert_caught_up()
        self.cli(self.target, "bucket", "checkpoint")
        self.target.process.kill()
        self.target = self.start("--bucket", bucket, "--restore-from", bucket, number=12)
        self.assertEqual(self.read(self.target, "t"), self.read(self.source, "t"))

    def test_what_cannot_be_reversed_is_named_and_nothing_changes(self):
        self.start_both()
        self.create("t")
        self.write(self.source, "t", 10)
        self.add("--start-at", "latest")
        self.verify()
        self.write(self.source, "t", 1)
        words = ["mirror", "reverse", "m", "--source", f"127.0.0.1:{self.target.kafka_port}"]
        self.assertIn("Promote it there first", self.try_cli(self.source, *words).stderr)
        self.fail_over(lambda: self.cli(self.source, "topic", "alter", "t", "partitions=2"))
        wrong_way = self.try_cli(self.source, "mirror", "reverse", "m", "--source", f"127.0.0.1:{self.target.kafka_port}")
        self.assertIn("run mirror reverse at the other one", wrong_way.stderr)
        self.assertIn("the source lists no selected topic", self.refusal(*words, "--topics", "other"))
        self.assertIn("it has 2 partitions here, and 1 at the source", self.refusal(*words))
        self.cli(self.source, "topic", "alter", "t", "partitions=2")
        self.assertIn("only --keep-deleted keeps them", self.refusal(*words))
        for site in (self.source, self.target):
            self.cli(site, "register", "twice")
        self.assertIn("topic twice: the source has no record of its promotion", self.refusal(*words, "--keep-deleted"))
        self.assertEqual(self.mirror("status"), "There is no mirror.\n")
        self.cli(self.target, "register", "local")
        self.assertIn("stay as they are here: local", self.cli(self.target, *words, "--keep-deleted", "--exclude", "twice"))
        self.assertEqual(len(self.read(self.target, "t")), 11)
