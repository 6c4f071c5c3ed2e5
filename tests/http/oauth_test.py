"""The tokens of an identity provider, on every port (docs/operating/oauth.md)."""

import json
import ssl
import subprocess
import time
import urllib.error
import urllib.request

from api_case import Api, ApiCase, basic
from issuer import Issuer, challenge_of
from kafka.protocol.consumer import FetchRequest
from kafka.protocol.metadata import MetadataRequest
from kafka_port import batch
from node_case import ROOT_PASSWORD, WALRUS_CLI, WALRUSD
from nodes import Client, until

TOPIC_AUTHORIZATION_FAILED, SASL_AUTHENTICATION_FAILED = 29, 58


class OauthTest(ApiCase):
    def setUp(self):
        super().setUp()
        self.issuer = self.enterContext(Issuer())
        self.ca = self.authority("ca")
        self.certificate("node", "ca")
        self.tls = ssl.create_default_context(cafile=self.ca)
        self.flags = [*self.own("node"), "--tls-clients", "optional", "--log-level", "trace", *self.issuer.flags]

    def tearDown(self):
        logs = "".join(path.read_text(errors="replace") for path in self.folder.glob("log*"))
        self.assertEqual([part for token in self.issuer.signed for part in token.split(".")[1:] if part[:40] in logs], [])

    def secure(self, *flags):
        self.first = self.start_secured(*self.flags, *flags)
        self.cli(self.first, "register", "orders")
        self.cli(self.first, "acl", "add", "oidc:shop", "read,write", "topic", "orders")
        self.cli(self.first, "acl", "add", "Group:staff", "read", "topic", "orders")

    def http(self, token, node=None):
        return Api(node or self.first, {"Authorization": f"Bearer {token}"}, self.tls)

    def port(self):
        return self.kafka(self.first, self.tls)

    def expect_outcomes(self, cases):
        """The logins run side by side. A node closes a connection whose login takes 10 s, so nothing else is done meanwhile."""
        requests = {name: self.http(token).begin("GET /login") for name, (token, _) in cases.items()}
        ports = {name: self.port() for name in cases}
        for name, (token, _) in cases.items():
            ports[name].send_token(token)
        outcomes = {name: port.token_outcome() for name, port in ports.items()}
        for name, (_, words) in cases.items():
            with self.subTest(name):
                self.assertIsNotNone(outcomes[name], self.log(self.first)[-2000:])
                self.assertEqual(outcomes[name].error_code, SASL_AUTHENTICATION_FAILED if words else 0, outcomes[name])
                if words:
                    self.assertIn(words, outcomes[name].error_message)
                    self.refused(requests[name](), 401, words)
                else:
                    self.assertEqual(requests[name]().body["user"], "oidc:shop")
                    self.assertEqual(ports[name].produce("orders", batch([b"x"]))[0], 0)

    def test_good_and_bad_tokens(self):
        self.secure()
        cases = self.issuer.cases()
        waiting_for_keys = [name for name, (_, words) in cases.items() if "by a key" in words]
        self.expect_outcomes({name: cases.pop(name) for name in waiting_for_keys})
        for name, case in cases.items():
            self.expect_outcomes({name: case})
        self.assertIn('error="invalid_token"', self.http("opaque").send("GET /topics").headers["WWW-Authenticate"])
        self.assertEqual(self.port().log_in_by_token(self.issuer.token(), "y,,").error_code, 0)
        self.assertIn(b"use TLS", Client([self.first]).once(f"AUTH OAUTHBEARER {self.issuer.token()}"))

    def test_tokens_of_other_kinds_are_refused(self):
        self.secure()
        self.expect_outcomes({"logout": (self.issuer.token(header={"typ": "logout+jwt"}), "another kind"),
                              "refresh": (self.issuer.token(typ="Refresh"), "another kind"),
                              "access": (self.issuer.token(header={"typ": "at+jwt"}), "")})

    def deny_contractors(self, *flags):
        self.secure(*flags)
        self.cli(self.first, "register", "payroll")
        self.cli(self.first, "acl", "add", "oidc:shop", "read,write", "topic", "payroll")
        self.cli(self.first, "acl", "add", "Group:contractor", "all", "topic", "payroll", "--deny")

    def test_a_token_that_does_not_list_its_groups_escapes_no_denial(self):
        self.deny_contractors()
        unknown, none = self.http(self.issuer.token()), self.http(self.issuer.token(groups=[]))
        for api, has_unknown_groups in (unknown, True), (none, False):
            self.assertEqual((api("GET /login")["groups"], api("GET /login")["has_unknown_groups"]), ([], has_unknown_groups))
            api("GET /topics/orders/records")
        none("GET /topics/payroll/records")
        self.refused(unknown.send("GET /topics/payroll/records"), 403, "the DENY of every group applies")
        self.refused(self.http(self.issuer.token(sub="clerk")).send("GET /topics/orders/records"), 403, "oidc:clerk")
        port = self.port()
        for groups, error in ([], 0), (None, TOPIC_AUTHORIZATION_FAILED), (["staff"], 0):
            self.assertEqual(port.log_in_by_token(self.issuer.token(groups=groups)).error_code, 0)
            self.assertEqual(port.produce("payroll", batch([b"x"]))[0], error)
        self.cli(self.first, "put", "payroll", "a user with a password is in no group")

    def test_a_sign_in_escapes_no_denial_on_any_node(self):
        self.deny_contractors("--oidc-client-id", "console", "--oidc-console-url", "https://127.0.0.1/")
        second, token, api = self.start(*self.flags, number=2, first=self.first), self.issuer.token, Api(self.first)
        for name, in_id_token, access_token, status in (
                ("in neither token", None, "opaque", 403), ("none", [], "opaque", 200),
                ("in the access token", None, token(groups=["contractor"]), 403), ("others there", None, token(groups=["staff"]), 200),
                ("in both", ["staff"], token(groups=["contractor"]), 403), ("of another user", None, token(sub="clerk", groups=[]), 403),
                ("for another audience", None, token(aud="account", groups=[]), 403),
                ("by another key", None, token("next", groups=[]), 403)):
            code = self.issuer.code(challenge_of("v"), access_token, nonce="n", sub="shop", groups=in_id_token)
            issued = api("POST /login/oidc", {"code": code, "code_verifier": "v", "nonce": "n"})
            for node in self.first, second:
                with self.subTest(name, node=node.number):
                    self.http(issued["token"], node)("GET /topics/orders/records")
                    self.assertEqual(self.http(issued["token"], node).send("GET /topics/payroll/records").status, status)

    def test_a_later_denial_holds_dead_letters_back(self):
        self.secure()
        self.cli(self.first, "register", "dead")
        for acl in "read group mail", "write topic dead":
            self.cli(self.first, "acl", "add", "oidc:shop", *acl.split())
        self.http(self.issuer.token(groups=["contractor"]))("PUT /topics/orders/groups/mail", tries=1, dead="dead")
        self.cli(self.first, "acl", "add", "Group:contractor", "write", "topic", "dead", "--deny")
        self.cli(self.first, "put", "orders", "x")
        root = Api(self.first, basic("root", ROOT_PASSWORD))
        root("POST /topics/orders/groups/mail/lease")
        root("POST /topics/orders/groups/mail/nack", offset=0)
        self.await_log(self.first, "has no right to write topic dead")

    def test_acls_name_users_and_groups(self):
        self.secure()
        clerk = self.http(self.issuer.token(sub="clerk", groups=["staff", "Außendienst Nord"]))
        self.assertEqual(clerk("GET /login")["groups"], ["Group:Außendienst Nord", "Group:staff"])
        clerk("GET /topics/orders/records")
        self.refused(clerk.send("POST /topics/orders/records", "x"), 403, "oidc:clerk")
        self.refused(clerk.send("DELETE /login"), 400, "expires")
        self.refused(self.http(self.issuer.token(sub="root")).send("GET /users"), 403, "oidc:root")
        port = self.port()
        port.log_in_by_token(self.issuer.token(groups=["Außendienst Nord"]))
        self.assertEqual(port.produce("orders", batch([b"x"]))[0], 0)
        self.cli(self.first, "acl", "add", "Group:Außendienst Nord", "all", "topic", "orders", "--deny")
        until(lambda: port.produce("orders", batch([b"x"]))[0] == TOPIC_AUTHORIZATION_FAILED, "the denial applies")
        port.log_in_by_token(self.issuer.token(groups=[]))
        self.assertEqual(port.produce("orders", batch([b"x"]))[0], 0)
        self.assertIn("cannot change", port.log_in_by_token(self.issuer.token(sub="clerk")).error_message)

    def test_without_a_prefix_no_token_is_a_local_user(self):
        keys = self.folder / "keys.json"
        keys.write_text(json.dumps(self.issuer.key_set()), encoding="utf-16")
        self.secure("--oidc-user-prefix", "", "--oidc-keys-file", keys)
        for name in ("root", "ANONYMOUS", "*", "Group:staff", "CN=node"):
            self.refused(self.http(self.issuer.token(sub=name)).send("GET /login"), 401, "local user")
        port = self.port()
        self.assertEqual(port.log_in_by_token(self.issuer.token()).error_code, 0)
        self.cli(self.first, "user", "add", "shop", "--admin", stdin="secret")
        until(lambda: port.call(MetadataRequest[1]([])) is None, "the connection is closed")
        self.assertEqual(self.issuer.asked, [])

    def test_a_login_ends_with_its_token_unless_it_is_renewed(self):
        self.secure()
        expires = time.time() + 6
        token, file = self.issuer.token(exp=expires), self.folder / "token"
        file.write_text(json.dumps({"access_token": token}))
        shell = self.enterContext(subprocess.Popen(
            [WALRUS_CLI, "--addr", f"127.0.0.1:{self.first.port}", "--tls-ca", self.ca, "--token-file", file],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env={"HOME": self.folder}))

        def put():
            print("PUT orders x", file=shell.stdin, flush=True)
            return shell.stdout.readline()

        self.assertEqual(put(), "OK\n")
        follower = self.enterContext(subprocess.Popen([*shell.args, "tail", "orders", "-f"], stdout=subprocess.DEVNULL,
                                                      stderr=self.enterContext(open(self.folder / "said", "w")), env={"HOME": self.folder}))
        self.addCleanup(follower.kill)
        stale, renewed, waiting = self.port(), self.port(), self.port()
        for port in (stale, renewed, waiting):
            self.assertTrue(0 < port.log_in_by_token(token).session_lifetime_ms <= 6000)
            self.assertEqual(port.produce("orders", batch([b"x"]))[0], 0)
        waiting.send(FetchRequest[4](-1, 60000, 1, 1 << 20, 0, [("orders", [(0, 4, 1 << 20)])]))
        events = self.tail(Api(self.first, {"Authorization": f"Bearer {token}"}), "/topics/orders/records?from=latest")
        time.sleep(max(0, expires - time.time()) + 0.01)
        self.assertIsNone(stale.call(MetadataRequest[1](["orders"])))
        self.assertIn("has expired", put())
        self.assertEqual(renewed.log_in_by_token(self.issuer.token()).error_code, 0)
        self.assertEqual(renewed.produce("orders", batch([b"x"])), (0, 4))
        self.assertIsNone(waiting.receive())
        self.assertEqual(next(events)["event"], "problem")
        until(lambda: "has expired" in (self.folder / "said").read_text(), "tail -f names the cause")
        file.write_text(f"Bearer {self.issuer.cases()['many groups'][0]}\r\n", encoding="utf-8-sig")
        until(lambda: put() == "OK\n", "the shell reads the new token")
        self.assertEqual(self.cli(self.first, "get", "orders", login=["--tls-ca", self.ca, "--token-file", file]), "x\n")

    def test_status_warns_while_all_tokens_are_refused(self):
        self.secure()
        for _ in range(3):
            self.refused(self.http(self.issuer.token(aud="another")).send("GET /topics"), 401, "another")
        self.assertIn("Warning: node 1 has refused all of the last 3 OAuth tokens", self.cli(self.first, "status", "--wait", "60"))
        self.http(self.issuer.token())("GET /topics")
        self.assertNotIn("tokens", self.cli(self.first, "status"))

    def test_status_warns_of_a_denial_without_its_provider_and_of_a_fallback_for_all(self):
        fallback = ["--oidc-user-claim", "name", "--oidc-fallback-user-claim", "sub"]
        self.secure(*fallback)
        self.cli(self.first, "acl", "add", "Group:@partnr:temps", "all", "topic", "orders", "--deny")
        until(lambda: "identity provider partnr, which the node does not have" in self.try_cli(self.first, "status").stdout, "a warning")
        self.assertIn("--oidc-fallback-user-claim applies to every client", self.cli(self.first, "status", "--wait", "60"))
        self.cli(self.first, "acl", "remove", "Group:@partnr:temps")
        self.first.process.kill()
        self.first.process.wait()
        self.await_log(self.launch(self.first, *self.flags, *fallback, "--oidc-fallback-client", "shop"), "Kafka clients can connect")
        self.assertNotRegex(self.cli(self.first, "status", "--wait", "60"), "fallback|DENY")
        self.assertEqual(self.http(self.issuer.token(sub="shop"))("GET /login")["user"], "oidc:client:shop")
        self.refused(self.http(self.issuer.token(sub="portal")).send("GET /login"), 401, "does not name")

    def test_keys_rotate_and_outlast_the_provider(self):
        self.secure()
        old, new = self.http(self.issuer.token()), self.http(self.issuer.token("next"))
        old("GET /topics")
        self.issuer.is_down, self.issuer.published = True, {"next"}
        (port := self.port()).send_token(self.issuer.token("next"))
        self.refused(new.send("GET /topics"), 503, "identity provider")
        self.assertIsNone(port.token_outcome())
        old("GET /topics")
        root = Api(self.first, basic("root", ROOT_PASSWORD))
        until(lambda: "status 503" in str(root("GET /cluster")["findings"]), "the console says so")
        until(lambda: "status 503" in self.try_cli(self.first, "status").stdout, "so does the CLI")
        self.issuer.is_down = False
        self.assertEqual(new.send("GET /topics").status, 200)
        self.refused(old.send("GET /topics"), 401, "not signed by a key")

    def restart(self, *flags):
        self.first.process.kill()
        self.first.process.wait()
        self.await_log(self.launch(self.first, *self.flags, *flags), "Kafka clients can connect")
        until(lambda: self.try_cli(self.first, "user", "list").returncode == 0, "the node serves")

    def fault(self, probe):
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{self.first.admin_port}{probe}"):
                return ""
        except urllib.error.HTTPError as error:
            return error.read().decode()

    def test_keys_outlast_a_restart_and_a_node_without_them_is_not_ready(self):
        self.secure()
        shop = self.http(self.issuer.token())
        shop("GET /topics")
        self.issuer.is_down = True
        self.restart("--oidc-client-id", "console", "--oidc-console-url", "https://127.0.0.1/")
        until(lambda: not self.fault("/readyz?replicas"), "the node is ready")
        self.assertFalse(shop("GET /login")["single_sign_on"].get("url"))
        (self.folder / "node_1/oidc_keys").write_text("damaged")
        self.restart()
        until(lambda: "no keys" in self.fault("/readyz?replicas") and not self.fault("/readyz"), "only a rolling restart waits")
        self.assertIn("oidc_keys is not used: it is damaged", self.log(self.first))
        self.issuer.is_down = False
        shop("GET /topics")
        until(lambda: not self.fault("/readyz?replicas"), "the node is ready")

    def test_providers_share_no_key_user_or_group(self):
        other, file = self.enterContext(Issuer()), self.folder / "providers.toml"
        file.write_text(f'[b]\nissuer = "inner"\nkeys-url = "{other.url}/keys"\naudience = "logs"\ngroups-claim = "groups"\n')
        self.deny_contractors("--oidc-providers-file", file, "--oidc-audience", "CN=second,O=shop", "--oidc-allow-no-audience")

        def of_b(**claims):
            return other.token(**{"iss": "inner", "aud": "logs", **claims})

        def may_read(topic, token):
            return {200: True, 403: False}[self.http(token).send(f"GET /topics/{topic}/records").status]

        for acl in "@b:shop read topic payroll", "Group:@b:temps all topic payroll --deny", "Group:@b:ops read topic orders", \
                   "Group:@b:guests all topic orders --deny":
            self.cli(self.first, "acl", "add", *acl.split())
        for groups, orders, payroll in ((["staff", "contractor"], False, True), (["ops", "temps"], True, False),
                                        (["/temps/acme"], False, False), (None, False, False)):
            self.assertEqual([may_read(topic, of_b(groups=groups)) for topic in ("orders", "payroll")], [orders, payroll], groups)
        self.assertEqual([may_read("orders", self.issuer.token(groups=groups)) for groups in ([], None)], [True, False])
        for misspelt in "@b:Group:temps", "@b:*", "oidc:*", "Group:*", "Group:@b:*":
            self.assertIn("would match nobody", self.try_cli(self.first, "acl", "add", misspelt, "all", "topic", "x", "--deny").stderr)
        self.assertEqual([may_read("payroll", self.issuer.token(groups=[group])) for group in ("temps", "/@b:temps")], [True, False])
        self.assertFalse(may_read("orders", self.issuer.token(sub="clerk", groups=["ops"])))
        self.expect_outcomes({"the key of b": (other.token(iss=self.issuer.url), "not signed by a key"),
                              "the default key": (self.issuer.token(iss="inner", aud="logs"), "not signed by a key"),
                              "the default audience": (of_b(aud="walrus"), 'found "walrus", wanted "logs"'),
                              "no audience at b": (of_b(aud=None), "[b] allow-no-audience is off"),
                              "a third issuer": (of_b(iss="c"), f'found "c", wanted "{self.issuer.url}" or "inner"'),
                              "a group of b": (self.issuer.token(groups=["@b:ops"]), "reserved"),
                              "the second audience": (self.issuer.token(aud="CN=second,O=shop", groups=[]), ""),
                              "a part of it": (self.issuer.token(aud="O=shop"), "another audience"),
                              "no audience": (self.issuer.token(aud=None, groups=[]), "")})
        self.assertEqual(set(other.asked), {"/keys"})

    def test_a_node_starts_and_stops_while_the_provider_hangs(self):
        self.issuer.may_answer.clear()
        self.secure()
        (port := self.port()).send_token(self.issuer.token())
        self.cli(self.first, "user", "list")
        port.close()
        self.first.process.terminate()
        self.assertEqual(self.first.process.wait(), 0)

    def test_a_code_gives_a_token_for_every_node(self):
        self.secure("--oidc-client-id", "console", "--oidc-console-url", "https://127.0.0.1/")
        second = self.start(*self.flags, number=2, first=self.first)
        api = Api(self.first)
        self.assertIn("client_id=console", until(lambda: api("GET /login")["single_sign_on"].get("url"), "the URL"))

        def body(**claims):
            return {"code": self.issuer.code(challenge_of("v"), **{"nonce": "n", **claims}), "code_verifier": "v", "nonce": "n"}

        issued = api("POST /login/oidc", used := body())
        self.assertLessEqual(issued["expires_in_seconds"], 3600)
        self.http(issued["token"], second)("GET /topics/orders/records")
        for wrong, words in ((used, "invalid_grant"), (body(nonce="m"), "nonce"), (body(aud="walrus"), "client"), (body(azp="x"), "client"),
                             (body(aud=["console", "x"]), "azp"), (body(exp=1), "expired"), (body(key="next"), "not signed")):
            self.refused(api.send("POST /login/oidc", wrong), 401, words)
        self.http(issued["token"])("DELETE /login")
        self.refused(self.http(issued["token"]).send("GET /topics"), 401, "ended")

    def test_a_cluster_without_users_takes_no_token(self):
        self.first = self.start(*self.flags)
        self.assertIn("no users", until(lambda: self.port().log_in_by_token(self.issuer.token()), "an answer").error_message)

    def test_check_config_asks_the_provider(self):
        for issuer, words in ((self.issuer.url, ""), (self.issuer.url + "/", f"calls itself '{self.issuer.url}'")):
            done = subprocess.run([WALRUSD, "--check-config", *self.own("node"), "--oidc-issuer", issuer, "--oidc-audience", "walrus"],
                                  capture_output=True, text=True)
            self.assertEqual(done.returncode != 0, bool(words), done.stderr)
            self.assertIn(words, done.stderr)
