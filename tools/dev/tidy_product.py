#!/usr/bin/env python3
"""tidy_product.py BUILD [BASE]: runs clang-tidy over all sources but the tests, and prints what it finds. With BASE, a commit, only over
those that have changed since then, or include a file that has.

Its checks also walk the headers of libraries, which takes longer than our code. So the sources are joined into two files.
"""

import concurrent.futures
import pathlib
import re
import subprocess
import sys

from changes import changed_files, sources_that_read
from compile_commands import ROOT, read_project, standard_library_flag


def is_program(source: pathlib.Path) -> bool:
    return re.search(r"^(int main\(|BENCHMARK)", source.read_text(encoding="utf-8"), re.MULTILINE) is not None


def parts(sources: list[pathlib.Path]) -> list[list[pathlib.Path]]:
    """Two halves, and each example alone. Programs come last: their using-directives would reach the sources after them."""
    examples = [each for each in sources if each.is_relative_to(ROOT / "examples")]
    ordered = sorted((each for each in sources if each not in examples), key=is_program)
    middle = len(ordered) // 2
    while ordered[middle].parent == ordered[middle - 1].parent:
        middle += 1
    return [ordered[:middle], ordered[middle:], *([each] for each in examples)]


def tidy(joined: pathlib.Path, sources: list[pathlib.Path], flags: list[str]) -> str:
    joined.write_text("".join(f'#define main main_{number}\n#include "{source}"\n#undef main\n' for number, source in enumerate(sources)),
                      encoding="utf-8")
    done = subprocess.run(["clang-tidy-22", f"--config-file={ROOT}/.clang-tidy", "--checks=-bugprone-suspicious-include", "--quiet",
                           str(joined), "--", *flags, standard_library_flag(), "-w"],
                          text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return "" if done.returncode == 0 else done.stdout or f"clang-tidy-22 ended with {done.returncode}\n"


def main() -> None:
    build = pathlib.Path(sys.argv[1])
    project = read_project(build, tests=False)
    base = sys.argv[2] if len(sys.argv) > 2 else ""
    sources = set(map(str, project.sources))
    if base and not any(file.endswith("/.clang-tidy") for file in changed_files(base)):
        sources = sources_that_read(project, changed_files(base))
    chosen = [[source for source in part if str(source) in sources] for part in parts(project.sources)]
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        jobs = [pool.submit(tidy, build / f"joined_{number}.cc", part, project.flags) for number, part in enumerate(chosen) if part]
    if findings := "".join(job.result() for job in jobs):
        sys.exit(findings)
    print(f"clang-tidy: {len(sources)} sources are clean" + (f": those that the changes since {base[:8]} can affect" if base else ""))


if __name__ == "__main__":
    main()
