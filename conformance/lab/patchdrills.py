#!/usr/bin/env python3
"""patchdrills.py controller|combined|large --kafsck BINARY --libs JARS [--port N] [--megabytes N]

controller, combined: kills a repair of the metadata at each call that changes a file. In each state that this leaves, the
node is formatted and started as a container would do it. The repair is then both finished and undone. Needs gcc.

large: extends an active segment with Kafka's default indexes, counts the bytes that this reads, and starts the brokers.
The segment has an aborted transaction, and the lost end has a COMMIT marker."""

import argparse
import hashlib
import itertools
import os
import shutil
import struct
import subprocess
import tempfile
from pathlib import Path

from kafkalab import Cluster

MIB = 1 << 20
KILLED, REFUSED = 137, 4
PATIENCE = 240  # seconds
STARTED = "Kafka Server started"
CLOCK = ".kafsck-clock.tmp"  # an empty file that a killed repair can leave, and the next one removes


def run(*argv: object, codes: tuple[int, ...] = (0,)) -> tuple[int, str, int]:
    """Return the exit code, the output, and the bytes that the command has read."""
    with tempfile.TemporaryFile("w+") as out:
        child = subprocess.Popen(list(map(str, argv)), stdout=out, stderr=out)
        os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)  # its counters last until it is reaped
        read = int(Path(f"/proc/{child.pid}/io").read_text().split()[1])
        out.seek(0)
        text = out.read()
    assert child.wait() in codes, f"{argv} ended with {child.returncode}:\n{text}"
    return child.returncode, text, read


def contents(folder: Path) -> dict[str, bytes | None]:
    return {str(p.relative_to(folder)): p.read_bytes() if p.is_file() else None for p in sorted(folder.rglob("*")) if p.name != CLOCK}


def seen_by_kafka(folder: Path) -> dict[str, bytes | None]:
    """Kafka ignores plain files that it does not know."""
    return {name: data for name, data in contents(folder).items() if data is None or not name.startswith("unfinished-repair.")}


class Lab(Cluster):
    def java(self) -> list[str]:
        """Kafka 3 logs through log4j 1."""
        return [*super().java(), "-Dlog4j.configuration=" + (Path(__file__).resolve().parents[1] / "live/log4j.properties").as_uri()]


class Node:
    """A log directory together with the backup beside it."""

    def __init__(self, lab: Cluster, number: int) -> None:
        self.lab = lab
        self.number = number
        self.dir = Path(lab.node_dir(number))

    def folders(self) -> list[Path]:
        return sorted(self.dir.parent.glob(self.dir.name + "*"))

    def save(self, name: str) -> None:
        shutil.rmtree(name, ignore_errors=True)
        os.mkdir(name)
        run("cp", "-a", *self.folders(), name)

    def load(self, name: str) -> None:
        run("rm", "-r", *self.folders())
        run("cp", "-a", *Path(name).iterdir(), self.dir.parent)

    def starts(self) -> bool:
        self.lab.client()("format", check=False, cluster=self.lab.s["cluster"], configs=[self.lab.write_config(self.number)], args=["--ignore-formatted"])
        log = Path(self.lab.log_file(self.number))
        log.unlink()
        self.lab.start(self.number)
        self.lab.until("a start or an exit", lambda: not self.lab.alive(self.number) or STARTED in log.read_text(), PATIENCE)
        if self.lab.alive(self.number):
            self.lab.kill(self.number)
        return STARTED in log.read_text()


def interrupted(args: argparse.Namespace, lab: Cluster) -> None:
    lab.up()
    lab.create("t", {0: [1]})
    lab.produce("t", "a-", 10)
    for n in lab.all_ids():
        lab.stop(n)
    node = Node(lab, lab.all_ids()[-1])
    log = next(node.dir.glob("__cluster_metadata-0/*.log"))
    os.truncate(log, 0)
    rebuilds = args.drill == "combined"  # the only node has no other copy
    flags = ["--rebuild-metadata", "--controller", "1", "--kafka", args.release] if rebuilds else []
    run(args.kafsck, "repair", "plan", *flags, "--out", "plan.json", *map(lab.node_dir, lab.all_ids()), codes=(0, 1))
    run(args.kafsck, "repair", "apply", "plan.json", "--patches", "patches", "--confirm", "rebuild-metadata" if rebuilds else "restore-metadata")
    apply = [args.kafsck, "repair", "apply", f"patches/broker-{node.number}.patch", node.dir]
    undo = [args.kafsck, "repair", "undo", node.dir]
    run("gcc", "-o", "killat", Path(__file__).with_name("killat.c"))
    node.save("before")
    old = contents(node.dir)
    run(*apply)
    new = contents(node.dir)
    tried: list[object] = []
    refusals = 0
    for call in itertools.count(1):
        node.load("before")
        if run("./killat", call, *apply, codes=(0, KILLED))[0] == 0:
            break
        state = (contents(node.dir), [p.name for folder in node.folders() for p in folder.glob("state-*")])
        half_changed = seen_by_kafka(node.dir) not in (old, new)
        node.save("killed")
        if state not in tried:
            tried.append(state)
            started = node.starts()
            if half_changed:
                assert not started and contents(node.dir) == state[0], f"the node ran on the files left at call {call}"
                refusals += 1
            else:  # the node may run, and the repair must not stay in its way
                run(*(apply if seen_by_kafka(Path("killed", node.dir.name)) == new else undo), codes=(0, REFUSED))
                assert not list(node.dir.glob("unfinished-repair.*")), f"the repair stays unfinished after call {call}"
                node.load("killed")
        run(*apply)
        assert contents(node.dir) == new and not (node.dir / CLOCK).exists(), f"finished after call {call}"
        node.load("killed")
        run(*undo, codes=(0,) if half_changed else (0, REFUSED))
        assert contents(node.dir) == old, f"undone after call {call}"
    for n in lab.all_ids():
        lab.start(n)
    lab.ready(timeout=PATIENCE)
    lab.wait_leader("t", 1, timeout=PATIENCE)
    assert refusals > 0 and lab.consume("t")["records"] == 10
    print(f"ok {args.drill}: killed at {call - 1} calls, which left {len(tried)} states; the node refused all {refusals} that were half changed")


def cut(log: Path, batches: int) -> int:
    """Tear a log inside one of its last batches, and return the size of what it lacks from that batch on."""
    starts = [0]
    size = log.stat().st_size
    with log.open("rb") as f:
        while starts[-1] < size:
            starts.append(starts[-1] + 12 + struct.unpack(">i", os.pread(f.fileno(), 4, starts[-1] + 8))[0])
    os.truncate(log, starts[-1 - batches] + 100)
    return size - starts[-1 - batches]


def hash_of_log(partition: Path) -> str:
    digest = hashlib.sha256()
    for log in sorted(partition.glob("*.log")):
        with log.open("rb") as f:
            while data := f.read(MIB):
                digest.update(data)
    return digest.hexdigest()


def large(args: argparse.Namespace, lab: Cluster) -> None:
    lab.up()
    lab.create("t", {0: [1, 2, 3]})
    records = args.megabytes * 62
    assert lab.produce("t", "a-", records, size=16000, group=8, acks="all", timeoutMs=PATIENCE * 1000)["acked"] == records
    aborted = lab.produce("t", "aborted-", 10, transaction="abort", timeoutMs=PATIENCE * 1000)["firstOffset"]
    lab.produce("t", "committed-", 800, size=16000, group=8, transaction="commit", timeoutMs=PATIENCE * 1000)

    def committed() -> int:
        return int(lab.consume("t", isolation="read_committed", **{"from": aborted})["records"])

    lab.until("the COMMIT marker", lambda: committed() == 800, PATIENCE)
    end = lab.produce("t", "a-", 1, acks="all")["lastOffset"] + 1
    lab.down()
    dirs = {n: Path(lab.node_dir(n)) for n in lab.all_ids()}
    first = "t-0/00000000000000000000"
    assert (dirs[1] / f"{first}.index").stat().st_size == 10 * MIB
    lacking = {n: cut(dirs[n] / f"{first}.log", batches) for n, batches in ((1, 5), (2, 2))}
    size = (dirs[1] / f"{first}.log").stat().st_size
    os.mkdir("bundles")
    collected = {n: run(args.kafsck, "collect", "--quick", d, "--out", f"bundles/{n}.kafsck")[2] for n, d in dirs.items()}
    run("cp", "-al", dirs[1], "trimmed")
    for index in [*Path("trimmed").glob("*/*.index"), *Path("trimmed").glob("*/*.timeindex")]:
        entries = index.read_bytes().rstrip(b"\0")
        index.unlink()
        index.write_bytes(entries + bytes(-len(entries) % (8 if index.suffix == ".index" else 12)))
    ratio = collected[1] / run(args.kafsck, "collect", "--quick", "trimmed", "--out", "trimmed.kafsck")[2]
    shutil.rmtree("trimmed")
    for n in 2, 3:
        run(args.kafsck, "collect", "--tails", "bundles", dirs[n], "--out", f"bundles/{n}.tails.kafsck")
    run(args.kafsck, "repair", "plan", "--stopped", "--out", "plan.json", "bundles", codes=(0, 1))
    run(args.kafsck, "repair", "apply", "plan.json", "--patches", "patches")
    beyond = max(run(args.kafsck, "repair", "apply", f"patches/broker-{n}.patch", dirs[n])[2] - lacking[n] for n in lacking)
    for n in lab.all_ids():
        lab.start(n)
    lab.ready(timeout=PATIENCE)
    lab.wait_isr("t", [1, 2, 3], timeout=PATIENCE)
    assert lab.produce("t", "b-", 1, acks="all")["lastOffset"] == end
    assert committed() == 802, "a consumer sees other transactions than before"
    lab.wait_isr("t", [1, 2, 3], timeout=PATIENCE)
    lab.stop(1, 2, 3)
    lab.down(hard=False)
    assert len({hash_of_log(dirs[n] / "t-0") for n in (1, 2, 3)}) == 1, "the replicas differ"
    for log in sorted(dirs[1].glob("t-0/*.log"))[1:]:
        assert log.with_suffix(".snapshot").exists(), f"the broker wrote no snapshot for {log}"
    verdict = run(args.kafsck, *dirs.values(), codes=(0, 1, 2, 3))[1]
    assert "DAMAGED" not in verdict and "LOST " not in verdict, verdict
    print(f"a patch on a segment of {size // MIB} MiB read {beyond / MIB:.1f} MiB beyond its changes; collect --quick read {ratio:.2f} times as much as with trimmed indexes")
    assert beyond <= 16 * MIB and ratio <= 1.2
    print("ok large")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("drill", choices=["controller", "combined", "large"])
    parser.add_argument("--kafsck", required=True, type=os.path.abspath)
    parser.add_argument("--libs", required=True, type=os.path.abspath)
    parser.add_argument("--release", default="4.4")
    parser.add_argument("--port", type=int, default=21000)
    parser.add_argument("--megabytes", type=int, default=1000)
    args = parser.parse_args()
    is_large = args.drill == "large"
    config: dict[str, object] = {"initial.broker.registration.timeout.ms": PATIENCE * 1000}
    if is_large:
        config |= {"log.index.size.max.bytes": 10 * MIB, "broker.session.timeout.ms": 18000, "transaction.state.log.num.partitions": 1}
    with tempfile.TemporaryDirectory(prefix="kafsck-patch-") as work:
        os.chdir(work)
        lab = Lab("lab", args.libs, [1, 2, 3] if is_large else [1], args.port, config=config, controller=None if args.drill == "combined" else 9, quiet=True)
        try:
            (large if is_large else interrupted)(args, lab)
        finally:
            lab.down()


if __name__ == "__main__":
    main()
