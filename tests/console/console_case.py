"""A test case with a browser. A script error or an outside request fails it."""

import base64
import importlib.util
import json
import pathlib
import shutil
import socket
import struct
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request

from node_case import NodeCase
from nodes import hold_port, until

MISSING = [name for name in ("chromium", "chromedriver") if not shutil.which(name)]
MISSING += [name for name in ("selenium", "avro") if not importlib.util.find_spec(name)]


def call(node, method, path, body=None, kind="application/json"):
    """Asks again while the node says that nothing was done."""
    request = urllib.request.Request(f"http://127.0.0.1:{node.admin_port}/v1/{path}", body, {"Content-Type": kind}, method=method)

    def attempt():
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
                return [json.loads(response.read() or "null")]
        except urllib.error.HTTPError as error:
            assert error.code == 503, f"{method} {path}: {error.read()}"
            return None

    return until(attempt, f"{method} {path}")[0]


def write(node, topic, records):
    """A record is its JSON, or the bytes of its value."""
    lines = [each if isinstance(each, dict) else {"value_base64": base64.b64encode(each).decode()} for each in records]
    call(node, "POST", f"topics/{topic}/records", "\n".join(map(json.dumps, lines)).encode(), "application/x-ndjson")


def register_all(node, names):
    """Pipelined, which is quick."""
    with socket.create_connection(("127.0.0.1", node.port), 120) as connection, connection.makefile("rb") as replies:
        while names:
            some, names = names[:500], names[500:]
            connection.sendall(b"".join(struct.pack("<I", len(name) + 9) + b"REGISTER " + name.encode() for name in some))
            names += [name for name in some if not replies.read(*struct.unpack("<I", replies.read(4))).startswith(b"OK")]


class ConsoleCase(NodeCase):
    @classmethod
    def setUpClass(cls):
        if MISSING:
            raise unittest.SkipTest(f"THE CONSOLE IS NOT TESTED: {', '.join(MISSING)} missing; ./dev deps test installs them")
        from browser import Browser
        cls.downloads = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        cls.page = Browser(cls.downloads)
        cls.addClassCleanup(cls.page.quit)

    def tearDown(self):
        self.page.driver.get("about:blank")
        self.assertEqual(self.page.faults(), [])

    def start_proxy(self, node):
        """Runs nginx with the lines of the manual, and returns its origin."""
        nginx = shutil.which("nginx") or shutil.which("nginx", path="/usr/sbin")
        if not nginx:
            self.skipTest("THE PROXY IS NOT TESTED: nginx missing; ./dev deps test installs it")
        manual = (pathlib.Path(__file__).resolve().parents[2] / "docs/operating/console.md").read_text(encoding="utf-8")
        lines = manual.split("```nginx")[1].split("```")[0].replace("127.0.0.1:9190", f"127.0.0.1:{node.admin_port}")
        port = self.enterContext(hold_port()).getsockname()[1]
        self.certificate("proxy")
        folders = "".join(f"{kind}_temp_path {self.folder}; " for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.folder / "nginx.conf").write_text(
            f"daemon off; master_process off; pid nginx.pid; events {{}} http {{ access_log off; {folders} server {{"
            f"listen 127.0.0.1:{port} ssl; ssl_certificate proxy.crt; ssl_certificate_key proxy.key; {lines} }} }}")
        proxy = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", nginx, "-e", "stderr", "-p", self.folder, "-c", "nginx.conf"])
        self.enterContext(proxy)
        self.addCleanup(proxy.kill)

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        until(listens, "nginx listens")
        return f"https://walrus.example.com:{port}"

    def topic(self, node, name, records=(), options=""):
        call(node, "PUT", f"topics/{name}?{options}")
        if records:
            write(node, name, records)
