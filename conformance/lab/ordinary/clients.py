"""The topics and the clients of the ordinary life."""

from dataclasses import dataclass, field
from pathlib import Path

from drill.cluster import Cluster
from drill.drawing import Draw
from drill.load import KEYS, Load
from workload import Row


@dataclass(frozen=True)
class Topic:
    partitions: int
    per_round: int
    pause_ms: int = 400
    replicas: int = 3
    configs: dict[str, str] = field(default_factory=dict)
    producer: dict[str, str] = field(default_factory=dict)


TOPICS = {
    "orders": Topic(3, 6),
    "clicks": Topic(3, 3, replicas=2, configs={"min.insync.replicas": "1"}),
    "metrics": Topic(3, 3, pause_ms=100, producer={"acks": "1", "enable.idempotence": "false"}),
    "ledger": Topic(2, 2, producer={"transactional.id": "ledger", "transaction.timeout.ms": "10000"}),
    "state": Topic(1, 4, configs={"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.1", "segment.ms": "15000"}),
    "brief": Topic(1, 2, configs={"retention.ms": "20000", "segment.ms": "10000"}),
    "scratch": Topic(1, 1),  # deleted on the way
}
LASTING = ("orders", "clicks", "ledger")  # written with acks=all, and neither retention nor compaction removes their records


class Clients(Load):
    def __init__(self, lab: Cluster, draw: Draw, out: Path, topics: dict[str, Topic]) -> None:
        super().__init__(lab, draw, out)
        self.settings = topics
        self.writers = list(topics)
        self.reads = {group: list(LASTING) for group in draw.groups}

    def create_topics(self) -> None:
        for name, topic in self.settings.items():
            assignment = {str(p): [(p + i) % 3 + 1 for i in range(topic.replicas)] for p in range(topic.partitions)}
            self.lab.call("create", topic=name, assignment=assignment, configs={"min.insync.replicas": "2"} | topic.configs, timeoutMs=60000)

    def start_writer(self, topic: str, props: dict[str, str]) -> None:
        """Unlike in the drill, the transactional id stays the same, as that of a real application does."""
        settings = self.settings[topic]
        self.lab.call(
            "writer",
            name=topic,
            topic=topic,
            props=settings.producer,
            seed=self.starts,
            keys=KEYS,
            tombstones=topic == "state",
            acks=str(self.acks.path),
            transactions=str(self.transactions.path),
            partitions=settings.partitions,
            perRound=settings.per_round,
            pauseMs=settings.pause_ms,
            first=self.starts * 1_000_000,
        )

    def missing(self) -> list[Row]:
        """Return the acknowledged records of the lasting topics that no consumer can read."""
        promised = [row for row in self.acks.rows() if row["topic"] in LASTING]
        readable = {row["id"] for row in self.read_topics(LASTING, "read_uncommitted")}
        return [row for row in promised if row["id"] not in readable]
