"""The topics and applications of a cluster under load, and the logs in which the applications record what they saw."""

import json
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from loadlab import TIMEOUT, LoadCluster

Row = dict[str, Any]
KEYS = 60


@dataclass(frozen=True)
class Topic:
    partitions: int
    per_round: int  # records in each round of the producer, which takes 0.4 s
    configs: dict[str, str] = field(default_factory=dict)
    codec: str = "none"


SMALL_SEGMENTS = {"internal.segment.bytes": "4096"}
TOPICS = {
    "orders": Topic(4, 24, codec="lz4"),
    "safe": Topic(3, 9, {"min.insync.replicas": "2", "unclean.leader.election.enable": "false"}, "zstd"),
    "state": Topic(2, 16, {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.1", **SMALL_SEGMENTS}),
    "brief": Topic(2, 16, {"retention.bytes": "12000", **SMALL_SEGMENTS}),
    "ledger": Topic(2, 4),
    "audit": Topic(1, 6, {"message.timestamp.type": "LogAppendTime"}),
    "jobs": Topic(2, 8),
}
# billing commits leader epochs, so it notices a truncation. legacy does not. workers is a share group.
GROUPS = {"billing": ["orders", "safe", "ledger"], "legacy": ["orders", "ledger", "audit"], "workers": ["jobs"]}


def partition_of(row: Row) -> str:
    return f"{row['topic']}-{row['partition']}"


def read_rows(path: Path) -> list[Row]:
    return [json.loads(line) for line in path.read_text().splitlines()]


def write_rows(path: Path, rows: Iterable[Row]) -> None:
    path.write_text("".join(json.dumps(row, separators=(",", ":")) + "\n" for row in rows))


class GrowingLog:
    """A file of JSON lines to which the applications still append."""

    def __init__(self, path: Path) -> None:
        path.touch()
        self.path = path
        self.position = 0
        self.parsed: list[Row] = []

    def rows(self) -> list[Row]:
        with open(self.path, "rb") as file:
            file.seek(self.position)
            data = file.read()
        complete = data[: data.rfind(b"\n") + 1]
        self.position += len(complete)
        self.parsed += map(json.loads, complete.splitlines())
        return self.parsed


class Workload:
    def __init__(self, lab: LoadCluster, out: Path, topics: Iterable[str], isolation: str, tombstones: bool = False) -> None:
        self.lab = lab
        self.out = out
        self.topics = list(topics)
        self.groups = [group for group in GROUPS if group != "workers" or lab.shape.share]
        self.isolation = isolation
        self.tombstones = tombstones
        self.acks = GrowingLog(out / "acks.jsonl")
        self.transactions = GrowingLog(out / "transactions.jsonl")
        self.received = GrowingLog(out / "received.jsonl")
        self.writers_started = 0

    def create_topics(self, main_leader: int | None = None) -> None:
        """Spread the leaders, or give main_leader all but orders-3 and those of safe."""
        brokers = self.lab.brokers
        for number, name in enumerate(self.topics):
            assignment = {}
            for p in range(TOPICS[name].partitions):
                first = (number + p) % 3
                replicas = brokers[first:] + brokers[:first]
                if main_leader is not None and name != "safe":
                    others = [n for n in brokers if n != main_leader][:: 1 if (number + p) % 2 else -1]
                    replicas = [*others, main_leader] if p == 3 else [main_leader, *others]
                assignment[str(p)] = replicas
            configs = TOPICS[name].configs
            if self.lab.jvm.before_4:
                configs = {key.removeprefix("internal."): value for key, value in configs.items()}
            self.lab.call("create", topic=name, assignment=assignment, configs=configs, timeoutMs=60000)
        self.lab.wait_in_sync()

    def start(self) -> None:
        """Start all applications, and wait until every group has received records."""
        self.start_writers(self.topics)
        self.start_groups(self.groups)
        self.lab.until("records in every group", lambda: {row["group"] for row in self.received.rows()} >= set(self.groups), TIMEOUT)
        self.wait_acks(self.topics, 4)
        self.lab.wait_in_sync()
        self.lab.say("the load runs")

    def start_writers(self, topics: Iterable[str]) -> None:
        """Each call numbers its records anew and has its own transactional id, so it ends no transaction of an earlier one."""
        for name in topics:
            topic = TOPICS[name]
            props = {"compression.type": topic.codec}
            if name == "ledger":
                props |= {"transactional.id": f"ledger-writer-{self.writers_started}", "transaction.timeout.ms": "15000"}
            self.lab.call(
                "writer", name=name, topic=name, partitions=topic.partitions, perRound=topic.per_round, firstKey=0, keys=KEYS,
                first=self.writers_started * 1_000_000, tombstones=self.tombstones and name == "state", props=props,
                seed=self.lab.shape.seed, acks=str(self.acks.path), transactions=str(self.transactions.path),
            )  # fmt: skip
        self.writers_started += 1

    def start_groups(self, groups: Iterable[str]) -> None:
        for group in groups:
            props = {"isolation.level": self.isolation, "session.timeout.ms": "8000", "heartbeat.interval.ms": "1000"}
            if group == "billing" and not self.lab.jvm.before_4:
                props = {"isolation.level": self.isolation, "group.protocol": "consumer"}
            self.lab.retry(
                "shareReader" if group == "workers" else "reader", name=group, topics=GROUPS[group], bareOffsets=group == "legacy",
                props={} if group == "workers" else props, received=str(self.received.path),
            )  # fmt: skip

    def stop(self, names: Iterable[str], abandon: bool = False) -> None:
        """Stop the writers of these topics and the members of these groups. abandon does not wait for the brokers."""
        self.lab.call("finish", names=list(names), abandon=abandon)

    def wait_acks(self, topics: Iterable[str], rounds: int) -> None:
        """Wait until every partition of the topics has acknowledged its share of so many more rounds."""
        wanted = {f"{t}-{p}": rounds * TOPICS[t].per_round // TOPICS[t].partitions for t in topics for p in range(TOPICS[t].partitions)}
        start = len(self.acks.rows())

        def enough() -> bool:
            new = [partition_of(row) for row in self.acks.rows()[start:]]
            return all(new.count(partition) >= count for partition, count in wanted.items())

        self.lab.until("acknowledgements", enough, TIMEOUT)

    def write_past_old_ends(self, topics: Iterable[str]) -> None:
        """Use every lost offset again, so that a group that stands too far ahead skips records."""
        topics = [topic for topic in topics if any(topic in read for read in GROUPS.values())]
        highest: dict[str, int] = {}
        for row in self.acks.rows() + self.received.rows():
            if row["topic"] in topics:
                highest[partition_of(row)] = max(highest.get(partition_of(row), 0), row["offset"])
        start = len(self.acks.rows())

        def past() -> bool:
            latest = {partition_of(row): row["offset"] for row in self.acks.rows()[start:]}
            return all(latest.get(partition, 0) > offset + 10 for partition, offset in highest.items())

        for topic in topics:
            self.lab.call("tune", name=topic, perRound=TOPICS[topic].per_round * 8)
        self.lab.until("new records at the lost offsets", past, TIMEOUT)
        for topic in topics:
            self.lab.call("tune", name=topic, perRound=TOPICS[topic].per_round)

    def read(self, name: str, isolation: str, without: str = "") -> list[Row]:
        topics = [topic for topic in self.topics if topic != without]
        self.lab.retry("read", topics=topics, out=str(self.out / name), props={"isolation.level": isolation})
        return read_rows(self.out / name)

    def skipped(self, final: list[Row]) -> dict[str, list[Row]]:
        """Return the records of the final read that each group has not received."""
        got = {(row["group"], row["id"]) for row in self.received.rows()}
        return {group: [r for r in final if r["topic"] in GROUPS[group] and (group, r["id"]) not in got] for group in self.groups}

    def drain(self, final: list[Row]) -> None:
        """Wait until every group has received the last record of each of its partitions, and then for redeliveries."""
        last = list({partition_of(row): row for row in final}.values())
        if self.lab.within(60, lambda: not any(self.skipped(last).values())):
            self.lab.within(8, lambda: not self.skipped(final).get("workers"))
