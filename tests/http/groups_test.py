"""Cursors, work queues and Kafka's consumer groups."""

from api_case import ApiCase, values
from kafka import KafkaAdminClient, KafkaConsumer, OffsetAndMetadata, TopicPartition
from kafka.protocol.consumer import JoinGroupRequest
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
        consumer = KafkaConsumer("t", bootstrap_servers=f"127.0.0.1:{api.node.kafka_port}", group_id="g",
                                 client_id="reader", auto_offset_reset="earliest", enable_auto_commit=False)
        self.addCleanup(consumer.close)
        until(lambda: consumer.poll(100, max_records=1), "the consumer reads")
        consumer.commit()
        group = until(lambda: (told := api(f"GET {GROUP}"))["assignments"] and told, "the member is stored")
        self.assertEqual([(member["client_id"], member["partitions"]) for member in group["assignments"]], [("reader", [0])])
        self.assertEqual((group["kind"], group["lag_records"]), ("kafka", 3))
        for topic in "unread", "u":
            api(f"PUT /topics/{topic}")
        api("POST /topics/u/groups/h/commit", offset=0)
        self.assertEqual([api(f"GET /groups/{name}")["topics"] for name in "gh"], [["t"], ["u"]])
        self.refused(api.send("GET /groups/missing"), 404, "no group")
        self.refused(api.send(f"POST {GROUP}/seek", to=0), 409, "member")
        self.refused(api.send("DELETE /groups/g"), 409, "member")
        consumer.close()
        until(lambda: api.send(f"POST {GROUP}/seek", to=0).status == 200, "the member has left")
        self.assertEqual(api(f"GET {GROUP}", kind="kafka")["lag_records"], 4)
        api(f"DELETE {GROUP}")
        admin = KafkaAdminClient(bootstrap_servers=f"127.0.0.1:{api.node.kafka_port}")
        self.addCleanup(admin.close)
        self.assertEqual([(each["group_id"], each["protocol_type"]) for each in admin.list_groups()], [("g", "consumer")])
        self.assertIn("deleted group g", self.cli(api.node, "group", "delete", "g"))
        other = KafkaConsumer(bootstrap_servers=f"127.0.0.1:{api.node.kafka_port}", group_id="k", enable_auto_commit=False)
        other.commit({TopicPartition("t", 0): OffsetAndMetadata(1)})
        other.close()
        api("DELETE /groups/k")
        self.assertEqual(admin.list_groups(), [])
        for name in "gh":
            self.refused(api.send(f"DELETE /groups/{name}"), 404, "no group of Kafka clients")

    def test_partitions_without_a_commit_count_as_lag_everywhere(self):
        api = self.api
        api("PATCH /topics/t", partitions=2)
        api.write("t", "xyz", partition=1)
        consumer = KafkaConsumer("t", bootstrap_servers=f"127.0.0.1:{api.node.kafka_port}", group_id="g", enable_auto_commit=False)
        self.addCleanup(consumer.close)
        until(lambda: consumer.poll(100) or consumer.assignment(), "the consumer has joined")

        def expect(lag, without_offset, state):
            wanted = {"lag_records": lag, "partitions_without_offset": without_offset, "state": state}
            until(lambda: wanted.items() <= (row := self.listed("kafka")).items() and row["lag_seconds"] > 0, f"{wanted} is listed")
            self.assertLessEqual(wanted.items(), api(f"GET {GROUP}").items())
            self.assertIn(f" {lag}*\n", self.cli(api.node, "group", "list"))
            series = self.curl(api.url.replace("/v1", "/metrics")).read()
            self.assertIn(f'walrus_group_lag_records{{topic="t",group="g",kind="kafka"}} {lag}\n', series)
            self.assertIn(f'walrus_group_partitions_without_offset{{topic="t",group="g",kind="kafka"}} {without_offset}\n', series)

        expect(7, 2, "Stable")
        consumer.commit({TopicPartition("t", 0): OffsetAndMetadata(4)})
        expect(3, 1, "Stable")
        self.refused(api.send(f"POST {GROUP}/seek", to="latest", dry_run="true"), 409, "stop its consumers")
        consumer.close()
        expect(3, 1, "Empty")
        self.assertEqual(api(f"POST {GROUP}/seek", to="latest")["skipped"], 3)
        self.assertEqual([api(f"GET {GROUP}")[field] for field in ("kind", "lag_records", "partitions_without_offset")], ["kafka", 0, 0])

    def test_a_group_whose_members_read_no_topic_is_listed(self):
        kafka = self.kafka(self.api.node)
        join = JoinGroupRequest[2]("workers", 60_000, 60_000, "", "connect", [("default", b"")])
        until(lambda: kafka.call(join).error_code == 0, "a join")
        (row,) = until(lambda: self.api("GET /groups")["groups"], "the group is listed")
        self.assertEqual((row["name"], row["topic"], row["members"]), ("workers", "", 1))

    def test_a_seek_says_that_it_creates_a_group(self):
        for dry_run in ("true", "false"):
            self.assertTrue(self.api(f"POST {GROUP}/seek", to=1, dry_run=dry_run)["creates"])
        self.assertNotIn("creates", self.api(f"POST {GROUP}/seek", to=2))
        said = [self.try_cli(self.api.node, "group", "seek", "t", "biling", "0").stderr for _ in range(2)]
        self.assertEqual(said, ["no group biling read t, so it was created\n", ""])

    def test_a_group_spans_partitions_but_consumes_one_at_a_time(self):
        api = self.api
        api("PATCH /topics/t", partitions=2)
        api.write("t", "xy", partition=1)
        self.refused(api.send(f"POST {GROUP}/read"), 400, "partition=")
        self.refused(api.send(f"POST {GROUP}/seek", to="0:3", partition=1), 400, "no offset")
        self.refused(api.send(f"POST {GROUP}/seek", to="0:3,2:0"), 400, "partition 2")
        self.assertEqual([one["partition"] for one in api(f"POST {GROUP}/seek", to="0:3")["partitions"]], [0])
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
