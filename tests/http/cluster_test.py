"""Nodes and connections, and the API while nodes fail."""

import json

from api_case import NDJSON, Api, ApiCase, lines, values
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
        answer = api.with_headers(NDJSON).send("POST /topics/lone/records", lines({"partition": n, "value": "y"} for n in range(3)))
        self.assertEqual(answer.status, 207)
        self.assertEqual(answer.body["partitions"][lost["partition"]]["problem"]["status"], 503)
        self.refused(api.send("POST /topics/lone/recover", partition=lost["partition"], lose_data="true"), 409, "come back")
        api(f"DELETE /nodes/{lost['leader']}", lose_data="true")
        until(lambda: api.send("POST /topics/lone/recover", partition=lost["partition"], lose_data="true").status == 204, "it is recovered")
        until(lambda: api.send("POST /topics/lone/records", "z", partition=lost["partition"]).status == 200, "it takes writes")
