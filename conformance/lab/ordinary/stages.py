"""Takes a cluster through its ordinary life, and copies its files at each stage."""

import time
from collections.abc import Iterator
from pathlib import Path

from drill.cluster import PATIENCE, Cluster
from drill.life import Life

from .clients import TOPICS, Clients

EXPIRY_SECONDS = 15
CONFIG = {
    "producer.id.expiration.check.interval.ms": 2000,
    "transactional.id.expiration.ms": EXPIRY_SECONDS * 1000,
    "transaction.remove.expired.transaction.cleanup.interval.ms": 2000,
    "metadata.log.max.snapshot.interval.ms": 60000,
    "log.segment.delete.delay.ms": 10000,
    "broker.session.timeout.ms": 9000,
    "replica.lag.time.max.ms": 8000,
}


def live(lab: Cluster, clients: Clients) -> Iterator[str]:
    """Yield the name of each stage when the cluster has reached it."""
    life = Life(lab, clients)
    for n in lab.brokers:
        lab.stop(n)
        if n == 2:
            clients.wait_rounds(3)
            yield "rolling"
        life.start_stopped()
    life.elect_preferred()
    yield "rolled"

    life.kill(1)
    lab.wait_fenced(1)
    clients.wait_rounds(3)
    yield "killed"
    life.start_stopped()
    yield "returned"
    life.elect_preferred()
    life.stall(2)
    life.elect_preferred()
    yield "stalled"

    lab.retry("reassign", topic="clicks", partition=1, replicas=[3, 1])
    lab.wait_isr("clicks", [3, 1], 1, PATIENCE)
    life.settle()
    yield "reassigned"

    clients.stop(["scratch", "ledger"])
    clients.writers.remove("scratch")
    clients.tune("clicks", perRound=0)
    lab.retry("deleteTopic", topic="scratch")
    clients.wait_rounds(2)
    yield "deleted"

    # Only for now: a producer that expires during an outage can really skip sequence numbers.
    lab.retry("alterBroker", broker="", configs={"producer.id.expiration.ms": str(EXPIRY_SECONDS * 1000)})
    time.sleep(EXPIRY_SECONDS + 5)
    lab.retry("alterBroker", broker="", configs={"producer.id.expiration.ms": None})
    clients.start(["ledger"])
    clients.tune("clicks", perRound=TOPICS["clicks"].per_round)
    life.settle()
    wait_for_snapshots(lab)
    yield "expired"

    for n in lab.brokers:
        lab.stop(n)
    yield "stopped"
    life.start_stopped()
    life.elect_preferred()
    yield "restarted"


def wait_for_snapshots(lab: Cluster) -> None:
    """A starting broker takes its settings from its newest metadata snapshot, and would expire producers early again."""
    since = time.time()
    folders = [folder for n in lab.brokers for folder in Path(lab.node_dir(n)).glob("*/__cluster_metadata-0")]

    def are_written() -> bool:
        return all(any(file.stat().st_mtime > since for file in folder.glob("*.checkpoint")) for folder in folders)

    lab.until("new metadata snapshots", are_written, PATIENCE, 1)


def record(lab: Cluster, stage: Path) -> None:
    """To keep the recording small, leave out the preallocated indexes of the metadata log."""
    lab.snapshot(str(stage / "nodes"))
    for index in stage.glob("nodes/*/__cluster_metadata-0/*index"):
        if index.stat().st_size > 1 << 20:
            index.unlink()
    copy_logs(lab, stage)
    (stage / "running.txt").write_text(",".join(map(str, lab.running())) + "\n")


def copy_logs(lab: Cluster, folder: Path) -> None:
    """Split the brokers' output as Kafka's default configuration does, and leave out the settings and stack traces."""
    for n in lab.brokers:
        text = Path(lab.log_file(n)).read_text().replace(lab.root, "/data")
        lines = [line for line in text.splitlines(keepends=True) if not line.startswith("\t")]
        for name in "server.log", "state-change.log":
            path = folder / "logs" / f"broker-{n}" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text("".join(line for line in lines if line.endswith("logger)\n") == (name == "state-change.log")))
