"""What the disks held before a way back, read with Kafka's classes, and what the cluster must therefore serve afterwards."""

import re
from collections import defaultdict
from collections.abc import Iterable

from judge import objection
from workload import Row, partition_of

Record = tuple[str, int, str]  # partition, offset and value; every value is unique
TRUNCATION = re.compile(r"partition=([\w.-]+), dir=.*\] (?:Truncating to offset|Truncate and start at offset) \d+")


def on_disk(row: Row) -> Record:
    return row["partition"], row["offset"], row["value"]


def served(rows: Iterable[Row]) -> set[Record]:
    return {(partition_of(row), row["offset"], row["value"]) for row in rows}


def places(records: Iterable[Record]) -> list[str]:
    return [f"{value} ({partition}@{offset})" for partition, offset, value in sorted(records)]


class Held:
    def __init__(self, rows: list[Row]) -> None:
        self.rows = rows
        self.offsets: dict[str, dict[int, set[int]]] = defaultdict(lambda: defaultdict(set))
        self.epoch_starts: dict[str, dict[int, int]] = defaultdict(dict)
        for row in rows:
            self.offsets[row["partition"]][row["node"]].add(row["offset"])
            starts = self.epoch_starts[row["partition"]]
            epoch, offset = int(row["epoch"]), int(row["offset"])
            starts[epoch] = min(starts.get(epoch, offset), offset)
        self.ends = {(partition, node): max(log) for partition, logs in self.offsets.items() for node, log in logs.items()}
        self.topics = sorted({partition.rpartition("-")[0] for partition in self.offsets if not partition.startswith("__")})
        self.diverged = {row["partition"] for row in rows if self.overwritten(row)}

    def overwritten(self, row: Row) -> bool:
        """Report whether a later leader began to write at or before this record."""
        return any(epoch > row["epoch"] and start <= row["offset"] for epoch, start in self.epoch_starts[row["partition"]].items())

    def cleaned(self, row: Row) -> bool:
        """Report whether retention or compaction had removed the record from another replica."""
        partition, offset = row["partition"], row["offset"]
        absent = any(offset < self.ends[partition, node] and offset not in log for node, log in self.offsets[partition].items())
        return absent and not self.overwritten(row)

    def records(self) -> list[Row]:
        return [row for row in self.rows if "value" in row and not self.cleaned(row)]

    def lengths_differ(self) -> bool:
        return any(len({self.ends[partition, node] for node in logs}) > 1 for partition, logs in self.offsets.items())

    def newest_logs(self) -> list[Row]:
        """Merge the replicas of each partition, without what was overwritten."""
        merged = {(row["partition"], row["offset"]): row for row in self.rows if not self.overwritten(row)}
        return [merged[key] for key in sorted(merged)]

    def by_outcome(self) -> tuple[set[Record], set[Record]]:
        """Return what a read_committed consumer must get, and what it must not. An open transaction may end either way."""
        ended: dict[str, set[Record]] = {"COMMIT": set(), "ABORT": set()}
        pending: dict[tuple[str, int], list[Record]] = defaultdict(list)
        for row in self.newest_logs():
            transaction = (row["partition"], row["producer"])
            if "marker" in row:
                ended[row["marker"]].update(pending.pop(transaction, []))
            elif "value" in row and row["transactional"]:
                pending[transaction].append(on_disk(row))
            elif "value" in row and not self.cleaned(row):
                ended["COMMIT"].add(on_disk(row))
        return ended["COMMIT"], ended["ABORT"]

    def commits(self) -> dict[str, int | None]:
        return {row["commit"]: row["committed"] for row in self.newest_logs() if "commit" in row}

    def check_served(self, everything: list[Row], committed: list[Row], exported: set[Record]) -> list[str]:
        """Only a record of a partition whose replicas had diverged may be in an export instead of the log."""
        saved = {record for record in exported if record[0] in self.diverged}
        gone = set(map(on_disk, self.records())) - served(everything) - saved
        visible, aborted = self.by_outcome()
        return (
            objection("records that a disk held are not at their offsets", places(gone))
            + objection("committed records are hidden", places(visible - gone - saved - served(committed)))
            + objection("aborted records are readable", places(aborted & served(committed)))
        )

    def check_sent_again(self, read: list[Row]) -> list[str]:
        """Each partition of the target must have exactly the committed records, in their order."""
        visible, _ = self.by_outcome()
        keys = {row["value"]: row["key"] for row in self.records()}
        wrong = []
        for partition in sorted(self.offsets):
            want = [(keys[value], value) for name, _, value in sorted(visible) if name == partition]
            got = [(row["key"], row["value"]) for row in read if partition.endswith(f"-{row['partition']}")]
            if got != want:
                wrong.append(f"{partition} ({len(got)} records for {len(want)})")
        return objection("partitions did not get their committed records once and in order", wrong)

    def check_files(self, now: list[Row], exported: set[Record]) -> list[str]:
        """No replica may have lost a record. A leader epoch may have changed."""
        kept = {(row["node"], *on_disk(row)) for row in now if "value" in row}
        gone = [row for row in self.records() if (row["node"], *on_disk(row)) not in kept]
        gone = [row for row in gone if row["partition"] not in self.diverged or on_disk(row) not in exported]
        return objection("records left their replica", (f"{row['partition']}@{row['offset']} on {row['node']}" for row in gone))

    def check_truncations(self, logs: dict[int, str]) -> list[str]:
        """A replica may truncate only if it had diverged, or ended before the first offset of another."""

        def excused(partition: str, node: int) -> bool:
            first = max(map(min, self.offsets[partition].values()), default=0) if partition in self.offsets else 0
            return partition in self.diverged or partition == "__cluster_metadata-0" or self.ends.get((partition, node), -1) + 1 < first

        found = [(partition, node) for node, log in logs.items() for partition in dict.fromkeys(TRUNCATION.findall(log))]
        return objection("replicas truncated", (f"{partition} on {node}" for partition, node in found if not excused(partition, node)))
