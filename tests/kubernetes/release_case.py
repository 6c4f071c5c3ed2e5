"""A test of one release of the chart, with a control plane of its own."""

import json
import os
import pathlib
import re
import time
import unittest

import control_plane
from containers import SCRATCH, fetched, prepare_network, run
from control_plane import api
from kubelet import Kubelet
from load import PARTITIONS, TOPIC, Load

SOURCE = pathlib.Path(__file__).parents[2]
CHART = SOURCE / "packaging/helm/walrus"


def from_manual(language, words):
    """The one block of code in the manual's pages on Kubernetes that has these words."""
    pages = "".join(page.read_text() for page in SOURCE.glob("docs/operating/kubernetes*.md"))
    [block] = [block for block in re.findall(f"```{language}\n(.*?)```", pages, re.DOTALL) if words in block]
    return block


def is_ready(pod):
    conditions = {each["type"]: each["status"] for each in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


class ReleaseCase(unittest.TestCase):
    def setUp(self):
        tools = fetched("kubernetes") / "tools/bin"
        self.environment = {"PATH": f"{tools}:{os.environ['PATH']}", "HOME": SCRATCH, "KUBECONFIG": control_plane.KUBECONFIG}
        prepare_network()
        self.enterContext(control_plane.running(tools))
        self.namespace = "shop"
        self.objects, self.login = f"/api/v1/namespaces/{self.namespace}", []
        api("/api/v1/namespaces", {"metadata": {"name": self.namespace, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        self.kubelet = Kubelet(self.namespace)
        self.addCleanup(self.kubelet.stop)

    def tool(self, program, *words, **how):
        return run(program, "-n", self.namespace, *words, env=self.environment, **how)

    def helm(self, verb, *flags, **values):
        return self.tool("helm", verb, "walrus", CHART, "--values=-", *flags, input=json.dumps({"minReadySeconds": 2} | values))

    def add_tenant(self):
        """Makes the user `tenant` an admin of the namespace. In a new cluster that role is empty until a controller has aggregated
        its rules. The rights to read arrive last, by way of the roles `view` and `edit`."""
        self.tool("kubectl", "create", "rolebinding", "tenant", "--clusterrole=admin", "--user=tenant")
        right = {"namespace": self.namespace, "verb": "get", "group": "apps", "resource": "statefulsets"}
        review = {"spec": {"user": "tenant", "resourceAttributes": right}}
        self.until(lambda: api("/apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"]["allowed"], "the tenant has rights")

    def apply(self, **values):
        """As Argo CD does it: no template sees the cluster."""
        self.tool("kubectl", "apply", "-f", "-", input=self.helm("template", **values))

    def follow_manual(self, words, **values):
        (SCRATCH / "values.yaml").write_text(json.dumps({"minReadySeconds": 2} | values))
        run("bash", "-ec", from_manual("sh", words).replace("packaging/helm/walrus", str(CHART)), env=self.environment, cwd=SCRATCH)

    def cli(self, *words, pod="walrus-0"):
        done = self.kubelet.pods[pod].container.execute("env", *self.login, "walrus-cli", *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def nodes(self):
        return {node["node_id"]: node for node in json.loads(self.cli("node", "list", "--json"))}

    def pods(self):
        return {pod["metadata"]["name"]: pod for pod in api(f"{self.objects}/pods?labelSelector=app.kubernetes.io/name=walrus")["items"]}

    def ready(self):
        return sorted(name for name, pod in self.pods().items() if is_ready(pod))

    def stateful_set(self):
        return api(f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets/walrus")

    def until(self, condition, what):
        deadline = time.monotonic() + 240
        while not condition():
            if time.monotonic() > deadline or not self.kubelet.is_alive():
                logs = "".join(f"\n{name}:\n{pod.container.log()[-1200:]}" for name, pod in self.kubelet.pods.items())
                self.fail(f"in vain: {what}\n{self.kubelet.last_error}\n{self.tool('kubectl', 'events')[-2500:]}{logs}")
            time.sleep(0.5)

    def await_pods(self, count, never_below=0):
        def settled():
            found, ready = self.stateful_set(), len(self.ready())
            self.assertGreaterEqual(ready, never_below)
            counts = {found["status"].get(name) for name in ("replicas", "updatedReplicas", "availableReplicas")}
            return found["status"].get("observedGeneration") == found["metadata"]["generation"] and counts | {ready} == {count}
        self.until(settled, f"{count} pods are ready and up to date")

    def take_down(self, *names):
        self.kubelet.broken = set(names)
        self.until(lambda: not set(names) & set(self.ready()), f"{names} are down")

    def start_load(self):
        self.cli("topic", "create", TOPIC, f"partitions={PARTITIONS}")
        self.cli("status", "--wait", "100")
        self.load = Load(",".join(f"walrus-{ordinal}.walrus-nodes.{self.namespace}.svc:9092" for ordinal in range(3)))
        self.addCleanup(self.load.stop)
        self.await_writes()

    def await_writes(self, rounds=10):
        goal = self.load.rounds + rounds
        self.until(lambda: min(self.load.acknowledged) >= goal or self.load.errors, "all partitions take writes")
        self.assertEqual(self.load.errors[:3], [])
