"""Gives the nodes of `./dev bench overload` a capacity, for as long as a `with` lasts. Needs root."""
import contextlib
from collections.abc import Generator

from clusters import Cluster
from launch.cgroups import is_version_2, limited
from network import run

VOLUME_BYTES_PER_SECOND = 20_000_000
LINK_MBIT = 100
CORES = 0.25
QUOTA_PERIOD_US = 100_000


@contextlib.contextmanager
def limited_processors(cluster: Cluster) -> Generator[None]:
    quota = int(CORES * QUOTA_PERIOD_US)
    limits = ({"cpu.max": f"{quota} {QUOTA_PERIOD_US}"} if is_version_2()
              else {"cpu.cfs_period_us": QUOTA_PERIOD_US, "cpu.cfs_quota_us": quota})
    with contextlib.ExitStack() as stack:
        for process in cluster.processes.values():
            stack.enter_context(limited(process.pid, "cpu", limits))
        yield


@contextlib.contextmanager
def limited_links(cluster: Cluster) -> Generator[None]:
    """What each node sends and what it receives, with the buffer of a switch."""
    with contextlib.ExitStack() as stack:
        for host in cluster.network.hosts:
            for device, inside in ("eth0", cluster.network.inside(host)), (f"port{host}", []):
                run(f"tc qdisc add dev {device} root tbf rate {LINK_MBIT}mbit burst 128k latency 30ms", inside)
                stack.callback(run, f"tc qdisc delete dev {device} root", inside)
        yield
