"""The manual's steps to change volumes and to restore a cluster."""

import json

from control_plane import api
from release_case import ReleaseCase

BACKUP = {"extraVolumes": [{"name": "backup", "persistentVolumeClaim": {"claimName": "backup"}}],
          "extraVolumeMounts": [{"name": "backup", "mountPath": "/backup"}]}


class VolumesTest(ReleaseCase):
    def metric(self, name):
        return {json.loads(self.cli("metrics", pod=pod))[name] for pod in self.pods()}

    def test_disks_grow_without_a_restart_and_a_volume_for_the_log_is_added(self):
        self.helm("install")
        self.await_pods(3)
        self.start_load()
        self.assertLess(max(self.metric("disk_free_bytes")), 20 << 30)
        self.assertRaisesRegex(AssertionError, "--cascade=orphan", self.helm, "upgrade", storage={"size": "100Gi"})
        self.follow_manual("storage.size=100Gi")
        self.await_pods(3, never_below=3)
        self.until(lambda: min(self.metric("disk_free_bytes")) > 90 << 30, "the nodes see the space")
        self.assertEqual(self.kubelet.stopped, [])
        self.follow_manual("storage.wal.size", storage={"size": "100Gi"})
        self.await_pods(3, never_below=2)
        for pod in self.kubelet.pods.values():
            self.assertIn("shard_0", pod.container.execute("ls", "-R", "/var/lib/walrus-wal").stdout)
        self.load.check()

    def test_a_restore_makes_one_cluster_even_if_the_first_pod_then_loses_its_volume(self):
        api(f"{self.objects}/persistentvolumeclaims", {
            "metadata": {"name": "backup"}, "spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}})
        self.helm("install", settings={"bucket": "/backup"}, **BACKUP)
        self.await_pods(3)
        self.start_load()
        self.load.stop()
        self.cli("bucket", "checkpoint")
        restore = {"restore-from": "/backup", "at": "2100-01-01T00:00:00Z"}
        self.assertRaisesRegex(AssertionError, "this one is running", self.helm, "upgrade", settings=restore, **BACKUP)
        self.tool("helm", "uninstall", "walrus")
        self.tool("kubectl", "delete", "pvc", "-l", "app.kubernetes.io/name=walrus")
        self.helm("install", settings=restore, **BACKUP)
        self.await_pods(3)
        [cluster] = self.metric("cluster_id")
        self.cli("status", "--wait", "100")
        disk = self.nodes()[1]["disk_id"]
        self.tool("kubectl", "delete", "pvc/data-walrus-0", "pod/walrus-0")
        self.await_pods(3)
        self.assertNotEqual(self.nodes()[1]["disk_id"], disk)
        self.helm("upgrade", settings={"bucket": "/backup"}, **BACKUP)
        self.await_pods(3, never_below=2)
        self.assertEqual(self.metric("cluster_id"), {cluster})
        self.load.check()
