"""Holds what kafsck said of an incident, and what clients can read after it, against the acknowledgements."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from datetime import datetime, timezone
from typing import NamedTuple

from workload import Row, partition_of

from .cluster import PLAIN
from .faults import Truth
from .recovery import Answers

TOLERANCE = 0.05
MIN_INTERRUPTIONS = 8  # a quick step shows no status line
CLOCK_MS = 2000  # the metadata log gets a record twice a second, and texts round to seconds
LASTING = (*PLAIN, "ledger")  # neither retention nor compaction removes their records
SPAN = re.compile(r"written during (\S+) ([\d:]+)(?:–|Z – (\S+) )([\d:]+)Z")  # the end has a date only after midnight


class Result(NamedTuple):
    holds: bool
    text: str


def of_type(lines: list[Row], kind: str) -> list[Row]:
    return [line for line in lines if line["type"] == kind]


def topic_of(line: Row) -> str:
    return str(line["partition"].rpartition("-")[0])


def near(what: str, stated: int, true: int) -> Result:
    return Result(abs(stated - true) <= TOLERANCE * true, f"{what}: {stated}, against {true}")


def none(what: str, cases: Iterable[object]) -> Result:
    found = list(cases)
    return Result(not found, f"{len(found)} {what}" + f", such as {found[:3]}" * bool(found))


def milliseconds(day: str, clock: str) -> float:
    return datetime.fromisoformat(f"{day} {clock}").replace(tzinfo=timezone.utc).timestamp() * 1000


def spans_in(postmortem: str) -> list[tuple[float, float]]:
    return [(milliseconds(day, first), milliseconds(last_day or day, last)) for day, first, last_day, last in SPAN.findall(postmortem)]


class Judge:
    def __init__(self, truth: Truth, transactions: list[Row]) -> None:
        self.truth = truth
        committed = {None} | {row["transaction"] for row in transactions if row["outcome"] == "committed"}
        self.aborted = {row["transaction"] for row in transactions if row["outcome"] == "aborted"}
        self.promised = [row for row in truth.acks if row["transaction"] in committed]
        self.lacking = [row for row in self.promised if row["offset"] >= truth.shortest[partition_of(row)]]
        self.held = [row for row in self.lacking if row["offset"] < truth.longest[partition_of(row)]]
        self.gone = [row for row in self.lacking if row["offset"] >= truth.longest[partition_of(row)]]

    def first_verdict(self, lines: list[Row], text: str) -> Iterator[Result]:
        verdict = of_type(lines, "verdict")[0]
        losses = [line for line in of_type(lines, "loss") if topic_of(line) in LASTING]
        totals = verdict["atRisk" if self.gone else "lost"]
        stated = sum(totals[grade][kind] for grade in ("committed", "unproven") for kind in ("userRecords", "unclassifiedRecords"))
        yield near("records that only some disks have", stated, len(self.held))
        yield Result(f"{totals['committed']['userRecords']:,} committed" in " ".join(text.split()), "the text has the total of the JSON")
        for topic in PLAIN:
            stated = sum(line["records"] for line in losses if line["heldBy"] and topic_of(line) == topic)
            yield near(f"those of {topic}", stated, sum(row["topic"] == topic for row in self.held))
        if self.gone:
            yield self.bound("the verdict", verdict["lost"]["committed"]["userRecords"])
        yield from self.ranges(losses)
        for event in verdict["crashes"] if self.gone else verdict["events"]:
            yield self.time_of_fault(event["fromTimeMs"], event["toTimeMs"])

    def bound(self, source: str, stated: int) -> Result:
        """A record can be committed just before a crash, and its acknowledgement never arrive. So the logs set the limit."""
        truth = self.truth
        cut = sum(end - truth.longest[name] for name, end in truth.written.items() if not name.startswith("__"))
        holds = 0 < stated <= cut if self.gone else stated == 0
        return Result(holds, f"records on no disk, by {source}: at least {stated}; {len(self.gone)} were acknowledged, of {cut} offsets")

    def time_of_fault(self, from_ms: float, to_ms: float) -> Result:
        early = self.truth.from_ms - from_ms
        late = to_ms - self.truth.to_ms
        return Result(max(early, late) <= CLOCK_MS, f"the time of the fault is off by {max(early, late, 0):.0f} ms")

    def ranges(self, losses: list[Row]) -> Iterator[Result]:
        truth = self.truth
        by_partition: dict[str, list[Row]] = defaultdict(list)
        for line in losses:
            by_partition[line["partition"]].append(line)

        def is_true(line: Row) -> bool:
            first, end = (truth.shortest, truth.longest) if line["heldBy"] else (truth.longest, truth.written)
            return bool(first[line["partition"]] <= line["from"] and (line["to"] or 0) <= end[line["partition"]])

        def naming(row: Row) -> list[Row]:
            return [line for line in by_partition[partition_of(row)] if line["from"] <= row["offset"] < (line["to"] or 0)]

        def is_in_time(row: Row, line: Row) -> bool:
            """A record is written between its creation and its acknowledgement. One that no disk has is replayed by the former."""
            latest = row["ackMs"] if line["heldBy"] else row["timestamp"]
            first = line["firstTimestampMs"] or row["timestamp"]
            last = line["lastTimestampMs"] or row["timestamp"]
            return bool(first <= latest and row["timestamp"] <= last + CLOCK_MS)

        yield none("ranges include offsets that were not lost so", ((x["partition"], x["from"], x["to"]) for x in losses if not is_true(x)))
        yield none("records on some disks are in no range", (row["id"] for row in self.held if row["topic"] in LASTING and not naming(row)))
        mistimed = ((partition_of(row), row["offset"]) for row in self.lacking for line in naming(row) if not is_in_time(row, line))
        yield none("records were written outside the time of their range", mistimed)

    def recovery(self, answers: Answers, readable: list[Row]) -> Iterator[Result]:
        closing = of_type(answers.later, "closing")[-1]
        yield Result(closing["closed"] and "postmortem.html" in answers.files, "closed, with a postmortem")
        if answers.interruptions:
            yield Result(len(answers.interruptions) >= MIN_INTERRUPTIONS, f"interrupted at {answers.interruptions}")
        else:
            yield Result(len(answers.actions) <= 6, f"{len(answers.actions)} actions: {', '.join(answers.actions)}")
            yield Result(0 < answers.requests <= 4, f"at most {answers.requests} requests to a node before the start")
            visits = [name for name in answers.files if ".tails" in name]
            yield Result(len(visits) <= 3, f"{len(visits)} requests to the 3 brokers for records or details")
        yield none("files list known losses", (name for name in answers.files if name.startswith("known")))
        yield self.bound("the closing check", closing["lostForGood"]["committed"]["userRecords"])
        if self.gone:
            proved = of_type(answers.first, "verdict")[0]["lost"]["committed"]["userRecords"]
            yield Result(closing["lostForGood"]["committed"]["userRecords"] >= proved, f"closing keeps the proved loss of {proved}")
        else:
            # A recovery that outlasts the retention also sees records expire that were never lost.
            back = closing["restored"] + closing["superseded"]
            expired = min(closing["expired"], sum(row["topic"] == "metrics" for row in self.held), max(len(self.held) - back, 0))
            yield near("restored, superseded or expired", back + expired, len(self.held))
        yield from self.records(readable, answers.verdict)
        yield from self.postmortem(answers.postmortem, closing)

    def records(self, readable: list[Row], screens: str) -> Iterator[Result]:
        """After a power cut, a transaction is due only if every partition has it and its marker on some disk."""
        times = Counter(row["id"] for row in readable)
        gone = {row["id"] for row in self.gone}
        at_the_end = [row for row in self.promised if self.gone and row["offset"] + 1 >= self.truth.longest[partition_of(row)]]
        cut = {row["transaction"] for row in at_the_end} - {None}
        due = [row for row in self.promised if row["topic"] in LASTING and row["id"] not in gone and row["transaction"] not in cut]
        yield none(f"of {len(due)} records are not readable exactly once", (row["id"] for row in due if times[row["id"]] != 1))
        # When an election loses an abort marker, Kafka itself commits the records before it with the producer's next marker.
        visible = [row for row in self.truth.acks if row["transaction"] in self.aborted and times[row["id"]]]
        in_place = {(row["id"], row["offset"]) for row in readable if row["offset"] < self.truth.shortest.get(partition_of(row), 0)}
        was_warned = "ABORT markers are lost" in screens
        excused = {row["id"] for row in visible if was_warned and times[row["id"]] == 1 and (row["id"], row["offset"]) in in_place}
        yield none("aborted records are readable, apart from those of a warning", (row["id"] for row in visible if row["id"] not in excused))

    def postmortem(self, text: str, closing: Row) -> Iterator[Result]:
        count = closing["lostForGood"]["committed"]["userRecords"] if self.gone else closing["restored"]
        yield Result(f"{count:,}" in text, f"the postmortem has the closing check's count of {count}")
        yield Result(("unclean" in text) != bool(self.gone), "the postmortem names an unclean election only if this incident had one")
        yield Result("min.insync.replicas=2" not in text, "the postmortem does not advise min.insync.replicas, which saved no record of payments")
        spans = spans_in(text)
        written = [row["timestamp"] for row in self.gone or self.held if row["topic"] in LASTING]
        outside = (at for at in written if not any(first - CLOCK_MS <= at <= last + CLOCK_MS for first, last in spans))
        yield none("lost records were written outside the postmortem's times", outside)
