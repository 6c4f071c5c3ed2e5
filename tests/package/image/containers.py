"""Containers of the image in $IMAGE, without an engine: each is pid 1 of its namespaces, on a layer of its own, by default as user 10001.
For a process that has mount, network and pid namespaces of its own (../image_test)."""

import functools
import itertools
import os
import pathlib
import re
import signal
import subprocess
import threading
import unittest

from fetch import FETCHED
from nodes import until

IMAGE = pathlib.Path(os.environ["IMAGE"])
SCRATCH = pathlib.Path("/run")
ENTRYPOINT = ["/opt/walrus/bin/walrus-start"]
GATEWAY = "192.0.2.254"
NUMBERS = itertools.count(1)
OWNERS, OWNERS_LOCK = {}, threading.Lock()  # the container of each address's last byte, oldest first


def run(*words, **how):
    done = subprocess.run(words, capture_output=True, text=True, timeout=240, **how)
    assert done.returncode == 0, f"{words}\n{done.stdout[-3000:]}{done.stderr[-6000:]}"
    return done.stdout


def fetched(part):
    if not (FETCHED / part / "ready").exists():
        raise unittest.SkipTest(f"what it needs of {part} could not be fetched")
    return FETCHED / part


@functools.cache
def prepare_network():
    assert os.getpid() == 1, "this changes mounts and the network: run it through image_test"
    run("sh", "-ec", f"""mount -t tmpfs none {SCRATCH}; echo '127.0.0.1 localhost' >{SCRATCH}/hosts; mount --bind {SCRATCH}/hosts /etc/hosts
        ip link set lo up; ip link add bridge0 up type bridge; ip address add {GATEWAY}/24 dev bridge0""")


def resource_bytes(container, path):
    """The value of a resourceFieldRef such as requests.memory, for a container of a pod's spec."""
    kind, resource = path.split(".")
    number, unit = re.fullmatch(r"(\d+)([MG])i", container["resources"][kind][resource]).groups()
    return str(int(number) << {"M": 20, "G": 30}[unit])


def name_address(address, name):
    hosts = SCRATCH / "hosts"
    hosts.write_text(f"{address} {name}\n" + "".join(line for line in hosts.read_text().splitlines(True) if line.split()[1] != name))


def lease_network(container):
    """Returns a network namespace and its address. When all addresses are taken, the oldest container that has exited loses its own."""
    with OWNERS_LOCK:
        if (number := len(OWNERS) + 1) < 254:
            run("sh", "-ec", f"""ip netns add c{number}; ip link add c{number} master bridge0 up type veth peer name eth0 netns c{number}
                ip -n c{number} address add 192.0.2.{number}/24 dev eth0
                ip -n c{number} link set eth0 up; ip -n c{number} link set lo up""")
        else:
            number = next(number for number, owner in OWNERS.items() if owner.process and not owner.running())
            former, hosts = OWNERS.pop(number), SCRATCH / "hosts"
            former.network = None  # it cannot start again
            hosts.write_text("".join(line for line in hosts.read_text().splitlines(True) if line.split()[0] != former.address))
        OWNERS[number] = container
    return f"c{number}", f"192.0.2.{number}"


class Container:
    """`ports` maps a port inside to the published port on 127.0.0.1. `volumes` maps a path inside to a volume's name."""

    def __init__(self, hostname, environment, command=ENTRYPOINT, ports=(), volumes=(), read_only=False, user="10001:10001"):
        prepare_network()
        self.hostname, self.command, self.ports, self.user = hostname, command, dict(ports), user
        self.environment = {"PATH": "/opt/walrus/bin:/usr/local/bin:/usr/sbin:/usr/bin", "HOSTNAME": hostname} | environment
        self.folder = SCRATCH / f"c{next(NUMBERS)}"
        self.root, self.process, self.relays = self.folder / "root", None, []
        self.network, self.address = lease_network(self)
        run("sh", "-ec", f"""mkdir {self.folder}; cd {self.folder}; mkdir root upper work; touch log
            mount -t overlay -o "lowerdir=$0,upperdir=upper,workdir=work" none root
            mount --bind /etc/hosts root/etc/hosts""", IMAGE)
        for path, name in dict(volumes).items():
            os.makedirs(f"{self.root}{path}", exist_ok=True)
            if not (SCRATCH / name).exists():  # a new volume begins as the image's directory
                run("cp", "-a", f"{self.root}{path}", SCRATCH / name)
            run("mount", "--bind", SCRATCH / name, f"{self.root}{path}")
        if read_only:
            run("mount", "-o", "remount,bind,ro", self.root)
        name_address(self.address, hostname)

    def inside(self, command):
        variables = [f"{name}={value}" for name, value in self.environment.items()]
        return ["chroot", f"--userspec={self.user}", self.root, "/usr/bin/env", "-i", *variables, *command]

    def start(self):
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(
                ["ip", "netns", "exec", self.network, "unshare", "--uts", "--pid", "--fork", f"--mount-proc={self.root}/proc",
                 "sh", "-c", 'hostname "$0" && exec "$@"', self.hostname, *self.inside(self.command)],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.relays = [subprocess.Popen(["socat", f"TCP-LISTEN:{outer},bind=127.0.0.1,fork,reuseaddr", f"TCP:{self.address}:{inner}"],
                                        stderr=subprocess.DEVNULL) for inner, outer in self.ports.items()]
        children = pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children")
        self.pid = int(until(lambda: children.read_text() or not self.running(), "the container has a process"))
        return self

    def running(self):
        return self.process is not None and self.process.poll() is None

    def log(self):
        return (self.folder / "log").read_text(errors="replace")

    def await_log(self, words):
        until(lambda: words in self.log() or not self.running(), f"{self.hostname} logs {words}")
        assert words in self.log(), self.log()

    def execute(self, *command, **how):
        return subprocess.run(["nsenter", "--target", str(self.pid), "--mount", "--net", "--uts", "--pid", *self.inside(command)],
                              capture_output=True, text=True, timeout=120, **how)

    def stop(self, how=signal.SIGKILL):
        for relay in self.relays:
            relay.kill()
            relay.wait()
        if self.running():
            os.kill(self.pid, how)
        return self.process and self.process.wait(60)
