"""A cluster with remote storage in a folder, whose topics all have the same number of partitions."""

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import NamedTuple

import account
from jvm import Jvm
from kafkalab import Client, Cluster

from .node import CONFIG, CompiledClient, replace

WAIT_SECONDS = 120
CONTROLLER = 9
SMALL_SEGMENTS = {"internal.segment.bytes": "2048"}
SEGMENT_RECORDS = 15


class Record(NamedTuple):
    offset: int
    key: str
    value: str


class TieredCluster(Cluster):
    def __init__(self, libs: Path, work: Path, port: int, brokers: Sequence[int], partitions: int) -> None:
        self.remote = work / "remote"
        config = {
            **CONFIG,
            "broker.session.timeout.ms": 12000,
            "auto.leader.rebalance.enable": "false",
            "metadata.log.max.record.bytes.between.snapshots": 1 << 20,
            "log.retention.ms": -1,
            "log.index.interval.bytes": 256,
            "log.cleaner.min.cleanable.ratio": 0,
            "remote.log.storage.system.enable": "true",
            "remote.log.storage.manager.class.name": "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
            "remote.log.metadata.manager.listener.name": "PLAINTEXT",
            "remote.log.manager.task.interval.ms": 1000,
            "remote.fetch.max.wait.ms": 10000,
            "rlmm.config.remote.log.metadata.topic.replication.factor": len(brokers),
            "rlmm.config.remote.log.metadata.topic.min.isr": 1,
            "rlmm.config.remote.log.metadata.topic.num.partitions": 1,
            "rsm.config.dir": str(self.remote),
        }
        super().__init__(str(work), str(libs), brokers, port, config=config, heap="512m", controller=CONTROLLER if len(brokers) > 1 else None, quiet=True)
        account.make_dir(self.remote)
        self.jvm = Jvm(libs, work)
        self.work = work
        self.brokers = list(brokers)
        self.partitions = partitions

    def java(self) -> list[str]:
        return self.jvm.command()

    def client(self) -> Client:
        self._client = self._client or CompiledClient(self.jvm, "TwinClient")
        return self._client

    def data(self, node: int) -> Path:
        return Path(self.node_dir(node))

    def save_as(self, recording: str) -> None:
        self.snapshot(str(self.work / recording))
        replace(self.remote, self.work / recording / "remote")

    def reset_to(self, recording: str) -> None:
        for node in self.all_ids():
            replace(self.work / recording / self.copy_name(node), self.data(node))
        replace(self.work / recording / "remote", self.remote)

    def start_nodes(self, *nodes: int) -> None:
        for node in nodes:
            self.start(node)
        self.ready(timeout=WAIT_SECONDS)

    def create_topic(self, topic: str, settings: dict[str, str]) -> None:
        assignment = {str(number): self.brokers for number in range(self.partitions)}
        self.call("create", topic=topic, assignment=assignment, configs=SMALL_SEGMENTS | settings)

    def alter(self, topics: Iterable[str], settings: dict[str, str]) -> None:
        for topic in topics:
            self.call("alterTopic", topic=topic, configs=settings)

    def write(self, topics: Iterable[str], numbers: range, abort: bool = False, unique_keys: bool = False) -> None:
        """By default most records use a key again, so the cleaner removes both entire batches and single records."""
        records = [(f"k{n if unique_keys or n % 15 < 3 else n % 7:03}", str(n)) for n in numbers]
        self.call("writeAll", topics=list(topics), partitions=self.partitions, records=records, abort=abort)

    def trim(self, topics: Iterable[str], offset: int) -> None:
        self.call("trimAll", topics=list(topics), partitions=self.partitions, offset=offset)

    def read(self, topics: Iterable[str]) -> dict[str, list[Record]]:
        reply = self.call("readAll", topics=list(topics), partitions=self.partitions)
        return {partition: [Record(*fields) for fields in records] for partition, records in reply["records"].items()}

    def logs(self, topics: Iterable[str]) -> list[Path]:
        """The partition directories on the running brokers."""
        return [self.data(node) / f"{topic}-{number}" for topic in topics for node in self.brokers if self.alive(node) for number in range(self.partitions)]

    def wait_in_sync(self, topics: Iterable[str]) -> None:
        running = [node for node in self.brokers if self.alive(node)]

        def in_sync() -> bool:
            return all(sorted(state["isr"]) == running for topic in topics for state in self.call("describe", topic=topic)["partitions"])

        self.until("all replicas to be in sync", in_sync, WAIT_SECONDS, step=1)
