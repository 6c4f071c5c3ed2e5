"""The rest of an ordinary week: dead letters, files, quotas, defaults, restoring, and the work of the person on call."""

import base64
import datetime
import json
import shlex
import struct
import zoneinfo

from console_case import ConsoleCase, call

ENTER, DOWN = "\ue007", "\ue015"


def contents(node, topic):
    unstable = ("offset", "timestamp_ms")
    return [{name: value for name, value in record.items() if name not in unstable}
            for record in call(node, "GET", f"topics/{topic}/records?from=earliest")["records"]]


class Week(ConsoleCase):
    def run_hint(self, node, *more):
        """Runs the walrus-cli command that the dialog shows."""
        program, *words = shlex.split(self.page.text("dialog .command pre").split("\n")[0])
        self.assertEqual(program, "walrus-cli")
        return self.cli(node, *words, *more)

    def test_dead_letters_go_back_as_with_walrus_cli_and_the_topic_is_emptied(self):
        node, page = self.start("--cluster-name", "production"), self.page
        self.topic(node, "orders", options="partitions=3")
        spring = [{"name": "kafka_dlt-original-topic", "value": "orders"}, {"name": "kafka_dlt-original-topic", "value": "orders-retry"},
                  {"name": "kafka_dlt-original-partition", "value_base64": base64.b64encode(struct.pack(">i", 2)).decode()},
                  {"name": "trace", "value": "1"}, {"name": "trace", "value": None}]
        letters = [{"key_base64": "/w==", "value_base64": "AP8=", "headers": spring},
                   {"key": "b", "value": None, "headers": {"__connect.errors.topic": "orders", "__connect.errors.partition": "7"}},
                   {"value": "c", "headers": {"__dlq.errors.topic": "orders", "__dlq.errors.partition": "1"}},
                   {"value": "d", "headers": {"__streams.errors.topic": "orders"}}]
        self.topic(node, "dead", letters + [{"value": "e", "headers": {"__dlq.errors.topic": "gone"}}])
        for offset in range(len(letters)):
            page.open(node, f"topics/dead?record=0:{offset}")
            page.see(f"Offset {offset} ", ".pane")
            page.click("Send back")
            page.see("in the cluster production", "dialog h2")
            self.run_hint(node)
            page.click("Send back")
            page.see("of orders now", "dialog")
            page.submit("Close")
        both = sorted(contents(node, "orders"), key=json.dumps)
        self.assertEqual((len(both), both[::2]), (8, both[1::2]))
        self.assertIn((2, spring[3:]), [(record["partition"], record.get("headers")) for record in both])
        page.open(node, "topics/dead?record=0:4")
        page.see("Offset 4 ", ".pane")
        page.click("Send back")
        page.see("not found", "dialog [role=alert]")
        page.submit("Cancel")
        self.assertEqual((page.driver.title, page.text("header .cluster")), ("production · dead · topics · Walrus", "production"))

        file = self.folder / "orders.jsonl"
        file.write_text(self.cli(node, "tail", "orders", "--from", "earliest", "--format", "json"))
        self.topic(node, "copy", options="partitions=3")
        page.open(node, "topics/copy?tab=settings")
        page.click("Write a file")
        page.until(lambda: not page.driver.find_element("name", "file").send_keys(str(file)), "the file is chosen")
        page.click("Write")
        page.see("8 records written to 3 partitions", "dialog")
        page.submit("Close")
        self.assertCountEqual(contents(node, "copy"), both)
        page.click("Empty topic")
        page.fill(confirm="copy")
        self.run_hint(node, "--dry-run")
        page.submit("Empty")
        self.assertEqual(contents(node, "copy"), [])
        page.see("Deleted records count toward the size")

        self.topic(node, "single")
        page.open(node, "topics/single")
        page.see("This topic has no records yet")
        page.click("Write a file")
        page.until(lambda: not page.driver.find_element("name", "file").send_keys(str(file)), "the file is chosen")
        page.click("Write")
        page.see("8 records written to 1 partition", "dialog")
        self.topic(node, "by_cli", options="partitions=5")
        self.cli(node, "produce", "by_cli", "--format", "json", stdin=file.read_text())
        self.topic(node, "by_api", options="partitions=5")
        call(node, "POST", "topics/by_api/records?repartition=true", file.read_bytes(), "application/x-ndjson")
        self.assertCountEqual(contents(node, "by_api"), contents(node, "by_cli"))

    def test_typed_times_are_in_the_zone_in_which_times_are_shown(self):
        node, page, zone = self.start(), self.page, zoneinfo.ZoneInfo("Asia/Kolkata")
        now = datetime.datetime.now(zone).replace(second=0, microsecond=0)
        times = [now - datetime.timedelta(hours=hours) for hours in (30, 23, 5, 3, 1)]
        self.cli(node, "import", "--topic", "t", stdin="".join(
            json.dumps({"value": "x", "timestamp_ms": int(1000 * time.timestamp())}) + "\n" for time in times))
        page.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": zone.key})
        self.addCleanup(page.driver.execute_cdp_cmd, "Emulation.setTimezoneOverride", {"timezoneId": ""})
        page.open(node, "topics/t")
        for typed, first in (f"{times[1]:%H:%M}", 1), (f"{times[2]:%Y-%m-%d %H:%M}", 2), ("-2h", 4), ("0:3", 3):
            page.fill(**{"from": typed})
            page.press(ENTER)
            page.see_column("Records", "Offset", [str(offset) for offset in range(first, 5)])
        call(node, "POST", "topics/t/groups/billing/commit?offset=5")
        page.open(node, "groups/t/billing")
        page.click("Reset offsets")
        page.fill(to=f"{times[3]:%H:%M}")
        page.see("2 records will come again", "dialog")
        page.see(f"walrus-cli group reset billing --topic t --to '{times[3]:%Y-%m-%d %H:%M}:00+05:30'", "dialog")
        self.run_hint(node)
        self.assertEqual(call(node, "GET", "topics/t/groups/billing")["partitions"][0]["offset"], 3)

    def test_configs_and_defaults_are_set_and_a_deletion_is_undone(self):
        (self.folder / "bucket").mkdir()
        node, page = self.start("--bucket", self.folder / "bucket", "--backup-interval-s", "1", "--cluster-name", "shop"), self.page

        def config(name):
            return next(row["value"] for row in call(node, "GET", "topics/t")["configs"] if row["name"] == name)

        page.open(node, "topics")
        page.click("Create topic")
        page.fill(name="a/b", replicas="2")
        page.see("Kafka's clients cannot see this topic", "dialog")
        page.see("The cluster has only 1 node.", "dialog")
        page.fill(name="t", replicas="1", configs="segment.ms=6M")
        page.see_no("Kafka's clients", "dialog")
        page.see_no("has only", "dialog")
        page.see("minutes or months", "dialog [role=alert]")
        page.fill(configs="max.message.bytes = 2M\ncompression.type=zstd")
        page.submit("Create")
        self.assertEqual((config("max.message.bytes"), config("compression.type")), ("2097152", "zstd"))
        self.cli(node, "put", "t", "kept")
        page.click("Topics")
        page.click("Defaults")
        page.click("Edit", row="retention.ms")
        page.fill(value="1ms")
        page.click("Save")
        page.see("Type shop to confirm", "dialog")
        page.see("a segment goes that long after it was sealed, and the count includes records that reach this age", "dialog")
        page.fill(value="3d")
        page.submit("Save")
        self.assertEqual(config("retention.ms"), "259200000")
        call(node, "PATCH", "topics/t?retention_bytes=5000000")
        page.open(node, "topics/t?tab=settings")
        page.click("Change")
        page.fill(retention_bytes="-1")
        page.submit("Save")
        self.assertEqual(config("retention.bytes"), "-1")

        page.emulate(width=390)
        self.addCleanup(page.emulate)
        page.open(node, "topics/t?tab=settings")
        page.see("259200000\ndefault of the cluster", "table")
        self.assertTrue(page.run("return [...document.querySelectorAll('td')].every(cell => cell.scrollWidth <= cell.clientWidth)"))
        page.click("Delete topic")
        page.see("The backup can undo this", "dialog")
        page.fill(confirm="t")
        page.submit("Delete")
        page.see("There are no topics yet")
        page.click("Restore topic")
        page.fill(name="t")
        page.click("Restore")
        page.see("t is restored as of", "dialog")
        page.see("It has 1 record.", "dialog")
        page.click("t")
        page.see_column("Records", "Value", ["kept"])
        page.click("Settings")
        page.click("Restore topic")
        page.fill(at="-1h")
        page.click("Also the records that were written after that time")
        page.see("--with-later-records", "dialog")
        page.see("with_later_records=true", "dialog")

    def test_a_client_gets_a_quota_and_a_node_is_examined(self):
        node, page = self.start(), self.page
        self.kafka(node)
        page.open(node, "nodes")
        page.until(lambda: any(cell.endswith("B/s") for cell in page.column("Connections", "Out")), "rates show")
        page.click("Limit")
        page.fill(client_id="<default>", producer_byte_rate="10 MB/s")
        page.submit("Save")
        self.assertEqual(call(node, "GET", "quotas")["quotas"], [{"client_id": "", "producer_byte_rate": 10_000_000}])
        page.click("Access")
        page.click("Edit", row="client id default")
        page.fill(producer_byte_rate=" ", consumer_byte_rate="1 MiB")
        self.run_hint(node)
        page.submit("Save")
        self.assertEqual(call(node, "GET", "quotas")["quotas"], [{"client_id": "", "consumer_byte_rate": 2**20}])
        page.click("Remove", row="client id default")
        page.submit("Remove")
        page.see("No client has a quota")

        page.open(node, "nodes/1")
        page.click("Set log level")
        page.fill(duration="1h")
        self.run_hint(node)
        page.fill(duration="2h")
        page.submit("Set")
        page.see("debug until")
        self.assertGreater(call(node, "GET", "nodes/1/log-level")["remaining_ms"], 3_600_000)
        page.click("Set log level")
        page.focus("[name=level]")
        page.press(*4 * DOWN)
        page.submit("Set")
        page.see_no("debug until")
        self.assertNotRegex(self.log(node), "GET.*log-level")
        page.click("Test disks and links")
        page.click("Test")
        page.see("a sync takes", "dialog")
        page.submit("Close")
        page.click("Settings and log")
        page.see("the log level is debug now", ".log")
        page.see(str(node.admin_port), "table")
