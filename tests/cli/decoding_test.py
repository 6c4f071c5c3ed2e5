"""tail --decode, with a small stand-in for a schema registry. tests/ecosystem/registry has a real one."""

import base64
import http.server
import json
import struct
import threading

import record_format_test
from record_format_test import record

ITEM = {"type": "record", "name": "Item", "namespace": "shop", "fields": [{"name": "name", "type": "string"}]}
ORDER = {"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}, {"name": "item", "type": "shop.Item"}]}
DOCUMENTS = {
    "/api/schemas/ids/1": {"schema": json.dumps(ORDER), "references": [{"name": "shop.Item", "subject": "item", "version": 2}]},
    "/api/subjects/item/versions/2": {"schema": json.dumps(ITEM)},
    "/api/schemas/ids/2": {"schemaType": "PROTOBUF",
                           "references": [{"name": "shop/item.proto", "subject": "shop/item.proto", "version": 1}],
                           "schema": 'syntax = "proto3"; import "shop/item.proto"; message Order { int32 id = 1; Item item = 2; }'},
    "/api/subjects/shop%2Fitem.proto/versions/1": {"schema": 'syntax = "proto3"; message Item { string name = 1; }'},
    "/api/schemas/ids/3": {"schemaType": "JSON", "schema": "{}"},
    "/api/schemas/ids/4": {"schema": '"string"'},
}
TEA = '{"id":7,"item":{"name":"tea"}}'


def framed(schema, rest):
    return struct.pack(">BI", 0, schema) + rest


ORDERS = [record(framed(1, b"\x0e\x06tea"), framed(4, b"\x06ann")), record(framed(2, b"\0\x08\x07\x12\x05\x0a\x03tea")),
          record(framed(3, TEA.encode() + b"\n")), record(b"plain")]


class Registry(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.asked.append(self.path)
        is_known = self.headers["authorization"] == "Basic " + base64.b64encode(b"ann:secret").decode()
        body = json.dumps(DOCUMENTS.get(self.path, {"error_code": 40403}) if is_known else {}).encode()
        self.send_response(401 if not is_known else 200 if self.path in DOCUMENTS else 404)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Decoding(record_format_test.RecordCase):
    def setUp(self):
        super().setUp()
        self.registry = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Registry))
        self.registry.asked = []
        threading.Thread(target=self.registry.serve_forever, args=[0.02], daemon=True).start()
        self.addCleanup(self.registry.shutdown)
        (self.folder / "login").write_text("ann:secret\r\n")
        self.named = ["--schema-registry-url", f"http://127.0.0.1:{self.registry.server_port}/api/", "--schema-registry-user-file",
                      self.folder / "login"]

    def test_through_the_node(self):
        self.one = self.start(*self.named, number=2)
        self.client = self.kafka(self.one)
        self.create(1, "t", "copy")
        self.write("t", ORDERS * 2)
        self.assertEqual(self.lines("tail", "t", "--decode"), [TEA, TEA, TEA, "plain"] * 2)
        self.assertCountEqual(self.registry.asked, DOCUMENTS)
        self.assertEqual(self.lines("consume", "t", "--group", "g", "--decode", "--max", "1", "-K", "="), ['"ann"=' + TEA])
        self.assertEqual(self.lines("tail", "t", "--decode", "--key", "ann", "--contains", '"id":7'), [TEA] * 2)
        lines = self.cli(self.one, "tail", "t", "--decode", "--format", "json")
        self.assertEqual([json.loads(lines.split("\n")[0])[name] for name in ("key_decoded", "value_decoded")], ["ann", json.loads(TEA)])
        self.cli(self.one, "produce", "copy", "--format", "json", stdin=lines)
        self.assertEqual(self.read("copy"), ORDERS * 2)
        (self.folder / "login").write_text("ann:wrong")
        self.assertRegex(self.try_cli(self.one, "check").stdout, "warning +schema registry .*refuses the login")

    def test_failures_are_named_and_the_bytes_stay(self):
        self.create(1, "t", "numbered")
        self.write("t", [record(framed(9, b"x")), record(framed(4, b"\x06x")), ORDERS[0]])
        self.assertIn("no registry is known", self.refusal("tail", "t", "--decode"))
        self.assertIn("refuses the login", self.refusal("tail", "t", *self.named[:2]))
        done = self.try_cli(self.one, "tail", "t", *self.named)
        self.assertEqual((done.returncode, done.stdout), (1, f"\0\0\0\0\tx\n\0\0\0\0\4\6x\n{TEA}\n"))
        self.assertRegex(done.stderr, "offset 0 .* has no schemas/ids/9\n.*offset 1 .* ends too early")
        # Keys that are numbers only seem to have a schema id.
        self.write("numbered", [record(b"v", struct.pack(">q", number << 32)) for number in range(1, 120)] + ORDERS[1:2])
        self.assertEqual(self.lines("tail", "numbered", "--from", "earliest", *self.named)[-1], TEA)
