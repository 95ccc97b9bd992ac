"""What kafsck and kafsck-restore have stated, which the judge holds them to."""

import math
import re
from collections import defaultdict

from workload import Row

Ranges = dict[str, list[tuple[float, float]]]

APPLICATION = re.compile(r"^  (\S+)(?: \([\w ]+\))?: (.*(?:\n    .*)*)", re.MULTILINE)
TWICE = re.compile(r"[Uu]p to ([\d,]+) records? (?:of [\w, ]+ )?twice")


def count_twice(text: str) -> int:
    return sum(int(number.replace(",", "")) for number in TWICE.findall(" ".join(text.split())))


def stated_duplicates(group: str, restores: list[tuple[int, str]], printed: list[Row]) -> int:
    """Return how many records a group was said to process twice.

    restores has the number of exports at the time of each output. A repetition states the same records again, and so
    does a later list of steps, but a restore after a further export adds to them.
    """
    by_exports: dict[int, int] = defaultdict(int)
    for exports, output in restores:
        stated = sum(count_twice(line) for name, line in APPLICATION.findall(output) if name == group)
        by_exports[exports] = max(by_exports[exports], stated)
    resets = [count_twice(row["text"]) for row in printed if row["type"] == "step" and group in row["text"]]
    if not by_exports:  # without a restore, kafsck groups states the output that a pipeline writes again
        resets += [row["duplicates"] for row in printed if row["type"] == "pipeline" and row["group"] == group]
    return sum(by_exports.values()) + max(resets, default=0)


def reported_ranges(printed: list[Row]) -> Ranges:
    """Return the offsets of each partition that were reported as lost, or as possibly lost."""
    ranges: Ranges = defaultdict(list)

    def add(partition: str, start: int | None, end: int | None) -> None:
        ranges[partition].append((start or 0, math.inf if end is None else end))

    for row in printed:
        if row["type"] in ("loss", "undetermined"):
            add(row["partition"], row["from"], row["to"] if row.get("toExact", True) else None)
        elif row["type"] == "crash":
            add(row["partition"], row["end"], None)
        elif row["type"] == "ruling" and not row["judged"]:
            add(row["partition"], None, None)
        elif row["type"] == "partial-transaction":
            for part in row["parts"]:
                add(part["partition"], part["from"], None if part["mayLack"] else part["to"])
    return ranges
