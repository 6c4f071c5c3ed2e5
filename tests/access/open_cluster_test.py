"""A cluster that is open to unauthenticated clients stays open until somebody closes it on purpose."""

import itertools
import json

from kafka_versions import VersionsCase
from node_case import ROOT_PASSWORD
from nodes import Client, until

ANY, MATCH, LITERAL = 1, 2, 3
TOPIC, ALL, READ, ALLOW = 2, 2, 3, 3
ANONYMOUS = "User:ANONYMOUS"
EVERY_ACL = {"ResourceTypeFilter": ANY, "ResourceNameFilter": None, "PatternTypeFilter": ANY, "PrincipalFilter": None, "HostFilter": None,
             "Operation": ANY, "PermissionType": ANY}


class OpenCluster(VersionsCase):
    def setUp(self):
        super().setUp()
        self.one = self.start("--shards", "1")
        self.admin = self.client(self.one.kafka_port)
        self.admin.create("logs")

    def grant(self, principal, name, operation):
        acl = {"ResourceType": TOPIC, "ResourceName": name, "ResourcePatternType": LITERAL, "Principal": principal, "Host": "*",
               "Operation": operation, "PermissionType": ALLOW}
        self.assertEqual(self.admin.ask("CreateAcls", 3, {"Creations": [acl]})["Results"][0]["ErrorCode"], 0)

    def listed(self, **fields):
        resources = self.admin.ask("DescribeAcls", 3, EVERY_ACL | fields)["Resources"]
        return [(acl["Principal"], resource["ResourceName"]) for resource in resources for acl in resource["Acls"]]

    def delete(self, **fields):
        result, = self.admin.ask("DeleteAcls", 3, {"Filters": [EVERY_ACL | fields]})["FilterResults"]
        self.assertEqual(result["ErrorCode"], 0)
        return [(acl["Principal"], acl["ResourceName"]) for acl in result["MatchingAcls"]]

    def is_open(self):
        return Client([self.one]).once("PUT logs x").startswith(b"OK")

    def add_administrator(self):
        self.cli(self.one, "user", "add", "root", "--admin", stdin=ROOT_PASSWORD)

    def test_a_first_administrator_leaves_it_open_with_a_warning(self):
        (self.folder / "first").write_text(f"root:{ROOT_PASSWORD}")
        for _ in "the start that creates the user", "a later one":
            self.end(self.one, self.one.process)
            self.launch(self.one, "--shards", "1", "--admin-user-file", self.folder / "first")
            self.await_log(self.one, "stays open to clients that do not log in")
            until(self.is_open, "it accepts a record")
        closed = self.start("--admin-user-file", self.folder / "first", number=2)
        self.await_log(closed, "administers the cluster")
        self.assertNotIn("stays open", self.log(closed))

    def test_no_filter_finds_the_implicit_acls_by_accident(self):
        self.assertEqual(self.listed(), [])
        for kind, name, pattern in itertools.product((ANY, TOPIC), (None, "orders", "*"), (ANY, MATCH, LITERAL)):
            self.grant("User:shop", "orders", READ)
            fields = {"ResourceTypeFilter": kind, "ResourceNameFilter": name, "PatternTypeFilter": pattern}
            wanted = [] if name == "*" else [("User:shop", "orders")]
            self.assertEqual((self.listed(**fields), self.delete(**fields)), (wanted, wanted), fields)
        self.grant(ANONYMOUS, "orders", READ)
        deleted = self.delete(PrincipalFilter=ANONYMOUS, ResourceNameFilter="orders", PatternTypeFilter=MATCH)
        self.assertEqual(deleted, [(ANONYMOUS, "orders")])
        self.assertEqual(self.delete(PrincipalFilter="User:*"), [])
        self.assertTrue(self.is_open())

    def test_a_filter_that_names_anonymous_closes_the_cluster(self):
        self.add_administrator()
        self.assertEqual(len(self.listed(PrincipalFilter=ANONYMOUS)), 3)
        self.assertEqual(len(self.delete(PrincipalFilter=ANONYMOUS)), 3)
        self.assertFalse(self.is_open())

    def test_the_cli_shows_them_and_closes_the_cluster(self):
        self.add_administrator()
        self.assertEqual([acl["user"] for acl in json.loads(Client([self.one]).ask("RIGHTS"))].count("ANONYMOUS"), 3)
        self.cli(self.one, "acl", "remove", "ANONYMOUS")
        self.assertFalse(self.is_open())

    def test_one_that_was_added_on_purpose_is_like_any_other(self):
        self.grant(ANONYMOUS, "*", ALL)
        self.assertEqual(self.listed(), [(ANONYMOUS, "*")])
        self.assertEqual(self.delete(), [(ANONYMOUS, "*")])
        self.assertFalse(self.is_open())
