"""Three brokers and a controller with Kafka's default settings, and their clients."""

from collections import Counter
from dataclasses import dataclass, field, replace
from pathlib import Path

from drill.cluster import Cluster
from drill.drawing import NEWEST, draw
from drill.load import Load
from jvm import Jvm

PATIENCE = 300  # seconds
FIRST_USER = 60_100
RECORD_BYTES = 930  # on the disk
PER_ROUND = 8  # 20 records a second
IDENTITY = (
    "process.roles",
    "node.id",
    "listeners",
    "advertised.listeners",
    "controller.listener.names",
    "listener.security.protocol.map",
    "controller.quorum.voters",
    "log.dirs",
)
# Four nodes share one small machine, and the run takes minutes. All other settings are the defaults.
SETTINGS: dict[str, object] = {
    "broker.session.timeout.ms": 25_000,
    "controller.quorum.fetch.timeout.ms": 10_000,
    "controller.quorum.election.timeout.ms": 10_000,
    "log.retention.check.interval.ms": 30_000,
    "log.cleaner.dedupe.buffer.size": 16 << 20,
}


@dataclass(frozen=True)
class Topic:
    partitions: int
    share: float  # of the records that fill the disks
    codec: str = "lz4"
    configs: dict[str, str] = field(default_factory=dict)


TOPICS = {
    "orders": Topic(36, 0.35),
    "payments": Topic(12, 0.05, configs={"min.insync.replicas": "2"}),
    "clicks": Topic(24, 0.16, "zstd"),
    "metrics": Topic(12, 0.02, configs={"retention.ms": "240000", "segment.ms": "60000"}),
    "state": Topic(12, 0.03, "zstd", {"cleanup.policy": "compact", "segment.ms": "120000", "min.cleanable.dirty.ratio": "0.1"}),
    "bulk": Topic(3, 0.34, configs={"segment.bytes": str(100 << 20)}),
    "ledger": Topic(6, 0.05),  # written in transactions, of which a fifth are aborted
}
PLAIN = ("orders", "payments", "clicks", "bulk")
GROUPS = {"billing": ["orders", "payments", "ledger"], "analytics": ["clicks", "metrics"], "cache": ["state"]}
DRAW = replace(
    draw(1),
    release=NEWEST,
    quorum="separate",
    brokers=(1, 2, 3),
    dirs=1,
    topics=(),
    groups=(),
    faults=("unclean", "power"),
    evidence="bundles",
    quick=True,
    server_logs=False,
    habits=(),
    secured=False,
)


class DefaultCluster(Cluster):
    def __init__(self, libs: Path, jvm: Jvm, port: int) -> None:
        super().__init__(DRAW, libs, jvm, port)
        self.s["heap"] = "1g"

    def config(self, n: int) -> dict[str, object]:
        return {name: value for name, value in super().config(n).items() if name in IDENTITY} | SETTINGS

    def user(self, n: int) -> int:
        return FIRST_USER + n

    def wait_in_sync(self) -> None:
        self.until("full ISRs", lambda: all(len(state["isr"]) == 3 for state in self.states()), PATIENCE, 2)

    def megabytes(self, n: int) -> float:
        return sum(log.stat().st_size for replica in self.replica_dirs(n) for log in replica.glob("*.log")) / 1e6


class Clients(Load):
    def __init__(self, lab: Cluster, out: Path) -> None:
        super().__init__(lab, DRAW, out)
        self.draw = replace(DRAW, topics=tuple(TOPICS))
        self.writers = list(TOPICS)
        self.reads = dict(GROUPS)
        self.ledger_id = "ledger"

    def create_topics(self) -> None:
        for name, topic in TOPICS.items():
            assignment = {str(p): [(p + i) % 3 + 1 for i in range(3)] for p in range(topic.partitions)}
            self.lab.call("create", topic=name, assignment=assignment, configs=topic.configs, timeoutMs=60000)

    def start_all(self) -> None:
        if not self.starts:
            self.wait_for_leaders()
        self.starts += 1
        for name in TOPICS.keys() - self.running:
            self.start_writer(name, {"transactional.id": self.ledger_id} if name == "ledger" else {})
        for name in GROUPS.keys() - self.running:
            protocol = "consumer" if name == "analytics" and not self.lab.jvm.before_4 else "classic"
            props = {"isolation.level": "read_committed", "request.timeout.ms": "30000", "group.protocol": protocol}
            self.lab.call("reader", name=name, received=str(self.received.path), topics=GROUPS[name], bareOffsets=False, props=props)
        self.running = {*TOPICS, *GROUPS}

    def commits_within(self, seconds: float) -> bool:
        seen = len(self.transactions.rows())
        return bool(self.lab.within(seconds, lambda: any(row["outcome"] == "committed" for row in self.transactions.rows()[seen:])))

    def replace_ledger_id(self) -> None:
        self.stop(["ledger"], abandon=True)
        self.ledger_id += "-new"
        self.start_all()

    def wait_for_leaders(self) -> None:
        """Ask every leader for its offsets. One that is not ready refuses a producer's first batch and can accept the second,
        which kafsck rightly reports as sequence-start."""
        partitions = sum(topic.partitions for topic in TOPICS.values())

        def all_answer() -> bool:  # the broker that lists the topics may not know them all yet
            return sum(state["topic"] in TOPICS for state in self.lab.states(offsets=True)) == partitions

        self.lab.until("the leaders of the new topics", all_answer, PATIENCE)

    def start_writer(self, topic: str, props: dict[str, str]) -> None:
        self.lab.call(
            "writer",
            name=topic,
            topic=topic,
            # With a long queue, records would time out after the broker has written them, and have no acknowledgement.
            props=props | {"compression.type": TOPICS[topic].codec, "request.timeout.ms": "25000", "buffer.memory": str(2 << 20)},
            seed=self.starts,
            keys=10_000,
            tombstones=False,
            acks=str(self.acks.path),
            transactions=str(self.transactions.path),
            partitions=TOPICS[topic].partitions,
            perRound=PER_ROUND,
            first=self.starts * 10_000_000,
            padding=RECORD_BYTES - 60,
        )

    def write(self, megabytes: float, seconds: float) -> None:
        """Write faster until every topic has acknowledged its share. It takes longer if the machine cannot keep up."""
        seen = len(self.acks.rows())
        left = Counter({name: int(megabytes * 1e6 / RECORD_BYTES * topic.share) for name, topic in TOPICS.items()})
        for name, count in left.items():
            self.tune(name, perRound=max(int(count / seconds * 0.4), PER_ROUND))

        def done() -> bool:
            nonlocal seen
            rows = self.acks.rows()
            left.subtract(row["topic"] for row in rows[seen:] if row["topic"] in left)
            seen = len(rows)
            for name in [name for name, count in left.items() if count <= 0]:
                self.tune(name, perRound=PER_ROUND)
                del left[name]
            return not left

        self.lab.until(f"{megabytes} MB", done, PATIENCE + 4 * seconds, 0.5)
