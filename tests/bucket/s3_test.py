"""S3's protocol and the sources of keys, against servers of the test's own."""

import json
import os
import ssl
import time
import unittest.mock

from bucket_case import OFTEN, BucketCase, slowly
from servers import SECRET, Faults, MemoryS3, Server, error


class S3Test(BucketCase):
    def test_a_cluster_comes_back_over_tls_through_faults(self):
        ca = self.authority("ca")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.certificate("s3", "ca"), self.folder / "s3.key")
        faults = Faults(MemoryS3(), 0.2)
        server = self.enterContext(Server(faults, tls))
        node = self.round_trip(server, faults, 110, "--bucket-ca", ca)
        other = self.try_cli(node, "bucket", "list", "s3://backup", *self.s3_flags(server), "--bucket-ca", self.authority("other"))
        self.assertIn("certificate", other.stderr)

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
        server.respond = lambda _: error(403, "AccessDenied")
        self.await_error(node, "403 AccessDenied")
        self.assertNotRegex(self.log(node) + str(node.metrics()), rf"{SECRET}|proof|token\d")
