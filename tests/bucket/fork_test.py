"""Rollbacks of disks, histories that have parted, and checkpoints on request, with real nodes."""

import json
import shutil
import subprocess

from bucket_case import GOLDEN, OFTEN, SHORT, DirectoryCase, put, slowly
from node_case import WALRUSD
from nodes import Client


class ForkTest(DirectoryCase):
    def test_a_rollback_is_noticed_in_the_bucket_and_a_restore_asks(self):
        node = self.start("--bucket", self.bucket, *SHORT)
        self.cli(node, "topic", "create", "t")
        put(node, "t", range(10))
        self.await_checkpoint(node)
        self.stop(node)
        shutil.copytree(self.folder / "node_1", self.folder / "snapshot")
        self.again(node, "--bucket", self.bucket, *SHORT)
        put(node, "t", range(10, 20))
        self.await_checkpoint(node)
        timeline = self.backup(node)["timeline"]
        self.stop(node)
        for path in (self.folder / "node_1").iterdir():  # the directory itself stays, as on a volume that is rolled back
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        shutil.copytree(self.folder / "snapshot", self.folder / "node_1", dirs_exist_ok=True)
        self.again(node, "--bucket", self.bucket, *SHORT)
        self.await_log(node, f"has left timeline {timeline}, which has another writer")
        self.assertNotIn(timeline, self.cli(node, "bucket", "checkpoint"))
        self.lose(node)
        self.assertIn("choose with --timeline", self.refusal("--restore-from", self.bucket))
        self.again(node, "--restore-from", self.bucket, "--timeline", timeline)
        self.assertEqual(Client([node]).values("t"), list(range(20)))

    def test_a_timeline_from_a_partial_checkpoint_is_not_taken_for_its_ancestors(self):
        node = self.start("--bucket", self.bucket)
        self.cli(node, "topic", "create", "t")
        put(node, "t", range(10))
        self.cli(node, "bucket", "checkpoint")
        self.lose(node)
        for path in self.bucket.glob("*/checkpoints/*"):
            path.rename(f"{path}-partial")
        self.again(node, "--restore-from", self.bucket)
        self.cli(node, "bucket", "checkpoint")
        self.lose(node)
        self.assertIn("begun from a partial checkpoint of", self.refusal("--restore-from", self.bucket))
        listed = self.cli(node, "bucket", "list", self.bucket)
        self.assertIn("restored from a partial checkpoint", listed)
        self.assertNotIn("continues", listed)

    def test_a_timeline_that_has_lost_its_marker_is_neither_hidden_nor_passed_over(self):
        node = self.start("--bucket", self.bucket)
        self.cli(node, "topic", "create", "t")
        put(node, "t", range(10))
        self.cli(node, "bucket", "checkpoint")
        self.lose(node)
        self.again(node, "--restore-from", self.bucket)
        put(node, "t", range(10, 20))
        self.cli(node, "bucket", "checkpoint")
        timeline = self.backup(node)["timeline"]
        self.lose(node)
        (self.bucket / "timelines" / timeline).unlink()
        missing = f"timelines/{timeline} is missing"
        self.assertIn(missing, self.cli(node, "bucket", "list", self.bucket))
        checked = self.try_cli(node, "bucket", "check", self.bucket)
        self.assertEqual(checked.returncode, 1)
        self.assertIn(missing, checked.stdout)
        self.assertRegex(self.refusal("--restore-from", self.bucket), f"choose with --timeline.*{missing}")
        self.again(node, "--restore-from", self.bucket, "--timeline", timeline)
        self.assertEqual(Client([node]).values("t"), list(range(20)))

    def test_a_new_cluster_warns_of_another_backup_in_its_bucket_until_that_is_deleted(self):
        node = self.start("--bucket", self.bucket)
        self.cli(node, "bucket", "checkpoint")
        timeline = self.backup(node)["timeline"]
        self.lose(node)
        (self.bucket / "timelines" / timeline).rename(self.bucket / "timelines" / "00000000000000aa")  # one lacks a marker, one checkpoints
        self.assertIn(f"has the backup of a cluster, in timeline {timeline}", self.refusal("--bucket", self.bucket))
        self.again(node, "--bucket", self.bucket, *SHORT, "--start-empty")
        notice, = slowly(lambda: self.backup(node).get("notices"), "the notice")
        self.assertIn(f"backup of another cluster, in timeline {timeline}", notice)
        self.assertIn(notice, " ".join(self.cli(node, "status", "--wait", "60").split()))
        shutil.rmtree(self.bucket / timeline)
        slowly(lambda: not self.backup(node)["notices"], "the notice ends")

    def test_a_running_cluster_goes_on_with_a_marker_that_is_written_by_hand(self):
        node = self.start("--bucket", self.bucket, *OFTEN)
        self.await_checkpoint(node)
        marker, = self.bucket.glob("timelines/*")
        marker.unlink()
        self.await_error(node, f"lacks timelines/{marker.name}")
        marker.write_text("walrus timeline 1\n")
        self.await_checkpoint(node)
        self.assertIn("can be restored", self.cli(node, "bucket", "check", self.bucket))

    def test_a_topic_that_only_the_timeline_before_a_restore_has_is_not_called_gone(self):
        node = self.start("--bucket", self.bucket)
        self.cli(node, "topic", "create", "t")
        put(node, "t", range(10))
        _, timeline, *_, point = self.cli(node, "bucket", "checkpoint").replace(",", "").partition(": ")[2].split()
        self.cli(node, "topic", "delete", "t", "--yes")
        self.cli(node, "bucket", "checkpoint")
        self.lose(node)
        self.again(node, "--restore-from", self.bucket)
        self.cli(node, "bucket", "checkpoint")
        for words in [], ["--at", point]:
            refusal = self.try_cli(node, "topic", "restore", "t", *words).stderr
            self.assertIn(f"--restore-from, --timeline {timeline}, --at and --drill", refusal)
        self.lose(node)
        self.again(node, "--restore-from", self.bucket, "--timeline", timeline, "--at", point, "--drill")
        self.assertEqual(Client([node]).values("t"), list(range(10)))

    def test_a_restored_cluster_says_that_an_object_is_missing(self):
        node = self.start("--bucket", self.bucket)
        self.tiered(node, "t")
        self.cli(node, "bucket", "checkpoint")
        self.lose(node)
        next(self.bucket.glob("*/data/*/0/*.1")).unlink()
        self.again(node, "--restore-from", self.bucket)
        slowly(lambda: "no node has their records" in self.try_cli(node, "status").stdout, "the finding")

    def test_a_request_for_a_checkpoint_fails_while_evicted_records_are_gone(self):
        node = self.start("--bucket", self.bucket)
        self.tiered(node, "t")
        self.cli(node, "bucket", "checkpoint")
        next(self.bucket.glob("*/data/*/0/*.1")).unlink()
        failed = self.try_cli(node, "bucket", "checkpoint")
        self.assertEqual((failed.returncode, failed.stdout), (1, ""))
        self.assertIn("topic t partition 0 from offset 0 and before offset 1.", failed.stderr)
        Client([node]).ask("TRIM t 1")
        self.cli(node, "bucket", "checkpoint")

    def test_a_planned_move_through_any_node_loses_nothing(self):
        nodes = self.start_cluster(3, "--bucket", self.bucket)
        self.cli(nodes[0], "topic", "create", "t")
        for turn, node in enumerate(nodes):
            put(node, "t", range(10 * turn, 10 * turn + 10))
            self.assertIn("The checkpoint is complete", self.cli(node, "bucket", "checkpoint"))
        self.lose(*nodes)
        self.again(nodes[0], "--restore-from", self.bucket, "--drill")
        self.assertEqual(Client(nodes[:1]).values("t"), list(range(30)))
        self.assertIn("this is a drill", self.try_cli(nodes[0], "bucket", "checkpoint").stderr)

    def test_a_printed_recovery_point_restores_its_own_checkpoint(self):
        node = self.start("--bucket", self.bucket)
        self.cli(node, "topic", "create", "t")
        points = []
        for number in range(3):
            put(node, "t", [number])
            points.append(self.cli(node, "bucket", "checkpoint").split()[-1])
        self.cli(node, "topic", "restore", "t", "--at", points[1], "--as", "before")
        self.assertEqual(Client([node]).values("before"), [0, 1])
        for count, point in enumerate(points, 1):
            self.lose(node)
            self.again(node, "--restore-from", self.bucket, "--drill", "--at", point)
            self.assertEqual(Client([node]).values("t"), list(range(count)))

    def test_a_damaged_checkpoint_is_refused_and_the_one_before_is_named(self):
        node = self.start("--bucket", self.bucket)
        self.cli(node, "topic", "create", "t")
        put(node, "t", [0])
        self.cli(node, "bucket", "checkpoint")
        earlier = set(self.bucket.glob("*/checkpoints/*"))
        put(node, "t", [1])
        point = self.cli(node, "bucket", "checkpoint").split()[-1]
        self.lose(node)
        for path in set(self.bucket.glob("*/checkpoints/*")) - earlier:
            path.write_bytes(b"damaged")
        refusal = self.refusal("--restore-from", self.bucket, "--drill", "--at", point)
        self.assertIn(f"{point} may be the recovery point of a checkpoint that cannot be read", refusal)
        self.again(node, "--restore-from", self.bucket, "--drill", "--at", refusal.split("give --at ")[1][:len(point)])
        self.assertEqual(Client([node]).values("t"), [0])

    def test_a_read_error_of_a_checkpoint_does_not_select_the_one_before(self):
        node = self.start("--bucket", self.bucket)
        self.cli(node, "topic", "create", "t")
        put(node, "t", [0])
        self.cli(node, "bucket", "checkpoint")
        put(node, "t", [1])
        point = self.cli(node, "bucket", "checkpoint").split()[-1]
        self.lose(node)
        newest = max(self.bucket.glob("*/checkpoints/*"))
        intact = newest.rename(self.folder / "intact")
        newest.symlink_to(newest)  # unlike a missing permission, this stops root too
        flags = ("--restore-from", self.bucket, "--drill", "--at", point)
        self.assertIn(newest.name, self.refusal(*flags))
        intact.replace(newest)
        self.again(node, *flags)
        self.assertEqual(Client([node]).values("t"), [0, 1])
        self.assertNotIn("an earlier restore did not finish", self.log(node))

    def test_after_a_failed_restore_the_node_starts_empty_only_when_that_is_given_up(self):
        self.assertIn("the bucket has no checkpoint", self.refusal("--restore-from", self.bucket))
        for flags in (), ("--bucket", self.bucket), ("--node-id", "2"), ("--join", f"127.0.0.1:{self.node(2).kafka_port}"):
            self.assertIn(f"remove the directory {self.folder}/restoring_1", self.refusal(*flags))
        self.assertEqual([*self.folder.glob("node_*"), *self.bucket.iterdir()], [])
        unfinished = (self.folder / "restoring_1").rename(self.folder / "aside")
        node = self.start("--bucket", self.bucket)
        self.cli(node, "topic", "create", "t")
        put(node, "t", [0])
        unfinished.rename(self.folder / "restoring_1")  # 0.3.0 created a cluster beside it
        self.again(node, "--bucket", self.bucket)
        self.assertIn("an earlier restore did not finish", self.log(node))
        self.assertEqual(Client([node]).values("t"), [0])

    def test_a_restore_with_wrong_settings_counts_as_failed(self):
        missing = self.folder / "missing"
        for flags in ("--at", "yesterday"), ("--bucket", missing), ("--typo",), ("--config", missing), ("--log-file", self.folder):
            self.refusal("--restore-from", self.bucket, *flags)
            self.assertIn("an earlier restore did not finish", self.refusal(), flags)
            (self.folder / "restoring_1").rmdir()
        self.refusal("--restore-from", self.bucket, "--at", "yesterday", "--check-config")
        self.start()

    def expect_failed_restore(self, *flags, **variables):
        done = subprocess.run([WALRUSD, "--client-port", "0", "--raft-port", "0", *flags], env=variables, cwd=self.folder,
                              text=True, capture_output=True, timeout=60)
        self.assertTrue((self.folder / "restoring_1").exists(), done.stderr)
        self.assertIn("an earlier restore did not finish", self.refusal())
        (self.folder / "restoring_1").rmdir()
        return done.stderr

    def test_a_restore_that_is_asked_for_in_a_wrong_way_counts_as_failed(self):
        for line in 'restore-from = "b"', "WALRUS_RESTORE_FROM=b", "restore-from: b", 'restore-from = "b':
            for encoding in "utf-8", "utf-16":
                (self.folder / "walrusd.toml").write_text(f'data-dir = "{self.folder}"\r\n{line}\r\n', encoding)
                self.expect_failed_restore("--config", "walrusd.toml")
        self.expect_failed_restore("--resotre-from", self.bucket, WALRUS_DATA_DIR=f'"{self.folder}"\r')
        self.expect_failed_restore("--datadir", self.folder, "\N{EM DASH}restore-from", self.bucket)
        for name in "WALRUS_RESTORE_FROM", "WALRUS_RESTORE_FORM":
            refusal = self.expect_failed_restore("--data-dir", self.folder, **{name: self.bucket})
            self.assertIn(f"{name}: no such variable; a restore takes flags", refusal)
        self.expect_failed_restore("--data-dir", self.folder, "restore", self.bucket)
        self.expect_failed_restore("--data-dir", self.folder, "--restore-from", self.bucket, "--force-new-cluster")
        for name in "WALRUS_AT", "WALRUS_TIMELINE", "WALRUS_DRILL":
            said = self.expect_failed_restore("--data-dir", self.folder, "--restore-from", self.bucket, **{name: "1"})
            self.assertIn(f"{name}: no such variable; a restore takes flags", said)

    def test_a_restore_names_what_a_failed_start_has_left(self):
        self.refusal("--tls-cert", self.folder / "missing")
        self.assertIn("has restored nothing", self.refusal("--at", "latest"))
        self.assertIn("an earlier restore did not finish", self.refusal())
        self.assertIn("node_1 is left from a start that failed", self.refusal("--restore-from", self.bucket))

    def test_a_request_for_a_checkpoint_is_authorized_and_audited_and_names_why_it_fails(self):
        node = self.start_secured()
        self.assertIn("no --bucket", self.try_cli(node, "bucket", "checkpoint").stderr)
        self.assertIn("uses no bucket", self.try_cli(node, "bucket", "list").stderr)
        self.cli(node, "user", "add", "ann", stdin=(self.folder / "password").read_text())
        self.again(node, "--bucket", self.bucket, *OFTEN)
        ann = ["--user", "ann", "--password-file", self.folder / "password"]
        self.assertIn("not allowed", self.try_cli(node, "bucket", "checkpoint", login=ann).stderr)
        taken = json.loads(self.cli(node, "bucket", "checkpoint", "--json"))
        self.assertIn(taken | {"state": "complete"}, json.loads(self.cli(node, "bucket", "list", "--json"))["checkpoints"])
        self.assertEqual(json.loads(self.cli(node, "bucket", "check", "--newest", "--json"))["faults"], [])
        self.assertRegex(self.log(node), '"user":"ann".*"change":"CHECKPOINT","outcome":"not allowed')
        self.assertRegex(self.log(node), '"user":"root".*"change":"CHECKPOINT","outcome":"OK"')
        self.stop(node)
        self.bucket.rename(self.folder / "unmounted")
        self.again(node, "--bucket", self.bucket, *OFTEN)
        self.await_error(node, "is not a directory")
        failed = self.try_cli(node, "bucket", "checkpoint", "--wait", "1")
        self.assertEqual(failed.returncode, 1)
        self.assertRegex(failed.stderr, "not complete yet.*is not a directory")

    def test_timelines_of_an_earlier_version_are_followed_until_they_part(self):
        shutil.copytree(GOLDEN / "level_6_timelines", self.bucket, dirs_exist_ok=True)
        self.assertRegex(self.refusal("--restore-from", self.bucket), "--timeline; b48324698b3fc05d [^;]*; dd9caf4dcbf1cf4d [^;]*$")
        node = self.start("--restore-from", self.bucket, "--at", "2026-12-28T07:32:33Z")
        self.assertEqual(Client([node]).values("t"), list(range(15)))
        self.cli(node, "bucket", "checkpoint")
        self.assertIn("can be restored", self.cli(node, "bucket", "check", self.bucket))

    def test_an_unreadable_timeline_of_an_earlier_version_does_not_block_another(self):
        shutil.copytree(GOLDEN / "level_6_timelines", self.bucket, dirs_exist_ok=True)
        first = min(self.bucket.glob("dd9caf4dcbf1cf4d/checkpoints/*"))
        first.unlink()
        first.symlink_to(first)
        self.assertIn("choose with --timeline", self.refusal("--restore-from", self.bucket))
        node = self.start("--restore-from", self.bucket, "--timeline", "b48324698b3fc05d")
        self.assertEqual(Client([node]).values("t"), list(range(15)))
