"""Topics and their records, as a developer uses them."""

import concurrent.futures
import datetime
import json
import urllib.parse

from console_case import ConsoleCase, call, register_all, write

ENTER, ESCAPE, DOWN = "\ue007", "\ue00c", "\ue015"


def offsets(*bounds):
    return [str(offset) for offset in range(*bounds)]


class Records(ConsoleCase):
    def test_a_topic_is_created_written_changed_and_deleted(self):
        nodes, page = self.start_cluster(3), self.page
        page.open(nodes[1], "topics")
        page.see("There are no topics yet")
        page.click("Create topic")
        page.fill(name="orders", partitions="0")
        page.click("Create")
        page.see("partitions", "dialog [role=alert]")
        page.fill(partitions="3")
        page.see("walrus-cli topic create orders partitions=3", "dialog")
        page.submit("Create")
        page.see("This topic has no records yet")

        page.click("Write a record")
        page.fill(headers="Content-Type: json")
        page.see("is not NAME=VALUE", "dialog [role=alert]")
        page.fill(value='{"id": 9007199254740993}', key="k", headers="trace=a=b")
        page.submit("Write")
        page.see('"id": 9007199254740993', ".pane")
        page.click("Send again")
        page.submit("Send")
        page.see_column("Records", "Offset", ["1", "0"])
        stored = [(each["key"], each["headers"], each["value"]) for each in call(nodes[2], "GET", "topics/orders/records")["records"]]
        self.assertEqual(stored, 2 * [("k", [{"name": "trace", "value": "a=b"}], '{"id": 9007199254740993}')])

        page.click("Settings")
        page.click("Change")
        page.fill(retention_ms="7200000")
        page.submit("Save")
        page.see("2 h", ".facts")
        page.click("Change")
        page.fill(retention_ms="30")
        page.click("Save")
        page.see("up to 2 of 2 records are deleted", "dialog")
        self.assertTrue(page.run("return document.querySelector('dialog .primary').disabled"))
        page.click("Cancel")
        page.click("Delete topic")
        self.assertTrue(page.run("return document.querySelector('dialog .primary').disabled"))
        page.fill(confirm="orders")
        page.submit("Delete")
        page.see("There are no topics yet")

    def test_a_compacted_topic_is_created_and_its_configs_are_edited_with_units(self):
        node, page = self.start("--default-partitions", "2"), self.page

        def config(name):
            return next(row["value"] for row in call(node, "GET", "topics/users")["configs"] if row["name"] == name)

        page.open(node, "topics")
        page.click("Create topic")
        page.until(lambda: page.run("return document.querySelector('[name=partitions]').placeholder") == "2", "the default shows")
        page.fill(name="users", retention_ms="1,5 d")
        page.see("without commas", "dialog [role=alert]")
        page.fill(retention_ms="1.5 days")
        page.focus("[name=policy]")
        page.press(DOWN, DOWN)
        page.submit("Create")
        self.assertEqual((config("cleanup.policy"), config("retention.ms")), ("compact,delete", "129600000"))

        page.click("Settings")
        for name, default, typed, stored in (("retention.bytes", "-1 (no limit)", "10 GB", "10000000000"),
                                             ("delete.retention.ms", "86400000 (24 h)", "7d", "604800000"),
                                             ("delete.retention.ms", "86400000 (24 h)", " ", "86400000"),
                                             ("segment.bytes", "1073741824", "64mib", "67108864"),
                                             ("cleanup.policy", "delete", "compact", "compact")):
            page.click("Edit", row=name)
            page.see(f"the default: {default}", "dialog")
            page.fill(value=typed)
            page.submit("Save")
            self.assertEqual(config(name), stored)
        page.click("Edit", row="cleanup.policy")
        page.fill(value="compost")
        page.click("Save")
        page.see("cleanup.policy", "dialog [role=alert]")
        page.click("Cancel")

        page.open(node, "topics")
        page.click("Create topic")
        page.fill(name="users", partitions="5")
        page.click("Create")
        page.see("exists already", "dialog [role=alert]")

    def test_following_goes_on_when_the_leader_dies(self):
        nodes, page = self.start_cluster(3), self.page
        self.topic(nodes[0], "logs", [b"before"])
        leader = call(nodes[0], "GET", "topics/logs/partitions")["partitions"][0]["leader"]
        survivor = nodes[leader % 3]
        page.open(survivor, "topics/logs?follow=true")
        page.see_column("Records", "Value", ["before"])
        nodes[leader - 1].process.kill()
        self.cli(survivor, "produce", "logs", stdin="after\n")
        page.see_column("Records", "Value", ["after", "before"])
        survivor.process.kill()
        page.see("has not answered for", ".banner")

    def test_it_works_below_a_path_of_the_proxy_that_the_manual_shows(self):
        node, page = self.start("--http-api", "full", "--http-names", "walrus.example.com"), self.page
        self.topic(node, "logs", [b"first"])
        origin = self.start_proxy(node)
        page.origins.add(origin + "/")
        page.driver.get(f"{origin}/walrus#/topics/logs?follow=true")
        page.see_column("Records", "Value", ["first"])
        page.click("Write a record")
        page.fill(value="second")
        page.submit("Write")
        page.open(node, "topics/logs")
        page.see_column("Records", "Value", ["second", "first"])
        page.driver.get(f"{origin}/walrus/#/topics/logs?follow=true")
        page.see_column("Records", "Value", ["second", "first"])
        for name in "shop/billing", "a//b", "100%", "what?", "Müller #1":
            path = "topics/logs/groups/" + urllib.parse.quote(name, safe="")
            call(node, "POST", path + "/seek?to=earliest")
            answer = page.driver.execute_async_script("fetch(arguments[0]).then(r => r.text()).then(arguments[1])", f"/walrus/v1/{path}")
            self.assertEqual(json.loads(answer).get("name"), name, answer)
        write(node, "logs", [b"live"])
        page.see_column("Records", "Value", ["live", "second", "first"])

    def test_records_are_browsed_searched_and_followed(self):
        nodes, page = self.start_cluster(3), self.page
        self.topic(nodes[0], "logs", [{"key": f"k{n % 100}", "value": f"line {n}"} for n in range(250)])
        page.open(nodes[2], "topics/logs")
        page.see_column("Records", "Offset", offsets(249, 149, -1))
        page.click("Older")
        page.see_column("Records", "Offset", offsets(149, 49, -1))
        page.click("Newer")
        page.see_column("Records", "Offset", offsets(249, 149, -1))
        page.fill(**{"from": "245"})
        page.press(ENTER)
        page.see_column("Records", "Offset", offsets(245, 250))

        page.focus("tbody tr")
        page.press(DOWN, ENTER)
        page.see("line 246", ".pane")
        page.driver.refresh()
        page.see("line 246", ".pane")
        page.press(ESCAPE)
        page.see_no("line 246", ".pane")

        page.fill(**{"from": "", "key": "k7"})
        page.press(ENTER)
        page.see_column("Records", "Offset", ["7", "107", "207"])
        page.see("Searched 250 records, up to the end")
        page.fill(key="")
        page.fill(contains="no such text")
        page.press(ENTER)
        page.see("No record matches")

        last_ms = call(nodes[0], "GET", "topics/logs/records?from=249")["records"][0]["timestamp_ms"]
        later = datetime.datetime.fromtimestamp(last_ms // 1000 + 3600, datetime.UTC).isoformat()
        page.fill(**{"contains": "", "from": later})
        page.press(ENTER)
        page.see("There is no record from here on")
        page.until(lambda: not page.driver.find_element("css selector", ".timeline button").click(), "the timeline is clicked")
        page.see_column("Records", "Offset", offsets(100))

        page.click("Follow")
        page.see_column("Records", "Offset", offsets(249, 149, -1))
        write(nodes[0], "logs", [b"live"])
        page.see_column("Records", "Offset", offsets(250, 150, -1))
        write(nodes[0], "logs", 5000 * [b"flood"])
        page.see_column("Records", "Offset", offsets(5250, 5150, -1))

        page.click("Segments")
        page.click("Trim")
        page.fill(before="5000", confirm="logs")
        page.submit("Trim")
        page.see_column("Partitions", "Start", ["5000"])

    def test_ten_thousand_topics_are_paged_and_filtered(self):
        nodes, page = self.start_cluster(3), self.page
        names = [f"topic-{number:05}" for number in range(10_000)]
        with concurrent.futures.ThreadPoolExecutor(20) as pool:
            list(pool.map(register_all, 20 * nodes[:1], [names[first::20] for first in range(20)]))
        page.open(nodes[0], "topics")
        page.see("1 to 100 of 10,000")
        page.see_column("Topics", "Topic", names[:100])
        page.click("Next")
        page.see_column("Topics", "Topic", names[100:200])
        page.press("/", "c-0999")
        page.see_column("Topics", "Topic", names[9990:])

    def test_pages_fit_a_phone(self):
        node, page = self.start(), self.page
        name = 200 * "n"
        self.topic(node, name, [json.dumps({"text": 500 * "x"}).encode()])
        call(node, "POST", f"topics/{name}/groups/{name}/commit?offset=1")
        page.emulate(width=390, height=800, scheme="dark")
        self.addCleanup(page.emulate)
        for route, words in (("", "Node 1"), ("topics", name), (f"topics/{name}", "xxx"), (f"topics/{name}?tab=segments", "Node 1"),
                             (f"groups/{name}/{name}", "Next offset"), ("nodes", "Close"), ("access", "Add ACL")):
            with self.subTest(route[:30]):
                page.open(node, route)
                page.see(words)
                page.until(lambda: page.run("return document.documentElement.scrollWidth <= innerWidth"), "nothing is too wide")
