"""One node compacts a partition to a quarter, beside a writer of another topic (bench/kafka/franz/cleaning.go)."""
import contextlib
import json
import subprocess
import time
from collections.abc import Generator

from launch.clusters import kafka_port, proc_sum
from launch.servers import Server, Trouble

FIRST_READ_BYTES = 4 << 20  # more than the writer sends meanwhile
MAX_WAIT_SECONDS = 60


class Cleaning:
    def __init__(self, client: subprocess.Popen[str], node: Server) -> None:
        assert client.stdin and client.stdout
        self.control, self.output, self.node = client.stdin, client.stdout, node

    def await_filled(self) -> None:
        if self.output.readline() != "ready\n":
            raise Trouble("the topic was not filled")

    def bytes_read(self) -> int:
        """From the page cache or from the disk."""
        return proc_sum([self.node], "io", "rchar") + proc_sum([self.node], "io", "read_bytes")

    def await_start(self) -> None:
        """Asks for the cleaning, and returns when the node reads. Each server looks for work at an interval of its own."""
        before, deadline = self.bytes_read(), time.monotonic() + MAX_WAIT_SECONDS
        self.control.write("\n")
        while self.bytes_read() < before + FIRST_READ_BYTES:
            if time.monotonic() > deadline:
                raise Trouble("the cleaning has not begun")
            time.sleep(0.005)

    def await_end(self) -> dict[str, float]:
        began, line = time.monotonic(), self.output.readline()
        if not line:
            raise Trouble("the cleaning has failed")
        figures: dict[str, float] = json.loads(line)
        return figures | {"rate": figures["bytes"] / 1e6 / (time.monotonic() - began)}


@contextlib.contextmanager
def cleaning(program: str, node: Server, records: int, writer_seconds: float = 0) -> Generator[Cleaning]:
    """Starts to fill a new topic. The writer is then measured alone for `writer_seconds`."""
    with subprocess.Popen([program, f"-addr=127.0.0.1:{kafka_port([node])}", f"-clean={records}", f"-for={writer_seconds}s"], text=True,
                          bufsize=1, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
        yield Cleaning(client, node)
