"""An emulated cloud volume with ext4 on it (bench/volume/emulated_volume.cc). Needs root, FUSE and loop devices."""
import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile
from collections.abc import Generator
from typing import NamedTuple

from launch.servers import Trouble, until

# Linux lets writers dirty a fifth of the memory before it holds them to the disk's rate. With this bound a run of
# seconds reaches that state, which a loaded broker is in for the rest of its life.
MAX_DIRTY_BYTES = 256 << 20


class Counts(NamedTuple):
    read_bytes: int
    written_bytes: int
    operations: int


def run(*command: str | pathlib.Path) -> str:
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False)
    except OSError as error:
        raise Trouble(f"an emulated volume needs {command[0]}: {error}") from error
    if done.returncode != 0:
        raise Trouble(f"an emulated volume needs root and a loop device: {command[0]}: {done.stderr.strip()}")
    return done.stdout.strip()


class Volume:
    def __init__(self, emulator: subprocess.Popen[bytes], device: str, path: pathlib.Path) -> None:
        self.emulator, self.path = emulator, path
        self.block = pathlib.Path("/sys/block", pathlib.Path(device).name)

    def counts(self) -> Counts:
        fields = [int(word) for word in (self.block / "stat").read_text(encoding="utf-8").split()]
        return Counts(read_bytes=512 * fields[2], written_bytes=512 * fields[6], operations=fields[0] + fields[4])

    @contextlib.contextmanager
    def unlimited(self) -> Generator[None]:
        self.emulator.send_signal(signal.SIGUSR1)
        try:
            yield
        finally:
            self.emulator.send_signal(signal.SIGUSR2)

    def sync(self) -> None:
        run("sync", "--file-system", self.path)

    def drop_cache(self) -> None:
        """Of this volume alone."""
        self.sync()
        for path in self.path.rglob("*.log"):
            with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def override(stack: contextlib.ExitStack, setting: pathlib.Path, value: str | int) -> None:
    """The kernel keeps the settings of a loop device for its next user."""
    stack.callback(setting.write_text, setting.read_text(encoding="utf-8"), encoding="utf-8")
    setting.write_text(str(value), encoding="utf-8")


@contextlib.contextmanager
def emulated_volume(program: str, parent: str, bytes_per_second: int | None = None) -> Generator[Volume]:
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=parent, prefix="volume-")))
        image, path = folder / "image", folder / "mount"
        image.touch()
        path.mkdir()
        emulator = stack.enter_context(subprocess.Popen([program, str(image), *([str(bytes_per_second)] if bytes_per_second else [])]))
        stack.callback(emulator.kill)
        until(lambda: emulator.poll() is not None or image.stat().st_size > 0, "the volume is there")
        if emulator.poll() is not None:
            raise Trouble("an emulated volume needs root and /dev/fuse")
        stack.callback(run, "umount", "--lazy", image)
        device = run("losetup", "--find", "--show", "--direct-io=on", "--sector-size=4096", image)
        stack.callback(run, "losetup", "--detach", device)
        volume = Volume(emulator, device, path)
        # As on gp3: no write cache to flush, and a request above 256 KiB is several operations.
        for name, value in (("write_cache", "write through"), ("max_sectors_kb", "256"), ("read_ahead_kb", "128")):
            override(stack, volume.block / "queue" / name, value)
        if (volume.block / "bdi/max_bytes").exists():  # from Linux 6.2 on
            override(stack, volume.block / "bdi/strict_limit", 1)
            override(stack, volume.block / "bdi/max_ratio", 100)  # restores what the next line changes
            (volume.block / "bdi/max_bytes").write_text(str(MAX_DIRTY_BYTES), encoding="utf-8")
        with volume.unlimited():
            run("mkfs.ext4", "-q", "-E", "nodiscard,assume_storage_prezeroed=1", device)
        run("mount", device, path)
        stack.callback(run, "umount", path)
        stack.callback(emulator.send_signal, signal.SIGUSR1)
        yield volume
