"""Hosts in network namespaces, joined by a bridge that drops what a fault says. Nothing is linked to the machine's network."""
import contextlib
import ctypes
import os
import pathlib
import re
import subprocess
from collections.abc import Iterable

CLONE_NEWNET = 0x40000000
CLIENTS = "10.88.0.100"
PEER_PORTS = (6000, 6001)  # Kafka has one for brokers and one for controllers
Hosts = Iterable[int]


def run(line: str, prefix: Iterable[str] = (), text: str | None = None) -> str:
    return subprocess.run([*prefix, "sh", "-ec", line], input=text, stdout=subprocess.PIPE, text=True, check=True).stdout


def leave_machine_network() -> bool:
    """This process becomes the host of the clients. False if it may not."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    return ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0


def address_of(host: int) -> str:
    return f"10.88.0.{host}"


def name_of(host: int) -> str:
    return f"node{host}.walrus.test"


def address_set(hosts: Hosts) -> str:
    return "{ " + ", ".join(map(address_of, hosts)) + " }"


class Network:
    def __init__(self, count: int, folder: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.hosts = list(range(1, count + 1))
        self.names = folder / "hosts"
        self.heal_names()
        self.keepers = {}
        run(f"ip link set lo up; ip link add bridge0 type bridge; ip address add {CLIENTS}/24 dev bridge0; ip link set bridge0 up")
        stack.callback(run, "ip link delete bridge0; nft flush ruleset")
        run("nft -f -", text="add table bridge links\nadd chain bridge links faults { type filter hook forward priority 0; }\n")
        for host in self.hosts:
            keeper = ["unshare", "--net", "--mount", "sh", "-ec", f"mount --bind '{self.names}' /etc/hosts; echo; exec cat"]
            self.keepers[host] = stack.enter_context(subprocess.Popen(keeper, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            self.keepers[host].stdout.readline()
            run(f"ip link add port{host} type veth peer name eth0 netns {self.keepers[host].pid}; ip link set port{host} master bridge0 up")
            stack.callback(run, f"ip link delete port{host}")
            # Without segmentation offload, the bridge sees the packets that a real network would.
            run(f"ip link set lo up; ip address add {address_of(host)}/24 dev eth0; ip link set eth0 gso_max_segs 1 up;"
                f"ethtool -K eth0 tso off gso off; ip route replace 10.88.0.0/24 dev eth0 congctl cubic", self.inside(host))

    def inside(self, host: int) -> list[str]:
        return ["nsenter", "--target", str(self.keepers[host].pid), "--net", "--mount"]

    def others(self, host: int) -> list[int]:
        return [each for each in self.hosts if each != host]

    def drop(self, senders: Hosts, receivers: Hosts, match: str = "") -> None:
        rule = f"ip saddr {address_set(senders)} ip daddr {address_set(receivers)} {match}"
        run("nft -f -", text=f"add rule bridge links faults {rule} drop\n")

    def cut(self, side: Hosts, other_side: Hosts, match: str = "") -> None:
        self.drop(side, other_side, match)
        self.drop(other_side, side, match)

    def block(self, callers: Hosts, called: Hosts) -> None:
        self.drop(callers, called, f"tcp dport {{ {PEER_PORTS[0]}, {PEER_PORTS[1]} }}")

    def forget_connections(self) -> None:
        """As a NAT that has lost its table: the present connections between the nodes go silent, and new ones work."""
        listed = "".join(run("ss -Htn state established", self.inside(host)) for host in self.hosts)
        ports = ", ".join(set(re.findall(r":(\d+) +\S+:600[01]\b", listed)))
        for side in "sport", "dport":
            self.drop(self.hosts, self.hosts, f"tcp {side} {{ {ports} }}")

    def forget_names(self) -> None:
        self.names.write_text("127.0.0.1 localhost\n", encoding="utf-8")

    def heal_names(self) -> None:
        known = "".join(f"{address_of(host)} {name_of(host)}\n" for host in self.hosts)
        self.names.write_text(f"127.0.0.1 localhost {os.uname().nodename}\n{known}", encoding="utf-8")

    def heal(self) -> None:
        run("nft flush chain bridge links faults")
        self.heal_names()
