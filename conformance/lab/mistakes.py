"""A small cluster with a history, and the mistakes that take its records out of service while they are still on disk."""

import shutil
from collections.abc import Callable, Iterable
from pathlib import Path

from kafkalab import random_id
from loadlab import TIMEOUT, LoadCluster
from workload import GrowingLog, Row, partition_of

CONFIG = {
    # Every topic overrides this. One that comes back with the brokers' default loses its records within the drill.
    "log.retention.ms": 5000,
    "log.segment.delete.delay.ms": 10000,
    "transaction.state.log.num.partitions": 2,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
}
MONTH = str(30 * 24 * 3600 * 1000)
SMALL_SEGMENTS = {"internal.segment.bytes": "1024"}
TOPICS = {
    "orders": (3, {"retention.ms": MONTH, "min.insync.replicas": "2", "max.message.bytes": "2000000", **SMALL_SEGMENTS}),
    "state": (2, {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01", **SMALL_SEGMENTS}),
}
GROUPS = ("billing", "legacy")
TRANSACTIONAL_ID = "orders-writer"
PRINCIPAL = "User:billing"
METADATA = "__cluster_metadata-0"


class Clients:
    """Producers and administration in single steps. acks has every record that was acknowledged."""

    def __init__(self, lab: LoadCluster, out: Path) -> None:
        self.lab = lab
        self.out = out
        self.acks: list[Row] = []

    def states(self, topics: Iterable[str]) -> list[Row]:
        return [state for state in self.lab.retry("states")["partitions"] if state["topic"] in topics]

    def create(self, topic: str, partitions: int, configs: dict[str, str], shift: int = 0) -> None:
        brokers = self.lab.brokers
        assignment = {str(p): [brokers[(p + shift + i) % 3] for i in range(3)] for p in range(partitions)}
        self.lab.call("create", topic=topic, assignment=assignment, configs=configs, timeoutMs=60000)
        self.lab.until(f"the topic {topic}", lambda: self.states([topic]), TIMEOUT)
        self.lab.wait_in_sync()

    def send(self, topic: str, rounds: int, transactional_id: str | None = None, leave_open: bool = False) -> None:
        props = {"transactional.id": transactional_id} if transactional_id else {}
        request = {"partitions": len(self.states([topic])), "rounds": rounds, "perBatch": 4, "first": 10**7 + len(self.acks), "props": props}
        self.acks += self.lab.call("send", check=True, topic=topic, leaveOpen=leave_open, **request)["acks"]

    def move_leaders(self, topics: Iterable[str], to: int | None = None) -> None:
        """Elect the given broker, or else each partition's next replica."""
        states = self.states(topics)
        for state in states:
            at = state["replicas"].index(to) if to in state["replicas"] else state["replicas"].index(state["leader"]) + 1
            state["replicas"] = state["replicas"][at:] + state["replicas"][:at]
        wanted = {partition_of(state): state["replicas"][0] for state in states}

        def elected() -> bool:
            self.lab.call("lead", partitions=states)
            return {partition_of(state): state["leader"] for state in self.states(topics)} == wanted

        self.lab.until("the elections", elected, 60, 0.5)
        self.lab.say("new leaders")

    def consume(self, group: str, topic: str) -> None:
        """Let a group read and commit all that the topic holds. legacy commits no leader epochs."""
        received = GrowingLog(self.out / "received.jsonl")
        wanted = {row["value"] for row in self.acks if row["topic"] == topic and not row["aborted"]}
        request = {"topics": [topic], "bareOffsets": group == "legacy", "props": {"isolation.level": "read_committed"}}
        self.lab.retry("reader", name=group, received=str(received.path), **request)
        self.lab.until(f"the group {group}", lambda: wanted <= {row["value"] for row in received.rows() if row["group"] == group}, TIMEOUT)
        self.lab.call("finish", names=[group], abandon=False)


def write_history(lab: LoadCluster, clients: Clients) -> None:
    """Start a cluster. Give orders several segments and leader epochs, with idempotent, committed and aborted records in each."""
    lab.s["config"] |= CONFIG
    lab.up()
    for topic, (partitions, configs) in TOPICS.items():
        clients.create(topic, partitions, configs)
    lab.retry("allow", topic="orders", principal=PRINCIPAL)
    clients.send("state", 12)
    for epoch in range(4):
        if epoch:
            clients.move_leaders(TOPICS)
        clients.send("orders", 2)
        clients.send("orders", 3, TRANSACTIONAL_ID)
        if epoch in (1, 2):
            clients.consume(GROUPS[epoch - 1], "orders")
    clients.send("state", 1)
    lab.wait_in_sync()
    lab.until("the cleaner", lambda: all(cleaned(lab, n) for n in lab.brokers), TIMEOUT)
    lab.until("the last markers", lambda: transactions_ended(lab, "orders"), TIMEOUT)


def cleaned(lab: LoadCluster, n: int) -> bool:
    checkpoints = [Path(log_dir, "cleaner-offset-checkpoint") for log_dir in lab.log_dirs(n)]
    return sum(path.read_text().count("state ") for path in checkpoints if path.exists()) == TOPICS["state"][0]


def transactions_ended(lab: LoadCluster, topic: str) -> bool:
    """The markers of a transaction are written after its producer has its answer."""
    states = [state for state in lab.states(offsets=True) if state["topic"] == topic]
    return all(state["stable"] == state["end"] for state in states)


def files(lab: LoadCluster, pattern: str) -> list[Path]:
    return [path for n in lab.brokers for log_dir in lab.log_dirs(n) for path in Path(log_dir).glob(pattern)]


def copy_before_removal(lab: LoadCluster, copies: Path, pattern: str, ready: Callable[[], bool]) -> None:
    """Copy the running cluster once the files are renamed, and then wait until the brokers have removed them."""
    lab.until(f"the renaming to {pattern}", ready, TIMEOUT, 0.1)
    renamed = len(files(lab, pattern))
    lab.snapshot(str(copies))
    if len(list(copies.rglob(pattern))) < renamed:
        raise RuntimeError(f"the brokers removed {pattern} before the copy")
    lab.until(f"the removal of {pattern}", lambda: not files(lab, pattern), TIMEOUT)


def delete_topic(lab: LoadCluster, copies: Path | None) -> None:
    lab.call("deleteTopic", topic="orders")
    pattern = "orders-*-delete"

    def renamed() -> bool:
        return len(files(lab, pattern)) == 3 * TOPICS["orders"][0]

    if copies:
        copy_before_removal(lab, copies, pattern, renamed)
    else:
        lab.until(f"the renaming to {pattern}", renamed, TIMEOUT)


def lower_retention(lab: LoadCluster, copies: Path) -> None:
    """Let retention delete every segment of orders, and correct the setting at once."""
    segments = {path.with_suffix(".log.deleted") for path in files(lab, "orders-*/*.log")}
    lab.retry("alterTopic", topic="orders", configs={"retention.ms": "1"})
    lab.until("retention", lambda: all(path.exists() for path in segments), TIMEOUT, 0.1)
    lab.retry("alterTopic", topic="orders", configs={"retention.ms": MONTH})
    copy_before_removal(lab, copies, "orders-*/*.log.deleted", lambda: all(path.exists() for path in segments))


def stop_all(lab: LoadCluster) -> None:
    """Stop the brokers first, because a controlled shutdown needs the controllers."""
    for nodes in (lab.brokers, lab.separate_controllers()):
        lab.shut_down(nodes)


def lose_metadata(lab: LoadCluster) -> None:
    """Remove the disks of the separate controllers, and every other copy of the metadata."""
    for n in lab.separate_controllers():
        shutil.rmtree(lab.node_dir(n))
    for path in files(lab, METADATA):
        shutil.rmtree(path)
    for path in files(lab, "bootstrap.checkpoint"):
        path.unlink()


def format_anew(lab: LoadCluster) -> None:
    """Start with empty metadata, so that every partition becomes -stray. Combined nodes get a new cluster id too."""
    replicas = sum(len(lab.replica_dirs(n)) for n in lab.brokers)
    stop_all(lab)
    lose_metadata(lab)
    if lab.shape.combined:
        lab.s["cluster"] = random_id()
        for path in files(lab, "meta.properties"):
            path.unlink()
    lab.format("--ignore-formatted")
    lab.start_all(lab.all_ids())
    lab.until("the renaming to -stray", lambda: len(files(lab, "*-stray")) == replicas, TIMEOUT)
