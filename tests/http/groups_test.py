"""Cursors, work queues and Kafka's consumer groups."""

from api_case import ApiCase, values
from kafka import KafkaConsumer
from nodes import until

GROUP = "/topics/t/groups/g"


class Groups(ApiCase):
    def setUp(self):
        super().setUp()
        self.api = self.serve()
        self.api("PUT /topics/t")
        self.api.write("t", "abcd")

    def listed(self, kind):
        return until(lambda: [row for row in self.api("GET /groups", topic="t")["groups"] if row["kind"] == kind], f"a {kind} is listed")[0]

    def test_a_cursor_reads_commits_seeks_and_is_deleted(self):
        api = self.api
        self.assertEqual(values(api(f"POST {GROUP}/read", max=1)), ["a"])
        for _ in range(2):
            self.assertEqual(values(api(f"POST {GROUP}/read", {"max": 2, "commit": "none"})), ["b", "c"])
        self.assertEqual(api(f"POST {GROUP}/commit", offset=3), {"offset": 3})
        self.assertEqual(api(f"POST {GROUP}/seek", to="earliest", dry_run="true")["again"], 3)
        self.assertEqual(api(f"GET {GROUP}")["lag_records"], 1)
        self.assertEqual(self.listed("cursor")["name"], "g")
        self.assertEqual(api(f"POST {GROUP}/seek", to="latest")["skipped"], 1)
        finish = api.begin(f"POST {GROUP}/read", wait=100_000)
        api.write("t", "e")
        self.assertEqual(values(finish().body), ["e"])
        api(f"DELETE {GROUP}")
        for method in ("GET", "DELETE"):
            self.refused(api.send(f"{method} {GROUP}"), 404, "group")

    def test_a_record_fails_dies_and_is_sent_back(self):
        api = self.api
        self.refused(api.send(f"PUT {GROUP}", {"dead": "t"}), 400, "own topic")
        api(f"PUT {GROUP}", {"tries": 2, "visible": 600_000, "dead": "t.dead"})
        self.assertEqual(values(api(f"POST {GROUP}/lease", max=4)), list("abcd"))
        api(f"POST {GROUP}/ack", {"offsets": [0, "2-3"]})
        api(f"POST {GROUP}/extend", {"offset": 1, "try": 1, "visible": 700_000})
        api(f"POST {GROUP}/nack", {"offset": 1, "try": 1})
        group = until(lambda: (told := api(f"GET {GROUP}"))["failures"] and told, "the failure is stored")
        self.assertEqual((group["kind"], group["settings"]["dead"], group["failures"][0]["offset"]), ("queue", "t.dead", 1))
        (record,) = api(f"POST {GROUP}/lease", wait=100_000)["records"]
        self.assertEqual((record["value"], record["attempt"]), ("b", 2))
        self.refused(api.send(f"POST {GROUP}/nack", {"offset": 1, "try": 1}), 409)
        api(f"POST {GROUP}/nack", {"offset": 1, "try": 2})
        until(lambda: api.send("GET /topics/t.dead/records/0").body == b"b", "the record is dead")
        self.refused(api.send(f"POST {GROUP}/redrive", offsets="0-1"), 416)
        self.assertEqual(api(f"POST {GROUP}/redrive", offsets="0,0")["written"], 1)
        (record,) = api(f"POST {GROUP}/lease", wait=100_000, max=5)["records"]
        self.assertEqual((record["offset"], record["value"], record["attempt"]), (4, "b", 1))
        self.refused(api.send(f"POST {GROUP}/read"), 400, "queue")
        self.listed("queue")

    def test_a_kafka_group_shows_its_members_and_moves_only_without_them(self):
        api = self.api
        consumer = KafkaConsumer("t", bootstrap_servers=f"127.0.0.1:{api.node.kafka_port}", api_version=(2, 5), group_id="g",
                                 client_id="reader", auto_offset_reset="earliest", enable_auto_commit=False)
        self.addCleanup(consumer.close)
        until(lambda: consumer.poll(100, max_records=1), "the consumer reads")
        consumer.commit()
        group = until(lambda: (told := api(f"GET {GROUP}"))["assignments"] and told, "the member is stored")
        self.assertEqual([(member["client_id"], member["partitions"]) for member in group["assignments"]], [("reader", [0])])
        self.assertEqual((group["kind"], group["lag_records"]), ("kafka", 3))
        self.refused(api.send(f"POST {GROUP}/seek", to=0), 409, "member")
        consumer.close()
        until(lambda: api.send(f"POST {GROUP}/seek", to=0).status == 200, "the member has left")
        self.assertEqual(api(f"GET {GROUP}", kind="kafka")["lag_records"], 4)

    def test_a_group_spans_partitions_but_consumes_one_at_a_time(self):
        api = self.api
        api("PATCH /topics/t", partitions=2)
        api.write("t", "xy", partition=1)
        self.refused(api.send(f"POST {GROUP}/read"), 400, "partition=")
        self.refused(api.send(f"POST {GROUP}/seek", to="0:3"), 400, "partition 1")
        api(f"POST {GROUP}/seek", to="0:3,1:1")
        self.assertEqual(api(f"GET {GROUP}")["lag_records"], 2)
        self.assertEqual(values(api(f"POST {GROUP}/read", partition=1)), ["y"])

    def test_bad_input_names_its_cause(self):
        for request, status, cause in (
                ("/commit", 400, "offset"), ("/commit?offset=x", 400, "offset"), ("/commit?offset=5", 416, ""),
                ("/seek?to=5", 416, "ends at 4"), ("/read?commit=maybe", 400, "commit"), ("/lease?max=0", 400, "max"),
                ("/ack?offsets=3-1", 400, "3-1"), ("/ack?offsets=1", 409, "queue"), ("/redrive?offsets=0", 404, "dead")):
            with self.subTest(request):
                self.refused(self.api.send(f"POST {GROUP}{request}"), status, cause)
        self.refused(self.api.send(f"PUT {GROUP}", tries=1001), 400, "tries")
        self.refused(self.api.send("POST /topics/t/groups/%ff/read"), 400, "UTF-8")
