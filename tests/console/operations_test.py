"""Groups, nodes and access, as an operator uses them."""

import socket

import recording
from connection import Connection
from console_case import ConsoleCase, call
from issuer import Issuer
from node_case import ROOT_PASSWORD
from nodes import until
from passed_time import let_days_pass
from transactional import Transactional


class Operations(ConsoleCase):
    def test_a_group_that_has_paused_for_a_week_is_inactive_and_not_behind(self):
        node, page = self.start(), self.page
        self.topic(node, "jobs", [b"job"] * 3)
        kafka = Connection(recording.load()["schemas"], node.kafka_port, 120)
        self.addCleanup(kafka.socket.close)
        kafka.ask("OffsetCommit", 9, {"GroupId": "audit", "Topics": [{"Name": "jobs", "Partitions": [{"CommittedOffset": 1}]}]})
        until(lambda: call(node, "GET", "cluster")["lagging_groups"], "it is behind")
        node.process.terminate()
        node.process.wait()
        let_days_pass(node, 8)
        self.await_log(self.launch(node), "Kafka clients can connect")
        page.open(node, "groups")
        page.see_column("Groups", "Lag in time", ["inactive"])
        page.click("audit")
        page.see("inactive", "dl")
        page.open(node, "")
        page.see("No group is behind.")

    def test_the_groups_of_kafka_4_are_listed_and_moved(self):
        node, page = self.start(), self.page
        self.topic(node, "jobs", [b"job"] * 3)
        kafka = Connection(recording.load()["schemas"], node.kafka_port, 120)
        self.addCleanup(kafka.socket.close)
        member = {"MemberId": "the-member", "SubscribedTopicNames": ["jobs"]}
        offsets = {"GroupId": "mail", "Topics": [{"TopicName": "jobs", "Partitions": [{"StartOffset": 1}]}]}
        until(lambda: kafka.ask("AlterShareGroupOffsets", 0, offsets)["ErrorCode"] == 0, "a share group")
        kafka.ask("ShareGroupHeartbeat", 1, member | {"GroupId": "mail"})
        kafka.ask("OffsetCommit", 9, {"GroupId": "audit", "Topics": [{"Name": "jobs", "Partitions": [{"CommittedOffset": 1}]}]})
        kafka.ask("ConsumerGroupHeartbeat", 1, member | {"GroupId": "audit", "RebalanceTimeoutMs": 1000, "TopicPartitions": []})
        page.open(node, "groups?sort=name")
        page.see_column("Groups", "Kind", ["consumer", "share"])
        page.see_column("Groups", "Members", ["1", "1"])
        page.see("Stable", "tbody")
        page.click("audit")
        page.click("Reset offsets")
        page.see("stop its consumers first", "dialog [role=alert]")
        self.assertTrue(page.run("return document.querySelector('dialog .primary').disabled"))
        page.click("Cancel")
        call(node, "PATCH", "topics/jobs?partitions=2")
        page.see_column("Partitions", "Next offset", ["1", "no offset yet"])
        page.see("No offset in 1 of 2 partitions")
        page.click("Groups")
        page.click("mail")
        page.see_column("Members", "Member id", ["the-member"])
        for action in "Reset offsets", "Delete group":
            page.click(action)
            page.see("stop its consumers first", "dialog [role=alert]")
            self.assertTrue(page.run("return document.querySelector('dialog .primary').disabled"))
            page.click("Cancel")
        kafka.ask("ShareGroupHeartbeat", 1, {"GroupId": "mail", "MemberId": "the-member", "MemberEpoch": -1})
        page.click("Reset offsets")
        page.see("1 record will come again", "dialog")
        page.submit("Reset")
        page.see_column("Partitions", "Lag", ["3", "0"])

    def test_a_group_of_several_topics_has_one_row_and_one_reset(self):
        node, page = self.start(), self.page
        for topic, records in ("a", 3), ("b", 5), ("c", 9):
            self.topic(node, topic, [b"x"] * records)
            call(node, "POST", f"topics/{topic}/groups/billing/commit?offset=2")
        call(node, "POST", "topics/a/groups/billing2/commit?offset=1")
        page.open(node, "groups?sort=name")
        page.see_column("Groups", "Topic", ["3 topics", "a"])
        page.see_column("Groups", "Lag in records", ["11", "2"])
        page.fill(q="c")
        page.see_column("Groups", "Lag in records", ["11"])
        page.click("billing")
        page.see_column("Topics", "Lag in records", ["1", "3", "7"])
        page.click("Reset offsets")
        page.fill(to="1")
        page.see("An offset needs one topic", "dialog [role=alert]")
        page.fill(to="earliest")
        page.see("6 records will come again", "dialog")
        page.see("walrus-cli group reset billing --to earliest", "dialog")
        page.submit("Reset")
        self.assertEqual([call(node, "GET", f"topics/{topic}/groups/billing")["lag_records"] for topic in "abc"], [3, 5, 9])
        page.see("The offsets were reset in 3 topics")
        page.see_column("Topics", "Lag in records", ["3", "5", "9"])
        page.click("b")
        page.see_column("Partitions", "Lag", ["5"])
        page.see_column("Topics", "Topic", ["a", "b", "c"])
        page.click("Reset offsets")
        page.fill(to="latest")
        page.see("and 5 will be skipped", "dialog")

    def test_a_mirror_shows_its_lag_and_why_it_has_stopped(self):
        node, page = self.start(), self.page
        source = self.start_mirror(node)
        page.open(node, "")
        page.click("Mirror old")
        page.see_column("Topics of old", "Lag", ["0"])
        self.cli(source, "topic", "delete", "copied", "--yes")
        self.cli(source, "register", "copied")
        page.see_column("Topics of old", "State", ["stopped"])
        page.click("Overview")
        page.click("Show mirrors")
        page.see("deleted")

    def test_a_group_is_moved_and_dead_letters_are_sent_back(self):
        nodes, page = self.start_cluster(3), self.page
        self.topic(nodes[0], "jobs", [f"job {number}".encode() for number in range(30)])
        call(nodes[0], "POST", "topics/jobs/groups/audit/commit?offset=25")
        call(nodes[0], "PUT", "topics/jobs/groups/mail?tries=1&dead=jobs.dead")
        for record in call(nodes[0], "POST", "topics/jobs/groups/mail/lease?max=2")["records"]:
            call(nodes[0], "POST", f"topics/jobs/groups/mail/nack?offset={record['offset']}")
        page.open(nodes[1], "groups")
        page.click("audit")
        page.see_column("Partitions", "Lag", ["5"])
        page.click("Reset offsets")
        page.fill(to="10")
        page.see("15 records will come again", "dialog")
        self.assertEqual(call(nodes[0], "GET", "topics/jobs/groups/audit")["partitions"][0]["offset"], 25)
        page.submit("Reset")
        page.see_column("Partitions", "Lag", ["20"])
        page.click("Delete group")
        page.fill(confirm="audit")
        page.submit("Delete")
        page.see_column("Groups", "Group", ["mail"])

        page.click("Groups")
        page.click("mail")
        page.until(lambda: sorted(page.column("Records", "Value")) == ["job 0", "job 1"], "both dead letters show")
        newest = page.column("Records", "Value")[0]
        page.focus("tbody [type=checkbox]")
        page.press(" ")
        page.click("Send back…")
        page.see("its other groups see them again", "dialog")
        page.submit("Send back")
        page.see("1 record sent back")
        self.assertEqual([record["value"] for record in call(nodes[0], "GET", "topics/jobs/records?from=30")["records"]], [newest])

    def test_a_node_is_drained_and_nodes_are_lost(self):
        nodes, page = self.start_cluster(3), self.page
        self.topic(nodes[0], "logs", [b"one"])
        page.open(nodes[0])
        page.see("All is well", "h1")
        page.click("Node 2")
        page.click("Drain")
        page.see("walrus-cli node drain 2", "dialog")
        page.submit("Drain")
        until(lambda: call(nodes[2], "GET", "nodes/2")["draining"], "node 3 knows of the drain")
        page.click("Stop draining")
        page.submit("Stop draining")
        until(lambda: not call(nodes[2], "GET", "nodes/2")["draining"], "node 3 knows that it has stopped")

        with socket.create_connection(("127.0.0.1", nodes[1].port), 60) as client:
            client.sendall(b"\x07\0\0\0METRICS")
            page.click("Nodes")
            page.see_column("Links between the nodes", "State", ["up"] * 6)
            page.click("Close", row="text")
            page.submit("Close connection")
            while client.recv(65536):
                pass

        self.topic(nodes[0], "lone", options="partitions=6&replicas=1")
        lost = next(row["partition"] for row in call(nodes[0], "GET", "topics/lone/partitions")["partitions"] if row["leader"] == 3)
        nodes[2].process.kill()
        page.click("Overview")
        page.see("Node 3 is down.", ".findings")
        page.see("Figures of 2 of 3 nodes")
        page.click("Nodes")
        page.see_column("Links between the nodes", "State", ["cannot connect", "cannot connect", "up", "up"])
        bad_arrows = page.run("return [...document.querySelectorAll('svg.links .link.bad title')].map(each => each.textContent)")
        self.assertEqual(bad_arrows, ["Node 1 to node 3: cannot connect", "Node 2 to node 3: cannot connect"])
        page.open(nodes[0], "topics/logs?tab=segments")
        page.see("Node 3, down", ".lanes")

        page.open(nodes[0], "nodes/3")
        page.click("Remove")
        page.click("Also if that loses records which no other node has")
        page.fill(confirm="3")
        page.submit("Remove")
        page.see_column("Nodes", "Node", ["Node 1", "Node 2"])
        page.open(nodes[0], f"topics/lone?tab=segments&partition={lost}")
        page.click("Recover")
        page.see(f"topic recover 'lone#{lost}' --lose-data" if lost else "topic recover lone --lose-data", "dialog")
        page.fill(confirm="lone")
        page.submit("Recover")
        call(nodes[0], "POST", f"topics/lone/records?partition={lost}", b"again")

        until(lambda: any(rate is not None for rate in call(nodes[0], "GET", "history?range=24h")["series"]["records_in"]), "a sample")
        page.open(nodes[0], "?range=24h")
        page.see("24 hours", "[aria-pressed=true]")
        page.until(lambda: page.run("return document.querySelector('.chart .line')?.getAttribute('d')"), "the day has a line")
        nodes[0].process.kill()
        page.see("Node 1 has not answered for", ".banner")
        page.see("Node 2", "main.stale")

    def test_single_sign_on_works_behind_a_proxy(self):
        node, page, issuer = self.node(1), self.page, self.enterContext(Issuer())
        console = self.start_proxy(node) + "/walrus/"
        page.origins.add(console)
        (self.folder / "first").write_text(f"root:{ROOT_PASSWORD}")
        self.launch(node, "--admin-user-file", self.folder / "first", "--http-names", "walrus.example.com", *issuer.flags,
                    "--oidc-client-id", "console", "--oidc-console-url", console)
        self.await_log(node, "Kafka clients can connect")
        page.driver.get(console + "#/groups")
        page.click("Log in with single sign-on")
        page.see("oidc:reader", "header")
        self.assertEqual(page.driver.current_url, console + "#/groups")
        page.click("Topics")
        page.see("curl --oauth2-bearer TOKEN")
        page.click("Log out")
        page.see("Log in to Walrus")
        page.driver.get(console + "?code=of-another-browser&state=x")
        page.see("has not begun in this tab", "[role=alert]")

    def test_users_log_in_and_have_only_their_rights(self):
        node, page = self.start_secured(), self.page
        self.cli(node, "topic", "create", "shop-orders")
        self.cli(node, "topic", "create", "secrets")
        self.cli(node, "put", "shop-orders", "an order")
        page.open(node, "access")
        page.fill(user="root", password="wrong")
        page.click("Log in")
        page.until(lambda: page.text("[role=alert]"), "the login is refused")
        page.fill(password=ROOT_PASSWORD)
        page.click("Log in")
        page.click("Add user")
        page.fill(name="ann", password="ann's password")
        self.assertNotIn("ann's", page.text("dialog .command"))
        page.submit("Save")
        page.click("Add ACL")
        page.fill(user="ann", name="shop-")
        page.click("The name is a prefix")
        page.see("walrus-cli acl add ann read topics shop-", "dialog")
        page.submit("Add")
        page.fill(user="ann", name="shop-orders")
        page.see("Allowed", "#question")
        page.fill(name="secrets")
        page.see("Refused", "#question")
        page.driver.refresh()
        page.click("Log out")

        page.see("Log in to Walrus")
        page.fill(user="ann", password="ann's password")
        page.click("Log in")
        page.see("no right", "main [role=alert]")
        page.click("Walrus")
        page.see_column("Topics", "Topic", ["shop-orders"])
        page.click("shop-orders")
        page.see_column("Records", "Value", ["an order"])
        self.assertEqual(page.run("return document.querySelector('main button:disabled').title"), "Needs the ACL: write topic")
        self.cli(node, "user", "delete", "ann")
        page.see("Log in to Walrus")

    def test_over_tls_records_are_followed_and_users_are_changed(self):
        self.login += ["--tls-ca", self.certificate("node")]
        node, page = self.start_secured(*self.own("node")), self.page
        self.cli(node, "topic", "create", "logs")
        page.open(node, "topics/logs", "https")
        page.fill(user="root", password=ROOT_PASSWORD)
        page.click("Log in")
        page.click("Follow")
        page.until(lambda: self.cli(node, "put", "logs", "live") and "live" in page.column("Records", "Value"), "a record arrives")

        page.click("Access")
        page.click("Add user")
        page.fill(name="ann", password="the first one")
        page.submit("Save")
        self.cli(node, "acl", "add", "ann", "write", "topic", "logs")
        page.click("Password", row="ann")
        page.fill(password="the second one")
        page.submit("Save")
        (self.folder / "ann").write_text("the second one")
        ann = [*self.login[:2], "--user", "ann", "--password-file", self.folder / "ann"]
        until(lambda: self.try_cli(node, "put", "logs", "x", login=ann).returncode == 0, "the new password works")
        page.click("Remove", row="ann")
        page.submit("Remove")
        until(lambda: "no right" in self.try_cli(node, "put", "logs", "x", login=ann).stderr, "the ACL is gone")
        page.click("Delete", row="ann")
        page.fill(confirm="ann")
        page.submit("Delete")
        page.see_column("Users", "User", ["root"])

        page.click("Password", row="root")
        page.fill(password="another one")
        page.submit("Save")
        page.see("Log in to Walrus")

    def test_a_transaction_that_holds_readers_back_is_aborted(self):
        node, page = self.start(), self.page
        self.topic(node, "t")
        Transactional(node, "billing").begin("open")
        self.cli(node, "put", "t", "held back")
        page.open(node, "topics/t")
        page.see("for the transaction of billing")
        page.click("Show transactions")
        page.click("Abort", row="billing")
        page.fill(confirm="billing")
        page.submit("Abort")
        page.see("No transaction holds readers back")
        page.click("t")
        page.see_column("Records", "Value", ["held back"])

    def test_a_status_port_offers_no_records_and_no_changes(self):
        node, page = self.start("--http-api", "status"), self.page
        self.cli(node, "topic", "create", "logs")
        page.open(node, "topics/logs")
        page.see("This port shows no records")
        self.assertIn("--http-api", page.run("return document.querySelector('main button:disabled').title"))

    def test_the_overview_shows_the_error_and_the_recovery_point_of_the_backup(self):
        node, page = self.start("--bucket", self.folder / "bucket", "--backup-interval-s", "1", "--start-empty"), self.page
        page.open(node)
        page.see("is not a directory")
        (self.folder / "bucket").mkdir()
        page.see("recovery point")
        page.see_no("The backup is held up")
        (holds := self.folder / "bucket" / node.metrics()["backup"]["timeline"] / "holds").mkdir()
        (holds / "snapshot").touch()
        page.see("Nothing is deleted from the bucket")
