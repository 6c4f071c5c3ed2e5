"""The containers of one pod, with the variables, volumes, restarts and readiness probe that a kubelet gives them."""

import base64
import contextlib
import http.client
import os
import re
import signal
import time

from containers import ENTRYPOINT, GATEWAY, SCRATCH, Container, name_address, resource_bytes
from control_plane import api

RESTART_DELAY, PROBE_FAILURES, REFRESH_PERIOD = 5, 3, 10


def expand(text, variables):
    return re.sub(r"\$\$|\$\((\w+)\)", lambda found: variables.get(found[1], found[0]) if found[1] else "$", text)


class Pod:
    def __init__(self, item):
        self.metadata, self.spec = item["metadata"], item["spec"]
        self.name, self.objects = self.metadata["name"], f"/api/v1/namespaces/{self.metadata['namespace']}"
        self.volumes = {volume["name"]: self.prepare(volume) for volume in self.spec.get("volumes", [])}
        self.remaining = self.spec.get("initContainers", []) + self.spec["containers"]
        self.kill_at, self.restart_at, self.probe_at, self.failures, self.exit = None, None, 0, PROBE_FAILURES, None
        self.refresh_at = time.monotonic() + REFRESH_PERIOD
        self.start_next()

    def secret(self, name):
        return {key: base64.b64decode(value).decode() for key, value in api(f"{self.objects}/secrets/{name}")["data"].items()}

    def files(self, source):
        match source:
            case {"secret": {"secretName": name, "items": items}}:
                return {item["path"]: self.secret(name)[item["key"]] for item in items}
            case {"secret": {"secretName": name}}:
                return self.secret(name)
            case {"secret": {"name": name, "items": items, "optional": True}}:
                data = self.secret(name) if api(f"{self.objects}/secrets?fieldSelector=metadata.name={name}")["items"] else {}
                return {item["path"]: data[item["key"]] for item in items if item["key"] in data}
            case {"configMap": {"name": name}}:
                return api(f"{self.objects}/configmaps/{name}")["data"]
            case {"serviceAccountToken": {"path": path}}:
                account = f"{self.objects}/serviceaccounts/{self.spec['serviceAccountName']}"
                return {path: api(f"{account}/token", {"spec": {}})["status"]["token"]}
            case {"projected": {"sources": sources}}:
                return {path: text for each in sources for path, text in self.files(each).items()}
        assert "emptyDir" in source, source
        return {}

    def prepare(self, volume):
        """Returns the name of the volume's directory."""
        if claim := volume.get("persistentVolumeClaim"):
            return api(f"{self.objects}/persistentvolumeclaims/{claim['claimName']}")["spec"]["volumeName"]
        folder = SCRATCH / f"{self.metadata['uid']}-{volume['name']}"
        folder.mkdir(exist_ok=True)
        folder.chmod(0o777 if "emptyDir" in volume else 0o755)
        for path, text in self.files(volume).items():
            (folder / "..new").write_text(text)
            (folder / "..new").replace(folder / path)
        return folder.name

    def variables(self):
        fields = {"metadata.namespace": self.metadata["namespace"], "metadata.name": self.name, "spec.nodeName": self.spec["nodeName"],
                  "status.hostIP": GATEWAY} | {f"metadata.labels['{name}']": value for name, value in self.metadata["labels"].items()}
        variables = {"KUBERNETES_SERVICE_HOST": GATEWAY, "KUBERNETES_SERVICE_PORT": "6443"}
        for each in self.wanted["env"]:
            match each.get("valueFrom"):
                case {"fieldRef": {"fieldPath": path}}:
                    variables[each["name"]] = fields.get(path, "")
                case {"resourceFieldRef": {"resource": path}}:
                    variables[each["name"]] = resource_bytes(self.wanted, path)
                case {"secretKeyRef": {"name": name, "key": key}}:
                    variables[each["name"]] = self.secret(name)[key]
                case _:
                    variables[each["name"]] = expand(each.get("value", ""), variables)
        return variables

    def start_next(self):
        self.wanted, self.log_start = self.remaining.pop(0), 0
        variables = self.variables()
        command = [expand(word, variables) for word in self.wanted.get("command", ENTRYPOINT) + self.wanted.get("args", [])]
        mounts = {mount["mountPath"]: self.volumes[mount["name"]] for mount in self.wanted.get("volumeMounts", [])}
        container = Container(self.name, variables, command, volumes=mounts, read_only=True)
        if "subdomain" in self.spec:
            name_address(container.address, f"{self.name}.{self.spec['subdomain']}.{self.metadata['namespace']}.svc")
        self.container = container.start()

    def probe(self):
        probe = self.wanted.get("readinessProbe")
        if not probe or time.monotonic() < self.probe_at:
            return
        self.probe_at, self.failures = time.monotonic() + probe["periodSeconds"], self.failures + 1
        connection = http.client.HTTPConnection(self.container.address, 9190, timeout=5)
        with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
            connection.request("GET", probe["httpGet"]["path"])
            if connection.getresponse().status == 200:
                self.failures = 0

    def refresh_volumes(self):
        if time.monotonic() > self.refresh_at:
            self.refresh_at = time.monotonic() + REFRESH_PERIOD
            for volume in self.spec.get("volumes", []):
                self.prepare(volume)

    def has_ended(self):
        policy = self.spec["restartPolicy"]
        return self.exit and (policy == "Never" or (policy == "OnFailure" and self.exit["exitCode"] == 0))

    def keep_running(self, broken):
        if broken:
            self.container.stop()
        if self.container.running():
            self.probe()
            self.refresh_volumes()
        elif self.remaining and self.container.process.returncode == 0:
            self.start_next()
        elif not self.restart_at:
            self.restart_at, self.failures = time.monotonic() + RESTART_DELAY, PROBE_FAILURES
            self.exit = {"exitCode": self.container.process.returncode}
            if self.wanted["terminationMessagePolicy"] == "FallbackToLogsOnError":
                self.exit["message"] = self.container.log()[self.log_start:][-2048:]
        elif not self.has_ended() and not broken and time.monotonic() > self.restart_at:
            self.restart_at, self.log_start = None, len(self.container.log())
            self.container.start()

    def terminate(self):
        """Returns whether the pod has ended."""
        if self.container.running() and not self.kill_at:
            self.kill_at = time.monotonic() + self.spec["terminationGracePeriodSeconds"]
            os.kill(self.container.pid, signal.SIGTERM)
        elif self.container.running() and time.monotonic() > self.kill_at:
            self.container.stop()
        return not self.container.running()

    def status(self):
        phase, ready, state, before = "Running", self.failures < PROBE_FAILURES, {"running": {}}, {"terminated": self.exit}
        if self.remaining:
            phase, state, before = "Pending", {"waiting": {"reason": "PodInitializing"}}, {}
        elif self.has_ended():
            phase, state, before = "Failed" if self.exit["exitCode"] else "Succeeded", before, {}
        elif self.restart_at:
            state = {"waiting": {"reason": "CrashLoopBackOff"}}
        return {"phase": phase, "conditions": [{"type": "Ready", "status": str(ready)}],
                "containerStatuses": [{"name": self.spec["containers"][0]["name"], "ready": ready, "state": state, "lastState": before}]}
