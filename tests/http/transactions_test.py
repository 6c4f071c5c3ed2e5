"""What operators see of transactions, over HTTP and with walrus-cli."""

import json

from confluent_kafka import KafkaException

from api_case import ApiCase, basic, values
from nodes import until
from transactional import Transactional


class Transactions(ApiCase):
    def setUp(self):
        super().setUp()
        self.api = self.serve()
        self.api("PUT /topics/t", segment_entries=10)
        self.writer = Transactional(self.api.node, "pay ments")

    def command(self, *words):
        return self.cli(self.api.node, *words)

    def await_markers(self):
        until(lambda: self.api("GET /transactions")["total"] == 0, "all markers are written")

    def test_an_open_transaction_is_shown_and_aborted(self):
        api = self.api
        api.write("t", ["before"])
        producer = self.writer.begin("open")
        api.write("t", ["after"])
        (row,) = api("GET /transactions", topic="t")["transactions"]
        self.assertEqual((row["transactional_id"], row["state"]), ("pay ments", "open"))
        self.assertEqual(row["partitions"], [{"topic": "t", "partition": 0}])
        self.assertEqual(api("GET /transactions", topic="u")["total"], 0)
        self.assertRegex(self.command("transaction", "list"), r"pay ments +open +[\d.]+ s +900.0 s +t")
        self.assertRegex(self.command("topic", "describe", "t"), r"HELD BACK BY\nt +1 +pay ments")
        self.assertIn("walrus_transactions_open 1\n", self.curl(api.url.replace("v1", "metrics")).read())
        self.refused(api.send("DELETE /transactions/pay%20ments", serial=row["serial"] + 1), 404, "another")
        api("DELETE /transactions/pay%20ments", serial=row["serial"])
        self.refused(api.send("DELETE /transactions/pay%20ments"), 404, "no open transaction")
        self.assertRaises(KafkaException, producer.commit_transaction, 60)
        Transactional(api.node, "pay ments").begin("again")
        self.command("transaction", "abort", "pay ments")
        self.await_log(api.node, '"change":"ABORT pay ments","outcome":"OK"')
        self.await_markers()
        self.assertEqual(values(api("GET /topics/t/records")), ["before", "after"])

    def test_acls_name_transactional_ids(self):
        self.writer.begin("open")
        self.api("PUT /users/ann", {"password": "her password"})
        ann = self.api.with_headers(basic("ann", "her password"))
        self.assertEqual(ann("GET /transactions")["total"], 0)
        self.command("acl", "add", "ann", "describe", "transactional-ids", "pay")
        (row,) = until(lambda: ann("GET /transactions")["transactions"], "the ACL holds")
        self.assertEqual((row["partition_count"], row["partitions"]), (1, []))
        self.refused(ann.send("DELETE /transactions/pay%20ments"), 403)
        self.api("DELETE /acls", user="ann", operation="describe", resource="transactional-id", name="pay", prefixed="true")
        self.assertEqual(ann("GET /transactions")["total"], 0)

    def test_markers_and_aborted_records_are_neither_read_nor_lag(self):
        api = self.api
        for value in "abc":  # at the offsets 0, 2 and 4
            self.writer.begin(value).commit_transaction(60)
        for _ in range(3):
            self.writer.begin(*"x" * 8).abort_transaction(60)
        self.await_markers()
        for count, last in (1, "c"), (2, "bc"), (9, "abc"):
            self.assertEqual(values(api(f"GET /topics/t/records?from=-{count}")), list(last))
            self.assertEqual(self.command("tail", "t", "-n", str(count)).split(), list(last))

        def age():
            return max((group["lag_seconds"] for group in api("GET /groups")["groups"]), default=None)

        api("POST /topics/t/groups/g/commit", offset=3)
        until(age, "the record behind a marker has an age")
        api("POST /topics/t/groups/g/commit", offset=5)
        until(lambda: age() == 0, "nothing is left to read")
        api.write("t", ["d"])
        until(age, "a new record has an age")
        self.assertEqual(self.command("tail", "t", "--from", "5"), "d\n")
        self.assertEqual(self.command("consume", "t", "--group", "g"), "d\n")

        until(lambda: age() == 0, "the group has read all")
        self.writer.begin("open")
        until(age, "a group that waits for a transaction is behind")
        api.node.process.terminate()
        api.node.process.wait()
        exported = map(json.loads, self.command("export", self.folder).splitlines())
        self.assertEqual([line["value"] + line.get("transaction", "") for line in exported], [*"abcd", "openunknown"])
