#!/usr/bin/env python3
"""Measure what the answer for one offset, and one group's history, read (Linux; needs go). See bench/README.md."""
import argparse
import json
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from measure import generate, spawn

MIB = 1 << 20
SECONDS = 600


def one_offset(binary: str, work: Path, gibibytes: int) -> Iterator[tuple[bool, str]]:
    data = work / "log"
    subprocess.run([work / "log-gen", "-out", data, "-brokers", "1", "-segments", str(gibibytes + 2)], check=True)
    replica = data / "broker-1" / "t-0"
    bases = sorted(int(log.stem) for log in replica.glob("*.log"))

    def ask(name: str, offset: int, expected: str) -> tuple[bool, str]:
        text = work / "dump.txt"
        run = spawn([binary, "dump", "--records", "--offsets", str(offset), str(data)], text, MIB, SECONDS)
        return run.read <= 16 and expected in " ".join(text.read_text().split()), f"{name}: {run.read:.2f} MiB read, at most 16"

    def remove(base: int) -> None:
        for file in replica.glob(f"{base:020}.*"):
            file.unlink()

    remove(bases[0])
    middle = (bases[1] + bases[2]) // 2
    yield ask("a record", middle, f"offset {middle}")
    yield ask("below the log start", 5, "offset 5:")
    yield ask("past the end", 2 * bases[-1], "not yet written")
    remove(bases[2])
    yield ask("a missing segment", bases[2] + 5, "kafsck loss")
    (replica.parent / "cleaner-offset-checkpoint").write_text(f"0\n1\nt 0 {bases[-1]}\n")
    yield ask("compacted", bases[2] + 5, "removed by compaction")
    shutil.rmtree(data)


def one_group(binary: str, work: Path, commits: int) -> tuple[bool, str]:
    data, _ = generate(work, "b", commits, 0)
    output = work / "groups.jsonl"
    run = spawn([binary, "groups", "--json", "--group", "service-0", str(data)], output, MIB, SECONDS)
    lines = [json.loads(line) for line in output.read_text().splitlines()]

    def size(partitions: list[str]) -> float:
        return sum(log.stat().st_size for name in partitions for log in data.glob(f"*/{name}/*.log")) / MIB

    own = size([line["partition"] for line in lines if line["type"] == "offsets-source"][:1])
    # The positions are compared with the logs that the group consumes. The metadata and checkpoints take the rest.
    consumed = size([line["partition"] for line in lines if line["type"] == "group-offset"])
    met = run.code == 0 and run.read <= own + consumed + 0.25 and run.rss <= 128
    return met, f"one group: {run.read:.1f} MiB read; its partition has {own:.1f}, and its topics {consumed:.1f}; {run.rss:.0f} MiB of memory, at most 128"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kafsck")
    parser.add_argument("--gibibytes", type=int, default=10, help="size of the log, at least 2")
    parser.add_argument("--commits", type=int, default=5_000_000, help="in all 50 partitions of __consumer_offsets")
    args = parser.parse_args()
    binary = str(Path(args.kafsck).resolve())
    with tempfile.TemporaryDirectory() as folder:
        work = Path(folder)
        for program, source in (("log-gen", "./gen"), ("gen", "./scale")):
            subprocess.run(["go", "build", "-o", work / program, source], cwd=Path(__file__).resolve().parents[1], check=True)
        results = [*one_offset(binary, work, args.gibibytes), one_group(binary, work, args.commits)]
    for met, text in results:
        print("ok  " if met else "MISS", text)
    return 0 if all(met for met, _ in results) else 1


if __name__ == "__main__":
    sys.exit(main())
