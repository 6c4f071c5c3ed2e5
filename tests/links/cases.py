"""The faults of the matrix. In each, `leader` leads Raft when the fault begins, and a, b, c and d are the other nodes."""
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

LARGE = "ip length > 1450"
LOST_BOTH_WAYS = "large packets between BOTH are lost|BOTH cannot connect to each other: the TLS handshake"


@dataclass(frozen=True)
class Case:
    fault: Callable[[Any], object]  # gets the nodes, the network, the cluster and the `end`; may go on until then
    finding: str | None = None  # a pattern that `status` must show near the end, with the nodes in braces
    nodes: int = 3
    more_seconds: int = 0  # beyond --limit


def flap(scene: Any) -> None:
    while time.monotonic() + 4 < scene.end:
        scene.network.cut([scene.a], scene.network.others(scene.a))
        time.sleep(2)
        scene.network.heal()
        time.sleep(2)


def crash_loop(scene: Any) -> None:
    while time.monotonic() + 5 < scene.end:
        scene.cluster.kill(scene.a)
        time.sleep(1)
        scene.cluster.start(scene.a)
        time.sleep(3)


def start_cut_off(scene: Any) -> None:
    scene.cluster.kill(scene.a)
    scene.network.cut([scene.a], scene.network.others(scene.a))
    scene.cluster.start(scene.a)


def lose_names(scene: Any) -> None:
    scene.network.forget_names()
    scene.network.forget_connections()


def cut_from_all(who: str, match: str = "") -> Callable[[Any], None]:
    return lambda scene: scene.network.cut([getattr(scene, who)], scene.network.others(getattr(scene, who)), match)


def between(one: str, other: str, text: str) -> str:
    return text.replace("BOTH", f"node (?:{{{one}}} and node {{{other}}}|{{{other}}} and node {{{one}}})")


CASES = {
    "none": Case(lambda scene: None),
    "cut_followers": Case(lambda s: s.network.cut([s.a], [s.b]), between("a", "b", "BOTH cannot connect to each other")),
    "cut_leader": Case(lambda s: s.network.cut([s.leader], [s.a]), between("leader", "a", "BOTH cannot connect to each other")),
    "block_to_leader": Case(lambda s: s.network.block([s.a], [s.leader]), "node {a} cannot connect to node {leader}"),
    "block_out": Case(lambda s: s.network.block([s.a], [s.leader, s.b]), "node {a} cannot connect to node {b}"),
    "block_in": Case(lambda s: s.network.block([s.leader, s.b], [s.a]), "node {b} cannot connect to node {a}"),
    "isolate_follower": Case(cut_from_all("a"), "node {a} runs, but is cut off"),
    "isolate_leader": Case(cut_from_all("leader"), "node {leader} runs, but is cut off"),
    "mtu_follower": Case(cut_from_all("a", LARGE), between("a", "b", LOST_BOTH_WAYS)),
    "mtu_leader": Case(cut_from_all("leader", LARGE), between("leader", "b", LOST_BOTH_WAYS)),
    "mtu_one_way": Case(lambda s: s.network.drop([s.a], [s.b], LARGE), "large packets from node {a} to node {b} are lost|TLS handshake"),
    "loss_20_percent": Case(cut_from_all("a", "numgen random mod 100 < 20")),
    "flap": Case(flap, "node {a} leads no topics: keeps failing"),
    "crash_loop": Case(crash_loop, "node {a} leads no topics: keeps failing"),
    "start_cut_off": Case(start_cut_off, "node {a} runs, but is cut off"),
    "names_lost": Case(lose_names),
    "five_bridge": Case(lambda s: s.network.cut([s.a, s.b], [s.c, s.d]), between("a", "c", "BOTH cannot connect"), nodes=5),
    # The nodes need two steps to sort this out, so franz-go may need two refreshes of its metadata, which are 5 s apart.
    "five_three_links": Case(lambda s: (s.network.cut([s.leader], [s.a, s.b]), s.network.cut([s.c], [s.d])),
                             between("c", "d", "BOTH cannot connect"), nodes=5, more_seconds=5),
    "five_leader_loses_two": Case(lambda s: s.network.cut([s.leader], [s.a, s.b]), between("leader", "a", "BOTH cannot connect"), nodes=5),
}
# The full gate: a case, and how it differs from the defaults of run.py.
SAMPLE = [("cut_leader", {}), ("isolate_follower", {"tls": True, "shards": 2, "protocol": "consumer"}), ("mtu_follower", {}),
          ("names_lost", {"tls": True})]
