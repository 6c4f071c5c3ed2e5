"""A real S3 server, which checks signatures, behind a proxy with faults."""

import shutil
import unittest

from bucket_case import BucketCase, put
from servers import KEY_ID, Faults, Server, seaweed


@unittest.skipUnless(shutil.which("weed"), "needs SeaweedFS: see tests/bucket/README.md")
class SeaweedTest(BucketCase):
    def test_a_cluster_comes_back_through_delays_throttling_and_cuts(self):
        faults = Faults(self.enterContext(seaweed(self.folder / "weed")), 0.2)
        server = self.enterContext(Server(faults))
        node = self.round_trip(server, faults, 350)
        self.cli(node, "topic", "create", "many", "segment_entries=1")
        put(node, "many", range(520))  # more objects than one page of a listing has
        self.await_checkpoint(node)
        check = ["bucket", "check", "--newest", self.backup(node)["bucket"], *self.s3_flags(server)]
        self.assertRegex(self.cli(node, *check), r"need 1\d\d\d objects")
        (self.folder / "keys").write_text(f"aws_access_key_id={KEY_ID}\naws_secret_access_key=wrong")
        self.assertIn("SignatureDoesNotMatch", self.try_cli(node, *check).stderr)
