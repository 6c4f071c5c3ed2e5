"""Lets time pass for a stopped node, in its file `passed_time` (docs/internals/format/passed_time.md)."""

from kafka.record.util import calc_crc32c


def let_days_pass(node, days):
    path, = node.folder.glob(f"**/node_{node.number}/passed_time")
    lines = path.read_text().splitlines()[:-1]
    lines[2] = f"passed {int(lines[2].split()[1]) + days * 86_400_000}"
    text = "".join(line + "\n" for line in lines)
    path.write_text(f"{text}crc32c {calc_crc32c(text.encode()):08x}\n")
