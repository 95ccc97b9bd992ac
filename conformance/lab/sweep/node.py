"""The node of the sweep, and the two recordings of its log directory."""

import shutil
import subprocess
from pathlib import Path

from jvm import Jvm
from kafkalab import Client, Cluster
from launcher import HERE

from .damages import METADATA, PARTITIONS, TOPIC

STOPS = ("clean", "killed")
CONFIG = {
    "log.retention.check.interval.ms": 500,
    "log.cleaner.backoff.ms": 500,
    "log.segment.delete.delay.ms": 100,
    "log.flush.offset.checkpoint.interval.ms": 2000,
    "log.flush.start.offset.checkpoint.interval.ms": 2000,
    "replica.high.watermark.checkpoint.interval.ms": 1000,
    "metadata.log.max.record.bytes.between.snapshots": 2800,
    "transaction.state.log.num.partitions": 1,
    "transaction.state.log.replication.factor": 1,
    "transaction.state.log.min.isr": 1,
    "broker.heartbeat.interval.ms": 500,
    "broker.session.timeout.ms": 4000,
}


def replace(source: Path, target: Path) -> None:
    """Copies a directory with its owners and times."""
    shutil.rmtree(target, ignore_errors=True)
    target.parent.mkdir(parents=True, exist_ok=True)
    subprocess.run(["cp", "-a", source, target], check=True)


class CompiledClient(Client):
    def __init__(self, jvm: Jvm, program: str = "LabClient") -> None:
        self.launch([*jvm.command(), "-Xmx256m", program], None, str(jvm.work / "client.log"))


class Node(Cluster):
    def __init__(self, libs: Path, work: Path, port: int) -> None:
        super().__init__(str(work), str(libs), [1], port, config=CONFIG, quiet=True)
        self.jvm = Jvm(libs, work)
        self.data = Path(self.node_dir(1))

    def java(self) -> list[str]:
        return [*self.jvm.command(), f"-Dlog4j.configuration=file:{HERE}/../live/log4j.properties"]  # for Log4j 1, before Kafka 4

    def client(self) -> Client:
        self._client = self._client or CompiledClient(self.jvm)
        return self._client

    def recording(self, stop: str) -> Path:
        return Path(self.root, stop)

    def write(self, topic: str, partition: int, count: int, **more: object) -> None:
        reply = self.produce(topic, "v", count, partition=partition, group=5, size=400, batchBytes=4096, props={"retry.backoff.ms": "10"}, **more)
        assert reply["acked"] == count, reply

    def record(self) -> None:
        """Gives every partition several segments and an aborted transaction, and every checkpoint a line."""
        small = {"segment.bytes" if self.jvm.before_4 else "internal.segment.bytes": "16000"}
        self.up()
        self.call("create", topic=TOPIC, assignment={str(number): [1] for number in range(PARTITIONS)}, configs=small)
        self.create("compacted", {0: [1]}, cleanup_policy="compact", **small)
        self.write("compacted", 0, 50, keys=50)
        for number in range(PARTITIONS):
            self.write(TOPIC, number, 5, transaction="abort")
            self.write(TOPIC, number, 90)
        self.call("deleteRecords", topic=TOPIC, partition=PARTITIONS - 1, offset=16)
        self.until("a compaction", lambda: "compacted" in (self.data / "cleaner-offset-checkpoint").read_text())
        self.until("a metadata snapshot", lambda: any(int(file.name[:20]) for file in (self.data / METADATA).glob("*.checkpoint")))
        self.stop(1)
        replace(self.data, self.recording("clean"))
        self.start(1)
        self.ready()
        for number in range(PARTITIONS):
            self.write(TOPIC, number, 35)
        self.create("late", {0: [1]})  # it is unlikely to be in a metadata snapshot
        self.write("late", 0, 10)
        self.kill(1)
        replace(self.data, self.recording("killed"))
        self.down()
