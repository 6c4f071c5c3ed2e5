"""A control group of version 1 that limits a node's memory. Needs root."""
import contextlib
import os
import pathlib
from collections.abc import Iterator

from launch.servers import own_cgroup
from nodes import until


class MemoryGroup:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path

    def number(self, name: str) -> int:
        return int((self.path / name).read_text(encoding="utf-8"))

    def figures(self, name: str) -> dict[str, int]:
        return {key: int(value) for key, value in map(str.split, (self.path / name).read_text(encoding="utf-8").splitlines())}

    def entering(self) -> list[str]:
        """What a command begins with to run in the group."""
        return ["sh", "-ec", f'echo $$ > {self.path}/cgroup.procs; exec "$@"', "sh"]

    def kills(self) -> int:
        return self.figures("memory.oom_control")["oom_kill"]

    def socket_bytes(self) -> int:
        """Version 1 counts them apart. Version 2 charges them to the same limit."""
        return self.number("memory.kmem.tcp.usage_in_bytes")

    def private_bytes(self) -> int:
        return self.figures("memory.stat")["rss"]


@contextlib.contextmanager
def memory_group(name: str, limit_bytes: int) -> Iterator[MemoryGroup]:
    """A limit of 0 is none."""
    group = MemoryGroup(own_cgroup("memory") / f"walrus-memory-{os.getpid()}-{name}")
    group.path.mkdir()
    try:
        (group.path / "memory.limit_in_bytes").write_text(str(limit_bytes or -1), encoding="utf-8")
        (group.path / "memory.swappiness").write_text("0", encoding="utf-8")
        (group.path / "memory.kmem.tcp.limit_in_bytes").write_text(str(1 << 40), encoding="utf-8")  # turns their counting on
        yield group
    finally:
        until(lambda: not (group.path / "cgroup.procs").read_text(encoding="utf-8"), "the group is empty")
        group.path.rmdir()
