"""What kafsck and kafsck-restore have stated, which the judge holds them to."""

import json
import math
import re
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from workload import Row

Ranges = dict[str, list[tuple[float, float]]]

APPLICATION = re.compile(r"^  (\S+)(?: \([\w ]+\))?: (.*(?:\n    .*)*)", re.MULTILINE)
TWICE = re.compile(r"[Uu]p to ([\d,]+) records? (?:of [\w, ]+ )?twice")


def count_twice(text: str) -> int:
    return sum(int(number.replace(",", "")) for number in TWICE.findall(" ".join(text.split())))


def stated_duplicates(group: str, restores: list[tuple[int, str]], printed: list[Row]) -> int:
    """Return how many records a group was said to process twice.

    A restore covers all exports so far, so only its highest number counts.
    """
    stated = [count_twice(last_statement(group, [restore])) for restore in restores]
    resets = [count_twice(row["text"]) for row in printed if row["type"] == "step" and group in row["text"]]
    if not restores:  # without a restore, kafsck groups states the output that a pipeline writes again
        resets += [row["duplicates"] for row in printed if row["type"] == "pipeline" and row["group"] == group]
    return max(stated, default=0) + max(resets, default=0)


def receipt_lines(desk: Path, kind: str) -> list[Row]:
    lines = [json.loads(line) for file in desk.glob("*/*.receipt") for line in file.read_text().splitlines()]
    return [line for line in lines if line["type"] == kind]


def stated_doubt(group: str, desk: Path, printed: list[Row], closed_ms: float) -> Row | None:
    """Return what the last restore has left open about a pipeline, or kafsck groups if there was no restore."""
    if not receipt_lines(desk, "kafsck-restore-receipt"):
        doubts = [row["doubt"] for row in printed if row["type"] == "pipeline" and row["group"] == group and "doubt" in row]
        return doubts[-1] | {"toMs": closed_ms} if doubts else None
    return max((line for line in receipt_lines(desk, "doubt") if line["group"] == group), key=lambda line: int(line["toMs"]), default=None)


def last_statement(group: str, restores: list[tuple[int, str]]) -> str:
    lines = [line for _, output in restores for name, line in APPLICATION.findall(output) if name == group]
    return " ".join("".join(lines[-1:]).split())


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


def claimed_losses(printed: list[Row], deleted: str | None) -> Iterator[str]:
    """Yield the headlines of the verdicts that report a loss. Until its restore, a deleted topic's records are really missing."""
    topics: set[str] = set()
    for row in printed:
        if row["type"] == "unaccounted" or row["type"] == "loss" and row["committed"] != "no":
            topics.add(row["partition"].rpartition("-")[0])
        elif row["type"] == "verdict":
            if row["class"] == "lost" and topics != {deleted}:
                yield row["headline"]
            topics = set()
