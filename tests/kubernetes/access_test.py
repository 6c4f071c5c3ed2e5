"""Certificates, the console, and topics, users and ACLs as values."""

import json

import yaml
from containers import SCRATCH, run
from control_plane import api
from release_case import ReleaseCase, from_manual

ODD = "it's $(NAMESPACE) $$ `id` \"x\""


def write(user, **more):
    return {"user": user, "operations": ["write"], "resource": "topic", "name": "orders"} | more


class AccessTest(ReleaseCase):
    def set_secret(self, name, data):
        self.tool("kubectl", "delete", "secret", name, "--ignore-not-found")
        api(f"{self.objects}/secrets", {"metadata": {"name": name}, "stringData": data})

    def issue_certificate(self):
        """Does cert-manager's work, with the names and usages that the chart asks for."""
        wanted = api(f"/apis/cert-manager.io/v1/namespaces/{self.namespace}/certificates/walrus")["spec"]
        names = [f"DNS:{name}" for name in wanted["dnsNames"]] + [f"IP:{address}" for address in wanted["ipAddresses"]]
        usages = [usage.replace(" auth", "Auth") for usage in wanted["usages"] if usage.endswith(" auth")]
        new = "openssl req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 90".split()
        run(*new, *"-subj /CN=ca -keyout ca.key -out ca.crt -addext basicConstraints=CA:TRUE".split(), cwd=SCRATCH)
        run(*new, *"-subj /CN=walrus -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key".split(), cwd=SCRATCH,
            *("-addext", "subjectAltName=" + ",".join(names), "-addext", "extendedKeyUsage=" + ",".join(usages)))
        self.set_secret(wanted["secretName"], {name: (SCRATCH / name).read_text() for name in ("ca.crt", "tls.crt", "tls.key")})

    def curl(self, url, *flags):
        address = self.kubelet.pods["walrus-0"].container.address
        return run("curl", "--fail", "--noproxy", "*", "--connect-to", f"::{address}:9190", *flags, url)

    def log_in(self, user, password):
        self.login = [f"WALRUS_USER={user}", f"WALRUS_PASSWORD={password}"]

    def test_a_secured_cluster_follows_its_values(self):
        self.set_secret("admin", {"username": "admin", "password": "secret"})
        self.set_secret("shop-login", {"password": ODD})
        values = {"tls": {"certManager": {"enabled": True}}, "users": {"adminSecret": "admin"}, "console": {"service": True}}
        self.helm("install", **values)
        self.issue_certificate()
        values |= yaml.safe_load(from_manual("yaml", "provisioning:"))
        wanted = values["provisioning"]
        wanted["users"].append({"name": "other", "secret": "admin", "bytesPerSecond": 10000000})
        wanted["acls"].append({"user": "other", "operations": ["Read"], "resource": "group", "name": ODD, "deny": True, "host": "::1"})
        wanted["acls"].append({"user": "shop", "operations": ["DescribeConfigs"], "resource": "cluster"})
        self.helm("upgrade", **values)
        self.log_in("shop", ODD)
        self.cli("put", "orders#5", "kept")
        console = f"https://walrus-console.{self.namespace}.svc.cluster.local/v1"
        self.assertIn("orders", self.curl(f"{console}/topics", "--cacert", SCRATCH / "ca.crt", "--user", f"shop:{ODD}"))
        self.log_in("admin", "secret")
        self.assertIn("604800000", self.cli("topic", "describe", "orders", "--json"))
        self.assertEqual([acl["name"] for acl in json.loads(self.cli("acl", "list", "--json")) if acl.get("deny")], [ODD])

        token = json.loads(self.curl(f"{console}/login", "--cacert", SCRATCH / "ca.crt", "--json",
                                     json.dumps({"user": "shop", "password": ODD})))["token"]
        self.helm("upgrade", **values)  # a password that was set again would end this login
        self.curl(f"{console}/topics", "--cacert", SCRATCH / "ca.crt", "--oauth2-bearer", token)

        self.set_secret("shop-login", {"password": "changed"})
        # The record reaches this age within the hour, so it counts as deleted.
        wanted["topics"][0] |= {"partitions": 8, "config": {"retention.ms": 1800000, "min.cleanable.dirty.ratio": 0.25}}
        wanted["users"][1] = {"name": "other", "absent": True}
        wanted["acls"] = [wanted["acls"][0] | {"operations": ["write"], "absent": True}]
        self.assertRaises(AssertionError, self.helm, "upgrade", **values)
        self.assertIn("604800000", self.cli("topic", "describe", "orders", "--json"))
        wanted["topics"][0]["deleteRecords"] = True
        for _ in range(2):
            self.helm("upgrade", **values)
        self.assertNotIn("other", self.cli("user", "list"))
        self.assertIn("1800000", self.cli("topic", "describe", "orders#7", "--json"))
        self.log_in("shop", "changed")
        self.assertRaisesRegex(AssertionError, "write", self.cli, "put", "orders", "refused")
        self.tool("helm", "rollback", "walrus", "2")
        self.assertRaisesRegex(AssertionError, "write", self.cli, "put", "orders", "refused")
        self.log_in("admin", "secret")
        self.assertNotIn("other", self.cli("user", "list"))
        self.assertIn("1800000", self.cli("topic", "describe", "orders#7", "--json"))
        self.assertEqual(self.cli("get", "orders#5"), "kept\n")

    def test_revoked_access_stays_revoked_when_older_jobs_run_late(self):
        self.set_secret("admin", {"username": "admin", "password": "secret"})
        self.log_in("admin", "secret")
        values = {"replicas": 1, "users": {"adminSecret": "admin"}}
        grant = {"user": "bob", "operations": ["read", "write", "AlterConfigs"], "resource": "topic", "name": "orders"}
        deny = grant | {"operations": ["delete"], "deny": True}
        self.helm("install", provisioning={"users": [{"name": "bob", "secret": "admin"}], "acls": [grant]}, **values)
        late = {"users": [{"name": "late", "secret": "late"}], "acls": [grant]}
        for asks_api in True, False:
            job = self.helm("template", "--show-only=templates/provisioning.yaml", provisioning=late, checkReplicas=asks_api, **values)
            self.tool("kubectl", "apply", "--server-side", "--field-manager=helm", "-f", "-", input=job)
        revoked = [acl | {"operations": ["all"], "absent": True} for acl in (grant, deny)]
        self.helm("upgrade", provisioning={"acls": [deny, *revoked]}, **values)
        self.set_secret("late", {"password": "secret"})

        def stopped_jobs():
            pods = api(f"{self.objects}/pods")["items"]
            return {pod["metadata"]["labels"]["job-name"] for pod in pods if "newer values" in str(pod["status"])}
        self.until(lambda: len(stopped_jobs()) == 2, "both older Jobs stop")
        self.assertEqual([acl.get("deny") for acl in json.loads(self.cli("acl", "list", "--json")) if acl["user"] == "bob"], [True])

    def test_the_job_and_the_check_of_replicas_each_get_only_their_own_rights(self):
        for replicas, outdated in (True, False), (False, True), (False, None), (True, None):
            chosen = {} if outdated is None else {"checkOutdated": outdated}
            objects = self.helm("template", checkReplicas=replicas, provisioning={"topics": [{"name": "orders"}]} | chosen)
            self.tool("kubectl", "apply", "--dry-run=server", "-f", "-", input=objects)
            asks = replicas if outdated is None else outdated
            self.assertEqual([words in objects for words in ("[persistentvolumeclaims]", "[configmaps]", "name: CONFIG_MAP")],
                             [replicas, asks, asks])

    def secured(self, **provisioning):
        if not self.login:
            self.set_secret("admin", {"username": "admin", "password": "secret"})
            self.log_in("admin", "secret")
        return {"replicas": 1, "users": {"adminSecret": "admin"}, "provisioning": provisioning}

    def acls(self):
        listed = json.loads(self.cli("acl", "list", "--json"))
        return {f"{acl['user']}{' denied' * acl['deny']}" for acl in listed if acl["user"] != "admin"}

    def test_no_failing_entry_skips_a_revocation(self):
        self.set_secret("login", {"password": "leaked"})
        users = [{"name": name, "secret": "login"} for name in ("ann", "bob")]
        self.helm("install", **self.secured(users=users, acls=[write("ann"), write("bob")]))
        self.set_secret("login", {"password": "changed"})
        users = [{"name": "late", "secret": "missing"}, {"name": "admin", "absent": True}, {"name": "ann", "absent": True}, users[1],
                 {"name": "new", "secret": "login"}]
        acls = [write("*"), write("cy", deny=True, host="no.address"), write("User:bob", absent=True), write("di", deny=True)]
        acls.insert(0, {"user": "*", "operations": ["all", "describe"], "resource": "cluster", "deny": True, "host": "*"})
        with self.assertRaisesRegex(AssertionError, "post-upgrade hooks failed"):
            self.helm("upgrade", **self.secured(topics=[{"name": "logs", "config": {"retention.mss": 1}}], users=users, acls=acls))
        self.assertEqual(self.acls(), {"di denied"})
        self.assertEqual([each["user"] for each in json.loads(self.cli("user", "list", "--json"))["users"]], ["admin", "bob"])
        for cause in "retention.mss", "no.address", "users.adminSecret", "its Secret", "a revocation has failed":
            self.assertIn(cause, str([pod["status"] for pod in api(f"{self.objects}/pods")["items"]]))
        self.log_in("bob", "changed")
        self.cli("topic", "list")

    def test_of_two_entries_that_contradict_each_other_the_revocation_applies(self):
        grants = [write("ann"), write("bob", operations=["all"]), write("cy", deny=True, absent=True), write("di"), write("eve")]
        user = {"name": "eve", "secret": "admin"}
        self.helm("install", **self.secured(acls=grants, users=[user]))
        revocations = [write("User:ann", absent=True), grants[1] | {"absent": True}, write("cy", deny=True)]
        with self.assertRaisesRegex(AssertionError, "post-upgrade hooks failed"):
            self.helm("upgrade", **self.secured(acls=revocations + grants, users=[user, user | {"absent": True}]))
        self.assertNotIn("eve", self.cli("user", "list"))
        self.assertEqual(self.acls(), {"cy denied", "di"})
        self.assertIn("both with and without absent", str([pod["status"] for pod in api(f"{self.objects}/pods")["items"]]))

    def test_every_kubectl_apply_runs_the_values_and_a_late_secret_holds_back_only_its_user(self):
        def all_done():
            return all(job["status"].get("succeeded") and job["spec"]["ttlSecondsAfterFinished"]
                       for job in api(f"/apis/batch/v1/namespaces/{self.namespace}/jobs")["items"])
        saved = {absent: self.helm("template", **self.secured(acls=[write("bob", absent=absent)])) for absent in (True, False)}
        for absent in True, False, True, False:
            self.tool("kubectl", "apply", "-f", "-", input=saved[absent])
            self.until(all_done, "the Jobs have ended")
            self.assertEqual(self.acls(), set() if absent else {"bob"})
        self.apply(**self.secured(users=[{"name": "late", "secret": "late"}], acls=[write("bob", absent=True), write("cy")]))
        self.until(lambda: self.acls() == {"cy"}, "the ACLs are applied")
        self.set_secret("late", {"password": "secret"})
        self.until(all_done, "the Jobs have ended")
        self.assertIn("late", self.cli("user", "list"))

    def test_one_open_node_serves_the_host_of_the_ingress_and_a_wrong_topic_fails_the_upgrade(self):
        values = {"replicas": 1, "console": {"ingress": {"host": "console.example", "allowAnonymous": True}}}
        self.helm("install", provisioning={"topics": [{"name": "logs"}]}, **values)
        self.assertIn("logs", self.curl("http://console.example/v1/topics"))
        self.assertEqual(json.loads(self.curl("http://console.example/v1/login"))["cluster_name"], "shop/walrus")
        with self.assertRaisesRegex(AssertionError, "post-upgrade hooks failed"):
            self.helm("upgrade", provisioning={"topics": [{"name": "logs", "config": {"retention.mss": 1}}]}, **values)
        self.assertIn("retention.mss", str([pod["status"] for pod in api(f"{self.objects}/pods")["items"]]))
