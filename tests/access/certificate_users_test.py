"""A certificate logs in as nobody but itself."""

import json
import ssl
import urllib.request

from acls_test import DENY, READ, TOPIC_AUTHORIZATION_FAILED, WRITE, SecuredCase
from kafka_port import batch
from kafka_versions import VersionsCase
from node_case import ROOT_PASSWORD
from nodes import Client, until


class CertificateUsers(SecuredCase, VersionsCase):
    def setUp(self):
        super().setUp()
        self.secure("--http-api", "full", "--tls-clients", "optional")

    def show(self, subject, *alternative_names):
        """Returns a Kafka connection with a new certificate, which as_app() and http() use from now on, too."""
        extensions = [f"subjectAltName={name}" for name in alternative_names] or ["keyUsage=digitalSignature"]
        self.app_tls = ssl.create_default_context(cafile=self.bundle("ca"))
        self.app_tls.load_cert_chain(self.certificate("app", "clients", subject, extensions=extensions), self.folder / "app.key")
        return self.kafka(self.one, self.app_tls)

    def as_app(self, *words, **how):
        return self.try_cli(self.one, *words, login=["--tls-ca", self.bundle("ca"), *self.own("app")], **how)

    def http(self, method, path):
        request = urllib.request.Request(f"https://127.0.0.1:{self.one.admin_port}/v1/{path}", method=method)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.app_tls))
        with opener.open(request) as response:
            return json.loads(response.read() or "null")

    def writes(self, connection):
        error = connection.produce("logs", batch([b"x"]))[0]
        self.assertIn(error, (0, TOPIC_AUTHORIZATION_FAILED))
        return error == 0

    def test_it_never_has_the_rights_of_a_user_with_a_password(self):
        for subject, *names in ["/O=Example/OU=Printers/CN=root"], ["/CN=root"], ["/O=Example", "DNS:root"], ["/", "DNS:root"]:
            self.assertFalse(self.writes(self.show(subject, *names)), subject)
            self.assertIn("is for the user with that name and a password", self.as_app("topic", "delete", "logs", "--yes").stderr)
            self.assertIn("not allowed", self.as_app("user", "password", "root", stdin="taken over").stderr)
            self.assertIsNone(self.http("GET", "login")["short_name"])
        printer = self.show("/O=Example/OU=Printers/CN=root")
        self.grant("CN=root,OU=Printers,O=Example", WRITE)
        self.assertTrue(self.writes(printer))
        self.grant("*", WRITE)
        self.set_password("add", "CN=root,OU=Printers,O=Example", "secret")
        self.assertIn("has a password, so no certificate logs in", self.as_app("put", "logs", "x").stderr)

    def test_an_open_connection_follows_the_users(self):
        shop = self.show("/O=Example/CN=shop")
        self.grant("shop", WRITE)
        self.assertTrue(self.writes(shop))
        self.assertIn("allow no certificate anything", self.try_cli(self.one, "user", "add", "shop", stdin="secret").stderr)
        self.assertFalse(self.writes(shop))
        self.cli(self.one, "user", "delete", "shop")
        self.assertFalse(self.writes(shop))

    def test_it_does_not_inherit_from_a_user_who_loses_the_last_password(self):
        self.set_password("add", "shop", "secret")
        self.grant("shop", WRITE)
        shop = self.show("/CN=shop")
        admin = self.client(self.one.kafka_port)
        self.assertEqual(admin.log_in("root", ROOT_PASSWORD)["ErrorCode"], 0)
        for mechanism, stays in (1, True), (2, False):
            results = admin.ask("AlterUserScramCredentials", 0, {"Deletions": [{"Name": "shop", "Mechanism": mechanism}]})["Results"]
            self.assertEqual(results[0]["ErrorCode"], 0)
            self.assertEqual(["shop" in self.cli(self.one, family, "list") for family in ("user", "acl")], [stays, stays])
            self.assertFalse(self.writes(shop))

    def test_a_name_that_is_not_its_own_allows_nothing(self):
        for name in "Users", "ANONYMOUS", "oidc:ann", "Group:staff", "@partner:ann", "User:ann", "host.example":
            self.assertEqual(self.grant(name, WRITE), 0)
        for subject in ("/DC=example/CN=Users/UID=ann", "/UID=ann/CN=Users/DC=example", "/O=Shop/CN=Users+UID=ann",
                        "/O=Shop/CN=Users/OU=ann", "/CN=Users/O=Shop/serialNumber=7", "/CN=ANONYMOUS", "/CN=oidc:ann",
                        "/CN=Group:staff", "/CN=@partner:ann", "/CN=User:ann"):
            self.assertFalse(self.writes(self.show(subject)), subject)
        self.assertFalse(self.writes(self.show("/UID=ann", "DNS:host.example")))
        self.assertFalse(self.writes(self.show("/", "DNS:ANONYMOUS")))
        for subject, *names in ["/CN=Users/O=Shop"], ["/O=a+O=b/CN=Users"], ["/UID=Users/CN=Users"], ["/O=Shop", "DNS:host.example"]:
            self.assertTrue(self.writes(self.show(subject, *names)), subject)

    def test_a_denial_applies_through_any_of_its_names(self):
        self.grant("*", WRITE)
        for name in "ann", "host.example", "O=Lost":
            self.grant(name, WRITE, DENY)
        for subject, *names in ["/DC=example/CN=Users/UID=ann"], ["/UID=bob", "DNS:host.example"], ["/O=Lost", "IP:10.0.0.1"]:
            self.assertFalse(self.writes(self.show(subject, *names)), subject)
        self.assertTrue(self.writes(self.show("/DC=example/CN=Users/UID=bob")))

    def test_two_subjects_with_one_common_name_are_two_users(self):
        self.grant("shop", WRITE)
        producers = set()
        for unit in "a", "b", "/OU=".join(["c" * 60] * 5):
            self.show(f"/OU={unit}/CN=shop")
            login = self.http("GET", "login")
            self.assertEqual((login["user"], login["short_name"]), (f"CN=shop,OU={unit.replace('/', ',')}", "shop"))
            producers.add(self.http("POST", "producers/p")["producer"].split(":")[0])
        self.assertEqual(len(producers), 3)
        self.show("/OU=a/CN=shop")
        self.as_app("topic", "delete", "logs", "--yes")
        self.await_log(self.one, '"user":"CN=shop,OU=a"')
        question = "API GET /v1/acls/check?user=CN%3Dshop,OU%3Da&operation=write&resource=topic&name=logs"
        self.assertIn('"allowed":true', self.cli(self.one, stdin=question))

    def test_its_dead_letters_wait_once_a_user_with_a_password_has_its_name(self):
        self.assertEqual(self.root.create("dead"), 0)
        self.grant("shop", READ)
        self.grant("shop", WRITE, name="dead")
        self.cli(self.one, "acl", "add", "shop", "read", "group", "mail")
        for resource in "topic logs", "group mail":
            self.cli(self.one, "acl", "add", "ANONYMOUS", "read", *resource.split())
        self.show("/O=Example/CN=shop")
        self.http("PUT", "topics/logs/groups/mail?tries=1&dead=dead")

        def fail_record(offset):
            self.cli(self.one, "put", "logs", "job")
            worker = Client([self.one])
            worker.ask("LEASE logs mail")
            worker.ask(f"NACK logs mail {offset}")
        fail_record(0)
        until(lambda: self.cli(self.one, "tail", "dead") == "job\n", "the first dead letter moves")
        self.set_password("add", "shop", "secret")
        fail_record(1)
        self.await_log(self.one, "user CN=shop,O=Example, who has set the dead-letter topic, has no right")

    def test_it_prunes_no_acl_of_its_own(self):
        self.cli(self.one, "acl", "add", "ops", "all", "cluster")
        self.show("/O=Example/CN=ops")
        file = {"acls": [{"user": "root", "operations": ["all"], "resource": "cluster"}]}
        self.assertEqual(self.as_app("apply", "-f", "-", "--prune", "acls", stdin=json.dumps(file)).returncode, 0)
        self.assertEqual([acl["user"] for acl in json.loads(self.as_app("acl", "list", "--json").stdout)], ["ops", "root"])
