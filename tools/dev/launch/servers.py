"""Single servers: started on free ports of 127.0.0.1, with their data in a folder that is removed afterwards."""
import json
import pathlib
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable
from typing import Self

PATIENCE = 60  # seconds for a server to start
SKIPPED_STATUS = 77  # of a run in which nothing failed, but something could not be tested
MAX_HELD_PORTS = 128
HELD_PORTS: list[socket.socket] = []

Programs = dict[str, str]  # the path of each, by its name


class Trouble(Exception):
    """An error that is shown to the user; the run goes on with the next measurement or ends."""


def until[Found](condition: Callable[[], Found], what: str, seconds: float = 120) -> Found:
    """Returns the first value of `condition` that is true."""
    deadline = time.monotonic() + seconds
    while not (found := condition()):
        if time.monotonic() > deadline:
            raise Trouble(f"waited {seconds} s in vain: {what}")
        time.sleep(0.02)
    return found


def hold_port() -> socket.socket:
    """The kernel gives the port to nobody else, but a server can listen on it by its number."""
    held = socket.socket()
    held.bind(("127.0.0.1", 0))
    held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    return held


def free_ports(count: int) -> list[int]:
    """The latest ones stay held."""
    held = [hold_port() for _ in range(count)]
    HELD_PORTS.extend(held)
    while len(HELD_PORTS) > MAX_HELD_PORTS:
        HELD_PORTS.pop(0).close()
    return [each.getsockname()[1] for each in held]


def ask(port: int, text: str, patience: float = PATIENCE) -> str:
    """One request of walrusd's protocol; the text of the reply."""
    data = text.encode()
    with socket.create_connection(("127.0.0.1", port), timeout=patience) as link:
        link.sendall(len(data).to_bytes(4, "little") + data)
        reply = b""
        while len(reply) < 4 or len(reply) < 4 + int.from_bytes(reply[:4], "little"):
            piece = link.recv(1 << 16)
            if not piece:
                raise OSError("the connection ended before the reply")
            reply += piece
        return reply[4:].decode(errors="replace")


class Server:
    """A process that listens on self.port. Subclasses say how it is started."""

    kind = "walrus"  # for walrus-bench --peer
    keep = False  # whether the data stays after stop(); then whoever gave the folder removes it
    patience = PATIENCE

    def __init__(self, parent: str) -> None:
        self.folder = tempfile.mkdtemp(prefix="bench-server-", dir=parent)
        self.port = 0
        self.process: subprocess.Popen[bytes] | None = None

    @property
    def pid(self) -> int:
        if self.process is None:
            raise Trouble("the server is not running")
        return self.process.pid

    def command(self) -> list[str]:
        raise NotImplementedError

    def answers(self) -> bool:
        with socket.create_connection(("127.0.0.1", self.port), timeout=1):
            return True

    def start(self) -> Self:
        command = self.command()
        with open(f"{self.folder}/output", "ab") as output:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                            cwd=self.folder)
        deadline = time.monotonic() + self.patience
        while True:
            try:
                if self.answers():
                    return self
            except OSError:
                pass
            if self.process.poll() is not None or time.monotonic() > deadline:
                tail = pathlib.Path(self.folder, "output").read_text(errors="replace")[-500:]
                self.stop()
                raise Trouble(f"{command[0]} did not start: {tail}")
            time.sleep(0.01)

    def end_process(self, hard: bool = False) -> None:
        if self.process is None:
            return
        if self.process.poll() is None:
            self.process.kill() if hard else self.process.terminate()
        self.process.wait()
        self.process = None

    def stop(self) -> None:
        self.end_process()
        if not self.keep:
            shutil.rmtree(self.folder, ignore_errors=True)

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()


def walrusd_command(program: str, data_dir: str, port: int, raft_port: int, *flags: str) -> list[str]:
    return [program, "--data-dir", data_dir, "--client-port", str(port), "--raft-port", str(raft_port), *flags]


class Walrus(Server):
    def __init__(self, parent: str, programs: Programs, *flags: str) -> None:
        super().__init__(parent)
        self.programs = programs
        self.flags = list(flags)
        self.port, self.raft_port = free_ports(2)

    def command(self) -> list[str]:
        return walrusd_command(self.programs["walrusd"], f"{self.folder}/data", self.port, self.raft_port,
                               "--log-file", f"{self.folder}/node.log", *self.flags)

    def answers(self) -> bool:
        return json.loads(ask(self.port, "METRICS")[3:])["leader_id"] is not None


class DevBroker(Server):
    """`walrusd --dev`, with Kafka's protocol on self.port."""

    def __init__(self, parent: str, walrusd: str, port: int, *flags: str) -> None:
        super().__init__(parent)
        self.walrusd, self.port, self.flags = walrusd, port, flags

    def command(self) -> list[str]:
        return ["env", f"TMPDIR={self.folder}", self.walrusd, "--dev", "--kafka-port", str(self.port), "--client-port", "0",
                "--admin-port", str(free_ports(1)[0]), *self.flags]
