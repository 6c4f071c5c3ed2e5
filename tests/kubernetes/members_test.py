"""Growing, shrinking, and the loss of a zone."""

import re

from containers import SCRATCH, run
from control_plane import ZONE, ZONES
from release_case import CHART, ReleaseCase


class MembersTest(ReleaseCase):
    def remove(self, node):
        self.cli("node", "drain", str(node))
        self.until(lambda: "up, drained" in self.cli("node", "list"), f"node {node} is drained")
        self.cli("node", "remove", str(node))
        container = self.kubelet.pods[f"walrus-{node - 1}"].container
        self.until(lambda: self.kubelet.pods[f"walrus-{node - 1}"].log_start and not container.running(), "it exits, also after a restart")

    def test_a_cluster_shrinks_only_by_removed_nodes_and_grows_again(self):
        self.helm("install")
        self.await_pods(3)
        self.start_load()
        self.helm("upgrade", replicas=5)
        self.await_pods(5, never_below=3)
        self.remove(5)
        self.take_down("walrus-3")  # a node that is only down is still a member
        # Unless the Secret is named, a rendered chart has another token, which kubectl would take over from Helm.
        for shrink in (lambda: self.helm("upgrade"), lambda: self.tool("helm", "rollback", "walrus", "1"),
                       lambda: self.apply(joinToken={"secret": "walrus-join-token"})):
            self.assertRaisesRegex(AssertionError, "drain and remove node 4", shrink)
        self.assertEqual(self.stateful_set()["spec"]["replicas"], 5)
        self.kubelet.broken = set()
        self.until(lambda: len(self.ready()) == 4, "the pod is back")
        self.follow_manual("delete pvc")
        self.await_pods(4, never_below=4)
        self.remove(4)
        self.tool("helm", "rollback", "walrus", "1")
        self.await_pods(3, never_below=3)
        self.assertEqual(list(self.nodes()), [1, 2, 3])
        self.tool("kubectl", "delete", "pvc", "data-walrus-3")
        self.helm("upgrade", replicas=5)
        self.await_pods(5, never_below=3)
        self.assertEqual(self.kubelet.stopped, ["walrus-4", "walrus-3"])
        self.load.check()

    def await_log(self, words, ordinals):
        names = [f"walrus-{ordinal}" for ordinal in ordinals]
        self.until(lambda: all((pod := self.kubelet.pods.get(name)) and words in pod.container.log() for name in names), words)

    def test_a_reinstallation_starts_no_node_until_each_old_volume_has_a_pod(self):
        self.apply(replicas=5)
        self.await_pods(5)
        self.start_load()
        self.load.stop()
        self.tool("kubectl", "delete", "-f", "-", input=self.helm("template", replicas=5))
        self.until(lambda: not self.pods(), "the pods are gone")
        for replicas in 1, 3:
            self.apply(replicas=replicas)
            self.await_log(f"replicas is {replicas}: set replicas=5", range(replicas))
            self.assertEqual({pod["status"]["phase"] for pod in self.pods().values()}, {"Pending"})
        self.apply(replicas=5)
        self.await_pods(5)
        self.remove(5)  # its claim stays, and must not keep the others from starting
        self.apply(replicas=4)
        self.tool("kubectl", "scale", "statefulset/walrus", "--replicas=0")
        self.until(lambda: not self.pods(), "the cluster has stopped")
        self.apply(replicas=4)
        self.await_pods(4)
        self.load.check()

    def test_only_a_node_that_has_passed_the_check_starts_without_the_right_to_repeat_it(self):
        self.add_tenant()
        self.kubelet.broken = {"walrus-0"}
        self.helm("install", "--kube-as-user=tenant", admissionPolicies=False, replicas=1)
        self.tool("kubectl", "delete", "rolebinding", "walrus-check-replicas")
        self.kubelet.broken = set()
        self.await_log("set checkReplicas: false", [0])
        self.assertEqual(self.pods()["walrus-0"]["status"]["phase"], "Pending")
        self.helm("upgrade", admissionPolicies=False, replicas=1)  # brings the RoleBinding back
        self.await_pods(1)
        self.tool("kubectl", "delete", "rolebinding/walrus-check-replicas", "pod/walrus-0")
        self.await_log("is forbidden", [0])
        self.await_pods(1)
        self.kubelet.pods["walrus-0"].container.execute("rm", "/var/lib/walrus/statefulset-uid", check=True)
        self.tool("kubectl", "delete", "pod/walrus-0")
        self.await_log("set checkReplicas: false", [0])

    def test_growing_with_a_wrong_value_is_undone_by_the_command_in_the_refusal(self):
        self.helm("install")
        self.await_pods(3)
        self.start_load()
        never_ready = {"extraEnv": [{"name": "WALRUS_ADMIN_PORT", "value": "9191"}]}  # these nodes join, so they must not be dropped
        self.helm("upgrade", replicas=5, **never_ready)
        self.until(lambda: len(self.nodes()) == 5, "the new nodes have joined")
        self.assertRaisesRegex(AssertionError, "helm get values walrus .* --set replicas=5 ", self.tool, "helm", "rollback", "walrus", "1")
        self.take_down("walrus-0")
        self.follow_manual("helm get values")
        self.await_writes(rounds=50)
        self.assertEqual(self.kubelet.stopped, [])
        self.kubelet.broken = set()
        self.await_pods(5, never_below=2)

        self.helm("upgrade", replicas=7, **never_ready)
        self.until(lambda: len(self.nodes()) == 7, "the new nodes have joined")
        with self.assertRaises(AssertionError) as refusal:
            self.tool("helm", "rollback", "walrus")
        command = re.search(r"helm rollback walrus BAD .*? --set replicas=7", str(refusal.exception))[0]
        command = command.replace("NAMESPACE", self.namespace).replace("BAD", "6").replace("GOOD", "1").replace("CHART", str(CHART))
        run("bash", "-ec", command, env=self.environment, cwd=SCRATCH)
        self.await_pods(7, never_below=5)
        self.assertEqual(self.kubelet.stopped, [f"walrus-{ordinal}" for ordinal in (4, 3, 6, 5)])
        self.load.check()

    def await_refused_settings(self, ordinals):
        def refused(name):
            statuses = self.pods().get(name, {}).get("status", {}).get("containerStatuses", [])
            return any("no-such-setting" in str(status) and "running" not in status["state"] for status in statuses)
        self.until(lambda: all(refused(f"walrus-{ordinal}") for ordinal in ordinals), "the pods have refused the setting")

    def once_admitted(self, change):
        """While a pod tries to start again, a change is refused. Here pods retry much sooner than under a real kubelet."""
        def admitted():
            try:
                change()
                return True
            except AssertionError as refusal:
                self.assertIn("drain and remove node", str(refusal))
                return False
        self.until(admitted, "the change is admitted")

    def test_pods_that_refuse_their_settings_may_go_only_if_their_volumes_are_empty(self):
        wrong = {"settings": {"no-such-setting": 1}}
        self.helm("install")
        self.await_pods(3)
        self.start_load()
        for undo in lambda: self.tool("helm", "rollback", "walrus", "1"), lambda: self.helm("upgrade"):
            self.helm("upgrade", replicas=5, **wrong)
            self.await_refused_settings([3, 4])
            self.once_admitted(undo)
            self.await_pods(3, never_below=3)
        self.assertEqual(list(self.nodes()), [1, 2, 3])
        self.helm("upgrade", **wrong)
        self.await_refused_settings([2])
        self.assertNotIn("no data yet", str(self.pods()["walrus-2"]["status"]))
        for shrink in lambda: self.helm("upgrade", replicas=2), lambda: self.apply(replicas=2):
            self.assertRaisesRegex(AssertionError, "drain and remove node 3", shrink)
        self.helm("upgrade")
        self.await_pods(3, never_below=2)
        self.load.check()

    def test_new_pods_that_cannot_run_are_scaled_away_before_a_rollback(self):
        self.helm("install", replicas=1, spreadBy=ZONE)
        self.await_pods(1)
        self.kubelet.broken = {"walrus-1", "walrus-2"}
        self.helm("upgrade", replicas=3, spreadBy=ZONE)
        self.until(lambda: len(self.pods()) == 3, "the new pods exist")
        self.assertRaisesRegex(AssertionError, "3 pods are running: drain.* --set replicas=3 ", self.helm, "upgrade", replicas=1)
        self.assertEqual(list(self.nodes()), [1])
        self.tool("kubectl", "scale", "statefulset/walrus", "--replicas=1")
        self.tool("helm", "rollback", "walrus", "1")
        self.await_pods(1)

    def test_six_pods_outlast_the_loss_of_each_zone(self):
        self.helm("install", replicas=6, spreadBy=ZONE)
        self.await_pods(6)
        zones = {name: ZONES[pod["spec"]["nodeName"]] for name, pod in self.pods().items()}
        self.assertEqual({f"walrus-{number - 1}": node["rack"] for number, node in self.nodes().items()}, zones)
        self.start_load()
        for lost in sorted(set(ZONES.values())):
            self.take_down(*(name for name in zones if zones[name] == lost))
            self.await_writes()
            self.kubelet.broken = set()
            self.await_pods(6)
        self.load.check()
