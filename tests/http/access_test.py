"""Logins, tokens, ACLs, the audit log and TLS."""

import json
import re
import ssl
import time

from api_case import OPERATIONS, Api, ApiCase, basic, values
from node_case import ROOT_PASSWORD
from nodes import until

ROOT = basic("root", ROOT_PASSWORD)
READ_T = {"user": "ann", "operation": "read", "resource": "topic", "name": "t"}


def with_token(api, user, password):
    return api.with_headers({"Authorization": "Bearer " + api("POST /login", {"user": user, "password": password})["token"]})


class Access(ApiCase):
    def setUp(self):
        super().setUp()
        self.nobody = Api(self.start_secured("--audit-file", self.folder / "audit"))
        self.root = with_token(self.nobody, "root", ROOT_PASSWORD)
        self.root("PUT /topics/t")
        self.root("PUT /users/ann", {"password": "ann's secret"})
        self.ann = with_token(self.nobody, "ann", "ann's secret")

    def test_every_operation_needs_a_login_and_a_permission(self):
        self.root("PUT /topics/1")
        filtered = {("GET", "/v1/transactions"): 200, ("GET", "/v1/topics"): 200, ("GET", "/v1/groups"): 200,
                    ("GET", "/v1/groups/{group}"): 404}
        for method, path in OPERATIONS:
            if path in ("/v1/login", "/v1/login/oidc", "/v1/openapi.json"):
                continue
            with self.subTest(method=method, path=path):
                query = "?partitions=2" if method == "PATCH" and "/topics" in path else ""
                request = method + " " + re.sub(r"{\w+}", "1", path.removeprefix("/v1")) + query
                self.refused(self.nobody.send(request), 401)
                self.assertEqual(self.ann.send(request).status, filtered.get((method, path), 403))
        self.assertEqual(self.ann("GET /topics")["topics"], [])
        self.assertTrue(self.nobody("GET /login")["needs_login"])
        self.assertIn("Basic", self.nobody.send("GET /topics").headers["WWW-Authenticate"])

    def test_wrong_credentials_and_passwords_in_the_clear_are_refused(self):
        for header in (basic("root", "wrong")["Authorization"], "Basic !", "Bearer 1.x", "Bearer 0.x", "Bearer 99999999999.x"):
            self.refused(self.nobody.with_headers({"Authorization": header}).send("GET /topics"), 401)
        self.refused(self.nobody.send("POST /login", user="root", password="x"), 400, "body")
        forwarded = self.nobody.with_headers({**ROOT, "X-Forwarded-For": "192.0.2.1"})
        self.refused(forwarded.send("GET /topics"), 401, "HTTPS")
        forwarded.with_headers({"X-Forwarded-Proto": "https"})("PUT /topics/u")

    def test_a_login_does_not_stay_with_the_connection(self):
        connection = self.nobody.connect()
        self.addCleanup(connection.close)
        for headers, status in ((ROOT, 200), ({}, 401), (self.root.headers, 200), (self.ann.headers, 403), ({}, 401)):
            connection.request("GET", "/v1/users", headers=headers)
            with connection.getresponse() as response:
                self.assertEqual(response.status, status, response.read())

    def test_an_acl_opens_a_topic_and_its_removal_ends_a_tail(self):
        self.root("PUT /topics/hidden")
        self.root("POST /acls", READ_T)
        self.assertIn({**READ_T, "host": "*", "prefixed": False, "deny": False}, self.root("GET /acls")["acls"])
        for operation, allowed in (("read", True), ("write", False)):
            self.assertEqual(self.root("GET /acls/check", **{**READ_T, "operation": operation}), {"allowed": allowed})
        self.assertEqual([row["name"] for row in self.ann("GET /topics")["topics"]], ["t"])
        self.refused(self.ann.send("POST /topics/t/records", "x"), 403, "write")
        events = self.tail(self.ann, "/topics/t/records")
        self.root.write("t", ["seen"])
        self.assertEqual(values(next(events)["data"]), ["seen"])
        self.root("DELETE /acls", **READ_T)
        self.refused(self.root.send("DELETE /acls", **READ_T), 404)
        self.root.write("t", ["unseen"])
        self.assertNotIn("records", [event["event"] for event in events])
        for wrong in ({"operation": "fly"}, {"resource": "moon"}, {"host": "nowhere"}):
            self.refused(self.root.send("POST /acls", {**READ_T, **wrong}), 400)

    def test_a_denial_hides_a_topic_from_a_user_who_may_see_all_others(self):
        self.root("PUT /topics/u")
        self.root("POST /acls", {**READ_T, "name": "*"})
        self.root("POST /acls", {**READ_T, "operation": "all", "deny": True})
        self.assertEqual([row["name"] for row in self.ann("GET /topics")["topics"]], ["u"])

    def test_one_rule_decides_who_sees_a_name(self):
        node = self.root.node
        self.root.write("t", "abc")
        for group, offset in ("ours", 2), ("theirs", 0):
            self.root(f"POST /topics/t/groups/{group}/seek", to=offset)
        self.root("POST /acls", READ_T)
        self.root("POST /acls", {**READ_T, "resource": "group", "name": "ours"})
        until(lambda: self.root("GET /topics/t")["groups"] == 2, "both groups are sampled")
        (self.folder / "ann").write_text("ann's secret")
        login = ["--user", "ann", "--password-file", self.folder / "ann"]

        def seen():
            by_cli = [row["group"] for row in json.loads(self.cli(node, "group", "list", "--json", login=login))]
            for path in "/groups", "/topics/t/segments":
                self.assertCountEqual([row["name"] for row in self.ann(f"GET {path}")["groups"]], by_cli)
            return by_cli, self.ann("GET /topics/t")["lag_records"], self.ann.send("GET /topics/t/groups/theirs").status

        self.assertEqual(seen(), (["ours"], 1, 404))
        self.refused(self.ann.send("GET /groups/theirs"), 404)
        self.root("POST /acls", {"user": "ann", "operation": "describe", "resource": "cluster"})
        self.assertEqual(seen(), (["ours", "theirs"], 3, 200))

        for topic in "hidden-1", "hidden-2":
            self.root(f"PUT /topics/{topic}")
            self.root.write(topic, "xy")
            self.root(f"POST /topics/{topic}/groups/theirs/seek", to=0)
        page = until(lambda: 'lag_records{topic="",group="theirs",kind="cursor"} 4\n' in
                     (text := self.curl("-u", "ann:ann's secret", self.ann.url.replace("/v1", "/metrics")).read()) and text, "the sum")
        self.assertNotIn("hidden", page)
        self.assertEqual(self.ann("GET /groups/theirs")["topics"], ["t"])
        self.assertIn('walrus_topic_records_total{topic="",direction="in"} 4\n', page)
        self.assertIn('walrus_topic_records_total{topic="t",direction="in"} 3\n', page)

    def test_a_users_rate_holds_with_a_new_connection_for_each_request(self):
        self.root("PUT /users/ann", {"bytes_per_second": 100_000, "administrator": True})
        began = time.monotonic()
        for _ in range(2):
            self.ann("POST /topics/t/records", "x" * 25_000)
        for _ in range(3):
            self.ann("GET /topics/t/records/0")
        self.assertGreater(time.monotonic() - began, 0.9)  # 100,000 bytes precede the last request; load only adds time

    def test_quotas_are_set_listed_and_removed(self):
        quotas = [{"user": "ann", "producer_byte_rate": 1_000, "consumer_byte_rate": 2_000}, {"user": "", "consumer_byte_rate": 3_000},
                  {"user": "ann", "client_id": "shop", "producer_byte_rate": 4_000}, {"ip": "192.0.2.1", "connection_creation_rate": 5}]
        for quota in quotas:
            self.root("PATCH /quotas", quota)
        self.assertCountEqual(self.root("GET /quotas")["quotas"], quotas)
        self.root("PATCH /quotas", user="User:ann", producer_byte_rate=0)
        self.root("PATCH /quotas", ip="192.0.2.1", connection_creation_rate=0)
        for wrong, cause in (({"user": "ann"}, "producer_byte_rate"), ({"producer_byte_rate": 1}, ""),
                             ({"user": "ann", "producer_byte_rate": -1}, "rate"),
                             ({"ip": "192.0.2.0/24", "connection_creation_rate": 1}, "IP address"),
                             ({"user": "ann", "connection_creation_rate": 1}, "")):
            self.refused(self.root.send("PATCH /quotas", wrong), 400, cause)
        self.root("POST /acls", user="ann", operation="describe_configs", resource="cluster")
        self.assertCountEqual(self.ann("GET /quotas")["quotas"], [{"user": "ann", "consumer_byte_rate": 2_000}, *quotas[1:3]])
        self.refused(self.ann.send("PATCH /quotas", user="ann", consumer_byte_rate=0), 403)

    def test_a_token_works_on_other_nodes_and_ends_with_logout_password_or_user(self):
        other = Api(self.start(number=2, first=self.root.node))
        until(lambda: other.with_headers(self.ann.headers).send("GET /login").body.get("user") == "ann", "the other node accepts the token")
        other.with_headers(self.ann.headers)("DELETE /login")
        for api in (self.nobody, other):
            self.refused(api.with_headers(self.ann.headers).send("GET /topics"), 401, "token")
        ann = with_token(self.nobody, "ann", "ann's secret")
        self.refused(ann.send("PUT /users/ann", {"administrator": True}), 403)
        ann("PUT /users/ann", {"password": "new secret"})
        self.refused(ann.send("GET /topics"), 401, "password")
        ann = with_token(self.nobody, "ann", "new secret")
        self.root("DELETE /users/ann")
        self.refused(ann.send("GET /topics"), 401)
        self.assertEqual([row["user"] for row in self.root("GET /users")["users"]], ["root"])

    def test_changes_and_denials_are_audited_without_passwords(self):
        self.root("POST /topics/t/groups/g/seek", to="latest")
        self.root("DELETE /topics/t/groups/g")
        self.refused(self.ann.send("DELETE /topics/t"), 403)
        text = until(lambda: '"user":"ann"' in (written := (self.folder / "audit").read_text()) and written, "the denial is logged")
        entries = [json.loads(line[line.index("{"):]) for line in text.splitlines()]
        self.assertEqual([(entry["user"], entry["change"], entry["outcome"] == "OK") for entry in entries if " /v1/" in entry["change"]],
                         [("root", "PUT /v1/topics/t", True), ("root", "PUT /v1/users/ann", True),
                          ("root", "POST /v1/topics/t/groups/g/seek to=latest", True), ("root", "DELETE /v1/topics/t/groups/g", True),
                          ("ann", "DELETE /v1/topics/t", False)])
        self.assertNotIn("secret", text + self.log(self.root.node))

    def test_a_connection_that_is_not_closed_is_not_audited_as_closed(self):
        self.refused(self.root.send(f"DELETE /nodes/{self.root.node.number}/connections/999999999"), 404)
        text = until(lambda: "/connections/" in (written := (self.folder / "audit").read_text()) and written, "it is logged")
        (entry,) = [json.loads(line[line.index("{"):]) for line in text.splitlines() if "/connections/" in line]
        self.assertRegex(entry["outcome"], "^not found")

    def test_seek_and_forget_of_the_text_protocol_are_audited_once(self):
        for request in ("SEEK t g latest", "SEEK t g 5", "FORGET t g"):
            self.try_cli(self.root.node, stdin=request + "\n")
        text = until(lambda: "FORGET" in (written := (self.folder / "audit").read_text()) and written, "the last one is logged")
        entries = [json.loads(line[line.index("{"):]) for line in text.splitlines() if " t g" in line]
        self.assertEqual([(entry["user"], entry["change"], entry["outcome"]) for entry in entries],
                         [("root", "SEEK t g latest", "OK"), ("root", "SEEK t g 5", "offset out of range: the topic ends at 0"),
                          ("root", "FORGET t g", "OK")])


class Tls(ApiCase):
    def test_https_with_a_password_or_a_certificate(self):
        trusted = self.certificate("node")
        self.authority("clients")
        self.certificate("shop", "clients")
        self.login += ["--tls-ca", trusted]
        node = self.start_secured(*self.own("node"), "--tls-client-ca", self.folder / "clients.crt")
        self.refused(Api(node, ROOT).send("GET /topics"), 400, "HTTPS")
        root = Api(node, {**ROOT, "Host": "any.example"}, ssl.create_default_context(cafile=trusted))
        root("PUT /topics/t")
        root("POST /acls", user="shop", operation="read,write", resource="topic", name="t")
        tls = ssl.create_default_context(cafile=trusted)
        tls.load_cert_chain(self.folder / "shop.crt", self.folder / "shop.key")
        shop = Api(node, tls=tls)
        value = bytes(range(256)) * 8_000
        shop("POST /topics/t/records", value)
        self.assertEqual(shop("GET /topics/t/records/0"), value)
        self.refused(shop.send("DELETE /topics/t"), 403, "delete")
        self.assertIsNotNone(root("GET /nodes/1")["report"]["certificate_expires_seconds"])
