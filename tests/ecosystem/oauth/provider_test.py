"""Follows docs/operating/oauth.md with a real OpenID provider: three Kafka clients, curl, walrus-cli and Chromium."""
import json
import os
import pathlib
import re
import ssl
import subprocess
import time

from api_case import Api, basic
from browser import Browser
from node_case import ROOT_PASSWORD, WALRUS_CLI, NodeCase
from nodes import hold_port, until

PAGE = pathlib.Path(os.environ["DOCS"], "operating/oauth.md").read_text().split("## Common providers")[0]
TOKEN_SECONDS = 15


class ProviderTest(NodeCase):
    def setUp(self):
        super().setUp()
        self.ca = self.authority("ca")
        self.certificate("node", "ca")
        self.tls = ssl.create_default_context(cafile=self.ca)
        self.port = self.enterContext(hold_port()).getsockname()[1]
        self.nodes = [self.node(number) for number in (1, 2, 3)]
        self.issuer, self.console = f"https://127.0.0.1:{self.port}", f"https://127.0.0.1:{self.nodes[0].admin_port}/"
        self.start_provider()
        for name, text in (("first", f"root:{ROOT_PASSWORD}"), ("password", ROOT_PASSWORD), ("secret", "a+b/c: d%\r\n")):
            (self.folder / name).write_text(text)
        self.login = ["--tls-ca", self.ca, "--user", "root", "--password-file", self.folder / "password"]
        for node in self.nodes:
            self.launch(node, *self.own("node"), "--tls-ca", self.ca, "--admin-user-file", self.folder / "first", "--require-login",
                        "--oidc-issuer", self.issuer, "--oidc-audience", "walrus", "--oidc-groups-claim", "groups", "--oidc-ca", self.ca,
                        "--oidc-client-id", "walrus-console", "--oidc-client-secret-file", self.folder / "secret",
                        "--oidc-console-url", self.console, "--log-level", "debug", first=self.nodes[0])
            self.await_log(node, "Kafka clients can connect")
        self.root = Api(self.nodes[0], basic("root", ROOT_PASSWORD), self.tls)
        self.root("PUT /topics/orders")

    def tearDown(self):
        self.assertEqual([node.number for node in self.nodes if re.search(r"eyJ|a\+b/c", self.log(node))], [])

    def background(self, *command, **how):
        process = self.enterContext(subprocess.Popen(map(str, command), text=True, **how))
        self.addCleanup(process.kill)
        return process

    def start_provider(self):
        self.provider = self.background("node", "provider.js", self.port, self.folder, self.console, TOKEN_SECONDS, stdout=subprocess.PIPE,
                                        stderr=subprocess.STDOUT)
        self.assertIn("listening\n", self.provider.stdout)

    def stop_provider(self):
        self.provider.kill()
        self.provider.wait()

    def block(self, words):
        """A code block of the manual, with the addresses of this test."""
        text, = (each for each in re.findall(r"(?s)```\w+\n(.*?)```", PAGE) if words in each)
        return text.replace("https://login.example.com", self.issuer).replace("https://walrus.example.com/", self.console)

    def connections(self):
        return {(each["client_id"], each["node"], each["id"])
                for each in self.root("GET /connections")["connections"] if each["user"] == "oidc:shop"}

    def start_clients(self):
        trust = f'ssl.truststore.type="PEM" ssl.truststore.location="{self.ca}"'
        (self.folder / "java").write_text(self.block("sasl.jaas.config").replace("required;", f"required {trust};")
                                          + trust.replace('"', "").replace(" ", "\n"))
        (self.folder / "librdkafka").write_text(self.block("method=oidc") + f"ssl.ca.location={self.ca}\nhttps.ca.location={self.ca}")
        commands = {"java": ["java", f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={self.issuer}/token", "-cp", "../tools/jars/*",
                             "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "Echo.java"],
                    "librdkafka": ["python3", "echo.py"], "franz-go": ["../go/bin/oauth"]}
        environment = os.environ | {"BOOTSTRAP": ",".join(f"127.0.0.1:{node.kafka_port}" for node in self.nodes), "no_proxy": "*",
                                    "TOKEN_URL": f"{self.issuer}/token", "SSL_CERT_FILE": str(self.ca)}
        for name, command in commands.items():
            self.root(f"PUT /topics/{name}")
            with open(self.folder / f"{name}.out", "w") as output:
                self.background(*command, self.folder / name, stdout=output, env=environment)
        return set(commands)

    def all_go_on(self, clients):
        for name in clients:
            output = self.folder / f"{name}.out"
            before = len(output.read_text().split())
            until(lambda: len(output.read_text().split()) > before + 5, f"{name} goes on")
            read = output.read_text().split("\n")[:-1]
            self.assertEqual(read, [str(number) for number in range(len(read))], name)

    def test_clients_renew_their_logins(self):
        for acl in ("oidc:shop read,write topic *", "Group:services read group *", "Group:services write transactional-id *"):
            self.cli(self.nodes[0], "acl", "add", *acl.split())
        clients = self.start_clients()
        self.all_go_on(clients)
        before = self.connections()
        time.sleep(3 * TOKEN_SECONDS)
        self.all_go_on(clients)
        self.assertEqual({name for name, *_ in before & self.connections()}, clients)
        self.assertEqual([line for node in self.nodes for line in self.log(node).splitlines() if "expired" in line], [])
        self.stop_provider()
        self.start_provider()  # with another key
        time.sleep(2 * TOKEN_SECONDS)
        self.all_go_on(clients)
        self.nodes[1].process.kill()
        self.all_go_on(clients)

    def test_curl_and_the_cli_work_while_the_provider_is_down(self):
        self.cli(self.nodes[0], "acl", "add", "oidc:shop", "read,write", "topic", "orders")
        environment = {"PATH": f"{pathlib.Path(WALRUS_CLI).parent}:{os.environ['PATH']}", "CURL_CA_BUNDLE": self.ca, "HOME": self.folder,
                       "WALRUS_TLS_CA": self.ca, "WALRUS_ADDR": f"127.0.0.1:{self.nodes[0].port}"}
        shown = subprocess.check_output(["bash", "-ec", self.block("--token-file")], cwd=self.folder, env=environment, text=True)
        session = json.loads(shown.splitlines()[-1])
        self.assertEqual((session["user"], session["groups"]), ("oidc:shop", ["Group:services"]))
        self.stop_provider()
        login = ["--tls-ca", self.ca, "--token-file", self.folder / "token.json"]
        self.assertEqual(self.cli(self.nodes[2], "get", "orders", login=login), "hello\n")
        until(lambda: "has expired" in self.try_cli(self.nodes[2], "get", "orders", login=login).stderr, "the token expires")
        self.cli(self.nodes[2], "user", "list")

    def test_single_sign_on(self):
        self.cli(self.nodes[0], "acl", "add", "Group:staff", "read", "topic", "orders")
        page = Browser(self.folder)
        self.addCleanup(page.quit)
        page.origins.add(self.console)
        page.open(self.nodes[1], "topics", "https")
        page.click(self.console)
        page.click("Log in with single sign-on")
        page.click("[ Cancel ]")
        page.see("aborted", "[role=alert]")
        page.click("Log in with single sign-on")
        page.fill(login="<b>reader", password="any")
        page.click("Sign-in")
        page.click("Continue")
        page.see("oidc:<b>reader", "header")
        page.click("orders")
        token = page.run("return Object.values(localStorage)[0]")
        elsewhere = Api(self.nodes[2], {"Authorization": f"Bearer {token}"}, self.tls)
        elsewhere("GET /topics/orders/records")
        page.until(lambda: page.run("return Object.values(localStorage)[0]") not in (token, None), "the console signs in again")
        self.assertEqual(elsewhere.send("GET /topics/orders/records").status, 401)
        page.see("orders", "h1")
        page.click("Log out")
        self.stop_provider()
        page.fill(user="root", password=ROOT_PASSWORD)
        page.click("Log in")
        page.see("root", "header")
        self.assertEqual(page.faults(), [])
