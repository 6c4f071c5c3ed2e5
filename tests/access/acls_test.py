"""A DENY denies, a revocation revokes, and the right password gets in."""

import concurrent.futures
import hashlib
import json
import signal
import socket
import ssl
import unittest

from kafka.protocol.admin import CreateAclsRequest, DeleteAclsRequest, DescribeAclsRequest
from kafka.protocol.consumer import FetchRequest
from kafka.protocol.metadata import MetadataRequest

from kafka_port import batch
from node_case import ROOT_PASSWORD, NodeCase
from nodes import Client, until

TOPIC, LITERAL, PREFIXED, READ, WRITE, DENY, ALLOW = 2, 3, 4, 3, 4, 2, 3
TOPIC_AUTHORIZATION_FAILED, INVALID_REQUEST, SASL_AUTHENTICATION_FAILED = 29, 42, 58


def has_ipv6():
    try:
        socket.socket(socket.AF_INET6).close()
    except OSError:
        return False
    return True


class SecuredCase(NodeCase):
    def secure(self, *flags):
        self.authority("ca")
        self.authority("clients")
        self.certificate("node", "ca")
        self.tls = ssl.create_default_context(cafile=self.bundle("ca"))
        self.login = ["--tls-ca", self.bundle("ca")]
        self.one = self.start_secured(*self.own("node"), "--tls-client-ca", self.bundle("clients"), "--shards", "1", *flags)
        self.root = self.logged_in("root", ROOT_PASSWORD)
        self.assertEqual(self.root.create("logs"), 0)

    def logged_in(self, user, password):
        client = self.kafka(self.one, self.tls)
        self.assertEqual(client.log_in(user, password), 0)
        return client

    def set_password(self, verb, user, password):
        self.cli(self.one, "user", verb, user, stdin=password)

    def grant(self, user, operation, permission=ALLOW, host="*", name="logs", pattern=LITERAL):
        acl = (TOPIC, name, pattern, f"User:{user}", host, operation, permission)
        return self.root.call(CreateAclsRequest[1]([acl])).results[0].error_code


class Rights(SecuredCase):
    @unittest.skipUnless(has_ipv6(), "needs IPv6 sockets")
    def test_names_after_two_dashes_are_stored_as_typed(self):
        node = self.start_secured()
        self.cli(node, "acl", "add", "--deny", "--future-user", "--", "-shop", "read", "topic", "-logs")
        self.assertRegex(self.cli(node, "acl", "list"), r"-shop .* -logs\b")

    def test_a_host_is_denied_on_an_ipv6_socket(self):
        self.secure("--kafka-host", "::ffff:127.0.0.1", "--kafka-advertise", "127.0.0.1")
        self.assertEqual(self.grant("root", WRITE, DENY, "127.0.0.1"), 0)
        self.assertEqual(self.root.produce("logs", batch([b"x"]))[0], TOPIC_AUTHORIZATION_FAILED)

    def test_the_whole_subject_of_a_certificate_is_denied(self):
        self.secure()
        app = self.with_subject("/C=DE/O=Shop, Inc./OU=Sales/CN=app")
        self.grant("*", WRITE)
        self.assertEqual(app.produce("logs", batch([b"x"]))[0], 0)
        self.grant(r"CN=app,OU=Sales,O=Shop\, Inc.,C=DE", WRITE, DENY)
        self.assertEqual(app.produce("logs", batch([b"x"]))[0], TOPIC_AUTHORIZATION_FAILED)

    def with_subject(self, subject):
        self.tls.load_cert_chain(self.certificate("app", "clients", subject), self.folder / "app.key")
        return self.kafka(self.one, self.tls)

    def test_only_the_most_specific_common_name_allows(self):
        self.secure()
        self.grant("Users", WRITE)
        for user, subject in (("ann", "/DC=com/DC=example/CN=Users/CN=ann"), ("bob", "/CN=bob/CN=Users/DC=example/DC=com"),
                              ("cy", "/CN=Users/CN=cy/emailAddress=cy@example.com"), ("di", "/C=DE/CN=Users/CN=di/O=Shop"),
                              ("ed", "/CN=ed/CN=Users/OU=Sales")):
            app = self.with_subject(subject)
            self.assertEqual(app.produce("logs", batch([b"x"]))[0], TOPIC_AUTHORIZATION_FAILED, subject)
            self.grant(user, WRITE)
            self.assertEqual(app.produce("logs", batch([b"x"]))[0], 0, subject)

    def test_a_denial_for_a_subject_applies_as_openssl_prints_it(self):
        self.secure()
        self.grant("*", WRITE)
        for style in "RFC2253", "oneline", "oneline,-esc_msb", "compat", None:
            subject = f'/O=Müller, "A" Inc./OU={style}/CN=Users+CN=ann/emailAddress=a@b' + (r"/L=A\+B\\al" if style else "")
            app = self.with_subject(subject)
            self.assertEqual(app.produce("logs", batch([b"x"]))[0], 0)
            if style:
                subject = self.openssl("x509", "-in", self.folder / "app.crt", "-noout", "-subject", "-nameopt", style).decode().strip()
            self.grant(subject, WRITE, DENY)
            self.assertEqual(app.produce("logs", batch([b"x"]))[0], TOPIC_AUTHORIZATION_FAILED, subject)

    def test_a_denial_for_any_common_name_applies(self):
        self.secure()
        self.grant("*", WRITE)
        for name in "ann", "Lovelace, Ada", "a=b":
            self.grant(name, WRITE, DENY)
        for subject in "/DC=com/CN=Users/CN=ann", "/CN=ann/CN=x", "/CN=ann+CN=other", "/CN=x+CN=ann", "/CN=Lovelace, Ada/CN=x", "/CN=a=b":
            self.assertEqual(self.with_subject(subject).produce("logs", batch([b"x"]))[0], TOPIC_AUTHORIZATION_FAILED, subject)
        for subject in "/OU=ann/CN=anna", "/O=x,CN=ann/CN=bob":
            self.assertEqual(self.with_subject(subject).produce("logs", batch([b"x"]))[0], 0, subject)

    def test_a_certificate_without_a_name_is_not_anonymous(self):
        self.secure()
        certificate = self.certificate("app", "clients", "/", extensions=["subjectAltName=critical,URI:spiffe://example.org/app"])
        self.tls.load_cert_chain(certificate, self.folder / "app.key")
        app = self.kafka(self.one, self.tls)
        self.grant("ANONYMOUS", WRITE)
        self.assertEqual(app.produce("logs", batch([b"x"]))[0], TOPIC_AUTHORIZATION_FAILED)
        self.grant("SHA256=" + hashlib.sha256(ssl.PEM_cert_to_DER_cert(certificate.read_text())).hexdigest(), WRITE)
        self.assertEqual(app.produce("logs", batch([b"x"]))[0], 0)

    def test_a_denial_that_would_match_nobody_is_refused(self):
        self.secure()
        for written, meant in (("User:User:shop", "shop"), ("User:user:shop", "shop"), ("group:staff", "Group:staff"),
                               ("shop*", "its users")):
            done = self.try_cli(self.one, "acl", "add", written, "read", "topic", "logs", "--deny")
            self.assertIn(f"would match nobody; name {meant}", done.stderr)
        self.set_password("add", "User:shop", "secret")
        self.cli(self.one, "acl", "add", "User:shop", "read", "topic", "logs", "--deny")

    def test_a_denial_for_an_unknown_name_is_refused_where_nobody_could_have_it(self):
        node = self.start_secured()
        self.cli(node, "user", "add", "intern", stdin="secret")
        for name in "Intern", "user:Intern", "CN=intern", "oidc:intern", "Group:interns":
            self.assertIn("Check the spelling", self.try_cli(node, "acl", "add", name, "read", "topic", "pay", "--deny").stderr, name)
        route = "API POST /v1/acls?user=later&operation=read&resource=topic&name=pay&deny=true"
        self.assertIn("Check the spelling", self.try_cli(node, stdin=route).stdout)
        self.cli(node, stdin=route + "&future_user=true")
        self.cli(node, "acl", "add", "user:intern", "read", "topic", "pay", "--deny")
        self.assertEqual([acl["user"] for acl in json.loads(self.cli(node, "acl", "list", "--json")) if acl["deny"]], ["intern", "later"])

    def test_denials_leave_an_administrator_and_a_reset_removes_them(self):
        node = self.start_secured()

        def expect_refused(*commands):
            for command in commands:
                self.assertIn("nobody could administer", self.try_cli(node, *command.split()).stderr, command)
        expect_refused("acl add * alter cluster --deny", "acl add User:root all cluster --deny")
        self.cli(node, "acl", "add", "ann", "alter", "cluster")
        self.cli(node, "acl", "add", "ann", "all", "cluster", "--deny", "--future-user")
        expect_refused("acl add root alter cluster --deny", "acl remove root", "user delete root")
        self.cli(node, "acl", "add", "bob", "alter", "cluster")
        self.cli(node, "acl", "add", "root", "alter", "cluster", "--deny", "--host", "127.0.0.2")
        self.cli(node, "acl", "add", "*", "all", "cluster", "--deny", "--host", "127.0.0.1")
        self.assertIn("not allowed", self.try_cli(node, "acl", "remove", "bob").stderr)
        self.end(node, node.process)
        self.launch(node, "--admin-user-file", self.folder / "first", "--reset-admin")
        self.await_log(node, "removes the DENY of `alter cluster` for user root from host 127.0.0.2")
        until(lambda: self.try_cli(node, "acl", "remove", "bob").returncode == 0, "root administers again")
        self.cli(node, "acl", "remove", "ann", "all", "cluster", "--deny")

    def test_deleting_the_last_user_does_not_create_the_first_one_again(self):
        one = self.start_secured()
        two = self.start("--admin-user-file", self.folder / "first", number=2, first=one)
        self.cli(one, "acl", "add", "ANONYMOUS", "all", "cluster")
        until(lambda: self.try_cli(two, "user", "list").returncode == 0, "both nodes know the user")
        self.cli(one, "user", "delete", "root")
        self.login = []
        for name in "ann", "bob":  # a proposal of the second node would come before these
            self.cli(two, "acl", "add", name, "read", "topic", "logs")
        self.assertNotIn("root", self.cli(two, "user", "list"))

    def test_a_denial_for_a_pattern_is_refused(self):
        self.secure()
        for resource in ("topic", "pay*"), ("topics", "pay*"), ("topics", "*"), ("group", "*-test"), ("transactional-id", "pay.*"):
            self.assertIn("is not a pattern", self.try_cli(self.one, "acl", "add", "shop", "read", *resource, "--deny").stderr)
        self.cli(self.one, "topic", "create", "pay*")
        self.cli(self.one, "acl", "add", "shop", "read", "topic", "pay*", "--deny")

    def test_a_user_may_have_the_prefix_of_kafka(self):
        self.secure()
        self.set_password("add", "shop", "a password")
        shop = self.logged_in("shop", "a password")
        self.grant("User:shop", WRITE)  # as earlier versions stored it
        for command, allowed in (("add write topic logs", True), ("add write topic logs --deny", False),
                                 ("remove write topic logs --deny", True), ("remove write topic logs", False),
                                 ("add all topics lo", True), ("remove", False)):
            verb, *words = command.split()
            self.assertEqual(self.cli(self.one, "acl", verb, "User:shop", *words), "OK\n")
            self.assertEqual(shop.produce("logs", batch([b"x"]))[0], 0 if allowed else TOPIC_AUTHORIZATION_FAILED, command)
        self.assertNotIn("shop", self.cli(self.one, "acl", "list"))
        self.cli(self.one, "user", "delete", "User:shop")

    def test_a_removal_that_matches_nothing_says_so(self):
        self.secure()
        self.grant("shop", WRITE)
        for command in ("acl remove shop write topic lgos", "acl remove shop all topic logs", "acl remove shop write topics logs",
                        "acl remove Shop write topic logs", "acl remove shop write topic logs --deny", "acl remove sohp",
                        "acl remove shop write topic logs --host 127.0.0.1", "group delete logs nobody"):
            for flags, status in ([], 1), (["--if-exists"], 0):
                done = self.try_cli(self.one, *command.split(), *flags)
                self.assertEqual((done.returncode, done.stdout), (status, ""), command)
                self.assertRegex(done.stderr, "nothing was (removed|deleted)|has no rights")
        self.assertEqual(self.cli(self.one, stdin="REVOKE shop write topic=logs\n" * 2), "OK\nEMPTY\n")

    def test_a_removal_names_the_acls_that_still_allow_the_same(self):
        self.secure()
        for user, operation in ("shop", WRITE), ("shop", READ), ("other", WRITE), ("CN=shop,O=Example", WRITE):
            self.grant(user, operation)
        self.grant("*", WRITE, name="lo", pattern=PREFIXED)
        said = self.try_cli(self.one, "acl", "remove", "shop", "write,delete", "topic", "logs").stderr
        removed, left = ([line.split()[:3:2] for line in part.splitlines()[2:]] for part in said.split("These ACLs remain"))
        self.assertEqual((removed, left), ([["shop", "write"]], [["*", "write"], ["CN=shop,O=Example", "write"]]))

    def test_a_right_that_means_something_else_than_it_says_is_refused(self):
        self.secure()
        self.assertEqual(self.grant("shop", READ, name="", pattern=PREFIXED), INVALID_REQUEST)
        self.assertEqual(self.grant("shop", READ, DENY, host="db.example.org"), INVALID_REQUEST)

    def test_a_connection_ends_with_its_password_and_with_its_user(self):
        self.secure()
        self.set_password("add", "shop", "first password")
        self.grant("shop", WRITE)
        old = self.logged_in("shop", "first password")
        self.set_password("password", "shop", "second password")
        self.assertIsNone(old.call(MetadataRequest[1](["logs"])))
        old = self.logged_in("shop", "second password")
        self.cli(self.one, "user", "delete", "shop")
        self.set_password("add", "shop", "second password")
        self.assertIsNone(old.call(MetadataRequest[1](["logs"])))

    def test_a_fetch_that_waits_gets_nothing_after_its_right_is_gone(self):
        self.secure()
        self.set_password("add", "shop", "a password")
        self.grant("shop", READ)
        reader = self.logged_in("shop", "a password")
        reader.send(FetchRequest[4](-1, 30000, 1, 1 << 20, 0, [("logs", [(0, 0, 1 << 20)])]))
        self.grant("shop", READ, DENY)
        self.root.produce("logs", batch([b"secret"]))
        _, error, *_, records = reader.receive().responses[0].partitions[0]
        self.assertEqual((error, records or b""), (TOPIC_AUTHORIZATION_FAILED, b""))

    def test_require_login_keeps_a_right_of_all_users_from_anonymous_clients(self):
        self.secure("--require-login", "--tls-clients", "optional")
        self.set_password("add", "shop", "a password")
        self.grant("*", WRITE)
        self.assertEqual(self.logged_in("shop", "a password").produce("logs", batch([b"x"]))[0], 0)
        self.assertIsNone(self.kafka(self.one).call(MetadataRequest[1](["logs"])))
        self.assertIn(b"log in first", Client([self.one]).once("PUT logs x"))


class Logins(SecuredCase):
    def test_the_right_password_gets_in_beside_clients_with_an_old_one(self):
        self.secure()
        for _ in range(3):
            stale = [self.kafka(self.one, self.tls) for _ in range(8)]
            for client in stale:
                client.choose_plain().send_password("root", "the old password")
            self.logged_in("root", ROOT_PASSWORD)
            self.assertEqual({client.receive().error_code for client in stale}, {SASL_AUTHENTICATION_FAILED})

    def test_a_burst_of_logins_gets_in(self):
        self.secure()
        self.set_password("add", "shop", "a password")
        with concurrent.futures.ThreadPoolExecutor(150) as threads:  # each connection has ten seconds to log in
            clients = list(threads.map(lambda _: self.kafka(self.one, self.tls).choose_plain(), range(150)))
        for client in clients:
            client.send_password("shop", "a password")
        self.assertEqual({client.receive().error_code for client in clients}, {0})


class LaggingNode(NodeCase):
    def test_revokes_a_right_of_which_it_has_not_heard(self):
        nodes = self.start_cluster(3, "--election-timeout-ms", "3000")
        self.cli(nodes[0], "register", "logs")
        self.cli(nodes[0], "user", "add", "root", "--admin", stdin=ROOT_PASSWORD)
        first, lagging = self.kafka(nodes[0]), self.kafka(nodes[2])
        for number in range(5):
            acl = (TOPIC, f"topic{number}", LITERAL, "User:shop", "*", READ, ALLOW)
            self.freeze(nodes[2])
            self.assertEqual(first.call(CreateAclsRequest[1]([acl])).results[0].error_code, 0)
            lagging.send(DeleteAclsRequest[1]([acl]))
            nodes[2].process.send_signal(signal.SIGCONT)
            error, _, deleted = lagging.receive().filter_results[0]
            self.assertEqual((error, len(deleted)), (0, 1))
            until(lambda: not first.call(DescribeAclsRequest[1](*acl)).resources, "the right is gone")
