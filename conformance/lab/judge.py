"""Judges a drill by what the clients saw and what Kafka's own classes read from the disks. Each check returns its objections."""

from collections import Counter, defaultdict
from collections.abc import Iterable

from workload import Row, partition_of


def objection(what: str, cases: Iterable[str]) -> list[str]:
    found = list(cases)
    return [f"{len(found)} {what}, such as {', '.join(found[:3])}"] if found else []


def place(row: Row) -> str:
    return f"{row['id']} ({partition_of(row)}@{row['offset']})"


def sequence(row: Row) -> int:
    return int(row["id"].rpartition("-")[2])


def promised(acks: list[Row], transactions: list[Row]) -> list[Row]:
    """Return the acknowledged records that a read_committed consumer must get."""
    committed = {None} | {row["transaction"] for row in transactions if row["outcome"] == "committed"}
    return [row for row in acks if row["transaction"] in committed]


def aborted(acks: list[Row], transactions: list[Row]) -> set[str]:
    names = {row["transaction"] for row in transactions if row["outcome"] == "aborted"}
    return {row["id"] for row in acks if row["transaction"] in names}


def missing(records: list[Row], read: list[Row], starts: dict[str, int]) -> list[Row]:
    """Return the records that are not at their offsets, unless retention or a later value of the key has removed them."""
    there = {(partition_of(row), row["offset"], row["id"]) for row in read}
    taken = {(partition_of(row), row["offset"]) for row in read}
    latest = {row["key"]: row for row in read if row["topic"] == "state"}

    def cleaned(row: Row) -> bool:
        later = latest.get(row["key"]) if row["topic"] == "state" else None
        if later and later["offset"] > row["offset"] and sequence(later) > sequence(row):
            return (partition_of(row), row["offset"]) not in taken
        return bool(row["offset"] < starts.get(partition_of(row), 0))

    return [row for row in records if (partition_of(row), row["offset"], row["id"]) not in there and not cleaned(row)]


def held_with_commit(disks: list[Row]) -> set[str]:
    """Return the transactional records whose commit marker was on some disk after the power cut."""
    ids: set[str] = set()
    pending: dict[tuple[str, int], list[str]] = defaultdict(list)
    for row in disks:
        transaction = (row["partition"], row["producer"])
        if row["after"] and "id" in row:
            pending[transaction].append(row["id"])
        elif row["after"] and "marker" in row:
            ended = pending.pop(transaction, [])
            ids.update(ended if row["marker"] == "COMMIT" else [])
    return ids


def readable_once(records: list[Row], before: list[Row], final: list[Row]) -> list[str]:
    """Check the event topics. Duplicates that a producer's retries left before the restore are not the restore's."""
    times, times_before = Counter(row["id"] for row in final), Counter(row["id"] for row in before)
    events = [row for row in records if row["topic"] != "state"]
    found = {row["id"]: row for row in final}
    changed = [r for r in events if r["id"] in found and any(found[r["id"]][f] != r[f] for f in ("topic", "partition", "key", "value"))]
    twice = [row for name, row in found.items() if row["topic"] != "state" and times[name] > max(1, times_before[name])]
    return (
        objection("acknowledged records are not readable", (place(row) for row in events if not times[row["id"]]))
        + objection("records are readable more than once", map(place, twice))
        + objection("records came back changed", map(place, changed))
    )


def in_order(lost: list[Row], final: list[Row]) -> list[str]:
    ids = {row["id"] for row in lost if row["topic"] != "state"}
    previous: dict[str, int] = {}
    wrong = []
    for row in final:
        if row["id"] in ids:
            if sequence(row) < previous.get(partition_of(row), 0):
                wrong.append(place(row))
            previous[partition_of(row)] = sequence(row)
    return objection("restored records are out of order", wrong)


def right_values(acks: list[Row], final: list[Row]) -> list[str]:
    """Each key of state has its last acknowledged value, or a later one whose acknowledgement did not arrive."""
    written = {row["key"]: row for row in sorted((row for row in acks if row["topic"] == "state"), key=sequence)}
    read = {row["key"]: row for row in final if row["topic"] == "state"}
    wrong = []
    for key, want in written.items():
        got = read.get(key)
        if (got["value"] if got else None) != want["value"] and not (got and sequence(got) > sequence(want)):
            wrong.append(f"{key} ({got and got['value']} instead of {want['value']})")
    return objection("keys have a wrong value", wrong)


def replicas_agree(disks: list[Row], ends: dict[str, int], count: int = 3) -> list[str]:
    """Compare the replicas below each partition's high watermark. Compaction and retention run at different times on each."""
    logs: dict[str, dict[int, dict[int, tuple[int, int]]]] = defaultdict(lambda: defaultdict(dict))
    for row in disks:
        if row["offset"] < ends[row["partition"]]:
            logs[row["partition"]][row["node"]][row["offset"]] = (row["epoch"], row["content"])
    diverged = []
    for partition, replicas in logs.items():
        start = max(min(log) for log in replicas.values())
        compacted = partition.startswith(("state-", "__consumer_offsets-", "__transaction_state-"))
        for offset in range(start, ends[partition]):
            versions = {log.get(offset) for log in replicas.values()}
            if compacted and offset < ends[partition] - 1:
                versions.discard(None)
            if len(versions) > 1 or len(replicas) < count:
                diverged.append(f"{partition}@{offset}")
                break
    return objection("partitions have replicas that diverge", diverged)
