"""Splits C++ into tokens, as far as the lints of statements need it."""

import re
from collections.abc import Iterator

# `&&` is an operator only after white space; otherwise it is part of a type.
TOKEN = re.compile(
    r"""//[^\n]*|/\*.*?\*/|^\#(?:\\\n|[^\n])*|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|\d[\w'.]*|'(?:\\.|[^'\\\n])+'"""
    r"""|\w+|<=>|[=!<>]=|::|->|(?<=\s)&&|\|\||\S""", re.DOTALL | re.MULTILINE)

Token = re.Match[str]


def code_tokens(text: str) -> Iterator[Token]:
    return (token for token in TOKEN.finditer(text) if not token.group().startswith(("//", "/*", "#")))


def line_of(token: Token) -> int:
    return token.string.count("\n", 0, token.start()) + 1
