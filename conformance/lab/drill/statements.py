"""What kafsck and kafsck-restore have stated, which the judge holds them to. It comes from receipts and JSON, never from sentences."""

import json
import math
import re
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from workload import Row, partition_of, read_rows

Ranges = dict[str, list[tuple[float, float]]]


def read_receipts(desk: Path) -> list[list[Row]]:
    """Return the lines of each receipt, the oldest receipt first."""
    receipts = [[json.loads(line) for line in file.read_text().splitlines()] for file in desk.glob("*/*.receipt")]
    return sorted(receipts, key=lambda lines: int(lines[0]["writtenMs"]))


def receipt_lines(desk: Path, kind: str) -> list[Row]:
    return [line for lines in read_receipts(desk) for line in lines if line["type"] == kind]


def stated_group(group: str, desk: Path) -> Row:
    """Return what the last restore has stated about a group. It has no positions if none has."""
    lines = [line for line in receipt_lines(desk, "group") if line["group"] == group]
    return lines[-1] if lines else {"positions": []}


def stated_skips(group: str, desk: Path) -> Ranges:
    """Return the offsets of each partition that a group was said to have possibly skipped."""
    ranges: Ranges = defaultdict(list)
    for position in stated_group(group, desk)["positions"]:
        for start, end in position.get("mayHaveSkipped", []):
            ranges[partition_of(position)].append((start, end))
    return ranges


def stated_duplicates(group: str, printed: list[Row]) -> int:
    """Return how many records kafsck groups has said that a pipeline writes twice."""
    return max((row["duplicates"] for row in printed if row["type"] == "pipeline" and row["group"] == group), default=0)


def stated_doubt(group: str, desk: Path, printed: list[Row], closed_ms: float) -> Row | None:
    """Return what the last restore has left open about a pipeline, or kafsck groups if there was no restore."""
    if not read_receipts(desk):
        doubts = [row["doubt"] for row in printed if row["type"] == "pipeline" and row["group"] == group and "doubt" in row]
        return doubts[-1] | {"toMs": closed_ms} if doubts else None
    return max((line for line in receipt_lines(desk, "doubt") if line["group"] == group), key=lambda line: int(line["toMs"]), default=None)


def last_closing(printed: list[Row]) -> Row:
    return next((row for row in reversed(printed) if row["type"] == "closing"), {})


def named_settings(desk: Path, printed: list[Row]) -> set[str]:
    """Return the settings that a receipt lists as changed, or that the command of a step has."""
    commands = " ".join(row["command"] or "" for row in printed if row["type"] == "step")
    listed = {name for header in receipt_lines(desk, "kafsck-restore-receipt") for name in header.get("changedSettings", [])}
    return listed | set(re.findall(r"[a-z]+(?:\.[a-z]+)+", commands))


def has_lost_settings(desk: Path) -> bool:
    """Report whether a plan says that it could not rebuild the settings of topics."""
    plans = [json.loads(file.read_text()) for pattern in ("rebuild*.json", "plan*.json") for file in desk.rglob(pattern)]
    return any("topic-settings" in plan.get("rebuilt", {}).get("notRebuilt", []) for plan in plans)


def reported_ranges(printed: list[Row]) -> Ranges:
    """Return the offsets of each partition that were reported as lost, or as possibly lost."""
    ranges: Ranges = defaultdict(list)

    def add(partition: str, start: int | None, end: int | None) -> None:
        ranges[partition].append((start or 0, math.inf if end is None else end))

    for row in printed:
        if row["type"] in ("loss", "undetermined"):
            add(row["partition"], row["from"], row["to"] if row.get("toExact", True) or "uncounted" in row else None)
        elif row["type"] == "crash":
            add(row["partition"], row["end"], None)
        elif row["type"] == "ruling" and not row["judged"]:
            add(row["partition"], None, None)
        elif row["type"] == "partial-transaction":
            for part in row["parts"]:
                add(part["partition"], part["from"], None if part["mayLack"] else part["to"])
    return ranges


def stated_unproved(folder: Path, printed: list[Row]) -> set[tuple[str, int]]:
    """Return the partition and offset of each record that was exported because the closing check cannot prove its commit."""
    if not last_closing(printed).get("unprovedTransactions"):
        return set()
    rows = (row for path in folder.glob("unproved*.jsonl") for row in read_rows(path))
    return {(row["partition"], row["offset"]) for row in rows if row["type"] == "record"}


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
