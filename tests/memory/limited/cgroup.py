"""A control group that limits a node's memory. Needs root."""
import contextlib
import os
import pathlib
from collections.abc import Generator

from launch.cgroups import control_group, is_version_2


class MemoryGroup:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path

    def figures(self, name: str) -> dict[str, int]:
        return {key: int(value) for key, value in map(str.split, (self.path / name).read_text(encoding="utf-8").splitlines())}

    def entering(self) -> list[str]:
        """What a command begins with to run in the group."""
        return ["sh", "-ec", f'echo $$ > {self.path}/cgroup.procs; exec "$@"', "sh"]

    def kills(self) -> int:
        return self.figures("memory.events" if is_version_2() else "memory.oom_control")["oom_kill"]

    def socket_bytes(self) -> int:
        """Version 1 counts them apart. Version 2 charges them to the same limit."""
        if is_version_2():
            return self.figures("memory.stat")["sock"]
        return int((self.path / "memory.kmem.tcp.usage_in_bytes").read_text(encoding="utf-8"))

    def private_bytes(self) -> int:
        return self.figures("memory.stat")["anon" if is_version_2() else "rss"]


@contextlib.contextmanager
def memory_group(name: str, limit_bytes: int) -> Generator[MemoryGroup]:
    """Without swap. A limit of 0 is none."""
    if is_version_2():
        limits = {"memory.max": limit_bytes or "max", "memory.swap.max": 0}
    else:  # a limit for sockets turns their counting on
        limits = {"memory.limit_in_bytes": limit_bytes or -1, "memory.swappiness": 0, "memory.kmem.tcp.limit_in_bytes": 1 << 40}
    with control_group("memory", f"walrus-memory-{os.getpid()}-{name}", limits) as path:
        yield MemoryGroup(path)
