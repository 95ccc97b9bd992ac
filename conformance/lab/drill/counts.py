"""Holds the counts of the first verdict and of the postmortem against the acknowledgements and the disks.

A record can be committed although its acknowledgement never arrives. So the acknowledgements set the lower limits, and the disks the upper ones.
"""

from collections import defaultdict
from collections.abc import Iterator

from workload import Row, partition_of

from .load import COPIER, PER_ROUND

TOLERANCE = 0.05
UNFLUSHED_MS = 5000


def name_of(row: Row) -> str:
    """Return the partition of a record on a disk. The directory of a deleted topic has a suffix."""
    return str(row["partition"].partition(".")[0])


def is_above(count: int, limit: int) -> bool:
    """An estimate may include one round of retried records."""
    return count > limit * (1 + TOLERANCE) + PER_ROUND["orders"]


def most_without_leader(lines: list[Row]) -> int:
    """A partition without a leader has a count for each replica that may be elected. Add up the largest of each partition."""
    largest: dict[str, int] = defaultdict(int)
    for line in lines:
        if line["type"] == "candidate":
            records = sum(loss["records"] or 0 for loss in line["losses"])
            largest[line["partition"]] = max(largest[line["partition"]], records)
    return sum(largest.values())


class Counts:
    def __init__(self, disks: list[Row], damaged: list[Row], acks: list[Row], received: list[Row], began_ms: float) -> None:
        """All lists are from just before kafsck first runs."""
        self.disks = disks
        self.acks = acks
        kept = {(name_of(row), row["offset"], row["content"]) for row in disks}
        ids = {(name_of(row).rpartition("-")[0], row.get("id")) for row in disks}
        destroyed = [row for row in damaged if (name_of(row), row["offset"], row["content"]) not in kept]
        promised = {(row["topic"], row["id"]) for row in acks if row["topic"] != "state" or row["ackMs"] > began_ms - UNFLUSHED_MS}
        promised |= {("mirror", row["id"]) for row in received if row["group"] == COPIER}
        # The topic and a name of each record, marker and commit that is on no disk.
        self.gone = promised - ids | {(name_of(row).rpartition("-")[0], row.get("id") or f"{name_of(row)}@{row['offset']}") for row in destroyed}

    def count_gone(self, *topics: str) -> int:
        return sum(topic in topics for topic, _ in self.gone)

    def moved(self, final: list[Row], *topics: str) -> int:
        """Count the acknowledged records that are readable, but no longer at any offset that a disk had them at."""
        before = {(name_of(row), row["offset"], row.get("id")) for row in self.disks}
        stayed = {row["id"] for row in final if (partition_of(row), row["offset"], row["id"]) in before}
        return len({row["id"] for row in self.acks if row["topic"] in topics} & {row["id"] for row in final} - stayed)

    def orders_on_some_disks(self) -> int:
        holders: dict[tuple[str, int, int], set[int]] = defaultdict(set)
        replicas: dict[str, set[int]] = defaultdict(set)
        for row in self.disks:
            if row["partition"].startswith("orders-"):
                holders[name_of(row), row["offset"], row["content"]].add(row["node"])
                replicas[name_of(row)].add(row["node"])
        # A replica without any record is in no list.
        least = min(3, len({row["node"] for row in self.disks}))
        return sum(len(nodes) < max(least, len(replicas[name])) for (name, _, _), nodes in holders.items())

    def first_verdict(self, lines: list[Row], final: list[Row], is_complete: bool) -> Iterator[str]:
        """Judge the count for orders, which has neither markers nor compaction. is_complete means that it had to show every loss."""
        own = [line for line in lines if str(line.get("partition")).startswith("orders-")]
        losses = [line for line in own if line["type"] == "loss"]
        proved = sum(line["records"] or 0 for line in losses if line["committed"] == "yes")
        most = self.orders_on_some_disks() + self.count_gone("orders")
        if is_above(proved, most):
            yield f"the first verdict counts {proved} committed orders, but the replicas lack only {most}"
        is_open = any(line["type"] == "undetermined" or line["type"] == "ruling" and not line["judged"] for line in own)
        is_open = is_open or any(line["records"] is None for line in losses)
        stated = sum(line["records"] or 0 for line in losses) + most_without_leader(own)
        least = self.moved(final, "orders")
        if is_complete and not is_open and is_above(least, stated):
            yield f"the first verdict counts {stated} orders, but {least} acknowledged ones had to be restored"

    def postmortem(self, text: str, closing: Row, final: list[Row], last_disks: list[Row]) -> Iterator[str]:
        lost = closing["lostForGood"]["committed"]["userRecords"]
        most = self.count_gone("orders", "state", "ledger", "mirror")
        if is_above(lost, most):
            yield f"the postmortem counts {lost} records as lost for good, but only {most} were on no disk"
        restored = closing["restored"]
        least = self.moved(final, "orders", "ledger")
        places: dict[tuple[str, str], set[tuple[int, int]]] = defaultdict(set)
        for row in self.disks + last_disks:
            if "id" in row:
                places[name_of(row), row["id"]].add((row["offset"], row["producer"]))
        compacted = {row.get("id") for row in self.disks if row["partition"].startswith("state-")} - {row.get("id") for row in last_disks}
        most = sum(len(found) - 1 for found in places.values()) + len(compacted)
        if is_above(least, restored) or is_above(restored, most):
            yield f"the postmortem counts {restored} restored records, but {least} to {most} were"
        yield from (f"the postmortem lacks the closing check's count of {count}" for count in (lost, restored) if count and f"{count:,}" not in text)
