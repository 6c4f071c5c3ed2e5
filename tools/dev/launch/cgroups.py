"""Control groups of version 1 or 2, whichever has the controller. Needs root."""
import contextlib
import errno
import pathlib
from collections.abc import Generator

from launch.servers import Trouble, until

MOUNT = pathlib.Path("/sys/fs/cgroup")


def is_version_2() -> bool:
    return (MOUNT / "cgroup.controllers").exists()


def group_of(process: int | str, controller: str) -> pathlib.Path:
    for line in pathlib.Path(f"/proc/{process}/cgroup").read_text(encoding="utf-8").splitlines():
        _, controllers, path = line.split(":", 2)
        if is_version_2() and not controllers:
            return pathlib.Path(f"{MOUNT}{path}")
        if controller in controllers.split(","):
            return pathlib.Path(f"{MOUNT}/{controller}{path}")
    raise Trouble(f"this machine has no cgroups for {controller}")


def members(group: pathlib.Path) -> list[str]:
    return (group / "cgroup.procs").read_text(encoding="utf-8").split()


def move(process: int | str, group: pathlib.Path) -> None:
    with contextlib.suppress(ProcessLookupError):
        (group / "cgroup.procs").write_text(str(process), encoding="utf-8")


def enable(controller: str) -> None:
    """In version 2, a group with processes cannot limit its children. So in a container, whose top group has them, they move down."""
    switches = MOUNT / "cgroup.subtree_control"
    try:
        switches.write_text(f"+{controller}", encoding="utf-8")
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        (MOUNT / "init").mkdir(exist_ok=True)
        for process in members(MOUNT):
            move(process, MOUNT / "init")
        switches.write_text(f"+{controller}", encoding="utf-8")


@contextlib.contextmanager
def control_group(controller: str, name: str, limits: dict[str, int | str]) -> Generator[pathlib.Path]:
    """A new group with these values in its files. Its processes must have ended or left when the `with` ends."""
    with contextlib.ExitStack() as stack:
        try:
            if is_version_2():
                enable(controller)
            group = (MOUNT if is_version_2() else group_of("self", controller)) / name
            group.mkdir()
            stack.callback(group.rmdir)
            for file, value in limits.items():
                (group / file).write_text(str(value), encoding="utf-8")
        except OSError as error:
            raise Trouble(f"a limit of {controller} needs root and a cgroup: {error}") from error
        stack.callback(until, lambda: not members(group), "the cgroup is empty")
        yield group


@contextlib.contextmanager
def limited(process: int, controller: str, limits: dict[str, int | str]) -> Generator[None]:
    """Keeps a running process in a new group for as long as the `with` lasts."""
    with control_group(controller, f"walrus-{controller}-{process}", limits) as group:
        before = group_of(process, controller)
        move(process, group)
        try:
            yield
        finally:
            move(process, before)
