"""Real S3 servers, which check signatures, behind a proxy with faults. Each is skipped unless it is on the PATH."""

import shutil
import subprocess
import unittest

from bucket_case import BucketCase, put
from node_case import WALRUSD
from servers import KEY_ID, Faults, Server, garage, minio, seaweed


def needs(program):
    return unittest.skipUnless(shutil.which(program), f"needs the S3 server {program}: see tests/bucket/README.md")


class RealServers(BucketCase):
    def come_back_through_delays_throttling_and_cuts(self, forward, wrong_signature):
        faults = Faults(forward, 0.2)
        server = self.enterContext(Server(faults))
        node = self.round_trip(server, faults, 350)
        self.cli(node, "topic", "create", "many", "segment_entries=1")
        put(node, "many", range(520))  # more objects than one page of a listing has
        self.cli(node, "bucket", "checkpoint")
        bucket, flags = self.backup(node)["bucket"], self.s3_flags(server)
        self.assertRegex(self.cli(node, "bucket", "check", "--newest", bucket, *flags), r"need 1\d\d\d objects")
        check_config = [WALRUSD, "--check-config", "--bucket", bucket, *flags]
        subprocess.run(check_config, check=True, capture_output=True)
        (self.folder / "keys").write_text(f"aws_access_key_id={KEY_ID}\naws_secret_access_key=wrong")
        self.assertIn(wrong_signature, subprocess.run(check_config, capture_output=True, text=True).stderr)

    @needs("weed")
    def test_seaweedfs(self):
        self.come_back_through_delays_throttling_and_cuts(self.enterContext(seaweed(self.folder / "weed")), "SignatureDoesNotMatch")

    @needs("minio")
    def test_minio(self):
        self.come_back_through_delays_throttling_and_cuts(self.enterContext(minio(self.folder / "minio")), "SignatureDoesNotMatch")

    @needs("garage")
    def test_garage(self):
        self.come_back_through_delays_throttling_and_cuts(self.enterContext(garage(self.folder / "garage"))[0], "Invalid signature")

    @needs("garage")
    def test_a_full_quota_of_garage_clears_when_a_topic_is_deleted(self):
        forward, limit = self.enterContext(garage(self.folder / "garage"))
        self.fill_quota_and_delete_the_topic(self.s3_flags(self.enterContext(Server(forward))), limit)
