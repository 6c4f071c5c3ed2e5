#!/usr/bin/env python3
"""test_targets.py BUILD REGEX: prints the targets that the tests whose names match need, one a line.

The names of a GoogleTest program are not known before it is built, so they are read from its sources, which tests.tsv in
BUILD lists (cmake/WalrusTests.cmake). The sources do not tell how a test's parameters are named. For those the names of
earlier runs count, too, and a regex that matches nothing selects all programs with parameterized tests.
"""

import pathlib
import re
import sys
from collections.abc import Iterator
from typing import NamedTuple

TEST = re.compile(r"^TEST(_F|_P)?\(\s*(\w+),\s*(\w+)\s*\)", re.MULTILINE)
INSTANTIATION = re.compile(r"^INSTANTIATE_TEST_SUITE_P\(\s*(\w+),\s*(\w+)", re.MULTILINE)
DISCOVERED = re.compile(r"^add_test\(\[=+\[(.*?)\]=+\] .*?/(\w+)(?:\]=+\])? \[=+\[--gtest_filter", re.MULTILINE)


class Test(NamedTuple):
    name: str  # that of a parameterized test ends before the parameter, with a slash
    targets: list[str]


def names_in(source: str) -> Iterator[str]:
    instantiations = INSTANTIATION.findall(source)
    for kind, suite, name in TEST.findall(source):
        if kind == "_P":
            yield from (f"{prefix}/{suite}.{name}/" for prefix, instantiated in instantiations if instantiated == suite)
        else:
            yield f"{suite}.{name}"


def read_tests(build: pathlib.Path) -> Iterator[Test]:
    for line in (build / "tests.tsv").read_text(encoding="utf-8").splitlines():
        targets, patterns, *sources = line.split("\t")
        text = "\n".join(pathlib.Path(source).read_text(encoding="utf-8") for source in sources)
        for name in names_in(text) if sources else [""]:
            yield from (Test(pattern.replace("*", name), targets.split()) for pattern in patterns.split())


def tests_of_earlier_runs(build: pathlib.Path) -> Iterator[Test]:
    """ctest keeps the names that it has asked the programs for."""
    for file in build.glob("tests/**/*_tests.cmake"):
        yield from (Test(name, [program]) for name, program in DISCOVERED.findall(file.read_text(encoding="utf-8", errors="replace")))


def select(build: pathlib.Path, regex: str) -> list[Test]:
    tests = list(read_tests(build))
    targets = {target for test in tests for target in test.targets}
    parameterized = [test for test in tests if test.name.endswith("/")]
    known = tests + [test for test in tests_of_earlier_runs(build) if test.targets[0] in targets]
    matching = [test for test in known if re.search(regex, test.name)] + [test for test in parameterized if test.name in regex]
    return matching or parameterized


def main() -> None:
    build, regex = sys.argv[1:]
    try:
        selected = select(pathlib.Path(build), regex)
    except re.error as error:
        sys.exit(f"{regex} is not a regular expression: {error}")
    for target in sorted({target for test in selected for target in test.targets}):
        print(target)


if __name__ == "__main__":
    main()
