"""Each check accepts a small history that is right, and rejects it once it is corrupted."""
import inspect
import itertools
import pathlib
import unittest

import checks
import progress
from history import COPIES, EVENTS, FINAL_READERS, MEMBERS, PARTITIONS, READERS, ROLES, RUNNER, TABLE, WRITERS, History, sees_aborted

CLIENT = "java"
ALL_CHECKS = [function for module in (checks, progress) for function in vars(module).values()
              if inspect.isgeneratorfunction(function) and list(inspect.signature(function).parameters) == ["history"]
              and function is not checks.steps]


class Script:
    """Writes a history as a right cluster would make it."""

    def __init__(self):
        self.events, self.stored, self.hidden, self.offsets = [], [], set(), {each: itertools.count() for each in PARTITIONS}

    def log(self, role, event, session=0, **fields):
        client = RUNNER if role == RUNNER else CLIENT
        self.events.append({"time": len(self.events), "client": client, "role": role, "session": session, "event": event} | fields)

    def write(self, role, partition, name, key=None, crc=1, session=0, **fields):
        record = {"id": name, "topic": partition[0], "partition": partition[1], "key": key, "crc": crc}
        self.log(role, "send", session, **record, **fields)
        self.stored.append(record | {"offset": next(self.offsets[partition])})
        self.log(role, "sent", session, id=name, offset=self.stored[-1]["offset"])

    def transact(self, name, *endings):
        for partition in (*EVENTS[:2], TABLE):
            self.write("transactor", partition, f"{name}-{partition[0]}-{partition[1]}", key=name, transaction=name)
        for ending in endings:
            self.log("transactor", ending, transaction=name)

    def visible(self, role, partitions):
        return [record for record in self.stored if (record["topic"], record["partition"]) in partitions
                and (sees_aborted(role) or record["id"] not in self.hidden)]

    def read(self, role, records, session=0, **fields):
        for record in records:
            self.log(role, "read", session, **record, **fields)

    def consume(self, role, session, records):
        self.log(role, "assigned", session, partitions=[0, 1, 2])
        self.read(role, records, session)
        ending = {"offsets": {str(record["partition"]): record["offset"] + 1 for record in records}}
        if role == "copier":
            ending["transaction"] = f"copies-{session}"
            for record in records:
                self.write(role, COPIES, f"copy-{record['id']}", session=session, transaction=ending["transaction"],
                           source=[record["partition"], record["offset"]])
        self.log(role, "commit", session, **ending)
        self.log(role, "committed", session, **ending)


def right_history():
    script = Script()
    for role in (*ROLES, *FINAL_READERS):
        script.log(role, "open")
    script.log(RUNNER, "healed")
    script.write("producer", EVENTS[0], "first")
    script.write("producer", EVENTS[0], "large", size=600_000)
    script.write("producer", EVENTS[0], "third")
    for name, key, crc in (("old", "kept", 1), ("new", "kept", 1), ("doomed", "deleted", 1), ("tombstone", "deleted", None)):
        script.write("producer", TABLE, name, key, crc)
    script.transact("confirmed", "commit", "committed")
    script.transact("aborted", "abort")
    script.transact("unknown", "commit")
    script.transact("failed", "commit")
    script.hidden = {record["id"] for record in script.stored if record["key"] in ("aborted", "failed")}
    script.log("transactor", "error", text="Timed out")
    for name in ("quiet-a", "quiet-b"):
        script.write("quiet", EVENTS[0], name)
    for role in WRITERS:
        script.log(role, "stopped")
    for partition in (*EVENTS, TABLE):
        script.write(RUNNER, partition, f"end-{partition}", key="end")
    events = script.visible("committed", EVENTS)
    for role in MEMBERS:
        script.consume(role, 0, events[:2])
        script.log(role, "open", 1)
        script.consume(role, 1, events[2:])
    script.write(RUNNER, COPIES, "end")
    script.read("share", events, deliveries=1)
    script.read("share", [record for record in events if record["offset"] == 0], deliveries=2)
    script.log("share", "accepted", partition=0, offsets=[0, 1, 2])
    script.read("share", events[1:2], deliveries=1)  # it was fetched before
    script.log("share", "open", 1)
    for role in READERS:
        script.read(role, script.visible(role, PARTITIONS))
    script.stored = [record for record in script.stored if record["id"] not in ("old", "doomed", "tombstone")]
    script.log(RUNNER, "evicted", topic="events", partition=0, start=0, end=2)
    script.log("rereader", "open", 1)
    script.read("rereader", script.visible("rereader", PARTITIONS), 1)
    for role in FINAL_READERS:
        script.read(role, script.visible(role, PARTITIONS))
    return script.events


class Corruptions(unittest.TestCase):
    def setUp(self):
        self.events = right_history()

    def find(self, **fields):
        found = [event for event in self.events if fields.items() <= event.items()]
        self.assertTrue(found, f"no event has {fields}")
        return found

    def drop(self, **fields):
        found = set(map(id, self.find(**fields)))
        self.events = [event for event in self.events if id(event) not in found]

    def change(self, changes, **fields):
        for event in self.find(**fields):
            event |= changes

    def add_read(self, name, **fields):
        self.events.append(self.find(event="read", role="uncommitted", id=name)[0] | fields)

    def violations(self, check):
        return list(check(History([CLIENT], self.events)))

    def expect(self, check, text):
        self.assertIn(text, "\n".join(self.violations(check)))

    def test_the_right_history_passes(self):
        self.assertEqual(set(checks.CHECKS), {check for check in ALL_CHECKS if check.__module__ == "checks"})
        for check in ALL_CHECKS:
            self.assertEqual(self.violations(check), [], check.__name__)

    def test_each_check_has_a_corrupted_history(self):
        tests = pathlib.Path(__file__).read_text(encoding="utf-8")
        self.assertEqual([check for check in ALL_CHECKS if f"expect({check.__module__}.{check.__name__}," not in tests], [])

    def test_an_acknowledged_record_is_lost(self):
        self.drop(event="read", id="third")
        self.expect(checks.lost_records, "producer had events/0 offset 2, which is gone")

    def test_a_record_that_was_acknowledged_without_an_offset_is_lost(self):
        self.change({"offset": None}, event="sent", id="third")
        self.test_the_right_history_passes()
        self.drop(event="read", id="third")
        self.expect(checks.lost_records, "has written third")

    def test_a_record_without_an_offset_is_stored_twice(self):
        self.change({"offset": None}, event="sent", id="quiet-a")
        self.add_read("quiet-a", role="final-uncommitted", offset=99)
        self.expect(checks.misplaced_records, "quiet-a at events/0 offset 99; it is also at offset 7")

    def test_a_record_without_an_offset_is_stored_behind_the_one_that_confirmed_it(self):
        self.change({"offset": None}, event="sent", id="quiet-a")
        self.change({"offset": 99}, event="read", id="quiet-a")
        self.expect(checks.reordered_records, "quiet sent events/0 offset 99 before")

    def test_a_later_success_confirms_a_record_that_is_not_stored(self):
        self.change({"offset": None}, event="sent", id="quiet-a")
        self.drop(event="read", id="quiet-a")
        self.expect(checks.overtaken_records, "quiet-b, which confirms quiet-a")
        self.drop(event="sent", id="quiet-a")
        self.expect(checks.overtaken_records, "quiet-b, which confirms quiet-a")

    def test_a_failure_excuses_a_missing_record_only_before_the_later_success(self):
        self.drop(event="read", id="quiet-a")
        self.change({"event": "error", "text": "Timed out"}, event="sent", id="quiet-a")
        self.assertEqual(self.violations(checks.overtaken_records), [])
        self.events.sort(key=lambda event: event["event"] == "error")
        self.expect(checks.overtaken_records, "quiet-b, which confirms quiet-a")

    def test_a_success_confirms_nothing_of_another_producer_or_partition_or_of_a_transaction(self):
        for changes in ({"session": 1}, {"partition": 1}, {"transaction": "aborted"}):
            self.events = right_history()
            self.drop(event="read", id="quiet-a")
            self.change(changes, event="send", id="quiet-a")
            self.assertEqual(self.violations(checks.overtaken_records), [])

    def test_a_quiet_producer_writes_only_before_the_faults_end(self):
        self.events.sort(key=lambda event: (event["role"], event["event"]) != ("quiet", "send"))
        self.expect(progress.unbroken_silences, "java quiet has not written")

    def test_a_transaction_that_was_read_is_aborted_later(self):
        self.drop(role="final-committed", key="unknown")
        self.expect(checks.lost_records, "committed had events/0 offset 5")

    def test_a_record_is_stored_twice(self):
        self.add_read("first", offset=99)
        self.expect(checks.misplaced_records, "first at events/0 offset 99; it is also at offset 0")

    def test_an_offset_has_two_records(self):
        self.add_read("first", id="other")
        self.expect(checks.misplaced_records, "other at events/0 offset 0, where first is")

    def test_a_record_is_torn_or_made_up(self):
        for changes in ({"crc": 2}, {"crc": None}, {"key": "other"}, {"id": "other"}):
            self.events = right_history()
            self.change(changes, role="classic", id="large")
            self.expect(checks.torn_records, "classic read events/0 offset 1")

    def test_records_of_a_producer_change_places(self):
        self.change({"offset": 2}, event="read", id="first")
        self.change({"offset": 0}, event="read", id="third")
        self.expect(checks.reordered_records, "before a record with a lower offset")

    def test_an_aborted_record_is_read(self):
        for role in ("committed", "classic", "share"):
            self.add_read("aborted-events-0", role=role)
            self.expect(checks.aborted_reads, f"{role} read events/0 offset 4 of the aborted")

    def test_a_record_is_read_before_its_commit(self):
        commit, = self.find(event="commit", transaction="confirmed")
        self.events.insert(self.events.index(commit), self.find(role="committed", id="confirmed-events-0")[0])
        self.expect(checks.aborted_reads, "of the open transaction confirmed")

    def test_a_transaction_is_torn(self):
        self.drop(role="final-committed", id="unknown-events-1")
        self.expect(checks.torn_transactions, "unknown-events-1, which the committed transaction unknown lacks")

    def test_a_confirmed_transaction_is_missing(self):
        self.drop(role="final-committed", key="confirmed")
        self.expect(checks.torn_transactions, "transaction confirmed lacks")

    def test_a_reader_goes_back(self):
        self.add_read("third")
        self.expect(checks.repeated_records, "uncommitted got events/0 offset 2 after offset 9")

    def test_a_reader_gets_a_record_twice_in_a_row(self):
        self.add_read("end")
        self.expect(checks.repeated_records, "uncommitted got copies/0")

    def test_a_reader_skips(self):
        for role, name, offset in (("committed", "first", 0), ("uncommitted", "aborted-events-0", 4), ("rereader", "new", 1),
                                   ("consumer", "confirmed-events-0", 3)):
            self.events = right_history()
            self.drop(role=role, id=name)
            self.expect(checks.skipped_records, f"skipped 1 from offset {offset} on")

    def test_a_member_begins_after_what_its_group_has_committed(self):
        self.drop(role="classic", id="third")
        self.expect(checks.skipped_records, "classic got events/0 offset 3, and skipped 1")

    def test_a_committed_offset_goes_back(self):
        for role in MEMBERS:
            self.events.append(self.find(role=role, event="assigned", session=1)[0])
            self.add_read("third", role=role, session=1)
            self.expect(checks.offsets_that_go_back, f"{role} got events/0 offset 2, although its group had committed 10")

    def test_a_record_is_copied_twice_and_another_never(self):
        self.change({"source": [0, 0]}, event="send", id="copy-large")
        self.expect(checks.wrong_copies, "events/0 offset 0 has 2 copies\nevents/0 offset 1 has 0 copies")

    def test_an_aborted_record_is_copied(self):
        self.change({"source": [0, 4]}, event="send", id="copy-large")
        self.expect(checks.wrong_copies, "events/0 offset 4 has 1 copies")

    def test_compaction_keeps_an_old_value(self):
        self.drop(role="final-committed", id="new")
        self.add_read("old", role="final-committed")
        self.expect(checks.wrong_table, "kept has the value at offset 0 instead of 1")

    def test_compaction_loses_a_key(self):
        self.drop(role="final-committed", id="new")
        self.expect(checks.wrong_table, "kept has the value at offset None")

    def test_a_deleted_key_comes_back(self):
        self.add_read("doomed", role="final-committed")
        self.expect(checks.wrong_table, "deleted has the value at offset 2 instead of None")

    def test_a_tombstone_without_an_offset_may_have_deleted_its_key(self):
        self.change({"offset": None}, event="sent", id="tombstone")
        self.drop(event="read", id="tombstone")
        self.test_the_right_history_passes()

    def test_the_share_group_misses_a_record(self):
        self.drop(role="share", id="third")
        self.expect(checks.undelivered_records, "events/0 offset 2")

    def test_a_released_record_does_not_come_again(self):
        self.drop(role="share", id="first", deliveries=2)
        self.expect(checks.undelivered_records, "events/0 offset 0")

    def test_an_accepted_record_comes_again(self):
        for changes in ({"session": 1}, {"time": 2 * checks.MAX_PREFETCH_AGE_MS}):
            self.events = right_history()
            self.add_read("third", role="share", deliveries=2, **changes)
            self.expect(checks.redelivered_records, "events/0 offset 2, which was accepted")

    def test_a_client_reports_a_damaged_log(self):
        for text in ("OffsetOutOfRangeException", "Broker: Offset out of range", "Local: Partition log truncation detected",
                     "topic events partition 0 lost records", "OUT_OF_ORDER_SEQUENCE_NUMBER"):
            self.change({"text": text}, event="error")
            self.expect(checks.forbidden_errors, text)

    def test_a_role_does_nothing(self):
        for role in ROLES:
            self.drop(role=role)
            self.expect(progress.idle_roles, f"java {role} has no")

    def test_a_member_gets_nothing_on_the_healthy_cluster(self):
        healed, = self.find(event="healed")
        self.events.remove(healed)
        self.events.insert(self.events.index(self.find(role="copier", event="committed")[-1]) + 1, healed)
        self.assertEqual(self.violations(progress.idle_roles), [])
        self.expect(progress.stalled_roles, "java copier has no `committed`")

    def test_nothing_is_evicted(self):
        self.drop(event="evicted")
        self.expect(progress.nothing_evicted, "no segment")

    def test_evicted_records_are_read_only_before_their_eviction(self):
        self.drop(role="rereader", session=1, topic="events")
        self.expect(progress.bucket_not_read, "java has read nothing")

    def test_a_feature_is_not_used(self):
        for feature, fields in {"large batch": {"id": "large"}, "tombstone": {"id": "tombstone"}, "aborted a": {"event": "abort"},
                                "second consumer": {"role": "copier", "session": 1}}.items():
            self.events = right_history()
            self.drop(**fields)
            self.expect(progress.unused_features, feature)
        self.drop(event="read", key="aborted")
        self.expect(progress.unused_features, "read an aborted record")

    def test_a_writer_hangs(self):
        self.drop(role="transactor", event="stopped")
        self.expect(progress.running_writers, "transactor does not stop")

    def test_the_copier_does_not_finish(self):
        self.drop(event="read", id=f"copy-end-{EVENTS[2]}")
        self.expect(progress.unfinished_copies, "events/2")

    def test_a_reader_or_a_group_does_not_finish(self):
        for role in ("committed", "final-uncommitted", "classic", "share"):
            self.drop(role=role, id=f"end-{EVENTS[1]}")
            self.expect(progress.unfinished_readers, f"{role} does not come to the end of events/1")

    def test_nothing_is_compacted(self):
        for name in ("old", "doomed", "tombstone"):
            self.add_read(name, role="final-committed")
        self.expect(progress.nothing_compacted, "removed nothing")
