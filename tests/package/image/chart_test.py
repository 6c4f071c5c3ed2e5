"""The Helm chart: a real API server takes its objects, and the image works with what its StatefulSet gives a pod."""

import base64
import itertools
import json
import os
import pathlib
import re
import subprocess
import unittest

import api_server
import servers
import yaml
from containers import ENTRYPOINT, GATEWAY, SCRATCH, Container, fetched, name_address, prepare_network, resource_bytes, run
from nodes import until

SOURCE = pathlib.Path(__file__).parents[3]
CHART = SOURCE / "packaging/helm/walrus"
TLS, USERS = {"tls": {"secret": "tls"}}, {"users": {"adminSecret": "admin"}}
BUCKET = {"url": "s3://backup/shop", "endpoint": f"http://{GATEWAY}:9000", "secret": "keys"}
MONITORING = {"monitoring": {"podMonitor": True, "rules": True, "dashboard": True, "secret": "scraper", "labels": {"release": "prom"}}}
CHOICES = [
    [{}, TLS, {"tls": {"secret": "tls", "clientCaSecret": "clients"}}],
    [{}, USERS],
    [{}, {"bucket": BUCKET | {"caSecret": "s3", "region": "eu-west-1"}, "mirrorSecret": "s3", "oidcSecret": "s3"}],
    [{}, {"external": {"type": "NodePort", "allowAnonymous": True}},
     {"external": {"type": "LoadBalancer", "domain": "shop.example", "sourceRanges": ["192.0.2.0/24"], "allowAnonymous": True}}],
    [{}, MONITORING],
    [{}, {"replicas": 5, "image": {"tag": 20260101, "pullSecrets": ["pull"]}, "storage": {"className": "fast"}, "nodeSelector": {"a": "b"},
          "tolerations": [{"operator": "Exists"}], "serviceAccountName": "s3", "priorityClassName": "high", "podAnnotations": {"a": "1"},
          "settings": {"rack": 'a: "b"'}, "extraEnv": [{"name": "TZ", "value": "UTC"}]}]]
PEERS = [{"podSelector": {"matchLabels": {"team": "shop"}}}]
PLATFORM = USERS | MONITORING | {
    "tls": {"certManager": {"enabled": True, "dnsNames": ["kafka.example"]}}, "storage": {"wal": {"size": "2Gi", "className": "fast"}},
    "console": {"ingress": {"host": "console.example", "className": "nginx", "tlsSecret": "web"}}, "openShift": True,
    "external": {"type": "LoadBalancer", "domain": "shop.example", "bootstrap": True}, "spreadBy": "topology.kubernetes.io/zone",
    "networkPolicy": {"enabled": True, "clients": PEERS, "admin": PEERS}, "commonLabels": {"team": "1"}, "podLabels": {"tier": "on"},
    "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "a", "labelSelector": {}}]}},
    "containerSecurityContext": {"readOnlyRootFilesystem": False}, "provisioning": {"topics": [{"name": "orders"}]}}
PASSWORD = "pass:word $(NAMESPACE)"
SECRETS = {"username": "admin", "password": PASSWORD, "AWS_ACCESS_KEY_ID": servers.KEY_ID, "AWS_SECRET_ACCESS_KEY": servers.SECRET}


class ChartTest(unittest.TestCase):
    def setUp(self):
        self.tools = fetched("kubernetes") / "tools/bin"
        self.environment = {"PATH": f"{self.tools}:{os.environ['PATH']}", "HOME": SCRATCH}
        prepare_network()
        # The Secret that the chart creates, as the kubelet mounts it.
        secret = next(item for item in self.objects({}) if item["kind"] == "Secret")
        (folder := SCRATCH / secret["metadata"]["name"]).mkdir(exist_ok=True)
        (folder / "token").write_bytes(base64.b64decode(secret["data"]["token"]))

    def helm(self, verb, values, *flags):
        return run("helm", verb, "walrus", CHART, "-n", "shop", "--values", "-", *flags, input=json.dumps(values), env=self.environment)

    def objects(self, values):
        return list(yaml.load_all(self.helm("template", values), yaml.CSafeLoader))

    def pod_of(self, values):
        return next(item for item in self.objects(values) if item["kind"] == "StatefulSet")["spec"]["template"]["spec"]

    def start_pod(self, pod, ordinal, fields=()):
        """What the kubelet does with the variables and volumes."""
        wanted, variables, name = pod["containers"][0], {}, f"walrus-{ordinal}"
        fields = {"metadata.namespace": "shop", "metadata.name": name, "status.hostIP": "127.0.0.1", "status.podIP": "",
                  "spec.nodeName": f"machine-{ordinal}"} | dict(fields)
        for each in wanted["env"]:
            match each:
                case {"valueFrom": {"fieldRef": {"fieldPath": key}}} | {"valueFrom": {"secretKeyRef": {"key": key}}}:
                    variables[each["name"]] = (fields | SECRETS)[key]
                case {"valueFrom": {"resourceFieldRef": {"resource": path}}}:
                    variables[each["name"]] = resource_bytes(wanted, path)
                case _:
                    variables[each["name"]] = re.sub(r"\$\((\w+)\)", lambda found: variables[found[1]], each["value"])
        volumes = {each["name"]: each["secret"]["secretName"] for each in pod["volumes"] if "secret" in each}
        volumes["data"] = f"{self.id()}-{ordinal}"
        container = Container(name, variables, ENTRYPOINT + wanted.get("args", []), {9094: 30092 + ordinal},
                              {mount["mountPath"]: volumes[mount["name"]] for mount in wanted["volumeMounts"]}, read_only=True)
        name_address(container.address, f"{name}.walrus-nodes.shop.svc")
        self.addCleanup(container.stop)
        return container.start()

    def test_the_plain_manifest_is_the_chart_with_its_defaults(self):
        run("helm", "lint", "--strict", CHART, env=self.environment)
        self.assertEqual(run(CHART.parent / "plain-manifest", env=self.environment),
                         (SOURCE / "packaging/container/kubernetes.yaml").read_text())
        version = yaml.safe_load((CHART / "Chart.yaml").read_text())["appVersion"]
        self.assertIn(f"project(walrus VERSION {version.removesuffix('-dev')} ", (SOURCE / "CMakeLists.txt").read_text())

    def test_an_api_server_takes_each_combination_and_an_upgrade(self):
        self.enterContext(api_server.running(self.tools))
        api_server.call("/api/v1/namespaces", {"metadata": {"name": "shop", "labels": {"pod-security.kubernetes.io/warn": "restricted"}}})
        distinct = {json.dumps(item): item for item in self.objects(PLATFORM)}
        for chosen in itertools.product(*CHOICES):
            values = {name: value for part in chosen for name, value in part.items()}
            if {"users", "monitoring", "tls"} & set(values) != {"users", "monitoring"}:  # refused below
                distinct |= {json.dumps(item): item for item in self.objects(values)}
        for item in distinct.values():
            api_server.try_to_create(item, "shop")
        self.assertIn("bootstrap.servers=walrus.shop.svc:9092", self.helm("install", {}, *api_server.HELM_FLAGS))
        self.assertIn("security.protocol=SASL_SSL", self.helm("upgrade", values | {"storage": {}}, *api_server.HELM_FLAGS))
        with self.assertRaisesRegex(AssertionError, "5 pods are running: drain"):
            self.helm("upgrade", {"replicas": 3}, *api_server.HELM_FLAGS)
        run("helm", "uninstall", "walrus", "-n", "shop", *api_server.HELM_FLAGS, env=self.environment)
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        for name in "data-walrus-3", "data-walrus-4", "data-walrus-other-7":
            api_server.call("/api/v1/namespaces/shop/persistentvolumeclaims", {"metadata": {"name": name}, "spec": claim})
        self.assertRaisesRegex(AssertionError, "replicas is 3: set replicas=5", self.helm, "install", {}, *api_server.HELM_FLAGS)

    def test_wrong_values_are_refused_by_name(self):
        for values, words in [({"replica": 5}, "'replica' not allowed"), ({"external": {"type": "NodePort"}}, "let anybody in"),
                              ({"bucket": {"secret": "keys"}}, "need bucket.url"), ({"settings": {"node-id": 1}}, "settings.node-id"),
                              (USERS | {"external": {"type": "LoadBalancer"}}, "needs external.domain"),
                              (USERS | MONITORING, "plain HTTP"), (USERS | {"console": {"service": True}}, "plain HTTP"),
                              ({"console": {"ingress": {"host": "a.example"}}}, "let anybody in"),
                              ({"networkPolicy": {"clients": PEERS}}, "need networkPolicy.enabled"),
                              ({"podLabels": {"app.kubernetes.io/name": "a"}}, "the chart's to set"),
                              ({"provisioning": {"users": [{"name": "a", "secret": "a"}]}}, "need users.adminSecret"),
                              (USERS | {"provisioning": {"acls": [{"user": "a", "operations": ["read"], "resource": "topic"}]}},
                               "either name or prefix")]:
            with self.assertRaisesRegex(AssertionError, words):
                self.objects(values)

    def test_labels_and_security_contexts_reach_their_objects(self):
        self.assertEqual({item["metadata"]["labels"]["team"] for item in self.objects(PLATFORM)}, {"1"})
        self.assertNotRegex(self.helm("template", PLATFORM), r"fsGroup:|runAsUser")
        context = self.pod_of(PLATFORM)["containers"][0]["securityContext"]
        self.assertEqual((context["readOnlyRootFilesystem"], context["capabilities"]), (False, {"drop": ["ALL"]}))

    def test_a_node_is_told_its_memory(self):
        for resources, limit in [({}, "1Gi"), ({"limits": {"memory": "2Gi"}}, "2Gi")]:
            container = self.pod_of({"resources": resources})["containers"][0]
            variables = {each["name"]: each for each in container["env"]}
            self.assertEqual(variables["WALRUS_MEMORY_BYTES"]["valueFrom"]["resourceFieldRef"]["resource"], "limits.memory")
            self.assertEqual(container["resources"]["limits"]["memory"], limit)

    def test_the_values_of_the_manual_are_taken(self):
        pages = "".join(page.read_text() for page in SOURCE.glob("docs/operating/kubernetes*.md"))
        examples = re.findall(r"```yaml\n(.*?)```", pages, re.DOTALL)
        self.assertGreater(len(examples), 5)
        for example in examples:
            self.objects(TLS | USERS | yaml.safe_load(example))

    def test_a_pod_without_its_zone_does_not_start(self):
        text = self.helm("template", {"spreadBy": "topology.kubernetes.io/zone", "replicas": 1}, "--kube-version=1.35.0",
                         "--show-only=templates/statefulset.yaml")
        pod, label = yaml.safe_load(text)["spec"]["template"]["spec"], "metadata.labels['topology.kubernetes.io/zone']"
        self.start_pod(pod, 0, {label: ""}).await_log("has not told this pod its zone")
        (told := self.start_pod(pod, 0, {label: "eu-1a"})).await_log("is ready")
        until(lambda: "eu-1a" in told.execute("walrus-cli", "node", "list").stdout, "the zone is the rack")

    def test_a_pod_with_ipv6_listens_there_and_advertises_its_machine(self):
        pod = self.pod_of({"replicas": 1, "external": {"type": "NodePort", "allowAnonymous": True}})
        started = self.start_pod(pod, 0, {"status.hostIP": "::1", "status.podIP": "::1"})
        started.await_log("bootstrap.servers=[::1]:30092")
        for port in 6000, 9091, 9092, 9094, 9190:
            self.assertEqual(started.execute("bash", "-c", f": </dev/tcp/::1/{port}").returncode, 0, port)

    def test_more_replicas_restart_no_pod(self):
        self.assertEqual(self.pod_of({"replicas": 3}), self.pod_of({"replicas": 9}))

    def test_one_replica_starts_alone_and_others_join_it(self):
        self.start_pod(self.pod_of({"replicas": 1}), 0).await_log("is ready")
        for ordinal in 1, 2:
            self.start_pod(self.pod_of({"replicas": 3}), ordinal).await_log("is ready")
        until(lambda: "3 brokers" in run("kcat", "-b", "walrus-0:9092", "-L"), "the first node lists all")

    def test_pods_with_everything_serve_a_client_outside(self):
        page = (SOURCE / "docs/operating/kubernetes.md").read_text()
        (tls := SCRATCH / "tls").mkdir()
        commands = re.search(r"^EC=.*?(?=^kubectl)", page, re.DOTALL | re.MULTILINE)[0]
        run("sh", "-ec", commands + "rm ca.key; chgrp 10001 *; chmod 440 *", cwd=tls)
        s3 = servers.MemoryS3()
        port = self.enterContext(servers.Server(s3)).server_port
        relay = self.enterContext(subprocess.Popen(["socat", f"TCP-LISTEN:9000,bind={GATEWAY},fork", f"TCP:127.0.0.1:{port}"]))
        self.addCleanup(relay.kill)
        settings = {"default-retention-ms": 604800000, "default-partitions": 6, "disable-kafka-topic-creation": False}
        pod = self.pod_of(TLS | USERS | {"bucket": BUCKET, "external": {"type": "NodePort"}, "settings": settings})
        pods = [self.start_pod(pod, ordinal) for ordinal in range(3)]
        for each in pods:
            each.await_log("Kafka clients can connect")
            run("curl", "--fail", "--noproxy", "*", "--retry", "60", "--retry-delay", "1", f"http://{each.address}:9190/readyz?replicas")
        kcat = ["kcat", "-b", "127.0.0.1:30093", "-t", "orders", "-X", f"ssl.ca.location={tls}/ca.crt"]
        login = ["-Xsecurity.protocol=SASL_SSL", "-Xsasl.mechanism=SCRAM-SHA-256", "-Xsasl.username=admin", f"-Xsasl.password={PASSWORD}"]
        run(*kcat, *login, "-P", input="hello")
        self.assertEqual(run(*kcat, *login, "-C", "-e", "-q"), "hello\n")
        self.assertRegex(run(*kcat, *login, "-L"), r"(?s)broker 3 at 127.0.0.1:30094.*with 6 partitions")
        self.assertRaises(AssertionError, run, *kcat, "-Xsecurity.protocol=SSL", "-L", "-m", "1")
        done = pods[0].execute("env", f"WALRUS_PASSWORD={PASSWORD}", "walrus-cli", "--user", "admin", "bucket", "checkpoint")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue(any(b"hello" in data for data in list(s3.objects.values())))
        metrics = run("curl", "--fail", "--noproxy", "*", "--cacert", tls / "ca.crt", "--user", f"admin:{PASSWORD}",
                      "--connect-to", f"::{pods[2].address}:", "https://walrus-0.walrus-nodes.shop.svc:9190/metrics")
        self.assertIn("walrus_raft_has_leader 1", metrics)
