"""Judges a drill by what the clients saw, and by what Kafka's own classes read from the disks."""

import json
import math
import re
import shlex
import time
from collections import Counter, defaultdict
from collections.abc import Iterable
from pathlib import Path

from workload import Row, partition_of, read_rows

from .cluster import BALLAST, Cluster
from .counts import Counts
from .faults import Faults
from .load import COPIER, Load
from .operator import Operator
from .statements import (
    claimed_losses,
    has_lost_settings,
    last_closing,
    named_settings,
    receipt_lines,
    reported_ranges,
    stated_doubt,
    stated_duplicates,
    stated_group,
    stated_skips,
    stated_unproved,
)

COMPACTED = ("state-", "__")
CLOCK_MS = 2000  # the copier notes a record only after its commit
NEEDLESS = "needless-doubts"
RESTORE_PRODUCERS = range(1 << 52, 1 << 53)
HARMED = "harmed-records"
UNKEPT = "records are neither readable nor kept"


def json_lines(output: str) -> list[Row]:
    return [json.loads(line) for line in output.splitlines() if line.startswith('{"type":')]


def place(row: Row) -> str:
    return f"{row['id']} ({partition_of(row)}@{row['offset']})"


def sequence(row: Row) -> int:
    return int(row["id"].rpartition("-")[2])


def written(disks: list[Row]) -> list[Row]:
    """Return the records and markers of the writers. The copies in mirror have the ids of their originals."""
    return [row for row in disks if not row["partition"].startswith(("mirror-", "__"))]


def with_commit(disks: list[Row]) -> set[str]:
    """Return the records that a commit marker follows on some disk."""
    ids: set[str] = set()
    pending: dict[tuple[int, str, int], list[str]] = defaultdict(list)
    for row in written(disks):
        transaction = (row["node"], row["partition"], row["producer"])
        if "id" in row:
            pending[transaction].append(row["id"])
        elif "marker" in row:
            ended = pending.pop(transaction, [])
            ids.update(ended if row["marker"] == "COMMIT" else [])
    return ids


def open_copies(disks: list[Row]) -> set[str]:
    """Return the records of mirror that some disk has in an aborted transaction, and another without that marker."""
    ends: dict[tuple[str, int], set[str]] = defaultdict(set)
    pending: dict[tuple[int, str, int], list[Row]] = defaultdict(list)
    for row in disks:
        transaction = (row["node"], row["partition"], row.get("producer", -1))
        if row["partition"].startswith("mirror-") and "id" in row:
            pending[transaction].append(row)
        elif "marker" in row:
            for record in pending.pop(transaction, []):
                ends[record["id"], record["offset"]].add(row["marker"])
    for record in (record for records in pending.values() for record in records):
        ends[record["id"], record["offset"]].add("none")
    return {name for (name, _), markers in ends.items() if "ABORT" in markers and len(markers) > 1}


def copied_twice(disks: list[Row]) -> set[str]:
    """Return the records that one disk has twice in mirror."""
    times = Counter((row["node"], row["id"]) for row in disks if row["partition"].startswith("mirror-") and "id" in row)
    return {name for (_, name), count in times.items() if count > 1}


class Judge:
    def __init__(self, lab: Cluster, load: Load, faults: Faults, out: Path, settings: dict[str, str]) -> None:
        """Note what the disks hold just before kafsck first runs. settings are those from before the faults."""
        self.settings = settings
        self.lab, self.load, self.draw, self.out = lab, load, faults.draw, out
        self.acks_before = len(load.acks.rows())
        self.received_before = list(load.received.rows())
        first = lab.freeze(out / "first")
        # What kafsck prestart could keep is due as well. Each of those logs counts as one of another node.
        kept = [[row for row in rows if lab.has_disk(row["node"])] for rows in faults.at_starts]
        self.disks = first + [row | {"node": -number} for number, rows in enumerate(kept, 1) for row in rows]
        self.held = {row["id"] for row in written(self.disks) if "id" in row}
        self.counts = Counts(first + [row for rows in kept for row in rows], faults.damaged, load.acks.rows()[: self.acks_before], self.received_before, faults.began_ms)
        self.first_verdict: list[Row] = []
        self.doubted = False  # a stated doubt has come true
        self.closed_ms = 0.0  # when the steps had ended
        self.objections: list[str] = []
        self.figures: dict[str, int] = {}

    def object(self, what: str, cases: Iterable[str]) -> None:
        if found := list(cases):
            self.objections.append(f"{len(found)} {what}, such as {', '.join(found[:3])}")

    def object_to_records(self, what: str, cases: Iterable[str]) -> None:
        """Like object, for records that are lost although they could have been kept, or that were wrongly sent."""
        if found := list(cases):
            self.figures[HARMED] = self.figures.get(HARMED, 0) + len(found)
        self.object(what, found)

    def weigh_doubt(self, has_come_true: bool) -> None:
        """Count a doubt that was stated. A needless one is a cost, and no wrong answer."""
        self.doubted |= has_come_true
        if not has_come_true:
            self.figures[NEEDLESS] = self.figures.get(NEEDLESS, 0) + 1

    def outcomes(self, outcome: str) -> set[str]:
        return {row["transaction"] for row in self.load.transactions.rows() if row["outcome"] == outcome}

    def promised(self) -> list[Row]:
        """Return the acknowledged records, without those of transactions whose producer saw no commit."""
        committed = {None, *self.outcomes("committed")}
        return [row for row in self.load.acks.rows() if row["transaction"] in committed]

    def due(self) -> list[Row]:
        """Return the promised records that were written later, or that a disk held together with a commit of their transaction."""
        acks, committed = self.load.acks.rows(), with_commit(self.disks)
        later = {row["id"] for row in acks[self.acks_before :]}
        proved = {None} | {row["transaction"] for row in acks if row["id"] in committed or row["id"] in later}
        return [row for row in self.promised() if row["transaction"] in proved and (row["id"] in self.held or row["id"] in later)]

    def check_recoverable(self, operator: Operator) -> None:
        """If the steps do not reach their end, every record must still be on a disk, or come out of the first evidence."""
        if self.lab.failing_dir:  # cp could not copy it
            self.lab.replace_failing_dir(Path(self.lab.root, "before-failing"))
        self.load.stop_all()  # what they wrote from now on would be due, but not in the copy
        due = [row for row in self.due() if row["topic"] != "state"] + list(self.last_values().values())
        left = {row.get("id") for row in written(self.lab.freeze(self.out / "last"))}
        kept = operator.evidence.incident and f"{operator.evidence.incident} --missing"
        operator.execute(f"kafsck export {kept or '../first --lost'} --out kept.jsonl")
        lines = [json.loads(line) for file in operator.desk.rglob("*.jsonl") for line in file.read_text().splitlines()]
        saved = {(row["partition"], row["offset"]) for row in lines if row.get("type") == "record"}
        gone = [row for row in due if row["id"] not in left and (partition_of(row), row["offset"]) not in saved]
        self.object_to_records(UNKEPT, map(place, gone))

    def check_service(self, operator: Operator) -> None:
        """Put the cluster back to use. The groups that are stopped start only after the lost offsets have been used again."""
        self.closed_ms = time.time() * 1000
        load, present = self.load, {state["topic"] for state in self.lab.retry("states")["partitions"]}
        if absent := sorted(set(self.draw.topics) - present):
            self.object_to_records("topics are not back", absent)
            return
        load.write_past_old_ends()
        load.start(load.reads)
        self.check_transactions_end(["orders", "ledger"])
        self.wait_for_groups(load.read())
        load.stop(load.reads)
        self.check_transactions_end(["mirror", "__consumer_offsets"])
        read = load.read()
        final = [row for row in read if row["topic"] != "mirror"]
        self.check_replicas(operator)
        self.check_events(operator, final)
        self.check_keys(final)
        self.check_groups(operator, final, [row for row in read if row["topic"] == "mirror"])
        self.check_settings(operator)
        self.check_reports(operator, final)
        self.check_counts(operator, final)
        self.object("transactional ids cannot commit", load.blocked_ids())

    def check_transactions_end(self, topics: list[str]) -> None:
        """The coordinator ends every transaction that it knows within the producer's timeout."""
        hanging = ["all partitions"]

        def all_stable() -> bool:
            states = [state for state in self.lab.states(offsets=True) if state["topic"] in topics]
            hanging[:] = [f"{partition_of(state)}@{state['stable']}" for state in states if state["stable"] < state["end"]]
            return not hanging

        self.lab.within(25, all_stable)
        self.object("transactions hang", hanging)

    def skipped(self, group: str, records: Iterable[Row]) -> list[Row]:
        got = {row["id"] for row in self.load.received.rows() if row["group"] == group}
        return [row for row in records if row["topic"] in self.load.reads[group] and row["id"] not in got]

    def wait_for_groups(self, read: list[Row]) -> None:
        """Wait until each group has every record of a partition, or has got the last one at its present offset.

        The last record may be a restored one, which the group had already read at its old offset."""
        last = {partition_of(row): row for row in read}

        def has_finished(group: str) -> bool:
            got = {(row["id"], row["offset"]) for row in self.load.received.rows() if row["group"] == group}
            ends = (last[partition_of(row)] for row in self.skipped(group, read))
            return all((row["id"], row["offset"]) in got for row in ends)

        self.lab.within(40, lambda: all(has_finished(group) for group in self.load.reads))

    def retried(self) -> set[str]:
        """Return the records that their own producer may have written twice, as it does without kafsck.

        A log had them twice before anybody looked, or the producer still waited for their acknowledgement and no restore has sent them."""
        copies = Counter((row["node"], row["partition"], row["id"]) for row in written(self.disks) if "id" in row)
        in_flight = self.held & {row["id"] for row in self.load.acks.rows()[self.acks_before :]}
        restored = {row.get("id") for row in read_rows(self.out / "last.jsonl") if row.get("producer", -1) in RESTORE_PRODUCERS}
        return {name for (_, _, name), count in copies.items() if count > 1} | (in_flight - restored)

    def check_events(self, operator: Operator, final: list[Row]) -> None:
        times = Counter(row["id"] for row in final)
        retried = self.retried()
        due, found = [row for row in self.due() if row["topic"] != "state"], {row["id"]: row for row in final}
        unreadable = [row for row in due if not times[row["id"]]]
        for doubt in last_closing(operator.seen).get("notVerified", []):
            if doubt["kind"] == "commit":
                unproved = [row for row in unreadable if row["topic"] == doubt["topic"] and row["transaction"]][: doubt["records"]]
                unreadable = [row for row in unreadable if row not in unproved]
                self.weigh_doubt(bool(unproved))
        self.object_to_records("acknowledged records are not readable", map(place, unreadable))
        self.object_to_records("records are readable twice", (place(row) for name, row in found.items() if times[name] > 1 and name not in retried))
        changed = (row for row in due if any(found.get(row["id"], row)[field] != row[field] for field in ("partition", "key", "value")))
        self.object_to_records("records came back changed", map(place, changed))
        # When an election loses an abort marker, Kafka itself commits the records with the producer's next marker.
        aborted = self.outcomes("aborted")
        visible = [row for row in self.load.acks.rows() if row["transaction"] in aborted and times[row["id"]]]
        by_kafka = with_commit(self.disks)
        self.object_to_records("aborted records are readable", (place(row) for row in visible if row["id"] not in by_kafka))
        self.figures |= {"acknowledged": len(self.promised()), "moved": sum(found.get(r["id"], r)["offset"] != r["offset"] for r in due)}

    def last_values(self) -> dict[str, Row]:
        return {row["key"]: row for row in sorted((row for row in self.due() if row["topic"] == "state"), key=sequence)}

    def check_keys(self, final: list[Row]) -> None:
        """A key has its last value, or a later one that was not acknowledged. No older one is written to its former partition."""
        table = {(row["partition"], row["key"]): row for row in final if row["topic"] == "state"}
        wanted, wrong = self.last_values(), []
        for key, want in wanted.items():
            got = table.get((want["partition"], key))
            if (got["value"] if got else None) != want["value"] and not (got and sequence(got) > sequence(want)):
                wrong.append(f"{key} ({got and got['value']} for {want['value']})")
        self.object_to_records("keys have a wrong value", wrong)
        if "deleted" not in self.draw.faults or self.draw.deleted != "state":
            offsets = {row["id"]: row["offset"] for row in self.load.acks.rows()}
            sent_again = [row for row in table.values() if offsets.get(row["id"], row["offset"]) != row["offset"] and row["key"] in wanted]
            stale = [row for row in sent_again if sequence(row) < sequence(wanted[row["key"]]) and wanted[row["key"]]["id"] in self.held]
            self.object_to_records("keys went back in time", map(place, stale))

    def check_groups(self, operator: Operator, final: list[Row], mirror: list[Row]) -> None:
        draw, promised = self.draw, {row["id"] for row in self.promised()}
        for group in draw.groups:
            skipped = [row for row in self.skipped(group, final) if row["id"] in promised]
            ranges = stated_skips(group, operator.desk)
            stated = [row for row in skipped if any(start <= row["offset"] < end for start, end in ranges.get(partition_of(row), []))]
            if ranges:
                self.weigh_doubt(bool(stated))
            self.figures |= {f"skipped-by-{group}": len(skipped)} if skipped else {}
            self.object(f"records were skipped by {group} without a word", (place(row) for row in skipped if row not in stated))
        for group in self.load.reads:
            self.check_positions(operator, group)
        if COPIER in self.load.reads:
            self.check_copier(operator, final, mirror)

    def check_positions(self, operator: Operator, group: str) -> None:
        """A group reads on from its stated positions, and the restore has written at the stated offsets and no others."""
        positions = {partition_of(position): position for position in stated_group(group, operator.desk)["positions"]}
        restored_ms = max((line["writtenMs"] for line in receipt_lines(operator.desk, "kafsck-restore-receipt")), default=0)
        later = [row for row in self.load.received.rows() if row["group"] == group and row["readMs"] > restored_ms + CLOCK_MS]
        below = [row for row in later if row["offset"] < positions.get(partition_of(row), {"after": 0})["after"]]
        self.object(f"records reached {group} from below its stated position", map(place, below))
        sent = [row for row in read_rows(self.out / "last.jsonl") if row.get("producer", -1) in RESTORE_PRODUCERS]
        for name, position in positions.items():
            offsets = [row["offset"] for row in sent if row["partition"] == name]
            span = [min(offsets), max(offsets) + 1] if offsets else None
            if position.get("restored") != span:
                self.objections.append(f"the restored offsets of {name} are {span}, but {position.get('restored')} were stated for {group}")

    def check_copier(self, operator: Operator, final: list[Row], mirror: list[Row]) -> None:
        """Only a doubt excuses gaps. The time span to check excuses duplicates."""
        copies = Counter(row["id"] for row in mirror)
        missing = [row for row in final if row["topic"] == "orders" and not copies[row["id"]]]
        # If an election loses an abort marker, the running copier's next commit includes the records that it has aborted.
        exposed = open_copies(self.disks) if "unclean" in self.draw.faults else set()
        twice = [name for name, count in copies.items() if count > 1 + (name in exposed)]
        self.figures |= {"not-copied": len(missing), "copied-twice": len(twice)}
        faults = len(missing) + len(twice)
        first_read = {row["id"]: row["readMs"] for row in reversed(self.load.received.rows()) if row["group"] == COPIER}
        # The copier notes a record only after its commit. If a fault interrupted that, the order's own time has to stand in.
        unnoted = {row.get("id") for row in self.disks if row["partition"].startswith("mirror-")}
        unnoted -= {row["id"] for row in self.received_before if row["group"] == COPIER}
        first_read |= {row["id"]: row["ackMs"] for row in self.load.acks.rows() if row["id"] in unnoted}

        def read_outside(span: Row) -> set[str]:
            return {name for name, ms in first_read.items() if not span["fromMs"] <= ms <= span["toMs"] + CLOCK_MS}

        skips = stated_skips(COPIER, operator.desk)
        missing = [row for row in missing if not any(start <= row["offset"] < end for start, end in skips.get(partition_of(row), []))]
        doubt = stated_doubt(COPIER, operator.desk, operator.seen, self.closed_ms)
        if doubt:
            outside = read_outside(doubt)
            rerun = {partition_of(at): at["offset"] for at in doubt["rerun"] or []}
            missing = [row for row in missing if row["id"] in outside or row["offset"] < rerun.get(partition_of(row), math.inf)]
        span = stated_group(COPIER, operator.desk).get("check") or doubt
        if span:
            outside = read_outside(span)
            twice = [name for name in twice if name in outside]
        if span or skips:
            self.weigh_doubt(len(missing) + len(twice) < faults)
        self.object("orders were not copied", map(place, missing))
        stated = stated_duplicates(COPIER, operator.seen)
        if len(twice) > stated and self.is_called_not_known(operator, "mayHaveRepeated"):
            earlier = copied_twice(self.disks)
            twice = [name for name in twice if name not in earlier]
            self.doubted = True
        if len(twice) > stated:
            self.object(f"orders were copied twice outside the time span to check, where {stated} were stated", twice)

    def is_called_not_known(self, operator: Operator, field: str) -> bool:
        """With the metadata, the only trace of an election or a crash can be gone. The closing check must then say that it cannot know."""
        is_hidden = "metadata" in self.draw.faults and bool({"power", "unclean", "dead"} & set(self.draw.faults))
        return is_hidden and any(line["type"] == "closing" and line.get(field) for line in operator.seen)

    def check_counts(self, operator: Operator, final: list[Row]) -> None:
        """A deletion is no loss to the first verdict, and without the metadata it cannot know the leaders."""
        draw = self.draw
        deleted = "deleted" in draw.faults and draw.deleted == "orders"
        is_complete = draw.evidence != "some-nodes" and "metadata" not in draw.faults and not deleted
        self.objections += self.counts.first_verdict(self.first_verdict, final, is_complete)
        folder = operator.evidence.incident
        closings = [line for line in operator.seen if line["type"] == "closing"]
        if folder and closings:
            operator.execute(f"kafsck report {folder} --out judged.md")
            text = (operator.desk / "judged.md").read_text()
            self.objections += self.counts.postmortem(text, closings[-1], final, read_rows(self.out / "last.jsonl"))
            if stated_doubt(COPIER, operator.desk, operator.seen, self.closed_ms) and not closings[-1].get("doubts"):
                self.objections.append("the closing check lacks the doubt about the copier")

    def check_settings(self, operator: Operator) -> None:
        """A setting may differ only if the output has named it, or has said that a topic has lost its settings."""
        if self.draw.quorum == "zookeeper" and "metadata" in self.draw.faults:
            return  # the cluster has moved to KRaft
        named = named_settings(operator.desk, operator.seen)
        without_settings = set(self.draw.topics) if has_lost_settings(operator.desk) else set()
        if any("--create" in command.split() for command in operator.commands):  # the step leaves some settings to the operator
            without_settings.add(self.draw.deleted)
        unnamed = []
        for key, value in self.lab.settings().items():
            owner, name = key.split()
            excused = owner in without_settings or name in named or "throttled" in name  # the lab sets the throttles
            if self.settings.get(key, value) != value and not excused:
                unnamed.append(f"{key} ({value} for {self.settings[key]})")
        self.object("settings have changed", unnamed)

    def check_replicas(self, operator: Operator) -> None:
        """Compare the replicas below each high watermark. Compaction runs at another time on each."""
        self.lab.wait_in_sync()
        states = [state for state in self.lab.retry("states", offsets=True)["partitions"] if state["topic"] != BALLAST]
        logs: dict[tuple[str, int], dict[int, int]] = defaultdict(dict)
        for row in self.lab.freeze(self.out / "last", backups=False):
            logs[row["partition"], row["node"]][row["offset"]] = row["content"]
        conflicts = last_closing(operator.seen).get("conflicts", [])
        stated = {(row["partition"], offset) for row in conflicts for offset in range(row["from"], row["to"]) if row["partition"].startswith(COMPACTED)}
        diverged = []
        for state in states:
            name = partition_of(state)
            for offset in range(state["end"]):
                versions = {logs[name, n].get(offset) for n in state["replicas"]}
                differs = len(versions - {None} if name.startswith(COMPACTED) else versions) > 1
                if differs and (name, offset) in stated:
                    self.doubted = True
                elif differs:
                    diverged.append(f"{name}@{offset}")
                    break
        self.object("partitions have replicas that differ", diverged)

    def without_doubted(self, operator: Operator, unreported: list[Row], without_commit: set[str]) -> list[Row]:
        """Leaves out the lost records for which kafsck has stated a doubt, and notes that doubt."""
        if operator.evidence.incident:  # a commit can be lost without a trace, so its records can only be called unproved
            stated = stated_unproved(operator.desk / operator.evidence.incident, operator.seen)
            unproved = [row for row in unreported if row["id"] in without_commit and (partition_of(row), row["offset"]) in stated]
            unreported = [row for row in unreported if row not in unproved]
            self.doubted |= bool(unproved)
        if unreported and self.is_called_not_known(operator, "mayHaveLostMore"):
            self.doubted = True
            unreported = [row for row in unreported if row["id"] in self.held]
        if unseen := last_closing(operator.seen).get("unseen"):
            topics = self.draw.topics if "deadBrokers" in unseen else unseen["topics"]
            untraced = [row for row in unreported if row["topic"] in topics and row["id"] not in self.held]
            unreported = [row for row in unreported if row not in untraced]
            self.weigh_doubt(bool(untraced))
        return unreported

    def check_reports(self, operator: Operator, final: list[Row]) -> None:
        """What is gone must have been reported. The last verdict must not report a loss or damage that does not exist."""
        readable = {row["id"] for row in final}
        gone = [row for row in self.promised() if row["topic"] != "state" and row["id"] not in readable]
        known = re.findall(r"--known \S+", next((command for command in operator.commands[::-1] if "--known" in command), ""))
        known += ["--known", operator.evidence.incident] * bool(operator.evidence.incident)
        retired = [f"--retired-id={shlex.quote(name)}" for name in operator.retired]
        _, output = operator.execute(" ".join(["kafsck --json ../last", *known, *retired]))
        lines = json_lines(output)
        without_commit = {row["id"] for row in gone} & self.held - {row["id"] for row in self.due()}
        ranges = reported_ranges(operator.seen)

        def is_reported(row: Row) -> bool:
            """Of a record that a disk held without its commit, only the marker is lost, which came after it."""
            return any(row["offset"] < end and (start <= row["offset"] or row["id"] in without_commit) for start, end in ranges[partition_of(row)])

        unreported = self.without_doubted(operator, [row for row in gone if not is_reported(row)], without_commit)
        self.object("lost records are in no reported range", map(place, unreported))
        self.figures |= {"on-no-disk": sum(row["id"] not in self.held for row in gone), "commit-on-no-disk": len(without_commit)}
        last = next((line for line in lines if line["type"] == "verdict"), {"class": "missing", "headline": output[-200:]})
        may_say = ("ok", "warning", "undetermined", *(("lost", "maybe-lost") if gone and not known else ()))
        if last["class"] not in may_say:
            self.objections.append(f"the last verdict is {last['class']}: {last['headline']}")
        if not {"power", "unclean", "unreadable"} & set(self.draw.faults):
            deleted = self.draw.deleted if "deleted" in self.draw.faults else None
            self.object("verdicts report a false loss", claimed_losses(operator.seen, deleted))
