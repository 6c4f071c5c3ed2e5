"""Values are decoded through the node's schema registry, here a small stand-in. protoc writes the Protobuf values."""

import base64
import http.server
import json
import random
import struct
import subprocess
import threading

from console_case import ConsoleCase

ITEM = 'syntax = "proto2"; package shop.parts; message Item { optional string name = 1 [default = "}"]; optional int32 count = 2; }'
EVENT = """// message Comment {}
syntax = "proto3";
package shop;
import "item.proto";
import "google/protobuf/timestamp.proto";
import "google/protobuf/struct.proto";
option java_package = "a//b";
message First { /* } */ bool flag = 1; }
service Shop { rpc Get(First) returns (First) { option deprecated = true; } }
message Event {
  map<int32, First> firsts = 1;
  enum State { option allow_alias = true; NEW = 0; PAID = 1; DONE = 1; LOST = -1; reserved 5; }
  message Paid {
    reserved 20 to 30;
    uint64 id = 1; sint32 delta = 2 [json_name = "d;]"]; int32 owed = 3; float weight = 4; sfixed64 big = 5; bytes raw = 6;
    repeated State states = 7; repeated double prices = 8; repeated parts.Item items = 9; map<string, int64> tags = 0xA;
    oneof payer { string name = 11; int32 number = 12; }
    optional int32 absent = 13; string empty = 14; State state = 15;
    .google.protobuf.Timestamp at = 16; google.protobuf.Struct extra = 17;
  };
}
"""
PAID = r"""id: 18446744073709551615 delta: -3 owed: -1 weight: 0.1 big: -9007199254740993 raw: "\001\377"
states: [PAID, LOST, 7] prices: [19.99]
items { name: "thé" } tags { key: "a" value: 2 } number: 0 at { seconds: 86400 nanos: 5000000 }
extra { fields { key: "k" value { list_value { values { bool_value: true } values { null_value: NULL_VALUE } } } } }"""
SHOWN = ('{"id":18446744073709551615,"delta":-3,"owed":-1,"weight":0.1,"big":-9007199254740993,"raw":"0x01ff","states":["PAID","LOST",7],'
         '"prices":[19.99],"items":[{"name":"thé"}],"tags":{"a":2},"number":0,"empty":"","state":"NEW",'
         '"at":"1970-01-02T00:00:00.005Z","extra":{"k":[true,null]}}')
# The second message of the file, and the second inside it: protoc makes the first for the map.
INDEXES = b"\x04\x02\x02"


class Registry(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.asked.append(self.path)
        body = json.dumps(self.server.documents.get(self.path, {"error_code": 40403})).encode()
        self.send_response(self.server.status or (200 if self.path in self.server.documents else 404))
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def prefixed(number, body):
    return struct.pack(">BI", 0, number) + body


class Decoding(ConsoleCase):
    def setUp(self):
        super().setUp()
        self.registry = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Registry))
        self.registry.documents, self.registry.asked, self.registry.status = {}, [], None
        threading.Thread(target=self.registry.serve_forever, args=[0.02], daemon=True).start()
        self.addCleanup(self.registry.shutdown)
        self.one = self.start("--schema-registry-url", f"http://127.0.0.1:{self.registry.server_port}")
        (self.folder / "item.proto").write_text(ITEM)
        (self.folder / "event.proto").write_text(EVENT)
        self.paid = INDEXES + self.protoc("--encode=shop.Event.Paid", "event.proto", text=PAID)

    def protoc(self, *words, text=""):
        return subprocess.check_output(["protoc", *words], input=text.encode(), cwd=self.folder)

    def descriptor(self, file):
        """As librdkafka's serializers register it: the one member of protoc's set, in base64."""
        files = self.protoc("--descriptor_set_out=/dev/stdout", file)
        return base64.b64encode(files[2 if files[1] < 128 else 3:]).decode()

    def register(self, number, kind, schema, reference=None):
        references = [{"name": "item.proto", "subject": "item", "version": number}] if reference else []
        self.registry.documents |= {f"/schemas/ids/{number}": {"schemaType": kind, "schema": schema, "references": references},
                                    f"/subjects/item/versions/{number}": {"schema": reference}}

    def value_at(self, offset):
        self.page.open(self.one, f"topics/t?record=0:{offset}")
        self.page.see(f"Offset {offset} ", ".pane")

    def test_all_three_formats_have_their_field_names(self):
        page = self.page
        item = {"type": "record", "name": "Item", "fields": [{"name": "name", "type": "string"}]}
        self.register(1, "PROTOBUF", EVENT, ITEM)
        self.register(2, "PROTOBUF", self.descriptor("event.proto"), self.descriptor("item.proto"))
        self.register(3, "AVRO", json.dumps({"type": "array", "items": "Item"}), json.dumps(item))
        self.register(4, "JSON", "{}")
        self.register(5, "PROTOBUF", "message Broken { int32 a = ")
        cases = [(prefixed(1, self.paid), "Protobuf shop.Event.Paid, schema 1", SHOWN),
                 (prefixed(2, self.paid), "Protobuf shop.Event.Paid, schema 2", SHOWN),
                 (prefixed(1, b"\0\x10\x07"), "Protobuf shop.First", '{"flag":false,2:7}'),
                 (prefixed(3, b"\x02\x06tea\0"), "Avro, schema 3", '[{"name":"tea"}]'),
                 (prefixed(4, b'{"a": 1}'), "JSON, schema 4", '{"a":1}'),
                 (prefixed(5, b"\0\x08\x01"), "by field number, schema 5: the schema is no .proto file", "{1:1}"),
                 (prefixed(1, b"\0\x0a\x01a"), "not decoded, the value does not fit the schema", None),
                 (prefixed(6, b"\x02"), "the schema registry has no schemas/ids/6", None)]
        self.topic(self.one, "t", [value for value, _, _ in cases])
        for offset, (_, note, shown) in enumerate(cases):
            self.value_at(offset)
            page.see(note, ".pane")
            if shown:
                self.assertEqual("".join(page.text(".pane .json").replace("▾", "").split()), shown)
        self.assertEqual(page.column("Records", "Value")[-4], '[{"name":"tea"}]')
        self.assertEqual(self.registry.asked.count("/schemas/ids/1"), 1)

        self.registry.status = 401
        page.driver.refresh()
        page.see("the schema registry refuses the login", ".pane")

    def test_damaged_schemas_and_values_and_false_ids_do_no_harm(self):
        chance = random.Random(104)

        def damaged(whole):
            at = chance.randrange(len(whole))
            return whole[:at] + whole[chance.randrange(len(whole)):][:3] + whole[at + chance.randrange(4):]

        descriptor = base64.b64decode(self.descriptor("event.proto"))
        schemas = [EVENT, "message A { A a = 1; }", 9999 * "message A {"] + [damaged(EVENT) for _ in range(15)]
        schemas += [base64.b64encode(damaged(descriptor)).decode() for _ in range(15)]
        for number, schema in enumerate(schemas, 1):
            self.register(number, "PROTOBUF", schema, ITEM)
        deep = b""
        for _ in range(200):
            deep = b"\x0a" + bytes([len(deep) & 127 | 128, len(deep) >> 7]) + deep
        values = [prefixed(number, self.paid) for number in range(3, len(schemas) + 1)]
        values += [prefixed(1, damaged(self.paid)) for _ in range(35)]
        self.topic(self.one, "t", [prefixed(2, b"\0" + deep)] + values + [prefixed(1000 + number, b"\xff") for number in range(30)])
        self.value_at(0)
        self.page.see("not decoded, it is nested too deeply", ".pane")
        self.page.see('"delta":-3', "table")
        self.assertEqual(len(self.page.column("Records", "Value")), 97)
        self.assertEqual(len([path for path in self.registry.asked if path not in self.registry.documents]), 8)
