#!/usr/bin/env python3
"""unaffected_tests.py BUILD BASE: prints the unit test programs that are built from nothing that has changed since the commit BASE.

BUILD compiles each source alone, so that ninja knows the sources of a program and of all that it links or starts.
"""

import pathlib
import subprocess
import sys

from changes import changed_files, sources_that_read
from compile_commands import read_project

AFFECT_ALL = ("cmake", "CMakePresets.json", "tests/golden", "tools/dependencies.txt", "tools/dev/ci_steps.sh")


def inputs_of(build: pathlib.Path, target: str) -> set[str]:
    listed = subprocess.run(["ninja", "-C", build, "-t", "inputs", target], text=True, stdout=subprocess.PIPE, check=True).stdout
    return {str((build / line.strip("'")).resolve()) for line in listed.splitlines()}


def main() -> None:
    build, changed = pathlib.Path(sys.argv[1]), changed_files(sys.argv[2])
    if any(pathlib.Path(file).is_relative_to(pathlib.Path.cwd() / path) for file in changed for path in AFFECT_ALL):
        return
    affected = changed.union(*(sources_that_read(read_project(build, tests=tests), changed) for tests in (False, True)))
    folders = tuple(file.removesuffix("CMakeLists.txt") for file in changed if file.endswith("/CMakeLists.txt"))
    for line in (build / "tests.tsv").read_text(encoding="utf-8").splitlines():
        target, names, *_ = line.split("\t")
        if names == "*" and not any(file in affected or file.startswith(folders) for file in inputs_of(build, target)):
            print(target)


if __name__ == "__main__":
    main()
