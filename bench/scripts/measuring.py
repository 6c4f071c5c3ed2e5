"""What the benchmarks share: the systems beside Walrus, walrus-bench and its charts, and what the machine is."""
import json
import os
import pathlib
import platform
import subprocess
from typing import Any, NotRequired, TypedDict

from launch.servers import Programs, Server, Trouble, free_ports

Argument = str | float  # of walrus-bench
Result = dict[str, Any]  # a line of JSON from walrus-bench


class Echo(Server):
    def __init__(self, parent: str, programs: Programs, synced: bool = False) -> None:
        super().__init__(parent)
        self.programs = programs
        self.flags = ["--sync-in", self.folder] if synced else []
        self.port = free_ports(1)[0]

    def command(self) -> list[str]:
        return [self.programs["walrus-bench"], "echo-server", "--listen", f"127.0.0.1:{self.port}", *self.flags]


class Redis(Server):
    kind = "redis"

    def __init__(self, parent: str, fsync: str) -> None:
        super().__init__(parent)
        self.fsync = fsync
        self.port = free_ports(1)[0]

    def command(self) -> list[str]:
        # 0: it would rewrite the append-only file in the background whenever that has doubled, in the middle of a run.
        return ["redis-server", "--bind", "127.0.0.1", "--port", str(self.port), "--dir", self.folder, "--save", "",
                "--appendonly", "yes", "--appendfsync", self.fsync, "--auto-aof-rewrite-percentage", "0",
                "--daemonize", "no"]


class Nats(Server):
    kind = "nats"

    def __init__(self, parent: str) -> None:
        super().__init__(parent)
        self.port = free_ports(1)[0]

    def command(self) -> list[str]:
        return ["nats-server", "--addr", "127.0.0.1", "--port", str(self.port), "--jetstream", "--store_dir",
                f"{self.folder}/store"]


def measure(programs: Programs, server: Server | None, *arguments: Argument) -> list[Result]:
    """walrus-bench against `server`: the results it tells as JSON."""
    command = [programs["walrus-bench"], *map(str, arguments), "--json"]
    if server is not None:
        command += ["--addr", f"127.0.0.1:{server.port}", "--peer", server.kind]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    lines = [json.loads(line) for line in done.stdout.splitlines() if line.startswith("{")]
    if not lines or done.returncode > 1:
        raise Trouble(f"{' '.join(command)}: {done.stderr.strip()}")
    if lines[0].get("errors"):
        raise Trouble(f"{' '.join(command)}: {lines[0]['errors']}")
    return lines


class Axis(TypedDict):
    label: str
    log: NotRequired[bool]
    unit: NotRequired[str]
    ticks: NotRequired[list[tuple[float, str]]]


class Series(TypedDict):
    name: str
    points: list[tuple[float, float | None]]


class Panel(TypedDict):
    """As `walrus-bench chart` reads it."""

    title: str
    x: Axis
    y: Axis
    series: list[Series]


def draw(programs: Programs, path: pathlib.Path, title: str, panels: list[Panel]) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    subprocess.run([programs["walrus-bench"], "chart", "--out", str(path)], check=True, text=True,
                   input=json.dumps({"title": title, "panels": panels}))


def first_line(*command: str) -> str:
    try:
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()[0].strip()
    except (OSError, subprocess.CalledProcessError, IndexError):
        return ""


def machine(root: pathlib.Path) -> str:
    """A sentence on what was measured, on what, and how busy that was."""
    model = next((line.split(":", 1)[1].strip() for line in open("/proc/cpuinfo", encoding="utf-8")
                  if line.startswith("model name")), "unknown processor")
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30
    commit = first_line("git", "-C", str(root), "rev-parse", "--short", "HEAD")
    changed = "" if not first_line("git", "-C", str(root), "status", "--porcelain") else " with local changes"
    return (f"{os.cpu_count()} cores ({model}), {memory:.0f} GiB, Linux {platform.release()}; client and servers on the same "
            f"machine; commit {commit}{changed}; load average before the run {os.getloadavg()[0]:.2f}.")


def busy() -> bool:
    return os.getloadavg()[0] > 0.3 * (os.cpu_count() or 1)
