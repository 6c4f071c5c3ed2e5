"""What a build directory compiles, for checks that run the compiler's front end in their own way."""

import dataclasses
import functools
import json
import pathlib
import re
import shlex
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
INCLUDE = re.compile(r'^#include ([<"])(.+?)[>"]', re.MULTILINE)
CONDITIONAL = re.compile(r"^#if.*?^#endif", re.MULTILINE | re.DOTALL)

Header = str  # the absolute path of one of ours, or <name>


@dataclasses.dataclass(eq=False)
class Project:
    sources: list[pathlib.Path]  # our own, lower layers first
    flags: list[str]  # they fit every source: all include directories and definitions of all targets
    include_directories: list[pathlib.Path]  # our own

    @functools.cache
    def includes(self, file: Header) -> frozenset[Header]:
        """All that the file includes, itself or through our headers."""
        found: set[Header] = set()
        path = pathlib.Path(file)
        for bracket, name in INCLUDE.findall("" if file[0] == "<" else CONDITIONAL.sub("", path.read_text(encoding="utf-8"))):
            directories = [path.parent] * (bracket == '"') + self.include_directories
            header = next((str(each / name) for each in directories if (each / name).is_file()), f"<{name}>")
            found |= {header} | self.includes(header)
        return frozenset(found)


def standard_library_flag() -> str:
    """Gives clang-tidy the standard library of g++."""
    library = subprocess.run(["g++", "-print-libgcc-file-name"], text=True, stdout=subprocess.PIPE, check=True).stdout
    return f"--gcc-install-dir={pathlib.Path(library.strip()).parent}"


def read_project(build: pathlib.Path, *, tests: bool) -> Project:
    """With the sources of the tests, or with all others."""
    sources: dict[pathlib.Path, None] = {}
    flags: dict[str, list[str]] = {}  # by name: of a macro with several values the first one counts
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        source = pathlib.Path(entry["file"]).resolve()
        if build.resolve() in source.parents:
            continue
        if source.is_relative_to(ROOT / "tests") == tests:
            sources[source] = None
        words = shlex.split(entry["command"])
        for word, following in zip(words, words[1:]):
            if word == "-isystem":
                flags.setdefault(following, [word, following])
            elif word.startswith(("-I", "-D", "-W", "-std=")) and word != "-DWALRUS_PLANTED_BUGS":
                flags.setdefault(word.partition("=")[0], [word])
    directories = [pathlib.Path(name[2:]).resolve() for name in flags if name.startswith("-I") and not name.startswith("-I/usr/include")]
    return Project(list(sources), [word for words in flags.values() for word in words], directories)
