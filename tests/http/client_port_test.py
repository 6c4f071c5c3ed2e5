"""The HTTP API through the verb API, and what else a client of the text protocol finds."""

import json
import re
import socket
import struct

from api_case import OPERATIONS, Api, ApiCase, basic
from node_case import ROOT_PASSWORD
from nodes import until

NOT_RELAYED = re.compile(r"/(records(/{offset})?|read|commit|lease|ack|nack|extend|openapi.json|login|login/oidc)$")


class TextCase(ApiCase):
    def connect(self, port, *login):
        """A function from a request to its reply."""
        stream = self.enterContext(self.enterContext(socket.create_connection(("127.0.0.1", port), 60)).makefile("rwb"))

        def ask(text):
            request = text.encode("latin-1")
            stream.write(struct.pack("<I", len(request)) + request)
            stream.flush()
            return stream.read(*struct.unpack("<I", stream.read(4))).decode("latin-1")
        if login:
            self.assertEqual(ask("AUTH PLAIN {} {}".format(*login)), "OK")
        return ask


class Secured(TextCase):
    def setUp(self):
        super().setUp()
        self.server = self.start_secured("--audit-file", self.folder / "audit", "--allow-plain-without-tls")
        self.http = Api(self.server, basic("root", ROOT_PASSWORD))
        self.http("PUT /topics/1")
        self.http("PUT /users/ann", {"password": "secret"})
        self.root = self.connect(self.server.port, "root", ROOT_PASSWORD)
        self.ann = self.connect(self.server.port, "ann", "secret")

    def audited(self, last):
        text = until(lambda: last in (written := (self.folder / "audit").read_text()) and written, "it is logged")
        return [json.loads(line[line.index("{"):]) for line in text.splitlines()]

    def test_each_route_is_refused_as_on_the_admin_port(self):
        nobody = self.connect(self.server.port)
        ann_by_http = Api(self.server, basic("ann", "secret"))
        for method, path in OPERATIONS:
            query = "?partitions=2" if (method, path) == ("PATCH", "/v1/topics/{topic}") else ""
            request = f"{method} " + re.sub(r"{\w+}", "1", path) + query
            with self.subTest(request=request):
                self.assertRegex(nobody(f"API {request}"), "^ERR not allowed")
                if NOT_RELAYED.search(path) and request != "GET /v1/login":
                    self.assertRegex(self.root(f"API {request}"), "^ERR .*no such administrative route")
                    continue
                reply, answer = self.ann(f"API {request}"), ann_by_http.send(request.replace("/v1", ""))
                if answer.status == 200:
                    self.assertEqual(json.loads(reply.removeprefix("OK ")).keys(), answer.body.keys())
                    self.assertNotIn('"name":"1"', reply)
                else:
                    self.assertIn(answer.status, (403, 404))
                    self.assertRegex(reply, f"^ERR .*{re.escape(answer.body['detail'])}$")
        self.assertEqual(self.root("API DELETE /v1/topics/1"), "OK")
        denied = [entry for entry in self.audited('/v1/topics/1","outcome":"OK"}\n') if entry["user"] == "ann"]
        self.assertGreater(len(denied), 40)
        self.assertEqual(denied[0::2], denied[1::2])

    def test_it_follows_the_acls_and_the_password_of_the_connections_user(self):
        acl = '/v1/acls {"user":"ann","operation":"describe","resource":"topic","name":"1"}'
        self.assertEqual(self.root(f"API POST {acl}"), "OK")
        self.assertRegex(self.ann("API GET /v1/topics/1"), "^OK {")
        for request in "API DELETE /v1/topics/1", "API GET /v1/topics/1/schemas/1", "PREVIEW CREATE other":
            self.assertRegex(self.ann(request), "^ERR not allowed")
        self.assertEqual(self.root(f"API DELETE {acl}"), "OK")
        self.assertRegex(self.ann("API GET /v1/topics/1"), "^ERR not allowed")
        self.assertRegex(self.ann('API PUT /v1/users/ann {"administrator":true}'), "^ERR not allowed")
        self.assertRegex(self.root('API PUT /v1/users/ann {"password":"in the clear"}'), "^ERR .*SETUSER")
        self.assertEqual(self.root('API PUT /v1/users/ann {"administrator":true}'), "OK")
        self.assertRegex(self.ann("API GET /v1/users"), "^OK {")
        self.http("PUT /users/ann", {"password": "another"})
        for path in "users", "topics", "quotas", "nodes/1/diagnostics":
            self.assertRegex(self.ann(f"API GET /v1/{path}"), "^ERR not allowed")

    def test_the_audit_line_has_the_user_and_what_changed(self):
        self.assertRegex(self.root('API PATCH /v1/topics/1 {"partitions":2,"configs":{"retention.ms":5000}}'), "^OK {")
        for change in "retention.ms=6000", "partitions=3":
            self.assertEqual(self.root(f"ALTER 1 {change}"), "OK")
        entries = self.audited('"new":"3"')[-3:]
        self.assertEqual({(entry["user"], entry["address"], entry["outcome"]) for entry in entries}, {("root", "127.0.0.1", "OK")})
        self.assertEqual([{name: value["new"] for name, value in entry["values"].items()} for entry in entries],
                         [{"partitions": "2", "retention.ms": "5000"}, {"retention.ms": "6000"}, {"partitions": "3"}])


class Open(TextCase):
    def setUp(self):
        super().setUp()
        self.server = self.serve("--http-api", "status", "--max-frame-bytes", "1MiB").node
        self.ask = self.connect(self.server.port)

    def test_bad_requests_are_refused_and_the_connection_stays(self):
        for request, cause in (("", ""), (" GET", "begin with /"), (" GET /metrics", "no such"), (" GET /", "no such"),
                               (" get /v1/topics", "no such"),
                               (" GET /v1/topics/%", "percent"), (" GET /v1/topics/\xff", "UTF-8"), (" GET /v1/topics {", "JSON"),
                               (' GET /v1/topics {"limit":1}', "limit"), (' GET /v1/topics?max=1 {"max":1}', "twice"),
                               (" GET /v1/topics " + "[" * 9_000, "nested"), (" GET /v1/topics?q=" + "x" * 70_000, "too large")):
            with self.subTest(request=request[:40]):
                self.assertRegex(self.ask("API" + request), f"^ERR .*{cause}")
        self.assertRegex(self.ask("API PUT /v1/topics/t"), "^OK {")  # --http-api concerns only the admin port

    def test_a_preview_of_create_checks_and_creates_nothing(self):
        self.assertRegex(self.ask("PREVIEW CREATE t partitions=2 cleanup.policy=compact"), "^OK {")
        self.assertRegex(self.ask("PREVIEW CREATE t cleanup.policy=tidy"), "^ERR .*tidy")
        self.assertRegex(self.ask("DESCRIBE t"), "^ERR topic not found")
        self.assertEqual(self.ask("CREATE t"), "OK")
        self.assertRegex(self.ask("PREVIEW CREATE t partitions=2"), "^ERR exists already")

    def test_a_null_header_is_marked_only_after_hello(self):
        header = "\x01\x00\x01\x00h"
        self.assertEqual(self.ask("CREATE t"), "OK")
        self.assertEqual(self.ask(f"MPUT t 1\n\x0b\x00\x00\x00\x04{header}\xff\xff\xff\xffv"), "OK 0")
        for hello, size in (("nulls=1", "\x00"), ("null_headers=1", "\xff"), ("null_headers=0", "\x00")):
            self.assertRegex(self.ask(f"HELLO {hello}"), "^OK {")
            self.assertEqual(self.ask("FETCH t 0")[-10:], header + size * 4 + "v")

    def test_a_client_at_the_wrong_port_is_told_the_right_one(self):
        (listed,) = json.loads(self.ask("NODES").removeprefix("OK "))
        self.assertEqual(listed["kafka_address"], f"127.0.0.1:{self.server.kafka_port}")
        for request in "NODES", "PUT t " + "x" * 250:  # as Kafka's length, the second is only 65,536
            self.assertRegex(self.connect(self.server.kafka_port)(request), f"^ERR wrong port.* {self.server.port}$")
        with socket.create_connection(("127.0.0.1", self.server.port), 60) as kafka:
            kafka.sendall(struct.pack(">ihhih", 10, 18, 0, 1, 0))  # ApiVersions
            self.assertEqual(kafka.recv(100), b"")
        self.await_log(self.server, "needs the --kafka-port")


class Stop(TextCase):
    def test_a_node_stops_while_requests_wait_for_a_registry(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        silent.settimeout(60)
        api = self.serve("--schema-registry-url", f"http://127.0.0.1:{silent.getsockname()[1]}")
        api("PUT /topics/t")
        for request in b"API POST /v1/nodes/1/self-test", b"API GET /v1/topics/t/schemas/1", b"API GET /v1/topics/t/schemas/2":
            client = self.enterContext(socket.create_connection(("127.0.0.1", api.node.port), 60))
            client.sendall(struct.pack("<I", len(request)) + request)
        self.enterContext(silent.accept()[0])
        api.node.process.terminate()
        self.await_exit(api.node, 0)
