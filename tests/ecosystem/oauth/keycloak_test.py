"""Follows the steps for Keycloak in docs/operating/oauth.md. A second realm is a further provider."""
import html
import http.client
import json
import os
import pathlib
import re
import ssl
import subprocess
import sys
import urllib.parse

from api_case import Api
from issuer import challenge_of
from node_case import NodeCase
from nodes import hold_port, until

PAGE = pathlib.Path(os.environ["DOCS"], "operating/oauth.md").read_text().split("## Common providers")[1]
PROGRAMS = max(pathlib.Path("server").resolve().glob("keycloak-*")) / "bin"
SECRET = "not-a-secret"


def person(name, group):
    return {"username": name, "enabled": True, "groups": [group], "firstName": name, "lastName": name, "email": f"{name}@example.com",
            "credentials": [{"type": "password", "value": SECRET}]}


def application(name):
    """Its tokens are Keycloak's default ones."""
    return {"clientId": name, "secret": SECRET, "serviceAccountsEnabled": True}


class KeycloakTest(NodeCase):
    def setUp(self):
        super().setUp()
        self.ca = self.authority("ca")
        self.certificate("node", "ca")
        self.tls = ssl.create_default_context(cafile=self.ca)
        self.port = self.enterContext(hold_port()).getsockname()[1]
        self.url = f"http://127.0.0.1:{self.port}"
        self.start_keycloak()
        self.create_realms()
        settings, providers = self.folder / "walrusd.toml", self.folder / "providers.toml"
        settings.write_text(self.block("/realms/acme"))
        providers.write_text(f'[partner]\nissuer = "{self.url}/realms/partner"\naudience = "account"\nuser-claim = "preferred_username"\n'
                             f'keys-url = "{self.url}/realms/partner/protocol/openid-connect/certs"')
        self.flags = [*self.own("node"), "--config", settings, "--oidc-providers-file", providers]
        self.login = ["--tls-ca", self.ca]
        self.first = self.start_secured(*self.flags)
        self.cli(self.first, "register", "librdkafka")
        for acl in ("oidc:service-account-shop read,write topic *", "oidc:service-account-shop read group *", "Group:/staff read topic *",
                    "oidc:carl read topic *"):
            self.cli(self.first, "acl", "add", *acl.split())

    def block(self, words):
        """A code block of the manual, with the addresses of this test."""
        text, = (each for each in re.findall(r"(?s)```\w+\n(.*?)```", PAGE) if words in each)
        return text.replace("https://login.example.com", self.url).replace("walrus.example.com", "127.0.0.1")

    def background(self, *command, **how):
        process = self.enterContext(subprocess.Popen(command, text=True, **how))
        self.addCleanup(process.terminate)  # kc.sh passes that signal on to Java
        return process

    def start_keycloak(self):
        options = f"-XX:TieredStopAtLevel=1 -Duser.home={self.folder}"
        self.environment = {"PATH": f"{PROGRAMS}:{os.environ['PATH']}", "JAVA_OPTS_APPEND": options, "KC_OPTS": options,
                            "KC_BOOTSTRAP_ADMIN_USERNAME": "admin", "KC_BOOTSTRAP_ADMIN_PASSWORD": SECRET, "SHOP_SECRET": SECRET}
        self.keycloak = self.background("kc.sh", "start-dev", "--db=dev-mem", "--http-host=127.0.0.1", f"--http-port={self.port}",
                                        env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        said = ""
        while "Listening on" not in said or "Created temporary admin" not in said:
            said += (line := self.keycloak.stdout.readline())
            self.assertTrue(line, said)
        until(lambda: self.ask("/realms/master")[0].status == 200, "Keycloak serves")

    def create_realms(self):
        realms = {"acme": {"groups": [{"name": "staff"}, {"name": "contractors", "subGroups": [{"name": "north"}]}],
                           "users": [person("anna", "/staff"), person("carl", "/contractors/north")], "clients": [application("plain")]},
                  "partner": {"clients": [application("shop")]}}
        script = f"kcadm.sh config credentials --server {self.url} --realm master --user admin --password {SECRET}\n"
        for name, content in realms.items():
            (self.folder / name).write_text(json.dumps({"realm": name, "enabled": True, **content}))
            script += f"kcadm.sh create realms -f {name}\n"
        subprocess.run(["bash", "-ec", script + self.block("kcadm.sh")], cwd=self.folder, env=self.environment, check=True)

    def ask(self, url, form=None, **headers):
        """Keycloak's response and its body. Follows no redirect."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        self.addCleanup(connection.close)
        connection.request("POST" if form else "GET", url.removeprefix(self.url), form and urllib.parse.urlencode(form),
                           {"Content-Type": "application/x-www-form-urlencoded", **headers})
        response = connection.getresponse()
        return response, response.read().decode()

    def http(self, token):
        return Api(self.first, {"Authorization": f"Bearer {token}"}, self.tls)

    def client(self, realm, name):
        form = {"grant_type": "client_credentials", "client_id": name, "client_secret": SECRET}
        return self.http(json.loads(self.ask(f"/realms/{realm}/protocol/openid-connect/token", form)[1])["access_token"])

    def sign_in(self, name):
        """Does what the console and a browser do."""
        nobody, verifier = Api(self.first, tls=self.tls), "v" * 43
        url = until(lambda: nobody("GET /login")["single_sign_on"].get("url"), "the node knows where to sign in")
        response, page = self.ask(f"{url}&nonce=n&code_challenge_method=S256&code_challenge={challenge_of(verifier)}")
        cookies = "; ".join(each.split(";")[0] for each in response.headers.get_all("Set-Cookie"))
        response, _ = self.ask(html.unescape(re.search('action="(.*?)"', page)[1]), {"username": name, "password": SECRET}, Cookie=cookies)
        code, = urllib.parse.parse_qs(urllib.parse.urlsplit(response.headers["Location"]).query)["code"]
        issued = nobody("POST /login/oidc", {"code": code, "code_verifier": verifier, "nonce": "n"})
        self.assertGreater(issued["expires_in_seconds"], 3000)
        return self.http(issued["token"])

    def expect(self, api, user, groups, status):
        login = api("GET /login")
        self.assertEqual((login["user"], login["groups"], api.send("GET /topics/librdkafka/records").status), (user, groups, status))

    def check_librdkafka_writes_and_reads(self):
        (self.folder / "client").write_text(
            f"security.protocol=SASL_SSL\nssl.ca.location={self.ca}\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.method=oidc\n"
            f"sasl.oauthbearer.token.endpoint.url={self.url}/realms/acme/protocol/openid-connect/token\n"
            f"sasl.oauthbearer.client.id=shop\nsasl.oauthbearer.client.secret={SECRET}")
        echo = self.background(sys.executable, "echo.py", self.folder / "client", stdout=subprocess.PIPE,
                               env={"BOOTSTRAP": f"127.0.0.1:{self.first.kafka_port}"})
        self.assertEqual([echo.stdout.readline() for _ in range(3)], ["0\n", "1\n", "2\n"])
        echo.kill()

    def test_applications_and_people_log_in(self):
        """This is one test, since Keycloak takes long to start."""
        shop, partner = self.client("acme", "shop"), self.client("partner", "shop")
        with self.subTest("a default token is told its audience"):
            self.assertIn('found "account", wanted "walrus"', self.client("acme", "plain").send("GET /login").body["detail"])
        with self.subTest("the same name in two realms is two users"):
            self.expect(shop, "oidc:service-account-shop", [], 200)
            self.expect(partner, "@partner:service-account-shop", [], 403)
        with self.subTest("librdkafka"):
            self.check_librdkafka_writes_and_reads()
        with self.subTest("single sign-on"):
            anna, carl = self.sign_in("anna"), self.sign_in("carl")
            self.expect(carl, "oidc:carl", ["Group:/contractors/north"], 200)
            self.cli(self.first, "acl", "add", "Group:contractors", "all", "topic", "*", "--deny")
            self.expect(anna, "oidc:anna", ["Group:/staff"], 200)
            self.expect(carl, "oidc:carl", ["Group:/contractors/north"], 403)
        with self.subTest("a restart while Keycloak is down"):
            for process in self.keycloak, self.first.process:
                process.terminate()
                process.wait()
            self.await_log(self.launch(self.first, *self.flags), "cannot be read", times=2)
            self.await_log(self.first, "Kafka clients can connect")
            until(lambda: [api.send("GET /login").status for api in (shop, partner)] == [200, 200], "both tokens log in")
