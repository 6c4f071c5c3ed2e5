"""Kubernetes' real API server, controller manager and scheduler, with six machines in three zones and a tainted one."""

import contextlib
import json
import subprocess

import api_server
from api_server import FOLDER

ZONE = "topology.kubernetes.io/zone"
ZONES = {f"machine-{number}": f"zone-{number % 3}" for number in range(6)}
KUBECONFIG = FOLDER / "kubeconfig"
CONTROLLERS = ("statefulset,job,disruption,garbagecollector,serviceaccount,root-ca-cert-publisher,persistentvolume-binder,pvc-protection,"
               "clusterrole-aggregation,ttl-after-finished")


def api(path, body=None, method=None):
    return json.loads(api_server.call(path, body, method))


def add_machine(name, zone, taints=()):
    room = {"cpu": "64", "memory": "64Gi", "pods": "110"}
    api("/api/v1/nodes", {"metadata": {"name": name, "labels": {"kubernetes.io/hostname": name, ZONE: zone}},
                          "status": {"capacity": room, "conditions": [{"type": "Ready", "status": "True"}]}})
    api(f"/api/v1/nodes/{name}", {"spec": {"taints": taints}}, "PATCH")  # a new machine is tainted as not ready


@contextlib.contextmanager
def running(tools):
    with api_server.running(tools), contextlib.ExitStack() as stack:
        KUBECONFIG.touch(0o600)
        KUBECONFIG.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": api_server.URL, "certificate-authority": "apiserver.crt"}}],
            "users": [{"name": "test", "user": {"token": api_server.TOKEN}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        log = stack.enter_context(open(FOLDER / "controllers.log", "w"))
        for command in ([tools / "kube-scheduler"],
                        [tools / "kube-controller-manager", f"--controllers={CONTROLLERS}", "--use-service-account-credentials",
                         "--root-ca-file=apiserver.crt", "--pvclaimbinder-sync-period=2s"]):
            command += [f"--kubeconfig={KUBECONFIG}", "--leader-elect=false", "--secure-port=0"]
            stack.callback(stack.enter_context(subprocess.Popen(command, cwd=FOLDER, stdout=log, stderr=log)).kill)
        for name, zone in ZONES.items():
            add_machine(name, zone)
        add_machine("control", "zone-of-control", [{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}])
        api("/apis/storage.k8s.io/v1/storageclasses", {
            "metadata": {"name": "memory", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
            "provisioner": "walrus.example/tmpfs", "allowVolumeExpansion": True})
        yield
