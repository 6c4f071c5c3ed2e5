"""What a move needs beside records: ACLs, share groups, and a login with a token."""

import json

from issuer import Issuer
from kafka_versions import VersionsCase
from mirror_case import MirrorCase
from node_case import ROOT_PASSWORD
from nodes import until
from queue_case import ACCEPT, START, Member, configure


class AccessTest(MirrorCase, VersionsCase):
    def test_acls_follow_the_source_but_not_those_of_the_cluster_or_our_own(self):
        self.source = self.start_secured()
        self.target = self.start("--admin-user-file", self.folder / "first", "--mirror-credentials-dir", self.folder, number=2)
        until(lambda: self.try_cli(self.target, "user", "list").returncode == 0, "all shards know the user")
        (self.folder / "old").write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.username=root\n"
                                         f"sasl.password={ROOT_PASSWORD}\n")
        (self.folder / "secret").write_text("secret")
        self.cli(self.target, "user", "add", "shop", stdin="secret\n")
        self.cli(self.target, "acl", "add", "shop", "read", "topic", "own")
        for topic in ("shop-a", "shop-secret", "own"):
            self.cli(self.source, "produce", topic, stdin="one\n")
        for acl in ("shop read topics shop-", "shop read topic own", "shop all cluster", "other read topic own",
                    "* read topic shop-secret --deny", "third read topic own --deny --future-user"):
            self.cli(self.source, "acl", "add", *acl.split())
        self.add("--credentials", "old", "--acls", "shop", "--exclude", "shop-secret")
        self.cli(self.target, "register", "shop-secret")
        self.assertIn("ACLs on the cluster", self.verify())

        def may(*words):
            return self.try_cli(self.target, *words, login=["--user", "shop", "--password-file", self.folder / "secret"]).returncode == 0

        self.assertEqual([may("get", "shop-a"), may("get", "shop-secret"), may("user", "list")], [True, False, False])
        self.assertEqual([user in self.cli(self.target, "acl", "list") for user in ("other", "third")], [False, True])
        self.restart(self.target, flags=["--mirror-credentials-dir", self.folder])
        self.cli(self.source, "acl", "remove", "shop")
        until(lambda: not may("state", "shop-a"), "the ACL is revoked here, too")
        self.assertTrue(may("get", "own"))
        self.assertRegex(self.verify(), "1 ACLs here allow more on mirrored topics than the source's, such as: grant shop read topic own")

    def test_a_reversed_site_loses_the_allows_that_the_active_one_revokes(self):
        self.start_both()
        self.create("pay")
        for site in self.source, self.target:
            self.cli(site, "register", "keeps-it-open" if site is self.target else "pay")
            self.cli(site, "user", "add", "admin", "--admin", stdin="secret")
            self.cli(site, "user", "add", "bob", stdin="secret")
        for acl in "read topic pay", "read group billing", "write topics pa", "describe topic pay", "delete topic pay --deny":
            self.cli(self.source, "acl", "add", "bob", *acl.split())
        self.add("--acls", ".*")
        self.verify()
        self.mirror("promote", "--all", "m")
        self.mirror("remove", "m")
        self.source, self.target = self.target, self.source

        def acls():
            listed = json.loads(self.cli(self.target, "acl", "list", "--json"))
            return sorted(f"{acl['user']} {acl['operation']} {acl['name']}" for acl in listed if acl["resource"] != "cluster")
        self.cli(self.source, "acl", "remove", "bob", "write", "topics", "pa")
        self.cli(self.target, "register", "own")
        self.cli(self.target, "acl", "add", "bob", "read", "topic", "own")
        self.cli(self.target, "user", "add", "local", "--admin", stdin="secret")
        before = acls()
        source = f"127.0.0.1:{self.source.kafka_port}"
        self.mirror("reverse", "m", "--source", source, "--refresh-ms", "200", "--topics", "pay", "--acls", ".*")
        for acl in "read topic pay", "read group billing", "delete topic pay --deny":
            self.cli(self.source, "acl", "remove", "bob", *acl.split())
        left = [acl for acl in before if acl not in ("bob write pa", "bob read pay", "bob read billing")]
        self.assertEqual(len(left), len(before) - 3)
        until(lambda: acls() == left, "the revocations hold here, too")
        self.assertIn("1 ACLs here deny more than the source's", self.verify())

    def test_a_share_group_goes_on_at_its_start_offset(self):
        self.start_both()
        self.create("jobs")
        self.write(self.source, "jobs", 10)
        client = self.client(self.source.kafka_port)
        self.assertEqual(configure(client, {START: "earliest"}), 0)
        worker = Member(client)
        taken = worker.take()
        worker.acknowledge(taken[:4], ACCEPT)
        self.add()
        self.assertRegex(self.verify(), r"(?s)groups: 1.*group mail has share.auto.offset.reset=earliest at the source")
        self.restart(self.target)
        worker.acknowledge(taken[4:7], ACCEPT)
        self.cli(self.source, "topic", "alter", "jobs", "partitions=2")
        self.write(self.source, "jobs", 2, partition=1)
        self.mirror("promote", "jobs")
        worker = Member(self.client(self.target.kafka_port))
        self.assertEqual(worker.take(), [(0, offset, 1) for offset in range(7, 10)])
        self.assertEqual(worker.take(1), [(1, 0, 1), (1, 1, 1)])

    def test_it_logs_in_with_tokens_and_renews_them(self):
        issuer = self.enterContext(Issuer())
        issuer.clients, issuer.token_seconds = {"copy": "a&b secret"}, 4
        ca = self.authority("ca")
        self.certificate("node", "ca")
        self.login = ["--tls-ca", ca]
        self.source = self.start_secured(*self.own("node"), "--tls-ca", ca, *issuer.flags)
        source_login, self.login = self.login, []
        for acl in ("read,describe_configs topic t", "describe cluster"):
            self.cli(self.source, "acl", "add", "oidc:copy", *acl.split(), login=source_login)
        self.cli(self.source, "produce", "t", stdin="one\n", login=source_login)
        self.target = self.start("--mirror-credentials-dir", self.folder, "--log-level", "debug", number=2)
        head = "security.protocol=SASL_SSL\nssl.ca.location=ca.crt\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url="
        good = f"{head}{issuer.url}/token\nsasl.oauthbearer.client.id=copy\nsasl.oauthbearer.client.secret=a&b secret\n"
        add = ["mirror", "add", "m", "--source", f"127.0.0.1:{self.source.kafka_port}", "--topics", "t", "--credentials", "old"]
        (self.folder / "token").write_text(issuer.token(sub="copy", aud="other") + "\n")
        for text, cause in {good.replace("a&b", "wrong"): "answers invalid_client", f"{head}file:missing": "missing",
                            f"{head}file:token": "does not accept the mirror's token"}.items():
            (self.folder / "old").write_text(text)
            self.assertIn(cause, self.refusal(*add))
        (self.folder / "old").write_text(good + "sasl.oauthbearer.scope=kafka\n")
        self.cli(self.target, *add)
        until(lambda: sum(asked == {"grant_type": "client_credentials", "scope": "kafka"} for asked in issuer.asked) > 2, "renewals")
        self.cli(self.source, "produce", "t", stdin="two\n", login=source_login)
        until(lambda: self.range_of(self.target, "t") == (0, 2), "it is copied")
        (self.folder / "token").write_text(issuer.token(sub="copy") + "\n")
        (self.folder / "old").write_text(f"{head}file://{self.folder}/token")
        self.mirror("promote", "t")
        for secret in ("a&b", *issuer.signed):
            self.assertNotIn(secret, self.log(self.target))
