"""S3 servers on loopback: a small one in memory, a proxy with faults, SeaweedFS, MinIO and Garage."""

import base64
import collections
import contextlib
import hashlib
import http.client
import http.server
import json
import math
import os
import random
import subprocess
import threading
import time
import urllib.parse

from nodes import hold_port, until

KEY_ID, SECRET = "GK" + "1d" * 12, "5ec2e7" * 10 + "0000"  # made up, in the form that Garage takes


def error(status, code, message=SECRET):
    return status, f"<Error><Code>{code}</Code><Message>{message}</Message><RequestId>R1</RequestId></Error>".encode()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm, cut = "HTTP/1.1", True, False

    def do_GET(self):
        self.body = self.rfile.read(int(self.headers.get("content-length", 0)))
        time.sleep(self.server.delay)
        status, body = self.server.respond(self)
        if self.server.interim:
            self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        if body or not self.cut:
            self.end_headers()
            self.wfile.write(body[:len(body) // 2] if self.cut else body)
        self.close_connection = self.cut

    do_PUT = do_POST = do_DELETE = do_GET

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    """`respond(request)` gives status and body."""
    request_queue_size, delay, interim = 256, 0, False

    def __init__(self, respond, tls=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.respond, self.url = respond, f"http{'s' if tls else ''}://127.0.0.1:{self.server_port}"
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=[0.1], daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """Nodes are killed in mid-request."""


class MemoryS3:
    """Like older servers it rejects the newer checksum headers. It does not check signatures."""

    def __init__(self, checks_sums=True, drops_records=False, page_keys=7):
        self.objects, self.checks_sums, self.drops_records = {}, checks_sums, drops_records
        self.page_keys, self.quota, self.requests = page_keys, math.inf, collections.Counter()

    def __call__(self, request):
        path, _, query = request.path.partition("?")
        key = urllib.parse.unquote(path).partition("/backup/")[2]
        self.requests["LIST" if query else request.command] += 1
        if any("checksum" in name for name in request.headers):
            return error(501, "NotImplemented")
        if query:
            return 200, self.page(dict(urllib.parse.parse_qsl(query))).encode()
        if request.command == "PUT":
            if self.checks_sums and base64.b64decode(request.headers["content-md5"]) != hashlib.md5(request.body).digest():
                return error(400, "BadDigest")
            if sum(map(len, list(self.objects.values()))) > self.quota:
                return error(403, "AccessDenied", "The quota is reached.")
            self.objects[key] = b"" if self.drops_records and len(request.body) > 500_000 else request.body
            return 200, b""
        if request.command == "DELETE":
            self.objects.pop(key, None)
            return 204, b""
        if (body := self.objects.get(key)) is None:
            return error(404, "NoSuchKey")
        if "range" not in request.headers:
            return 200, body
        first, last = map(int, request.headers["range"].removeprefix("bytes=").split("-"))
        return 206, memoryview(body)[first:last + 1]

    def page(self, query):
        prefix = query.get("prefix", "")
        keys = {key for key in list(self.objects) if key.startswith(prefix)}
        if "delimiter" in query:
            keys = {prefix + "".join(key.removeprefix(prefix).partition("/")[:2]) for key in keys}
        keys = [key for key in sorted(keys) if key > query.get("continuation-token", "")]
        keys, rest = keys[:self.page_keys], keys[self.page_keys:]
        more = f"true</IsTruncated><NextContinuationToken>{keys[-1]}</NextContinuationToken>" if rest else "false</IsTruncated>"
        listed = "".join(f"<CommonPrefixes><Prefix>{key}</Prefix></CommonPrefixes>" if key.endswith("/") else
                         f"<Contents><Key>{key}</Key><Size>{len(self.objects.get(key, b''))}</Size></Contents>" for key in keys)
        return f"<ListBucketResult><IsTruncated>{more}{listed}</ListBucketResult>"


class Faults:
    """Delays, throttles or cuts a share of the requests to `respond`, or gives 200 with an error."""

    def __init__(self, respond, share):
        self.respond, self.share, self.random, self.count = respond, share, random.Random(1), 0

    def __call__(self, request):
        fault = self.random.random() < self.share and self.random.choice(["delay", "throttle", "cut", "error"])
        self.count += bool(fault)
        request.cut = fault == "cut"
        time.sleep(0.3 if fault == "delay" else 0)
        if fault == "throttle":
            return error(503, "SlowDown")
        return error(200, "InternalError") if fault == "error" else self.respond(request)


def forwarder(port):
    def forward(request):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
            connection.request(request.command, request.path, request.body or None, dict(request.headers))
            response = connection.getresponse()
            return response.status, response.read()
    return forward


@contextlib.contextmanager
def seaweed(folder):
    """Gives a function that passes a request on to SeaweedFS. The first PUT creates the bucket."""
    folder.mkdir()
    identity = {"name": "test", "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}], "actions": ["Admin"]}
    (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))

    with contextlib.ExitStack() as stack:
        ports = {f"{part}.port{kind}": stack.enter_context(hold_port()).getsockname()[1]
                 for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")}
        log = stack.enter_context(open(folder / "log", "w"))
        process = stack.enter_context(subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "weed", "server", "-s3", "-dir=.",
             "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
             "-master.peers=none", "-master.volumeSizeLimitMB=256", "-volume.max=32", "-s3.port.iceberg=0", "-s3.config=s3.json",
             *(f"-{name}={port}" for name, port in ports.items())], cwd=folder, stdout=log, stderr=log))
        stack.callback(process.kill)
        until(lambda: "Start Seaweed S3" in (folder / "log").read_text() or process.poll() is not None, "SeaweedFS starts")
        assert process.poll() is None, (folder / "log").read_text()
        yield forwarder(ports["s3.port"])


@contextlib.contextmanager
def running(folder, command, **variables):
    command = ["setpriv", "--pdeathsig", "KILL", *command]
    with open(folder / "log", "w") as log, subprocess.Popen(command, cwd=folder, stdout=log, stderr=log,
                                                            env=os.environ | variables | {"HOME": str(folder)}) as process:
        try:
            yield
        finally:
            process.kill()


def succeeds(*command):
    return subprocess.run(command, capture_output=True, timeout=60).returncode == 0 or time.sleep(0.2)


@contextlib.contextmanager
def minio(folder):
    """Gives a function that passes a request on to MinIO, which has the bucket `backup`."""
    folder.mkdir()
    with hold_port() as held:
        port = held.getsockname()[1]
        with running(folder, ["minio", "server", "--quiet", "--address", f"127.0.0.1:{port}", "data"], MINIO_ROOT_USER=KEY_ID,
                     MINIO_ROOT_PASSWORD=SECRET, MINIO_UPDATE="off", MINIO_BROWSER="off"):
            until(lambda: succeeds("curl", "-f", "-X", "PUT", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{KEY_ID}:{SECRET}",
                                   "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", f"http://127.0.0.1:{port}/backup"),
                  "MinIO makes the bucket")
            yield forwarder(port)


@contextlib.contextmanager
def garage(folder):
    """Gives a function that passes a request on to Garage, and one that sets the quota of its bucket `backup`."""
    def administer(*words):
        return subprocess.run(["garage", "-c", folder / "garage.toml", *words], check=True, capture_output=True, text=True).stdout

    folder.mkdir()
    with hold_port() as rpc, hold_port() as s3:
        address, port = f"127.0.0.1:{rpc.getsockname()[1]}", s3.getsockname()[1]
        (folder / "garage.toml").write_text(
            f'metadata_dir = "{folder}/meta"\ndata_dir = "{folder}/data"\ndb_engine = "sqlite"\nreplication_factor = 1\n'
            f'rpc_bind_addr = "{address}"\nrpc_public_addr = "{address}"\nrpc_secret = "{SECRET}"\n'
            f'[s3_api]\ns3_region = "us-east-1"\napi_bind_addr = "127.0.0.1:{port}"\n')
        with running(folder, ["garage", "-c", "garage.toml", "server"]):
            until(lambda: succeeds("garage", "-c", folder / "garage.toml", "status"), "Garage starts")
            administer("layout", "assign", "-z", "one", "-c", "1G", administer("node", "id", "-q").partition("@")[0])
            administer("layout", "apply", "--version", "1")
            administer("bucket", "create", "backup")
            administer("key", "import", "--yes", "-n", "test", KEY_ID, SECRET)
            administer("bucket", "allow", "--read", "--write", "backup", "--key", "test")
            yield forwarder(port), lambda size: administer("bucket", "set-quotas", "backup", "--max-size", f"{size}B")
