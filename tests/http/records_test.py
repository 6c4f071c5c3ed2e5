"""Writing, reading, waiting and following."""

import http.server
import json
import ssl
import threading

from api_case import NDJSON, ApiCase, basic, values
from kafka_port import batch
from nodes import until

RECORDS = "/topics/t/records"
MIB = 1 << 20


class Records(ApiCase):
    def setUp(self):
        super().setUp()
        self.api = self.serve()
        self.api("PUT /topics/t")

    def read(self, start="earliest", **query):
        return self.api(f"GET {RECORDS}", **{"from": start}, **query)

    def take(self, events, count):
        """The values of the next events, and the id of the last."""
        found = []
        while len(found) < count:
            event = next(events)
            found += values(event["data"])
        return found, event["id"]

    def test_timestamps_are_kept_on_request_within_the_topics_bounds(self):
        old = {"value": "x", "timestamp_ms": 1_000}
        self.api.write("t", [old], keep_times="true")
        self.api.write("t", [old])
        self.assertEqual([record["timestamp_ms"] == 1_000 for record in self.read()["records"]], [True, False])
        self.api("PATCH /topics/t", {"configs": {"message.timestamp.before.max.ms": 60_000}})
        for time, cause in ((1_000, "before.max.ms"), (10**15, "after.max.ms"), (2**63, "whole number"), ("1", "whole number")):
            answer = self.api.with_headers(NDJSON).send(f"POST {RECORDS}", json.dumps({**old, "timestamp_ms": time}), keep_times="true")
            self.refused(answer, 400, cause)
        self.refused(self.api.send(f"POST {RECORDS}", "x", keep_times="true"), 400, "ndjson")
        self.api("PATCH /topics/t", {"configs": {"message.timestamp.type": "LogAppendTime"}})
        self.api.write("t", [old], keep_times="true")
        self.assertGreater(self.read(2)["records"][0]["timestamp_ms"], 1_000)

    def test_curl_writes_and_reads(self):
        written = json.load(self.curl("-d", "hello", f"{self.api.url}{RECORDS}?key=k&header=a=1&header=a=2"))
        self.assertEqual(written, {"written": 1, "partitions": [{"partition": 0, "offset": 0, "records": 1}]})
        (record,) = self.read()["records"]
        self.assertEqual((record["key"], record["value"], [each["value"] for each in record["headers"]]), ("k", "hello", ["1", "2"]))
        self.assertEqual(self.curl(f"{self.api.url}{RECORDS}/0").read(), "hello")
        self.assertEqual(self.cli(self.api.node, "get", "t").strip(), "hello")

    def test_binary_empty_and_null_stay_apart_and_can_be_written_back(self):
        self.api(f"POST {RECORDS}", b"\xff\0")
        self.api.write("t", ["", {"value": None, "key_base64": "/w==", "headers": {"h": None}}])
        self.assertEqual([self.api(f"GET {RECORDS}/{offset}") for offset in range(3)], [b"\xff\0", b"", None])
        self.api.write("t", self.read()["records"])
        records = [{**record, "offset": 0, "timestamp_ms": 0} for record in self.read()["records"]]
        self.assertEqual(records[:3], records[3:])

    def test_positions_pages_and_filters(self):
        self.api.write("t", ({"key": f"k{n % 3}", "value": f"v{n}", "headers": {"odd": str(n % 2)}} for n in range(10)))
        page = self.read(2, max=3)
        self.assertEqual((values(page), page["next"], page["end"], page["more"]), (["v2", "v3", "v4"], 5, 10, True))
        self.assertEqual(values(self.read(page["cursor"], until=7)), ["v5", "v6"])
        self.assertEqual(values(self.read(-2)), ["v8", "v9"])
        self.assertEqual(values(self.read(-2, until=5)), ["v3", "v4"])
        self.assertEqual([len(self.read(start)["records"]) for start in ("2001-01-01", "2201-01-01", "latest")], [10, 0, 0])
        self.assertEqual(values(self.read(key="k0", header="odd=1")), ["v3", "v9"])
        page = self.read(contains="v7")
        self.assertEqual((values(page), page["scanned"]), (["v7"], 10))
        self.refused(self.api.send(f"GET {RECORDS}?from=11"), 416)
        self.refused(self.api.with_headers({"Accept": "text/event-stream"}).send(f"GET {RECORDS}?from=11"), 416)
        self.refused(self.api.send(f"GET {RECORDS}/10"), 404)

    def test_it_reads_what_kafka_clients_have_compressed(self):
        self.assertEqual(self.kafka(self.api.node).produce("t", batch([b"a" * 500, b"b" * 500], codec=1)), (0, 0))
        self.assertEqual(values(self.read(1, preview=2)), ["bb"])
        self.assertEqual(values(self.api("POST /topics/t/groups/g/read")), ["a" * 500, "b" * 500])

    def test_keys_choose_partitions_and_a_cursor_reads_each_record_once(self):
        self.api("PATCH /topics/t", partitions=4)
        for turn in range(2):
            written = self.api.write("t", ({"key": str(n), "value": f"{n}.{turn}"} for n in range(30)))
        self.assertEqual((written["written"], len(written["partitions"])), (30, 4))
        page, found = {"cursor": "earliest", "more": True}, []
        while page["more"]:
            page = self.read(page["cursor"], max=7)
            found += page["records"]
        self.assertCountEqual([record["value"] for record in found], [f"{n}.{turn}" for n in range(30) for turn in range(2)])
        self.assertEqual(len({(record["key"], record["partition"]) for record in found}), 30)
        self.assertEqual(self.read(-5)["records"], found[-5:])
        self.refused(self.api.send(f"GET {RECORDS}?from=3"), 400, "choose a partition")
        self.refused(self.api.send(f"POST {RECORDS}", "x", expect=0), 400, "partition=")

    def test_a_fence_rejects_lower_tokens(self):
        self.assertEqual(self.api("POST /topics/t/fence", token=5), {"partition": 0, "end": 0})
        self.refused(self.api.send(f"POST {RECORDS}", "x", token=4), 409, "at least 5")
        self.api(f"POST {RECORDS}", "x", token=5)

    def test_conditional_and_idempotent_writes(self):
        self.api(f"POST {RECORDS}", "a", expect=0)
        self.assertEqual(self.refused(self.api.send(f"POST {RECORDS}", "b", expect=0), 412)["end"], 1)
        producer = self.api("POST /producers/p")["producer"]
        for _ in range(2):
            self.assertEqual(self.api(f"POST {RECORDS}", "c", producer=f"{producer}:0")["partitions"][0]["offset"], 1)
        self.refused(self.api.send(f"POST {RECORDS}", "d", producer=f"{producer}:7"), 409, "sequence")
        self.assertEqual(values(self.read()), ["a", "c"])

    def test_a_read_waits_for_a_record_that_it_wants(self):
        self.assertEqual(self.read(wait=1)["records"], [])
        finish = self.api.begin(f"GET {RECORDS}", wait=100_000, contains="yes")
        until(lambda: any(row["reads"] for row in self.api("GET /connections")["connections"]), "the read has arrived")
        self.api.write("t", ["no"])
        self.api.write("t", ["yes"])
        self.assertEqual(values(finish().body), ["yes"])

    def test_a_tail_follows_all_partitions_and_resumes_at_its_last_id(self):
        self.api("PATCH /topics/t", partitions=2)
        self.api.write("t", ["old"])
        events = self.tail(self.api, RECORDS)
        self.api.write("t", ({"partition": n, "value": f"line\n\n{n}"} for n in range(2)))
        found, last = self.take(events, 2)
        self.assertCountEqual(found, ["line\n\n0", "line\n\n1"])
        self.api.write("t", ["missed"])
        resumed = self.tail(self.api, RECORDS + "?from=earliest", {"Last-Event-ID": last})
        self.assertEqual(self.take(resumed, 1)[0], ["missed"])
        self.api("DELETE /topics/t")
        self.assertEqual([(event["event"], event["data"]["status"]) for event in resumed], [("problem", 404)])

    def test_a_stop_ends_tails_and_waiting_reads(self):
        finish = self.api.begin(f"GET {RECORDS}", wait=300_000)
        until(lambda: any(row["reads"] for row in self.api("GET /connections")["connections"]), "the read has arrived")
        events = self.tail(self.api, RECORDS)
        self.api.node.process.terminate()
        self.assertIn(finish().status, (200, 503))
        self.assertNotIn("records", [event["event"] for event in events])
        self.assertEqual(self.api.node.process.wait(), 0)

    def test_the_largest_record_fits_and_a_larger_one_does_not(self):
        path = self.folder / "value"
        for size, expected in ((16 * MIB, {"written": 1}), (16 * MIB + 1, {"status": 413}), (25 * MIB, {"status": 413})):
            path.write_bytes(b"x" * size)
            answer = json.load(self.curl("--data-binary", f"@{path}", self.api.url + RECORDS))
            self.assertEqual(answer, {**answer, **expected})
        (record,) = self.read(preview=3)["records"]
        self.assertEqual((record["value"], record["value_bytes"], record["truncated"]), ("xxx", 16 * MIB, True))
        self.assertEqual(len(self.api(f"GET {RECORDS}/0")), 16 * MIB)

    def test_json_lines_have_several_media_types_and_line_ends(self):
        for name in "jsonl", "x-jsonlines", "NDJSON; charset=utf-8":
            api = self.api.with_headers({"Content-Type": f"application/{name}"})
            self.assertEqual(api(f"POST {RECORDS}", '{"value": "a"}\r\n{"value": "b"}')["written"], 2)
        with_cr = '{"value": "a"}\r{"value": "b"}\r'
        self.assertEqual(api(f"POST {RECORDS}", with_cr)["written"], 2)
        for words in ("produce", "t"), ("import", "--topic", "t"):
            self.assertIn("end with CR alone", self.try_cli(self.api.node, *words, stdin=with_cr).stderr)
        for text, cause in ('[{"value": "a"}]', "array"), ("# a", "comments"), ('{"value": "a"},', "trailing comma"):
            self.assertIn(cause, self.try_cli(self.api.node, "import", "--topic", "t", stdin=text).stderr)
        self.assertEqual(len(self.read()["records"]), 8)

    def test_bad_input_names_its_cause_and_writes_nothing(self):
        for line, cause in (("{", "line 2: the JSON"), ('{"value": 1}', "value is a string"), ('{"vaule": ""}', "vaule"),
                            ("{}", "no value"), ('{"value_base64": "!"}', "base64"), ('{"value": "", "partition": 1}', "no partition 1")):
            self.refused(self.api.with_headers(NDJSON).send(f"POST {RECORDS}", '{"value": "good"}\n' + line), 400, cause)
        for query in ("partition=1", "header=a", "expect=x", "producer=1", "keys=1"):
            self.refused(self.api.send(f"POST {RECORDS}?{query}", "x"), 400, query.partition("=")[0])
        for query in ("from=soon", "until=x", "max=10001", "wait=-1", "bytes=0", "preview=x", "limit=1"):
            self.refused(self.api.send(f"GET {RECORDS}?{query}"), 400, query.partition("=")[0])
        self.refused(self.api.with_headers({"Content-Encoding": "gzip"}).send(f"POST {RECORDS}", "x"), 415)
        self.refused(self.api.send(f"GET {RECORDS}?from=7:0"), 400, "partition 7")
        self.api("PATCH /topics/t", {"configs": {"cleanup.policy": "compact"}})
        self.refused(self.api.send(f"POST {RECORDS}", "x"), 400, "needs a key")
        self.assertEqual(self.read()["end"], 0)


class Registry(http.server.BaseHTTPRequestHandler):
    COMMON = {"name": "common.proto", "subject": "a/b", "version": 1}
    PAGES = {"/api/schemas/ids/1": {"schemaType": "PROTOBUF", "schema": "outer", "references": [COMMON]},
             "/api/subjects/a%2Fb/versions/1": {"schema": "inner", "references": [COMMON]},
             "/api/schemas/ids/2": {"schema": '"long"'},
             "/api/schemas/ids/3": ["no schema"]}

    def do_GET(self):
        known = self.headers["Authorization"] == basic("walrus", "a secret")["Authorization"]
        body = json.dumps(self.PAGES.get(self.path, {"error_code": 40403})).encode()
        self.send_response(401 if not known else 200 if self.path in self.PAGES else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Schemas(ApiCase):
    def test_a_schema_comes_from_the_registry_with_its_references(self):
        trusted = self.certificate("registry")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(trusted, self.folder / "registry.key")
        registry = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Registry))
        registry.socket = tls.wrap_socket(registry.socket, server_side=True)
        threading.Thread(target=registry.serve_forever, args=[0.02]).start()
        self.addCleanup(registry.shutdown)
        login = self.folder / "registry.user"
        login.write_text("walrus:a secret\r\n")
        api = self.serve("--schema-registry-url", f"https://127.0.0.1:{registry.server_port}/api/", "--schema-registry-ca", trusted,
                         "--schema-registry-user-file", login)
        api("PUT /topics/t")
        self.assertEqual(api("GET /topics/t/schemas/1"),
                         {"id": 1, "type": "PROTOBUF", "schema": "outer", "references": [{"name": "common.proto", "schema": "inner"}]})
        self.assertEqual(api("GET /topics/t/schemas/2")["type"], "AVRO")
        self.refused(api.send("GET /topics/t/schemas/3"), 503, "no schema")
        self.refused(api.send("GET /topics/t/schemas/4"), 404, "schemas/ids/4")
        self.refused(api.send("GET /topics/missing/schemas/1"), 404)
        self.assertNotIn("a secret", json.dumps(api("GET /nodes/1/diagnostics")))
        login.write_text("walrus:wrong")
        self.refused(api.send("GET /topics/t/schemas/1"), 503, "--schema-registry-user-file")
