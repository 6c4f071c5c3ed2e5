"""Topics, their partitions and their segments."""

import urllib.parse

from api_case import ApiCase, values
from nodes import Client, until


class Topics(ApiCase):
    def test_a_topic_is_created_changed_and_deleted(self):
        api = self.serve()
        self.assertEqual(api.send("PUT /topics/t", {"partitions": 2, "retention_ms": 3_600_000}).status, 201)
        self.assertEqual(api.send("PUT /topics/t", "partitions=2").status, 200)
        self.refused(api.send("PUT /topics/t", partitions=3), 409, "with other options")
        self.assertEqual(api("PATCH /topics/t", partitions=3)["partitions"], 3)
        self.assertEqual(api("GET /topics/t")["options"]["retention_ms"], 3_600_000)
        self.assertEqual(api("PATCH /topics/t", {"configs": {"retention.ms": "7200000"}})["options"]["retention_ms"], 7_200_000)
        self.assertIn("7200000", self.cli(api.node, "topic", "describe", "t", "--json"))
        self.assertIsNone(api("PATCH /topics/t", {"configs": {"retention.ms": None}})["options"]["retention_ms"])
        self.assertEqual([row["partition"] for row in api("GET /topics/t/partitions", skip=1)["partitions"]], [1, 2])
        api("DELETE /topics/t")
        for request in ("GET /topics/t", "DELETE /topics/t", "PATCH /topics/t?partitions=4", "POST /topics/t/records"):
            self.assertEqual(self.refused(api.send(request), 404)["code"], "topic_not_found")

    def test_a_cluster_wide_default_applies_to_a_topic_until_it_is_removed(self):
        api = self.serve()
        api("PUT /topics/t")
        unset = api("GET /defaults")
        changed = api("PATCH /defaults", {"configs": {"retention.ms": "7200000"}})
        self.assertNotEqual(changed, unset)
        self.assertEqual(api("GET /defaults"), changed)
        self.assertEqual(api("GET /topics/t")["options"]["retention_ms"], 7_200_000)
        self.assertEqual(api("PATCH /defaults", {"configs": {"retention.ms": None}}), unset)
        self.assertIsNone(api("GET /topics/t")["options"]["retention_ms"])

    def test_the_list_is_filtered_sorted_and_paged(self):
        api = self.serve()
        for partitions, name in enumerate(("a-log", "b-LOG", "c"), 1):
            api(f"PUT /topics/{name}", partitions=partitions)

        def names(**query):
            return [row["name"] for row in api("GET /topics", **query)["topics"]]
        self.assertEqual(names(q="log"), ["a-log", "b-LOG"])
        self.assertEqual(names(sort="partitions", skip=1, max=1), ["b-LOG"])
        api.write("c", ["x"])
        until(lambda: names(sort="records")[0] == "c", "the record is counted")

    def test_any_legal_name_can_be_written_in_a_path(self):
        api = self.serve()
        for name in ("..", "~", "a/b?c#d%", "<b>é\"", "x" * 249):
            segment = "~" + urllib.parse.quote(name, safe="")
            self.assertEqual(api(f"PUT /topics/{segment}")["name"], name)
            api.write(segment, [name])
            self.assertEqual(values(api(f"GET /topics/{segment}/records")), [name])

    def test_segments_timeline_and_trim(self):
        api = self.serve()
        api("PUT /topics/t", segment_entries=2)
        self.assertEqual(api("GET /topics/t/timeline")["records"], [])
        for number in range(5):
            api.write("t", [str(number)])
        api("POST /topics/t/groups/g/commit", offset=1)
        listed = api("GET /topics/t/segments")
        self.assertEqual((listed["end"], listed["segments"][0]["state"]), (5, "sealed"))
        self.assertEqual(listed["groups"], [{"name": "g", "kind": "cursor", "offset": 1}])
        self.assertTrue(api("GET /topics/t/segments", max=1)["more"])
        self.assertEqual(api("GET /topics/t/segments", before=1)["segments"], listed["segments"][:1])
        self.assertEqual(sum(api("GET /topics/t/timeline")["records"]), 5)
        self.refused(api.send("POST /topics/t/trim", before=6), 416, "ends at 5")
        self.assertEqual(api("POST /topics/t/trim", before=3)["start"], 3)
        self.assertEqual(values(api("GET /topics/t/records")), ["3", "4"])
        self.refused(api.send("GET /topics/t/records?from=0"), 416)

    def test_the_command_line_says_that_it_trims_one_partition(self):
        api = self.serve()
        api("PUT /topics/t", partitions=2)
        self.assertIn("only in one partition", self.try_cli(api.node, "topic", "trim", "t", "latest").stderr)
        self.assertNotIn("of one partition", self.try_cli(api.node, "topic", "trim", "t#1", "latest").stderr)

    def test_a_deleted_topic_is_restored(self):
        (self.folder / "bucket").mkdir()
        api = self.serve("--bucket", self.folder / "bucket")
        api("PUT /topics/t")
        Client([api.node]).ask("CHECKPOINT")  # the backup has begun
        api.write("t", "ab")
        api("DELETE /topics/t")
        Client([api.node]).ask("CHECKPOINT")
        restored = api("POST /topics/t/restore")
        self.assertEqual((restored["partial"], restored["beyond_retention"]), (False, False))
        self.assertEqual([restored[name] for name in ("prepended", "records", "offsets", "warnings")], [None, 2, None, []])
        api("POST /topics/t/restore", {"at": restored["checkpoint"], "as": "copy", "configs": {"retention.ms": "86400000"}})
        self.assertEqual(api("GET /topics/copy")["options"]["retention_ms"], 86400000)
        self.refused(api.send("POST /topics/t/restore", {"at": "2099-01-01T00:00:00.000Z", "as": "x"}), 404, "no checkpoint is named")
        self.assertEqual([values(api(f"GET /topics/{topic}/records")) for topic in ("t", "copy")], [["a", "b"]] * 2)
        self.refused(api.send("POST /topics/t/restore", at="soon"), 400, "write a time")
        self.refused(api.send("POST /topics/t/restore", {"as": "a b"}), 400, "topic name")

    def test_bad_input_names_its_cause(self):
        api = self.serve()
        api("PUT /topics/t", partitions=2)
        for request, body, cause in (
                ("PUT /topics/a%20b", None, "topic name"), ("PUT /topics/%ff", None, "UTF-8"),
                ("PUT /topics/u?partitions=0", None, "partitions"), ("PUT /topics/u", {"replicas": 1.5}, "replicas"),
                ("PUT /topics/u", {"partitons": 2}, "partitons"), ("PUT /topics/u", {"fsync": "often"}, "fsync"),
                ("PUT /topics/u", {"partitions": None}, "partitions"), ("PUT /topics/u", '{"partitions":', "JSON"),
                ("PUT /topics/u", "[" * 10_000, "nested"), ("PUT /topics/u?partitions=1", {"partitions": 1}, "twice"),
                ("PUT /topics/u", {"configs": {"retention.mss": "1"}}, "retention.mss"), ("PUT /topics/u", {"configs": 1}, "configs"),
                ("PATCH /topics/t", None, "changes configs, or some of"),
                ("GET /topics?sort=size", None, "sort"), ("GET /topics?max=0", None, "max"),
                ("GET /topics/t/segments", None, "partition="), ("POST /topics/t/trim?partition=0", None, "before")):
            with self.subTest(request=request, cause=cause):
                self.refused(api.send(request, body), 400, cause)
        self.assertEqual(api("GET /topics")["total"], 1)
        self.refused(api.send("POST /topics/t/restore"), 409, "--bucket")
