"""An update never stops a second pod."""

from containers import SCRATCH, run
from release_case import CHART, SOURCE, ReleaseCase

CHART_WITHOUT_POLICIES = "10ff34f6"
CHANGE = {"default-partitions": 6}


class UpdatesTest(ReleaseCase):
    def expect_update_to_wait(self, stopped):
        self.await_writes(rounds=100)  # ten seconds, where the controller needs two
        self.assertEqual((self.kubelet.stopped, len(self.ready())), (stopped, 2))
        self.assertIn("the update waits until", self.tool("kubectl", "events"))

    def finish_update(self):
        self.kubelet.broken = set()
        self.await_pods(3, never_below=2)
        self.load.check()

    def test_an_upgrade_waits_for_a_pod_that_is_down_also_after_a_reinstallation(self):
        self.helm("install")
        self.await_pods(3)
        self.tool("helm", "uninstall", "walrus")
        self.until(lambda: len(self.kubelet.stopped) == 3, "the pods are gone")
        self.kubelet.stopped.clear()
        self.assertRaisesRegex(AssertionError, "set replicas=3", self.helm, "install", replicas=1)
        self.helm("install")
        self.await_pods(3)
        self.start_load()
        self.take_down("walrus-0")
        self.helm("upgrade", settings=CHANGE)
        self.expect_update_to_wait([])
        self.finish_update()

    def test_a_rendered_update_pauses_when_a_pod_fails_in_the_middle(self):
        self.apply()
        self.await_pods(3)
        self.start_load()
        self.apply(settings=CHANGE, minReadySeconds=30)
        self.until(lambda: self.kubelet.stopped and len(self.ready()) == 3, "the first pod has restarted")
        self.take_down("walrus-0")
        self.apply(settings=CHANGE)
        self.expect_update_to_wait(["walrus-2"])
        self.tool("kubectl", "delete", "pod", "walrus-0")  # for a moment the pod does not exist, and it comes back with the change
        self.expect_update_to_wait(["walrus-2", "walrus-0"])
        self.finish_update()
        self.assertEqual(self.kubelet.stopped, ["walrus-2", "walrus-0", "walrus-1"])
        self.tool("kubectl", "scale", "statefulset/walrus", "--replicas=0")
        self.until(lambda: not self.pods(), "the whole cluster can be stopped")

    def test_the_earlier_chart_is_upgraded_and_a_wrong_setting_rolled_back(self):
        run("sh", "-ec", f"git archive {CHART_WITHOUT_POLICIES} packaging | tar -x -C {SCRATCH}", cwd=SOURCE)
        self.tool("helm", "install", "walrus", SCRATCH / CHART.relative_to(SOURCE))
        self.until(lambda: len(self.ready()) == 3, "the pods are ready")
        self.start_load()
        self.take_down("walrus-0")
        self.assertRaisesRegex(AssertionError, "walrus-0 is not ready", self.helm, "upgrade", "--reuse-values")
        self.kubelet.broken = set()
        self.until(lambda: len(self.ready()) == 3, "the pod is back")
        self.helm("upgrade", "--reuse-values")
        self.await_pods(3, never_below=2)
        self.helm("upgrade", settings={"no-such-setting": 1})
        self.until(lambda: "no-such-setting" in str(self.pods().get("walrus-2", {}).get("status")), "the last pod refuses the setting")
        self.tool("helm", "rollback", "walrus")
        self.finish_update()
        self.assertEqual(self.kubelet.stopped, [f"walrus-{ordinal}" for ordinal in (2, 1, 0, 2, 2)])

    def test_an_update_ends_after_the_policies_were_off_while_a_pod_was_down(self):
        self.helm("install")
        self.await_pods(3)
        self.take_down("walrus-2")
        self.helm("upgrade", admissionPolicies=False)
        self.kubelet.broken = set()
        self.await_pods(3)
        self.helm("upgrade", settings=CHANGE)
        self.await_pods(3, never_below=2)

    def test_a_wrong_identity_provider_stops_the_update_at_one_pod(self):
        self.tool("kubectl", "create", "secret", "generic", "admin", "--from-literal=username=admin", "--from-literal=password=secret")
        users = {"adminSecret": "admin"}
        self.helm("install", users=users)
        self.await_pods(3)
        with self.assertRaisesRegex(AssertionError, "rolled back"):
            self.helm("upgrade", "--atomic", "--timeout=45s", users=users,
                      settings={"oidc-issuer": "http://127.0.0.1:1", "oidc-audience": "walrus"})
        self.await_pods(3, never_below=2)
        self.assertEqual(self.kubelet.stopped, ["walrus-2", "walrus-2"])

    def test_without_policies_the_rights_of_one_namespace_suffice(self):
        self.add_tenant()
        self.helm("install", "--kube-as-user=tenant", admissionPolicies=False)
        self.await_pods(3)
        self.take_down("walrus-1")
        with self.assertRaisesRegex(AssertionError, "walrus-1 is not ready"):
            self.helm("upgrade", "--kube-as-user=tenant", admissionPolicies=False, settings=CHANGE)
