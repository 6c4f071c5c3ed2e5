"""Gives the nodes of `./dev bench overload` a capacity, for as long as a `with` lasts. Needs root."""
import contextlib
import os
from collections.abc import Iterator

from clusters import Cluster
from launch.servers import own_cgroup
from network import run

VOLUME_BYTES_PER_SECOND = 20_000_000
LINK_MBIT = 100
CORES = 0.25
QUOTA_PERIOD_US = 100_000


@contextlib.contextmanager
def limited_processors(cluster: Cluster) -> Iterator[None]:
    own = own_cgroup("cpu")
    with contextlib.ExitStack() as stack:
        for host, process in cluster.processes.items():
            group = own / f"walrus-overload-{os.getpid()}-{host}"
            group.mkdir()
            stack.callback(group.rmdir)
            (group / "cpu.cfs_period_us").write_text(str(QUOTA_PERIOD_US), encoding="utf-8")
            (group / "cpu.cfs_quota_us").write_text(str(int(CORES * QUOTA_PERIOD_US)), encoding="utf-8")
            (group / "cgroup.procs").write_text(str(process.pid), encoding="utf-8")
            stack.callback((own / "cgroup.procs").write_text, str(process.pid), encoding="utf-8")
        yield


@contextlib.contextmanager
def limited_links(cluster: Cluster) -> Iterator[None]:
    """What each node sends and what it receives, with the buffer of a switch."""
    with contextlib.ExitStack() as stack:
        for host in cluster.network.hosts:
            for device, inside in ("eth0", cluster.network.inside(host)), (f"port{host}", []):
                run(f"tc qdisc add dev {device} root tbf rate {LINK_MBIT}mbit burst 128k latency 30ms", inside)
                stack.callback(run, f"tc qdisc delete dev {device} root", inside)
        yield
