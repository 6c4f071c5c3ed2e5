"""S3's protocol and the sources of keys, against servers of the test's own."""

import json
import os
import ssl
import subprocess
import threading
import time
import unittest.mock

from bucket_case import OFTEN, BucketCase, put, slowly
from node_case import WALRUSD
from nodes import Client, hold_port
from servers import KEY_ID, SECRET, Faults, MemoryS3, Server, error


class S3Test(BucketCase):
    def test_a_cluster_comes_back_over_tls_through_faults(self):
        ca = self.authority("ca")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.certificate("s3", "ca"), self.folder / "s3.key")
        faults = Faults(MemoryS3(), 0.2)
        server = self.enterContext(Server(faults, tls))
        node = self.round_trip(server, faults, 110, "--bucket-ca", ca)
        other = self.try_cli(node, "bucket", "list", "s3://backup", *self.s3_flags(server), "--bucket-ca", self.authority("other"))
        self.assertRegex(other.stderr, "certificate.*--bucket-ca")

    def test_temporary_keys_are_renewed_while_the_token_file_stays_the_same(self):
        issued, store, encryption = [], MemoryS3(), set()

        def issue(request):
            if request.path == "/latest/api/token":
                return 200, b"proof"
            if "proof" not in str(request.headers) + request.body.decode():
                return 403, b""
            if request.path.endswith("/security-credentials/"):
                return 200, b"role\n"
            issued.append(f"token{len(issued)}")
            keys = {"AccessKeyId": "id", "SecretAccessKey": SECRET, "Token": issued[-1],
                    "Expiration": time.strftime("%FT%TZ", time.gmtime(time.time() + 3))}
            xml = "".join(f"<{name}>{value}</{name}>" for name, value in keys.items()).replace("Token>", "SessionToken>")
            for name in ("Credentials", "AssumeRoleWithWebIdentityResult", "AssumeRoleWithWebIdentityResponse"):
                xml = f"<{name}>{xml}</{name}>"
            return 200, (xml if request.command == "POST" else json.dumps(keys)).encode()

        def respond(request):
            encryption.add(request.headers["x-amz-server-side-encryption-aws-kms-key-id"])
            return store(request) if request.headers["x-amz-security-token"] in issued[-2:] else error(400, "ExpiredToken")

        issuer, server = self.enterContext(Server(issue)), self.enterContext(Server(respond))
        (token := self.folder / "token").write_text("proof\n")
        self.enterContext(unittest.mock.patch.dict(os.environ, AWS_ROLE_ARN="role", AWS_WEB_IDENTITY_TOKEN_FILE=str(token),
                                                   AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=str(token)))
        node = self.start("--bucket", "s3://backup", "--bucket-encryption", "kms:Key", *OFTEN,
                          *self.s3_flags(server, f"web-identity:{issuer.url}"))
        slowly(lambda: len(issued) >= 3, "the first keys expire")
        self.await_checkpoint(node)
        self.assertEqual(encryption, {None, "Key"})
        for source in ("container", "instance"):
            self.assertIn("complete", self.cli(node, "bucket", "list", "s3://backup", *self.s3_flags(server, f"{source}:{issuer.url}")))
        server.respond = lambda _: error(403, "AccessDenied", f"No right for {SECRET}.")
        self.await_error(node, "403 AccessDenied: No right for *** (request R1)")
        self.assertNotRegex(self.log(node) + str(node.metrics()), rf"{SECRET}|proof|token\d")

    def environment(self, **variables):
        self.enterContext(unittest.mock.patch.dict(os.environ, variables))

    def list_bucket(self, url, credentials):
        return self.try_cli(self.node(1), "bucket", "list", "s3://backup", "--bucket-endpoint", url, "--bucket-credentials", credentials)

    def test_a_profile_a_proxy_and_the_path_that_ecs_gives(self):
        store, seen = MemoryS3(), []

        def respond(request):
            seen.append((request.path.partition("?")[0], request.headers.get("authorization", "")))
            return (200, b'{"AccessKeyId": "of-ecs", "SecretAccessKey": "s"}') if request.path == "/v2/task" else store(request)

        server = self.enterContext(Server(respond))
        server.interim = True
        behind = f"http://127.0.0.1:{self.enterContext(hold_port()).getsockname()[1]}"  # nobody listens there
        (keys := self.folder / "keys").write_text("".join(f"[{name}]\naws_access_key_id=of-{name}\naws_secret_access_key=s\n"
                                                          for name in ("default", "backup")))
        self.environment(HTTP_PROXY=server.url, AWS_PROFILE="backup", AWS_CONTAINER_CREDENTIALS_RELATIVE_URI="/v2/task")
        for source, key in (f"file:{keys}", "of-backup"), (f"container:{server.url}", "of-ecs"):
            self.assertEqual(self.list_bucket(behind, source).returncode, 0)
            self.assertEqual((seen[-1][0], f"Credential={key}/" in seen[-1][1]), (f"{behind}/backup", True))
        self.environment(no_proxy="127.0.0.1")
        self.assertIn("connect", self.list_bucket(behind, "none").stderr)
        self.environment(AWS_PROFILE="misspelt")
        self.assertIn("misspelt (AWS_PROFILE)", self.list_bucket(server.url, f"file:{keys}").stderr)

    def test_valid_keys_serve_while_the_sts_is_silent_and_its_refusal_is_shown(self):
        asked, answer = [], threading.Event()

        def issue(_):
            asked.append(time.time())
            if len(asked) > 1:
                answer.wait()
                return 400, b"<ErrorResponse><Error><Code>InvalidIdentityToken</Code><Message>proof</Message></Error></ErrorResponse>"
            xml = f"<AccessKeyId>{KEY_ID}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><Expiration>2100-01-01T00:00:00Z</Expiration>"
            for name in ("Credentials", "AssumeRoleWithWebIdentityResult", "AssumeRoleWithWebIdentityResponse"):
                xml = f"<{name}>{xml}</{name}>"
            return 200, xml.encode()

        store = MemoryS3()
        issuer, server = self.enterContext(Server(issue)), self.enterContext(Server(lambda _: error(403, "AccessDenied")))
        self.addCleanup(answer.set)
        (token := self.folder / "token").write_text("proof")
        self.environment(AWS_ROLE_ARN="role", AWS_WEB_IDENTITY_TOKEN_FILE=str(token))
        node = self.start("--bucket", "s3://backup", *OFTEN, "--start-empty", *self.s3_flags(server, f"web-identity:{issuer.url}"))
        slowly(lambda: len(asked) > 1, "a refusal has the keys renewed")
        server.respond = store
        self.cli(node, "bucket", "checkpoint")
        self.assertEqual(len(asked), 2, "the checkpoint has waited until the renewal timed out")
        answer.set()
        self.assertIn("400 InvalidIdentityToken: ***", self.list_bucket(server.url, f"web-identity:{issuer.url}").stderr)

    def test_a_check_reads_in_parallel_and_outlasts_throttling(self):
        store, reads = MemoryS3(), threading.Barrier(8)
        server = self.enterContext(Server(store))
        node = self.start("--bucket", "s3://backup", *(flags := self.s3_flags(server)))
        self.cli(node, "topic", "create", "t", "segment_entries=1")
        put(node, "t", range(9))
        self.cli(node, "bucket", "checkpoint")
        self.lose(node)
        refusals, together = iter(range(6)), iter(range(reads.parties))

        def respond(request):
            if next(refusals, None) is not None:
                return error(503, "SlowDown")
            if "/data/" in request.path and next(together, None) is not None:
                reads.wait(30)
            return store(request)

        server.respond = respond
        self.assertIn("can be restored", self.cli(node, "bucket", "check", "--newest", "s3://backup", *flags))
        self.assertFalse(reads.broken)

    def test_check_config_tries_the_bucket(self):
        store = MemoryS3()
        server = self.enterContext(Server(store))

        def check(*flags):
            done = subprocess.run([WALRUSD, "--check-config", *flags], text=True, capture_output=True)
            self.assertIn("node-id", done.stdout)
            return done.returncode, done.stderr

        s3 = ["s3://backup", *self.s3_flags(server)]
        self.assertEqual((check("--bucket", *s3), store.objects, store.requests["PUT"]), ((0, ""), {}, 1))
        store.quota = -1
        self.assertRegex(str(check("--bucket", *s3)), r"^\(3, .*PUT .*The quota is reached")
        self.assertEqual(check("--drill", "--restore-from", *s3), (0, ""))
        self.assertRegex(str(check("--bucket", self.folder / "missing")), r"^\(3, .*create or mount it")

    def test_the_requests_of_a_checkpoint_do_not_follow_the_partitions(self):
        store = MemoryS3(page_keys=1000)
        flags = self.s3_flags(self.enterContext(Server(store)))
        node = self.start("--bucket", "s3://backup", *flags)
        self.cli(node, "topic", "create", "t", "partitions=200")
        names = ["t", *(f"t#{index}" for index in range(1, 200))]
        put(node, "t", [7] * 20, 60_000)  # it has objects of its own, too
        for number in range(3):
            for name in names:
                put(node, name, [number])
            store.requests.clear()
            self.cli(node, "bucket", "checkpoint")
        self.assertLess(store.requests.total(), 3 * len(names) / 20, store.requests)
        self.assertIn("can be restored", self.cli(node, "bucket", "check", "s3://backup", *flags))
        self.lose(node)
        self.again(node, "--restore-from", "s3://backup", "--drill", *flags)
        self.assertEqual([Client([node]).values(name) for name in names], [[7] * 20 + [0, 1, 2]] + [[0, 1, 2]] * 199)
