"""A dialog does what it has shown, and says what that means."""

from console_case import ConsoleCase, call, write
from nodes import until


class AnnouncedChanges(ConsoleCase):
    def starts(self, node, topic):
        return [partition["start"] for partition in call(node, "GET", f"topics/{topic}/partitions")["partitions"]]

    def test_records_that_come_after_the_preview_are_neither_deleted_nor_skipped(self):
        node, page = self.start(), self.page
        self.topic(node, "t", [b"x"] * 200)
        call(node, "POST", "topics/t/groups/billing/commit?offset=150")

        def write_and_submit(verb):
            write(node, "t", [b"later"] * 50)
            page.submit(verb)
        page.open(node, "topics/t?tab=segments")
        page.click("Trim")
        page.fill(before="-100", confirm="t")
        page.see("up to 100 of 200 records", "dialog")
        write_and_submit("Trim")
        self.assertEqual(self.starts(node, "t"), [100])

        page.open(node, "groups/t/billing")
        page.click("Reset offsets")
        page.fill(to="latest")
        page.see("and 100 will be skipped", "dialog")
        write_and_submit("Reset")
        self.assertEqual(call(node, "GET", "topics/t/groups/billing")["lag_records"], 50)

        page.open(node, "topics/t?tab=settings")
        page.click("Empty topic")
        page.fill(confirm="t")
        page.see("up to 200", "dialog")
        write_and_submit("Empty")
        self.assertEqual(self.starts(node, "t"), [300])

    def test_send_back_keeps_the_partition(self):
        node, page = self.start(), self.page
        self.topic(node, "jobs", options="partitions=3")
        call(node, "PUT", "topics/jobs/groups/mail?tries=1&dead=dead")
        for partition in range(3):
            write(node, "jobs", [{"key": "same", "value": "job", "partition": partition}])
            call(node, "POST", f"topics/jobs/groups/mail/lease?partition={partition}")
            call(node, "POST", f"topics/jobs/groups/mail/nack?partition={partition}&offset=0")
        page.open(node, "groups/jobs/mail")
        page.see_column("Records", "Value", ["job"] * 3)
        page.click("Send back…")
        page.fill(offsets="0-2")
        page.submit("Send back")
        self.assertEqual([partition["end"] for partition in call(node, "GET", "topics/jobs/partitions")["partitions"]], [2, 2, 2])

    def test_access_tells_what_clients_without_a_login_may_do(self):
        node, page = self.start(), self.page
        page.open(node, "access")
        page.see("Everybody may do everything without a login")
        page.click("Remove", row="group *")
        page.see("can then no longer use groups", "dialog")
        page.fill(confirm="ANONYMOUS")
        page.submit("Remove")
        page.see("ACLs allow clients without a login some use of topics, the cluster")
        page.click("Remove", row="topic *")
        page.see("The cluster has no users, so this shuts out all clients", "dialog")
        page.fill(confirm="ANONYMOUS")
        page.submit("Remove")
        page.see("no client may use a topic without a login")
        page.see_no("Everybody may")

    def test_a_denial_for_an_unknown_user_must_be_meant(self):
        node, page = self.start(), self.page
        page.open(node, "access")
        page.click("Add ACL")
        page.fill(user="user:Intern", name="pay")
        page.see("There is no user user:Intern", "dialog")
        page.click("Deny: overrides every ACL that allows")
        page.click("Add")
        page.see("a DENY for the user Intern would match nobody", "dialog [role=alert]")
        page.click("Future user: the name cannot log in yet")
        page.submit("Add")
        until(lambda: "Intern" in page.column("ACLs", "User"), "the DENY is listed")
