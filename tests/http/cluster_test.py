"""Nodes and connections, and the API while nodes fail."""

import json

from api_case import NDJSON, Api, ApiCase, basic, lines, values
from node_case import ROOT_PASSWORD
from nodes import Client, until


class OneNode(ApiCase):
    def test_history_has_a_series_for_the_cluster_a_topic_and_a_group(self):
        api = self.serve()
        api("PUT /topics/t")
        api("POST /topics/t/groups/g/commit", offset=0)
        self.assertEqual(len(api("GET /history")["series"]["write_p99_ms"]), 180)
        self.assertEqual(len(api("GET /history", topic="t", range="24h")["series"]["records_in"]), 288)
        self.assertEqual(set(api("GET /history", topic="t", group="g")["series"]), {"lag_records", "lag_seconds"})
        self.refused(api.send("GET /history", range="1y"), 400, "range")
        self.refused(api.send("GET /history", topic="u"), 404)

    def test_the_log_level_returns_by_itself_and_hides_no_audit_line(self):
        api, path = self.serve(), "/nodes/1/log-level"
        configured = {"node": 1, "level": "info", "configured": "info", "remaining_ms": None}
        self.assertEqual(api(f"GET {path}"), configured)
        self.assertGreater(api(f"PUT {path}", level="OFF")["remaining_ms"], 800_000)
        api("PUT /topics/audited")
        self.await_log(api.node, "PUT /v1/topics/audited")
        self.assertEqual(api(f"PUT {path}", {"level": "debug", "for": 0}), {**configured, "level": "debug"})
        self.assertEqual(api(f"DELETE {path}"), configured)
        self.assertEqual(api(f"PUT {path}", {"level": "trace", "for": 100})["level"], "trace")
        until(lambda: api(f"GET {path}") == configured, "the time is over")
        self.refused(api.send(f"PUT {path}", level="loud"), 400, "loud")
        self.refused(api.send("GET /nodes/9/log-level"), 404, "node 9")

    def test_diagnostics_have_settings_and_log_but_no_secret_and_no_record(self):
        node = self.start_secured("--cluster-name", "shop prod", "--default-retention-ms", "7d", "--default-retention-bytes", "1GiB")
        api = Api(node, basic("root", ROOT_PASSWORD))
        self.assertEqual(api("GET /login")["cluster_name"], "shop prod")
        api("PUT /nodes/1/log-level", level="trace")
        api("PUT /users/ann", {"password": "private password"})
        api("PUT /topics/t")
        api.write("t", [{"key": "private key", "value": "private value"}])
        api("GET /topics/t/records", contains="private text")
        self.refused(api.with_headers(basic("ann", "private guess")).send("GET /topics"), 401)
        found = api("GET /nodes/1/diagnostics")
        self.assertNotRegex(json.dumps(found), f"private|{ROOT_PASSWORD}")
        self.assertIn("PUT /v1/users/ann", "".join(found["log"]))
        self.assertEqual([row["value"] for row in found["settings"] if row["name"] == "default-retention-ms"], ["7d"])
        options = api("GET /topics/t")["options"]
        self.assertEqual((options["retention_ms"], options["retention_bytes"]), (7 * 86_400_000, 1 << 30))

    def test_connections_are_sorted_by_their_rate(self):
        api = self.serve()
        api("PUT /topics/t")
        earlier, busy = Client([api.node]), Client([api.node])
        earlier.ask("PUT t " + "x" * 60_000)
        self.assertIsNone(api("GET /connections")["connections"][0]["received_bytes_per_second"])
        busy.ask("PUT t " + "x" * 10_000)
        first, *others = api("GET /connections", sort="rate")["connections"]
        self.assertEqual(first["received_bytes"], 10_010)
        self.assertGreater(first["received_bytes_per_second"], 0)
        self.assertIn((60_010, 0), [(row["received_bytes"], row["received_bytes_per_second"]) for row in others])

    def test_the_join_token_is_for_administrators(self):
        node = self.start_secured()
        api = Api(node, basic("root", ROOT_PASSWORD))
        self.assertEqual(api("POST /cluster/join-token")["token"], self.cli(node, "node", "token").strip())
        api("PUT /users/ann", {"password": "secret"})
        self.refused(api.with_headers(basic("ann", "secret")).send("POST /cluster/join-token"), 403)

    def test_the_self_test_keeps_away_from_the_reserve(self):
        api = self.serve("--disk-reserve-bytes", "1000TiB")
        self.assertEqual([disk["bytes_per_second"] for disk in api("POST /nodes/1/self-test")["disks"]], [None])


class ThreeNodes(ApiCase):
    def setUp(self):
        super().setUp()
        self.apis = {node.number: Api(node) for node in self.start_cluster(3)}
        until(lambda: [row["state"] for row in self.apis[1]("GET /nodes")["nodes"]] == ["up"] * 3, "all nodes are up")
        self.apis[1]("PUT /topics/t")
        self.apis[1].write("t", ["first"])
        self.leader = self.apis[self.apis[1]("GET /topics/t/partitions")["partitions"][0]["leader"]]
        self.others = [api for api in self.apis.values() if api is not self.leader]

    def kill(self, api):
        api.node.process.kill()
        api.node.process.wait()

    def test_any_node_shows_and_changes_all(self):
        one, other = self.others
        cluster = until(lambda: not (told := one("GET /cluster"))["findings"] and told["coverage"]["reporting"] == 3 and told, "health")
        self.assertEqual((cluster["topics"], cluster["node_id"]), (1, one.node.number))
        events = self.tail(other, "/topics/t/records")
        (row,) = until(lambda: one("GET /connections", q="curl", topic="t")["connections"], "the tail is listed")
        self.assertEqual((row["node"], row["protocol"], row["reads"]), (other.node.number, "http", ["t"]))
        one(f"DELETE /nodes/{row['node']}/connections/{row['id']}")
        self.assertEqual(list(events), [])
        self.refused(one.send(f"DELETE /nodes/{row['node']}/connections/999999999"), 404)
        path = f"/nodes/{self.leader.node.number}"
        for method in ("PUT", "DELETE"):
            one(f"{method} {path}/drain")
            until(lambda: other(f"GET {path}")["draining"] == (method == "PUT"), "the other node knows it")
        tested = one(f"POST {path}/self-test")
        self.assertEqual([disk["median_sync_us"] > 0 for disk in tested["disks"]], [True])
        self.assertCountEqual([link["node"] for link in tested["links"] if link["bytes_per_second"]],
                              [api.node.number for api in self.others])
        self.assertEqual(list(self.folder.rglob("self_test*")), [])
        self.refused(one.send("GET /nodes/9"), 404)
        self.refused(one.send("GET /nodes/x"), 400, "node")
        self.refused(one.send("POST /topics/t/recover"), 400, "lose_data")
        self.refused(one.send("POST /topics/t/recover", lose_data="true"), 409)

    def test_a_tail_outlives_the_leader_whose_loss_is_reported(self):
        one, other = self.others
        events = self.tail(one, "/topics/t/records")
        self.kill(self.leader)
        until(lambda: other.send("POST /topics/t/records", "second", expect=1).status in (200, 412), "a new leader writes")
        self.assertEqual(values(next(events)["data"]), ["second"])
        path = f"/nodes/{self.leader.node.number}"
        until(lambda: (row := one(f"GET {path}"))["state"] == "down" and row["report"] is None, "the node is down")
        cluster = one("GET /cluster")
        self.assertEqual(cluster["coverage"]["nodes"], 3)
        self.assertTrue(cluster["findings"])
        one(f"DELETE {path}", lose_data="true")
        until(lambda: one.send(f"GET {path}").status == 404, "the node is removed")

    def test_the_first_election_is_in_the_history(self):
        self.kill(self.apis.pop(self.leader.node.metrics()["leader_id"]))
        _, api = self.apis.popitem()
        until(lambda: any(api("GET /history")["series"]["raft_leader_changes"]), "the election shows")

    def test_without_a_majority_a_write_has_an_unknown_outcome_and_status_is_served(self):
        for api in self.others:
            self.freeze(api.node)
        answer = self.leader.send("POST /topics/t/records", "second")
        self.refused(answer, 504, "may or may not")
        self.assertNotIn("Retry-After", answer.headers)
        until(lambda: "critical" in [finding["severity"] for finding in self.leader("GET /cluster")["findings"]], "it is reported")
        self.assertEqual(self.leader("GET /topics")["coverage"], {"reporting": 1, "nodes": 3})

    def test_a_write_lists_the_partition_that_is_down_and_that_can_be_recovered(self):
        api = self.apis[1]
        api("PUT /topics/lone", partitions=3, replicas=1)
        lost = next(row for row in api("GET /topics/lone/partitions")["partitions"] if row["leader"] != 1)
        api.write("lone", ({"partition": n, "value": "x"} for n in range(3)))
        self.kill(self.apis[lost["leader"]])
        until(lambda: api("GET /topics/lone")["health"] == "unavailable", "the partition is unavailable")
        listed = json.loads(Client([api.node]).ask("TOPICS"))["topics"][0]
        self.assertEqual((listed["topic"], listed["segments"] >= 3, listed["copies_up"]), ("lone", True, 0))
        self.assertIsNone(api("GET /topics/lone/partitions")["partitions"][lost["partition"]]["end"])
        self.refused(api.send("POST /topics/lone/trim", partition=lost["partition"], before="latest", dry_run="true"), 503,
                     f"partition {lost['partition']} of lone: its only replica is on node {lost['leader']}, which is down")
        answer = api.with_headers(NDJSON).send("POST /topics/lone/records", lines({"partition": n, "value": "y"} for n in range(3)))
        self.assertEqual(answer.status, 207)
        self.assertEqual(answer.body["partitions"][lost["partition"]]["problem"]["status"], 503)
        self.refused(api.send("POST /topics/lone/recover", partition=lost["partition"], lose_data="true"), 409, "come back")
        api(f"DELETE /nodes/{lost['leader']}", lose_data="true")
        until(lambda: api.send("POST /topics/lone/recover", partition=lost["partition"], lose_data="true").status == 204, "it is recovered")
        until(lambda: api.send("POST /topics/lone/records", "z", partition=lost["partition"]).status == 200, "it takes writes")
