"""Which sources a change can affect. The change is all that differs from a base commit, committed or not."""

import pathlib
import re
import subprocess

from compile_commands import Project

# Unindented code: an #include, or a declaration at namespace scope.
REMOVED_DECLARATION = re.compile(r"^-(?!--|//|\s|$)", re.MULTILINE)
ADDED_FORWARD_DECLARATION = re.compile(r"^\+(class|struct|enum) [^{\n]*;", re.MULTILINE)


def git(*arguments: str) -> str:
    return subprocess.run(["git", *arguments], text=True, errors="replace", stdout=subprocess.PIPE, check=True).stdout


def changed_files(base: str) -> set[str]:
    """Absolute paths, below the working directory."""
    names = git("diff", "-z", "--name-only", "--no-renames", "--relative", base) + git("ls-files", "-z", "--others", "--exclude-standard")
    return {str(pathlib.Path(name).resolve()) for name in names.split("\0") if name}


def may_offer_less(header: str, base: str) -> bool:
    """Whether a file that relies on the header may now need another #include."""
    difference = git("diff", "--no-color", "--no-ext-diff", "--unified=0", base, "--", header)
    return bool(REMOVED_DECLARATION.search(difference) or ADDED_FORWARD_DECLARATION.search(difference))


def sources_that_read(project: Project, files: set[str]) -> set[str]:
    """The sources that are among the files, or include one of them or the header that is generated from it."""
    generated = tuple(f"/{pathlib.Path(file).stem}.pb.h" for file in files if file.endswith(".proto"))
    return {source for source in map(str, project.sources)
            if any(file in files or file.endswith(generated) for file in project.includes(source) | {source})}
