#!/usr/bin/env python3
"""Takes writes away from a single combined node, or gives it another's. Lets the clients go on, and checks what kafsck makes of it."""

import argparse
import json
import shlex
import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from faults import BATCH_HEADER, LOG_OVERHEAD, cut_tail, recovery_point
from kafkalab import Cluster, Reply, random_id

JAVA = Path(__file__).resolve().parent.parent / "java"
NODE = 1
PATIENCE_MS = 120_000
CONFIG = {
    "transaction.state.log.num.partitions": 1,
    "transaction.state.log.replication.factor": 1,
    "transaction.state.log.min.isr": 1,
    "broker.session.timeout.ms": 20_000,  # a busy machine must not cause an election
}


def now_ms() -> float:
    """Return a time that lies strictly between the earlier writes and the later ones."""
    time.sleep(0.1)
    ms = time.time() * 1000
    time.sleep(0.1)
    return ms


class Node:
    def __init__(self, lab: Cluster, programs: Path) -> None:
        self.lab = lab
        self.programs = programs
        self.disk = Path(lab.node_dir(NODE))

    def start(self) -> None:
        self.lab.start(NODE)
        self.lab.ready(timeout=300)

    def copy(self, name: str) -> None:
        self.lab.snapshot(f"{self.lab.root}/{name}")

    def produce(self, topic: str, prefix: str, count: int, **options: object) -> None:
        reply = self.lab.produce(topic, prefix, count, timeoutMs=PATIENCE_MS, **options)
        assert reply["acked"] == count, reply

    def read(self, topic: str) -> list[Reply]:
        out = Path(self.lab.root, "read.jsonl")
        self.lab.consume(topic, out=str(out), isolation="read_committed", timeoutMs=PATIENCE_MS)
        print("a read_committed consumer gets:", out.read_text(), sep="\n")
        return [json.loads(line) for line in out.read_text().splitlines()]

    def run(self, program: str, *args: str) -> subprocess.CompletedProcess[str]:
        done = subprocess.run([self.programs / program, *args], cwd=self.lab.root, capture_output=True, text=True, check=False)
        print("$", program, *args)
        print(f"{done.stdout}{done.stderr}exit code {done.returncode}", flush=True)
        return done

    def later_commits(self, path: str) -> list[tuple[str, int, int]]:
        lines = map(json.loads, self.run("kafsck", "verdict", "--json", path).stdout.splitlines())
        return [(x["severity"], x["from"], x["to"]) for x in lines if x.get("code") == "committed-by-later-transaction"]


def half_transaction(node: Node) -> None:
    """A power cut takes the second record of an open transaction, and the coordinator's record that it has begun."""
    lab = node.lab
    topic = "lab"  # HoldTransaction uses it as the transactional id, which must be that of LabClient
    lab.create(topic, {0: [NODE]})
    node.produce(topic, "before-", 1, transaction="commit")
    hold = [*lab.java(), str(JAVA / "HoldTransaction.java"), lab.bootstrap(), topic]
    with subprocess.Popen(hold, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as producer:
        assert producer.stdout is not None and "open\n" in producer.stdout
        node.copy("healthy")
        lab.kill(NODE)
        producer.kill()
    for name in f"{topic}-0", "__transaction_state-0":
        cut_last_batch(node.disk / name)
    node.start()
    node.produce(topic, "after-", 1, transaction="commit")
    lab.until("the marker", lambda: "after-1" in [r["value"] for r in node.read(topic)])
    offsets = {r["value"]: r["offset"] for r in node.read(topic)}
    assert list(offsets) == ["before-1", "first", "after-1"], offsets

    node.copy("copies")
    node.run("kafsck", "copies")
    node.run("kafsck", "collect", "copies/broker-1", "--out", "node.kafsck")
    assert not node.later_commits("healthy")
    for path in "copies", "node.kafsck":
        assert node.later_commits(path) == [("warning", offsets["first"], offsets["first"] + 1)], path


def cut_last_batch(replica: Path) -> None:
    segment = max(replica.glob("*.log"))
    data = segment.read_bytes()
    position = 0
    while True:
        offset, length, _, _ = BATCH_HEADER.unpack_from(data, position)
        end = position + LOG_OVERHEAD + length
        if end == len(data):
            break
        position = end
    assert offset >= recovery_point(replica), "a power cut cannot take a batch that was flushed"
    segment.write_bytes(data[:position])


def keys_after_power_cut(node: Node) -> None:
    """A power cut takes values of a compacted topic, which a backup has."""
    create_prices(node)
    flushed_ms = now_ms()
    write_and_crash(node)
    assert cut_tail(node.disk / "prices-0", flushed_ms, torn=False) is not None
    overwrite_and_restore(node)


def keys_after_rollback(node: Node) -> None:
    """The newer value has the leader epoch of the lost one."""
    roll_back(node)
    lost = overwrite_and_restore(node)
    assert lost[0]["leaderEpoch"] == node.read("prices")[-1]["leaderEpoch"], "the leader epoch was not used again"


def keys_below_export(node: Node) -> None:
    """The newer value also lies below the first offset of the export, which leaves out the lost values of k1 and k2."""
    roll_back(node)
    node.start()
    node.produce("prices", "newer-", 1, keys=4, **{"from": 3})
    restore(node, ["newer-3", "lost-4"], "--offsets", "6..")


def roll_back(node: Node) -> None:
    """Take the disk back to a snapshot. The metadata go back with it, so the next start gives out the same leader epoch again."""
    create_prices(node)
    node.lab.stop(NODE)
    node.copy("snapshot")
    node.start()
    write_and_crash(node)
    shutil.rmtree(node.disk)
    shutil.copytree(Path(node.lab.root, "snapshot/broker-1"), node.disk)


def create_prices(node: Node) -> None:
    node.lab.create("prices", {0: [NODE]}, cleanup_policy="compact")
    node.produce("prices", "base-", 4, keys=4)


def write_and_crash(node: Node) -> None:
    node.produce("prices", "lost-", 4, keys=4, group=1)
    time.sleep(6)  # the checkpoint of the high watermark
    node.lab.kill(NODE)
    node.copy("backup")


def overwrite_and_restore(node: Node) -> list[Reply]:
    """Give k3 a new value at a lower offset than its lost one, and restore. Return the exported records."""
    node.start()
    node.produce("prices", "newer-", 1, keys=4, **{"from": 3})
    lost = restore(node, ["newer-3", "lost-1", "lost-2", "lost-4"])
    assert [x["mark"] for x in lost] == ["absent", "absent", "superseded", "absent"], lost
    return lost


def restore(node: Node, want: list[str], *filters: str) -> list[Reply]:
    """Export and restore what only the backup has, and check the values after the fork. Return the exported records."""
    node.copy("copies")
    node.run("kafsck", "copies", "--before", "backup")
    node.run("kafsck", "export", "--missing", "--out", "lost.jsonl", *filters, "--before", "backup", "copies")
    for _ in range(2):  # the second run must send nothing
        done = node.run("kafsck-restore", "lost.jsonl", "--bootstrap-server", node.lab.bootstrap(), "--execute")
        values = [r["value"] for r in node.read("prices")]
        assert values[4:] == want, values
        assert done.returncode == 0
    lines = map(json.loads, Path(node.lab.root, "lost.jsonl").read_text().splitlines())
    return [x for x in lines if x["type"] == "record"]


def copied_directory(node: Node) -> None:
    """A partition's directory is copied into a new cluster."""
    copy_into_new_cluster(node, "*")


def copied_segments(node: Node) -> None:
    """Only its segments are, so the topic id is right."""
    copy_into_new_cluster(node, "0*")


def copy_into_new_cluster(node: Node, pattern: str) -> None:
    """The new producers get the ids and the sequences of the old ones, so Kafka would take their records for duplicates."""
    lab = node.lab
    lab.create("orders", {0: [NODE]})
    lab.stop(NODE)  # a restart raises the leader epoch
    node.start()
    old = produce_three(node, "old")
    lab.stop(NODE)
    source = node.disk.rename(Path(lab.root, "old"))
    lab.down()  # the client has the id of the old cluster
    lab.s["cluster"] = random_id()
    lab.format()
    node.start()
    lab.create("orders", {0: [NODE]})
    lab.stop(NODE)
    for file in (source / "orders-0").glob(pattern):
        shutil.copy2(file, node.disk / "orders-0")
    lab.stop_correcting_owners()

    take_steps_to_start(node)
    new = produce_three(node, "new")
    values = [r["value"] for r in node.read("orders")]
    assert values == old + new, values
    lab.stop(NODE)
    assert node.run("kafsck", node.disk.name).returncode == 0


def produce_three(node: Node, prefix: str) -> list[str]:
    """Let three producers send one record each, and return the values."""
    for producer in "abc":
        node.produce("orders", f"{prefix}-{producer}", 1)
    return [f"{prefix}-{producer}1" for producer in "abc"]


def take_steps_to_start(node: Node) -> None:
    """Run the printed commands on the node's own directory, until a step starts it."""
    command = f"kafsck {node.disk.name}"
    for _ in range(5):
        lines = map(json.loads, node.run(*shlex.split(command), "--json").stdout.splitlines())
        step = next(x for x in lines if x["type"] == "step" and x["kind"] != "keep-stopped")
        if step["kind"] == "start":
            node.start()
            return
        command = next((x["command"] for x in step["instead"] if x["command"].endswith("--in-place")), step["command"])
    raise AssertionError("the steps do not lead to a start")


def removed_segments(node: Node) -> None:
    """Somebody removes files while the broker runs. The printed steps save every record across a restart."""
    lab = node.lab
    patterns = {"logs": "*.log", "files": "0*", "oldest": "0" * 20 + ".*"}
    for topic in patterns:
        lab.create(topic, {0: [NODE]}, **{"internal.segment.bytes": 2048})
        node.produce(topic, "before-", 120, group=10)
    time.sleep(6)  # the checkpoint of the high watermark
    for topic, pattern in patterns.items():
        for file in (node.disk / f"{topic}-0").glob(pattern):
            file.unlink()
    node.produce("logs", "meanwhile-", 3)
    assert node.run("kafsck", node.disk.name).stdout.startswith("DO NOT STOP")
    take_saving_steps(node)
    node.produce("logs", "unpaused-", 2)
    take_saving_steps(node)
    assert "stop" in take_saving_steps(node)
    lab.stop(NODE)
    if node.run("kafsck", node.disk.name).returncode != 0:
        node.run("kafsck", "repair", "--yes", node.disk.name)
    lab.stop_correcting_owners()
    node.start()
    counts = {topic: len(node.read(topic)) for topic in patterns}
    assert counts == {"logs": 125, "files": 120, "oldest": 120}, counts
    assert node.run("kafsck", node.disk.name).returncode == 0


def take_saving_steps(node: Node) -> list[str]:
    """Run the commands that save segments, and return the kinds of all steps."""
    lines = map(json.loads, node.run("kafsck", node.disk.name, "--json").stdout.splitlines())
    steps = [x for x in lines if x["type"] == "step"]
    for step in steps:
        if step["kind"] == "save":
            subprocess.run(["sh", "-c", step["command"]], check=True)
    return [step["kind"] for step in steps]


def late_restore(node: Node) -> None:
    """A key is deleted after its value was lost, and the tombstone expires before the restore."""
    lab = node.lab
    lab.call("alterBroker", broker="", configs={"log.cleaner.backoff.ms": "500"})
    create_prices(node)
    flushed_ms = now_ms()
    write_and_crash(node)
    assert cut_tail(node.disk / "prices-0", flushed_ms, torn=False) is not None
    node.start()
    lab.call("alterTopic", topic="prices", configs={"delete.retention.ms": "1000", "segment.ms": "500", "min.cleanable.dirty.ratio": "0"})
    node.produce("prices", "newer-", 1, keys=4, **{"from": 3})
    node.copy("copies")
    node.run("kafsck", "export", "--missing", "--out", "lost.jsonl", "--before", "backup", "copies")
    node.produce("prices", "deleted-", 1, keys=4, tombstones=True)

    def has_expired() -> bool:
        node.produce("prices", "newer-", 1, keys=4, **{"from": 3})
        return all(r["key"] != "k1" for r in node.read("prices"))

    lab.until("the tombstone to expire", has_expired, 120, 1)
    done = node.run("kafsck-restore", "lost.jsonl", "--bootstrap-server", lab.bootstrap(), "--execute")
    assert all(r["key"] != "k1" for r in node.read("prices"))
    assert done.returncode != 0 and "--give-up" in done.stdout + done.stderr


CASES: dict[str, Callable[[Node], None]] = {
    case.__name__: case
    for case in (half_transaction, keys_after_power_cut, keys_after_rollback, keys_below_export, copied_directory, copied_segments, removed_segments, late_restore)
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("case", choices=CASES)
    parser.add_argument("--bin", type=Path, required=True, help="the folder with kafsck and kafsck-restore")
    parser.add_argument("--libs", required=True)
    parser.add_argument("--work", required=True)
    parser.add_argument("--port", type=int, default=21340)
    parser.add_argument("--feature", action="append", default=[], metavar="NAME=LEVEL")
    args = parser.parse_args()
    lab = Cluster(args.work, args.libs, nodes=[NODE], port=args.port, config=CONFIG)
    try:
        lab.format(*(f"--feature={feature}" for feature in args.feature))
        node = Node(lab, args.bin.resolve())
        node.start()
        CASES[args.case](node)
        print("passed:", args.case)
    finally:
        lab.down()


if __name__ == "__main__":
    main()
