#!/usr/bin/env python3
"""check_includes.py BUILD JOBS sources|tests [BASE]: compiles each of these files alone, without generating code, and prints the errors.
With BASE, a commit, only those that the changes since then can affect.

The build joins the sources of a module and gives all of them one precompiled header, so it does not notice a missing
#include. To be quick all the same, sources that include the same heavy headers share a precompiled header of exactly those,
and subsets of them a larger one: no source sees a header that it does not include itself, directly or through our headers.

A source that has compiled is skipped until it, one of its headers or a flag changes.
"""

import collections
import concurrent.futures
import functools
import hashlib
import pathlib
import subprocess
import sys
import tempfile
from typing import NamedTuple

from changes import changed_files, may_offer_less, sources_that_read
from compile_commands import ROOT, Header, Project, read_project

COMPILER = "g++"
COMPILED_FORMAT = ROOT / "cmake/precompiled/compiled_format.h"
OWN_BYTE_COST = 10  # our headers instantiate templates, where those of libraries mostly define them
MIN_SAVING = 3_000_000  # bytes of library headers that a precompiled header must save its sources from parsing

Errors = concurrent.futures.Future[str]


class Precompiled(NamedTuple):
    flags: list[str]  # with which a source uses it
    headers: frozenset[Header]
    errors: Errors | None


NOTHING = Precompiled([], frozenset(), None)


class Check:
    def __init__(self, project: Project, work: pathlib.Path, pool: concurrent.futures.Executor) -> None:
        self.project, self.work, self.pool = project, work, pool
        self.includes = project.includes
        self.results: list[Errors] = []
        self.by_source: dict[str, Errors] = {}

    @functools.cache
    def files(self, header: Header) -> frozenset[str]:
        """All files that the compiler reads for the header."""
        if header[0] != "<":
            return frozenset([header]).union(*map(self.files, self.includes(header)))
        rule = subprocess.run([COMPILER, *self.project.flags, "-M", "-xc++", "-"], input=f"#include {header}\n", text=True,
                              capture_output=True, check=False).stdout
        return frozenset(word for word in rule.split() if word.startswith("/") and pathlib.Path(word).is_file())

    @functools.cache
    def content_hash(self, file: str) -> str:
        return hashlib.sha256(pathlib.Path(file).read_bytes()).hexdigest()

    def input_hash(self, source: str) -> str:
        """A hash of everything that decides whether the source compiles."""
        files = [f"{file} {self.content_hash(file)}" for file in sorted(self.files(source))]
        return hashlib.sha256("\n".join([COMPILER, *self.project.flags, *files]).encode()).hexdigest()

    @functools.cache
    def cost(self, file: str) -> int:
        return pathlib.Path(file).stat().st_size * (OWN_BYTE_COST if pathlib.Path(file).is_relative_to(ROOT) else 1)

    def compile(self, base: Precompiled, *arguments: str) -> Errors:
        """The pool begins its jobs in order, so that of `base` is done or running."""
        def job() -> str:
            if base.errors and base.errors.result():
                return "\n"  # the error is reported only once
            done = subprocess.run([COMPILER, *self.project.flags, "-Werror", *base.flags, *arguments], text=True,
                                  capture_output=True, check=False)
            return "" if done.returncode == 0 else done.stderr or f"{COMPILER} ended with {done.returncode}: {arguments[-1]}\n"

        self.results.append(self.pool.submit(job))
        return self.results[-1]

    def precompile(self, headers: frozenset[Header]) -> Precompiled:
        """From scratch: GCC reads only one precompiled header."""
        path = self.work / f"{len(self.results)}.h"
        # Ours first, and the largest first: then each comes before what it includes, and has to name that itself.
        order = sorted(headers, key=lambda each: (-len(self.includes(each)), each))
        lines = [f"#include {each}" if each[0] == "<" else f'#include "{each}"' for each in [*order, str(COMPILED_FORMAT)]]
        path.write_text("\n".join(lines), encoding="utf-8")
        errors = self.compile(NOTHING, "-o", f"{path}.gch", "-xc++-header", str(path))
        return Precompiled(["-Winvalid-pch", "-include", str(path)], headers, errors)

    def check(self, sources: list[str], base: Precompiled) -> None:
        """Gives a precompiled header to the sources that gain most by one, and so on, while that pays."""
        parsed = frozenset[str]().union(*map(self.files, base.headers))
        cost = functools.cache(lambda header: sum(map(self.cost, self.files(header) - parsed)))
        subsets: list[tuple[list[str], Precompiled]] = []
        while True:
            users = collections.Counter(header for source in sources for header in self.includes(source) - base.headers)
            saving, best = max((((count - 2) * cost(header), header) for header, count in users.items() if count > 2), default=(0, ""))
            if saving < MIN_SAVING + sum(map(self.cost, parsed)):
                break
            subset = [source for source in sources if best in self.includes(source)]
            sources = [source for source in sources if best not in self.includes(source)]
            subsets.append((subset, self.precompile(frozenset.intersection(*map(self.includes, subset)))))
        for source in sources:
            self.by_source[source] = self.compile(base, "-fsyntax-only", source)
        for subset, precompiled in subsets:
            self.check(subset, precompiled)


def affected(project: Project, base: str, build: pathlib.Path) -> list[str]:
    """Changed sources, a source of one line for each changed header, and the sources that include a header which may offer less."""
    changed = changed_files(base)
    reduced = {file for file in changed if file.endswith((".h", ".proto")) and may_offer_less(file, base)}
    sources = sources_that_read(project, reduced | {file for file in changed if file.endswith(".cc")})
    for header in changed & frozenset[Header]().union(*(project.includes(str(source)) for source in project.sources)):
        alone = build.resolve() / "headers" / f"{pathlib.Path(header).relative_to(pathlib.Path.cwd())}.cc"
        alone.parent.mkdir(parents=True, exist_ok=True)
        alone.write_text(f'#include "{header}"\n', encoding="utf-8")
        sources.add(str(alone))
    return sorted(sources)


def main() -> None:
    build, jobs = pathlib.Path(sys.argv[1]), int(sys.argv[2])
    project = read_project(build, tests=sys.argv[3] == "tests")
    base = sys.argv[4] if len(sys.argv) > 4 else ""
    sources = affected(project, base, build) if base else list(map(str, project.sources))
    passed_file = build / f"{sys.argv[3]}_that_compile_alone{'_of_a_change' if base else ''}"
    passed_before = set(passed_file.read_text(encoding="utf-8").split()) if passed_file.exists() else set()
    with tempfile.TemporaryDirectory(dir=build) as work, concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        check = Check(project, pathlib.Path(work), pool)
        hashes = {source: check.input_hash(source) for source in sources}
        check.check([source for source in hashes if hashes[source] not in passed_before], NOTHING)
        errors = "".join(result.result() for result in check.results)
    failed = {source for source, result in check.by_source.items() if result.result()}
    passed_file.write_text("".join(f"{hashes[source]}\n" for source in hashes if source not in failed), encoding="utf-8")
    if errors:
        sys.exit(errors.strip())
    print(f"{len(sources)} {sys.argv[3]} compile alone" + (f": those that the changes since {base[:8]} can affect" if base else ""))


if __name__ == "__main__":
    main()
