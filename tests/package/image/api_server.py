"""A real API server of Kubernetes on 127.0.0.1. It stores and validates objects; nothing runs their pods."""

import contextlib
import json
import ssl
import subprocess
import urllib.request

from containers import GATEWAY, SCRATCH, run
from nodes import until

URL, TOKEN = "https://127.0.0.1:6443", "test"
FOLDER = SCRATCH / "api"
HELM_FLAGS = ["--kube-apiserver", URL, "--kube-token", TOKEN, "--kube-ca-file", FOLDER / "apiserver.crt"]


def call(path, body=None):
    request = urllib.request.Request(URL + path, body and json.dumps(body).encode(),
                                     {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"})
    tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=FOLDER / "apiserver.crt"))
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({}), tls).open(request, timeout=60) as response:
            assert not response.headers["Warning"], response.headers["Warning"]
            return response.read()
    except urllib.error.HTTPError as refusal:
        raise OSError(refusal.read().decode()) from None


def try_to_create(item, namespace):
    group = "api" if item["apiVersion"] == "v1" else "apis"
    call(f"/{group}/{item['apiVersion']}/namespaces/{namespace}/{item['kind'].lower()}s?dryRun=All&fieldValidation=Strict", item)


def answers(path):
    with contextlib.suppress(OSError):
        return call(path)


def define(kind):
    """A kind of the Prometheus Operator, without its schema."""
    plural, schema = kind.lower() + "s", {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    call("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
        "metadata": {"name": f"{plural}.monitoring.coreos.com"},
        "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
                 "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]}})
    until(lambda: answers(f"/apis/monitoring.coreos.com/v1/{plural}"), f"{kind} is served")


@contextlib.contextmanager
def running(tools):
    FOLDER.mkdir()
    (FOLDER / "tokens").write_text(f"{TOKEN},admin,1,system:masters\n")
    run("openssl", "genrsa", "-out", FOLDER / "key")
    commands = [[tools / "etcd", "--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379"],
                [tools / "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--cert-dir=.",
                 f"--advertise-address={GATEWAY}", "--token-auth-file=tokens", "--service-account-issuer=test",
                 "--service-account-key-file=key", "--service-account-signing-key-file=key", "--service-cluster-ip-range=198.51.100.0/24"]]
    with contextlib.ExitStack() as stack:
        log = stack.enter_context(open(FOLDER / "log", "w"))
        for command in commands:
            stack.callback(stack.enter_context(subprocess.Popen(command, cwd=FOLDER, stdout=log, stderr=log)).kill)
        until(lambda: answers("/readyz"), "the API server is ready")
        define("PodMonitor")
        define("PrometheusRule")
        yield
