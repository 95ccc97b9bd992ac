#!/usr/bin/env python3
"""Measure how each step after a power cut grows with the number of partitions (Linux; needs go). See bench/README.md."""
import argparse
import os
import statistics
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

MAX_GROWTH = 12
MAX_PLAN_MIB = 256
SHORT_RUNS = 3  # a step of about a second varies too much for a single run


def cut_power(broker: Path, batches: int) -> None:
    """Tear the end of each data partition, and leave the other files as a crash does."""
    (broker / ".kafka_cleanshutdown").unlink()
    points, marks = [], []
    for line in (broker / "replication-offset-checkpoint").read_text().splitlines()[2:]:
        topic, number, end = line.split()
        log = max((broker / f"{topic}-{number}").glob("*.log"))
        log.with_name(f"{int(end):020d}.snapshot").unlink()
        if batches and not topic.startswith("__"):
            data = log.read_bytes()
            starts = [0]
            while starts[-1] < len(data):
                starts.append(starts[-1] + 12 + struct.unpack_from(">i", data, starts[-1] + 8)[0])
            end = struct.unpack_from(">q", data, starts[-1 - batches])[0]
            os.truncate(log, starts[-1 - batches] + 100)
        for suffix in ".index", ".timeindex":
            os.truncate(log.with_suffix(suffix), 0)
        points.append(f"{topic} {number} {int(log.stem)}\n")
        marks.append(f"{topic} {number} {end}\n")
    for name, lines in ("recovery-point", points), ("replication", marks):
        (broker / f"{name}-offset-checkpoint").write_text(f"0\n{len(lines)}\n" + "".join(lines))


def evict(folder: Path) -> None:
    """Drop the files from the page cache. Otherwise only the smaller size may fit in, and cost less for that reason."""
    os.sync()
    for path in folder.rglob("*"):
        descriptor = os.open(path, os.O_RDONLY)
        os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)
        os.close(descriptor)


def measure(binary: str, generator: Path, partitions: int) -> dict[str, tuple[float, float]]:
    """Return the CPU seconds and peak MiB of each step."""
    steps = {f"collect {n}": f"collect --quick data/broker-{n} --out bundles/{n}.kafsck" for n in (1, 2, 3)} | {
        "tails": "collect --tails bundles data/broker-3 --out bundles/3.tails.kafsck",
        "verdict": "bundles",
        "plan": "repair plan --stopped --out plan.json bundles",
        "patches": "repair apply plan.json --patches patches",
        "patch": "repair apply patches/broker-1.patch data/broker-1",
    }
    costs = {}
    with tempfile.TemporaryDirectory(dir=generator.parent) as folder:
        work = Path(folder)
        subprocess.run([generator, "-shape", "t", "-n", str(partitions), "-out", work / "data"], check=True)
        for n, batches in (1, 5), (2, 2), (3, 0):
            cut_power(work / f"data/broker-{n}", batches)
        evict(work / "data")
        (work / "bundles").mkdir()
        for name, line in steps.items():
            child = subprocess.Popen([binary, *line.split()], cwd=work, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
            _, status, usage = os.wait4(child.pid, 0)
            if os.waitstatus_to_exitcode(status) not in ((1, 3) if name == "verdict" else (0, 1)):
                sys.exit(f"kafsck {line} ended with exit code {os.waitstatus_to_exitcode(status)}")
            costs[name] = usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024
    return costs


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", metavar="KAFSCK_BINARY", type=os.path.abspath)
    parser.add_argument("--partitions", type=int, default=4000, help="the larger size (default: 4000, which needs 2 GB below TMPDIR)")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="kafsck-scale-") as folder:
        generator = Path(folder, "gen")
        subprocess.run(["go", "build", "-o", generator, "./scale"], cwd=Path(__file__).resolve().parents[1], check=True)
        small = [measure(args.binary, generator, args.partitions // 10) for _ in range(SHORT_RUNS)]
        large = measure(args.binary, generator, args.partitions)
    missed = False
    for name, (cpu, mib) in large.items():
        growth = cpu / statistics.median(run[name][0] for run in small)
        met = growth <= MAX_GROWTH and (name != "plan" or mib <= MAX_PLAN_MIB)
        missed |= not met
        print(f"{'ok  ' if met else 'MISS'} {name}: {cpu:.1f} CPU s, {growth:.1f} times that of a tenth; {mib:.0f} MiB")
    return int(missed)


if __name__ == "__main__":
    sys.exit(main())
