"""What users wrote is shown as it is, whatever it is, and decoded where a registry has its schema."""

import base64
import decimal
import io
import json
import struct
import urllib.parse

from console_case import ConsoleCase, call, write

MARKUP = "<img src=x onerror=document.title='run'><script>document.title='run'</script>"
ADDRESS = {"type": "record", "name": "Address", "namespace": "geo", "fields": [{"name": "city", "type": "string"}]}
ORDER_FIELDS = {
    "id": "long", "paid": "boolean", "weight": "float", "note": ["null", "string"], "to": "geo.Address",
    "state": {"type": "enum", "name": "State", "symbols": ["NEW", "SENT"]}, "before": ["null", "State"],
    "items": {"type": "array", "items": "int"}, "tags": {"type": "map", "values": "double"},
    "hash": {"type": "fixed", "name": "Hash", "size": 2}, "price": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2},
}


def order_schema(**types):
    fields = [{"name": name, "type": kind} for name, kind in {**ORDER_FIELDS, **types}.items()]
    return {"type": "record", "name": "Order", "namespace": "shop", "fields": fields}


def avro_of(schema, value):
    """Written by Apache's library."""
    import avro.io
    import avro.schema
    written = io.BytesIO()
    avro.io.DatumWriter(avro.schema.parse(json.dumps(schema))).write(value, avro.io.BinaryEncoder(written))
    return written.getvalue()


def registered(number, subject, schema, **more):
    return {"key": json.dumps({"keytype": "SCHEMA", "subject": subject, "version": 1, "magic": 1}),
            "value": json.dumps({"subject": subject, "version": 1, "id": number, "schema": json.dumps(schema), **more})}


def prefixed(number, body):
    return struct.pack(">BI", 0, number) + body


class Values(ConsoleCase):
    def test_hostile_names_and_values_stay_text(self):
        node, page = self.start(), self.page
        values = [MARKUP, "a\u202eb\x1b[31m\n", "", None, 100_000 * "["]
        self.topic(node, "~..", [{"key": MARKUP, "headers": {MARKUP: MARKUP}, "value": value} for value in values] + [b"\xff\xfe"])
        group = MARKUP + "/../?#%\u202e"
        call(node, "POST", f"topics/~../groups/{urllib.parse.quote(group, safe='')}/commit?offset=1")
        page.open(node, "topics")
        page.click("..")
        page.see_column("Records", "Value", ["binary ff fe", 240 * "[", "null", "empty", "a\\u{202e}b\\u{1b}[31m\\n", MARKUP])
        for offset, words in ((0, f"{MARKUP}: {MARKUP}"), (4, "[[["), (5, "0000  ff fe")):
            page.open(node, f"topics/..?record=0:{offset}")
            page.see(words, ".pane")
        page.open(node, "groups")
        page.click(group.replace("\u202e", "\\u{202e}"))
        page.see_column("Partitions", "Lag", ["5"])
        self.assertEqual(page.run("return document.querySelectorAll('main img, main script').length"), 0)
        self.assertNotEqual(page.driver.title, "run")
        for route, words in (("%E0%A4%A", "There is no such page"), ("topics/none", "not found"), ("nodes/x", "the node")):
            page.open(node, route)
            page.see(words, "main")

    def test_a_large_value_is_previewed_and_downloaded_whole(self):
        node, page = self.start(), self.page
        value = (16 * 1024 * 1024 // 16) * b'{"a":"01234567"}'
        self.topic(node, "large")
        call(node, "POST", "topics/large/records", value, "application/octet-stream")
        page.open(node, "topics/large?record=0:0")
        page.see("This is the beginning of 16.8 MB", ".pane")
        page.click("Download")
        file = self.downloads / "large-0-0.bin"
        page.until(lambda: file.exists() and file.read_bytes() == value, "the download is complete")

    def test_numbers_escapes_and_avro_that_is_valid_text_are_readable(self):
        node, page = self.start(), self.page
        self.topic(node, "_schemas", [registered(1, "names-value", ADDRESS)])
        keys = [base64.b64encode(key).decode() for key in (struct.pack(">q", 42), struct.pack(">q", -2**63), struct.pack(">i", 7))]
        values = [json.dumps({"name": "Zoë Müller 🦭", "path": "c:\\u00fc\u202e"}), prefixed(1, b"\x06Rom").decode(), "Mueller"]
        self.topic(node, "names", [{"key_base64": key, "value": value} for key, value in zip(keys, values)])
        page.open(node, "topics/names?from=0")
        readable = r'{"name": "Zoë Müller 🦭", "path": "c:\\u00fc\u202e"}'
        page.see_column("Records", "Value", [readable, '{"city":"Rom"}', "Mueller"])
        page.see_column("Records", "Key", ["42 int64", f"{-2**63} int64", "7 int32"])
        page.fill(contains="Müller 🦭")
        page.press("\ue007")
        page.see_column("Records", "Value", [readable])
        page.see("The search looks at the stored bytes")
        page.open(node, "topics/names?record=0:0")
        page.see('"name": "Zoë Müller 🦭"', ".pane")

    def test_a_copied_time_is_the_same_moment_in_another_zone(self):
        node, page = self.start(), self.page
        self.cli(node, "import", "--topic", "t", stdin="".join(
            json.dumps({"value": "x", "timestamp_ms": 1_797_760_800_250 + hour * 3_600_000}) + "\n" for hour in range(12)))
        page.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": "Asia/Kolkata"})
        self.addCleanup(page.driver.execute_cdp_cmd, "Emulation.setTimezoneOverride", {"timezoneId": ""})
        page.open(node, "topics/t?from=0")
        shown = page.until(lambda: page.column("Records", "Time"), "the records show")
        self.assertEqual(shown[0], "2026-12-20 15:30:00.250+05:30")
        page.fill(**{"from": shown[2]})
        page.press("\ue007")
        page.see_column("Records", "Time", shown[2:])

    def test_values_with_a_schema_are_decoded(self):
        node, page = self.start(), self.page
        order = {"id": -2**63, "paid": True, "weight": 0.1, "note": None, "to": {"city": "Tromsø"}, "state": "SENT", "before": "NEW",
                 "items": [1, -2], "tags": {"a": 1.5}, "hash": b"\x01\xff", "price": decimal.Decimal("-0.05")}
        encoded = avro_of(order_schema(to=ADDRESS), order)
        self.topic(node, "_schemas", [
            {"key": '{"keytype":"NOOP"}', "value": None}, b"not JSON", registered(1, "address", ADDRESS),
            registered(2, "orders-value", order_schema(), references=[{"name": "geo.Address", "subject": "address", "version": 1}]),
            registered(3, "proto", "", schemaType="PROTOBUF"), registered(4, "nulls", {"type": "array", "items": "null"}),
            registered(5, "loop", {"type": "record", "name": "Loop", "fields": [{"name": "next", "type": "Loop"}]})])
        cases = [(prefixed(2, encoded), "Avro, schema 2 (orders-value, version 1)"),
                 (prefixed(3, b"\x00\x08\x96\x01\x12\x02hi\x1a\x02\x08\x01"), "Protobuf by field number"),
                 (prefixed(9, b'{"n": 18446744073709551615}'), "JSON, schema 9"),
                 (prefixed(2, encoded[:-1]), "not decoded, the value ends too early"),
                 (prefixed(4, avro_of("long", 2**60)), "not decoded, it has too many members"),
                 (prefixed(5, b""), "not decoded, it is nested too deeply"),
                 (prefixed(6, b"\x02"), "not found in the topic _schemas")]
        self.topic(node, "orders", [value for value, _ in cases])
        page.open(node, "topics/orders?from=0&until=3")
        page.see_column("Records", "Value", [
            '{"id":-9223372036854775808,"paid":true,"weight":0.1,"note":null,"to":{"city":"Tromsø"},"state":"SENT","before":"NEW",'
            '"items":[1,-2],"tags":{"a":1.5},"hash":"0x01ff","price":-0.05}', '{1:150,2:"hi",3:{1:1}}', '{"n":18446744073709551615}'])
        for offset, (_, note) in enumerate(cases):
            page.open(node, f"topics/orders?from=0&until=3&record=0:{offset}")
            page.see(note, ".pane")

        write(node, "orders", [prefixed(6, b"\x01")])
        write(node, "_schemas", [registered(6, "late", {"type": "long", "logicalType": "timestamp-micros"})])
        page.open(node, "topics/orders?from=6")
        page.see_column("Records", "Value", ['"1970-01-01T00:00:00.000001Z"', '"1969-12-31T23:59:59.999999Z"'])
