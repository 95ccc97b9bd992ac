#!/usr/bin/env python3
"""Measure what a repair by bundles and patches reads, writes and keeps (Linux; needs go). See bench/README.md."""
import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import uuid
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import NamedTuple

from powercut import cut_power

MIB = 1 << 20


class Budget(NamedTuple):
    read: int
    disk: int
    moves_history: bool = False  # then no log is another one, and the journal names each file that moves


def size(files: Iterable[Path]) -> int:
    return sum(f.stat().st_size for f in files)


def allocated(files: Iterable[Path]) -> int:
    return sum({s.st_ino: s.st_blocks * 512 for s in map(Path.lstat, files)}.values())  # a hard link takes no space


def last_segment(partition: Path) -> Path:
    return max(partition.glob("*.log"))


def generate(work: Path, out: Path, *flags: object) -> list[Path]:
    subprocess.run([work / "gen", "-shape", "h", *map(str, flags), "-out", out], check=True)
    return sorted(out.iterdir())


def link_or_copy(source: str, target: str) -> None:
    """Share the closed segments, which no row changes, so that the history is generated only once."""
    closed = source.endswith(".log") and Path(source) != last_segment(Path(source).parent)
    (os.link if closed else shutil.copy2)(source, target)


class Cluster:
    """A copy of three generated brokers, and the bytes that all commands on them have read and written."""

    def __init__(self, args: argparse.Namespace, work: Path, generated: Path) -> None:
        self.args, self.work, self.data = args, work, work / "data"
        shutil.copytree(generated, self.data, copy_function=link_or_copy)
        self.brokers = sorted(self.data.iterdir())
        self.read = self.written = self.disk = 0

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
        before = allocated(self.data.rglob("*"))
        self.kafsck("repair", "plan", *flags, "--out", "plan.json", "bundles")
        lines = [json.loads(line) for line in self.kafsck("repair", "apply", "--json", "plan.json", "--patches", "patches", *confirm).splitlines()]
        for patch in (line for line in lines if line["type"] == "repair-patch"):
            self.kafsck("repair", "apply", patch["path"], self.data / f"broker-{patch['broker']}")
        self.disk = allocated(self.data.rglob("*")) - before


def checkpoint(c: Cluster) -> Budget:
    damaged = c.brokers[0] / "orders.t000-0"
    (damaged / "leader-epoch-checkpoint").write_bytes(bytes(8))
    c.collect(c.brokers, "--quick")
    c.repair()
    return Budget(16 * MIB + size(damaged.glob("*.log")), MIB)


def checkpoint_by_path(c: Cluster) -> Budget:
    damaged = c.brokers[0] / "orders.t000-0" / "leader-epoch-checkpoint"
    original = damaged.read_bytes()
    damaged.write_bytes(bytes(8))
    before = allocated(c.data.rglob("*"))
    c.kafsck("repair", damaged, "--yes")
    if damaged.read_bytes() != original:
        sys.exit(f"{damaged} was not regenerated")
    c.disk = allocated(c.data.rglob("*")) - before
    return Budget(16 * MIB + size(damaged.parent.glob("*.log")) * 11 // 10, MIB)


def extend(c: Cluster, torn: bool = False) -> Budget:
    changed = sum(cut_power(broker, batches, tear=-100 if torn else 0) for broker, batches in zip(c.brokers, (5, 2, 0), strict=True))
    unflushed = size(last_segment(p) for p in c.data.glob("*/o*-[0-9]"))
    c.collect(c.brokers, "--quick")
    c.collect(c.brokers, "--tails", "bundles", suffix=".tails")
    c.repair("--stopped")
    return Budget(16 * MIB + 2 * unflushed, MIB + 2 * changed)


def adopt(c: Cluster, megabytes: int = 0) -> Budget:
    c.collect(generate(c.work.parent, c.work / "old", "-n", 1, "-oops", "deleted", "-oops-mb", megabytes), "--quick", folder="earlier")
    for broker, again in zip(c.brokers, generate(c.work.parent, c.work / "again", "-n", 1, "-oops", "again"), strict=True):
        for name in "oops-0", "__cluster_metadata-0":
            shutil.rmtree(broker / name)
            (again / name).rename(broker / name)
        for offsets in broker.glob("re*-offset-checkpoint"):
            offsets.write_text(offsets.read_text().replace("oops 0 600", "oops 0 0"))
    c.collect(c.brokers, "--quick")
    c.repair("--adopt", "oops", "--with", "earlier", "--stopped")
    topic = list(c.work.glob("old/*/oops-*/*"))
    return Budget(16 * MIB + 3 * size(topic), allocated(topic) + len(c.brokers) * MIB)


def rebuild(c: Cluster, stray: bool = False) -> Budget:
    unflushed = 0
    for broker in c.brokers:
        shutil.rmtree(broker / "__cluster_metadata-0")
        if not stray:
            continue
        for partition in list(broker.glob("o*-[0-9]")):  # as after a start with empty metadata
            unflushed += size([last_segment(partition)])
            partition.rename(f"{partition}.{uuid.uuid4().hex}-stray")
        for offsets in broker.glob("re*-offset-checkpoint"):
            offsets.write_text("0\n0\n")
    c.collect(c.brokers, "--quick")
    c.repair("--rebuild-metadata", "--controller", "1,2,3", confirm=("--confirm", "rebuild-metadata"))
    return Budget(16 * MIB + 2 * unflushed, 16 * MIB, moves_history=stray)


ROWS: dict[str, Callable[[Cluster], Budget]] = {
    "checkpoint": checkpoint, "extend": extend, "torn": partial(extend, torn=True), "adopt": adopt, "adopt-large": partial(adopt, megabytes=100),
    "by-path": checkpoint_by_path, "rebuild": rebuild, "stray": partial(rebuild, stray=True),
}


def measure(args: argparse.Namespace, work: Path, row: str) -> bool:
    runs = []
    for generated in "short", "long":
        with tempfile.TemporaryDirectory(dir=work) as folder:
            runs.append(Cluster(args, Path(folder), work / generated))
            budget = ROWS[row](runs[-1])
    short, long = runs
    growth = max(long.read / short.read, 1 if budget.moves_history else long.written / short.written)
    met = max(short.read, long.read) <= budget.read and max(short.disk, long.disk) <= budget.disk and growth <= 1.1
    print(f"{'ok  ' if met else 'MISS'} {row}: read {short.read / MIB:.1f} MiB of {budget.read / MIB:.1f}, written {short.written / MIB:.2f} MiB, "
          f"extra disk {short.disk / MIB:.2f} MiB of {budget.disk / MIB:.2f}; with ten times the history, {long.read / short.read:.2f} times "
          f"the reads, {long.written / short.written:.2f} times the writes and {long.disk / MIB:.2f} MiB of extra disk", flush=True)
    return met


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", metavar="KAFSCK_BINARY", type=os.path.abspath)
    parser.add_argument("--row", action="append", choices=ROWS, help="only this row (repeatable)")
    parser.add_argument("--megabytes", type=int, default=235, help="size of each large replica (default: 235, which needs 23 GB below TMPDIR)")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="kafsck-scale-") as folder:
        work = Path(folder)
        subprocess.run(["go", "build", "-o", work / "gen", "./scale"], cwd=Path(__file__).resolve().parents[1], check=True)
        logs = sorted(generate(work, work / "short", "-n", args.megabytes)[0].glob("orders.t000-1/*.log"))
        flushed = size(logs[:-1] or logs) // 1_000_000
        generate(work, work / "long", "-n", args.megabytes, "-history", 9 * flushed)
        results = [measure(args, work, row) for row in args.row or ROWS]
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
