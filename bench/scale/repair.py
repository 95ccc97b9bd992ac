#!/usr/bin/env python3
"""Measure what a repair by bundles and patches reads, writes and keeps (Linux; needs go). See docs/performance.md."""
import argparse
import json
import os
import shutil
import struct
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import NamedTuple

MIB = 1 << 20


class Budget(NamedTuple):
    read: int
    disk: int


def size(files: Iterable[Path]) -> int:
    return sum(f.stat().st_size for f in files)


def allocated(folder: Path) -> int:
    return sum(f.lstat().st_blocks * 512 for f in folder.rglob("*"))


def last_segment(partition: Path) -> Path:
    return max(partition.glob("*.log"))


class Cluster:
    """Three generated brokers, and the bytes that all commands on them have read and written."""

    def __init__(self, args: argparse.Namespace, work: Path, history: int) -> None:
        self.args, self.work, self.history = args, work, history
        self.data = work / "data"
        self.read = self.written = self.disk = 0

    def generate(self, name: str = "data", oops: str = "") -> list[Path]:
        subprocess.run([self.work.parent / "gen", "-shape", "h", "-n", str(self.args.megabytes), "-history", str(self.history),
                        "-oops", oops, "-out", self.work / name], check=True)
        return sorted((self.work / name).iterdir())

    def kafsck(self, *argv: object) -> str:
        with tempfile.TemporaryFile("w+") as out:
            child = subprocess.Popen([self.args.binary, *map(str, argv)], cwd=self.work, stdin=subprocess.DEVNULL, stdout=out)
            os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)  # its counters last until it is reaped
            counters = Path(f"/proc/{child.pid}/io").read_text().split()
            self.read, self.written = self.read + int(counters[1]), self.written + int(counters[3])
            if child.wait() not in (0, 1):
                sys.exit(f"{child.args!r} ended with exit code {child.returncode}")
            out.seek(0)
            return out.read()

    def collect(self, brokers: list[Path], *flags: object, folder: str = "bundles", suffix: str = "") -> None:
        (self.work / folder).mkdir(exist_ok=True)
        for broker in brokers:
            self.kafsck("collect", broker, *flags, "--out", f"{folder}/{broker.name}{suffix}.kafsck")

    def repair(self, *flags: str, confirm: tuple[str, ...] = ()) -> None:
        """Plan from the bundles, and apply every patch. The extra disk is that of the brokers."""
        before = allocated(self.data)
        self.kafsck("repair", "plan", *flags, "--out", "plan.json", "bundles")
        lines = [json.loads(line) for line in self.kafsck("repair", "apply", "--json", "plan.json", "--patches", "patches", *confirm).splitlines()]
        for patch in (line for line in lines if line["type"] == "repair-patch"):
            self.kafsck("repair", "apply", patch["path"], self.data / f"broker-{patch['broker']}")
        self.disk = allocated(self.data) - before


def checkpoint(c: Cluster) -> Budget:
    brokers = c.generate()
    damaged = brokers[0] / "orders.t000-0"
    (damaged / "leader-epoch-checkpoint").write_bytes(bytes(8))
    c.collect(brokers, "--quick")
    c.repair()
    return Budget(16 * MIB + size(damaged.glob("*.log")), MIB)


def cut_power(broker: Path, batches: int, torn: bool) -> int:
    """Take the last batches of every log, and mark its last segment as unflushed. Return the bytes taken."""
    (broker / ".kafka_cleanshutdown").unlink()
    points, marks, taken = [], [], 0
    for line in (broker / "replication-offset-checkpoint").read_text().splitlines()[2:]:
        topic, number, end = line.split()
        log = last_segment(broker / f"{topic}-{number}")
        log.with_name(f"{int(end):020d}.snapshot").unlink()
        data, starts, at = log.read_bytes(), [], 0
        while at < len(data):
            base, length = struct.unpack_from(">qi", data, at)
            starts.append((at, base))
            at += 12 + length
        at, end_offset = starts[-batches] if batches else (at, int(end))
        os.truncate(log, at - 100 * torn)
        taken += len(data) - at + torn * (starts[1][0] - starts[0][0])
        for suffix in ".index", ".timeindex":
            os.truncate(log.with_suffix(suffix), 0)
        points.append(f"{topic} {number} {int(log.stem)}\n")
        marks.append(f"{topic} {number} {end_offset}\n")
    for name, lines in ("recovery-point", points), ("replication", marks):
        (broker / f"{name}-offset-checkpoint").write_text(f"0\n{len(lines)}\n" + "".join(lines))
    return taken


def extend(c: Cluster, torn: bool = False) -> Budget:
    brokers = c.generate()
    changed = sum(cut_power(broker, batches, torn) for broker, batches in zip(brokers, (5, 2, 0), strict=True))
    unflushed = size(last_segment(p) for p in c.data.glob("*/o*-[0-9]"))
    c.collect(brokers, "--quick")
    c.collect(brokers, "--tails", "bundles", suffix=".tails")
    c.repair("--stopped")
    return Budget(16 * MIB + 2 * unflushed, MIB + 2 * changed)


def adopt(c: Cluster) -> Budget:
    c.collect(c.generate("old", "deleted"), "--quick", folder="earlier")
    topic = size(c.work.glob("old/*/oops-*/*"))
    c.collect(c.generate(oops="again"), "--quick")
    c.repair("--adopt", "oops", "--with", "earlier", "--stopped")
    return Budget(16 * MIB + 3 * topic, topic + MIB)  # the MiB is for journals and partly used blocks


def rebuild(c: Cluster) -> Budget:
    brokers = c.generate()
    for broker in brokers:
        shutil.rmtree(broker / "__cluster_metadata-0")
    c.collect(brokers, "--quick")
    c.repair("--rebuild-metadata", "--controller", "1,2,3", confirm=("--confirm", "rebuild-metadata"))
    return Budget(16 * MIB, 16 * MIB)


ROWS: dict[str, Callable[[Cluster], Budget]] = {"checkpoint": checkpoint, "extend": extend, "torn": partial(extend, torn=True), "adopt": adopt, "rebuild": rebuild}


def measure(args: argparse.Namespace, work: Path, row: str) -> bool:
    runs = []
    for history in args.history, 10 * args.history:
        with tempfile.TemporaryDirectory(dir=work) as folder:
            runs.append(Cluster(args, Path(folder), history))
            budget = ROWS[row](runs[-1])
    short, long = runs
    growth = max(long.read / short.read, long.written / short.written)
    met = max(short.read, long.read) <= budget.read and max(short.disk, long.disk) <= budget.disk and growth <= 1.1
    print(f"{'ok  ' if met else 'MISS'} {row}: read {long.read / MIB:.1f} MiB of {budget.read / MIB:.1f}, written {long.written / MIB:.2f} MiB, "
          f"extra disk {long.disk / MIB:.2f} MiB of {budget.disk / MIB:.2f}; with ten times the history, {long.read / short.read:.2f} times "
          f"the reads and {long.written / short.written:.2f} times the writes", flush=True)
    return met


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", metavar="KAFSCK_BINARY", type=os.path.abspath)
    parser.add_argument("--row", action="append", choices=ROWS, help="only this row (repeatable)")
    parser.add_argument("--megabytes", type=int, default=10, help="size of each last segment (default: 10)")
    parser.add_argument("--history", type=int, default=3, help="MB of flushed segments in nine replicas; the second run has ten times that (default: 3)")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="kafsck-scale-") as work:
        subprocess.run(["go", "build", "-o", Path(work, "gen"), "./scale"], cwd=Path(__file__).resolve().parents[1], check=True)
        results = [measure(args, Path(work), row) for row in args.row or ROWS]
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
