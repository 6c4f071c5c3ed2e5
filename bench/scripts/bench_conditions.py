"""What makes three nodes on one machine more like three machines: a delay between them, and disks of limited bandwidth."""
import contextlib
import os
import pathlib
import subprocess
from collections.abc import Generator

from launch.cgroups import is_version_2, limited
from launch.servers import Server

DISK_CAP = 125_000_000  # bytes a second, the default of Amazon's gp3 volumes


def relay(program: str, routes: dict[int, int]) -> subprocess.Popen[bytes]:
    """From each port to its target, with 1 ms more for a round trip. It is a process, since not every kernel has netem."""
    return subprocess.Popen([program, "-relay=" + ",".join(f"{port}:{target}" for port, target in routes.items())], stdin=subprocess.PIPE)


def disk_of(folder: str) -> str:
    """MAJOR:MINOR of the whole disk."""
    device = os.stat(folder).st_dev
    block = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}").resolve()
    return ((block.parent if (block / "partition").exists() else block) / "dev").read_text(encoding="utf-8").strip()


@contextlib.contextmanager
def capped_disk(node: Server) -> Generator[None]:
    """Version 1 of cgroups does not limit what the kernel writes back from the page cache."""
    disk = disk_of(node.folder)
    if is_version_2():
        cap = limited(node.pid, "io", {"io.max": f"{disk} rbps={DISK_CAP} wbps={DISK_CAP}"})
    else:
        cap = limited(node.pid, "blkio", {f"blkio.throttle.{way}_bps_device": f"{disk} {DISK_CAP}" for way in ("read", "write")})
    with cap:
        yield
