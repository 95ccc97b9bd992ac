#!/usr/bin/env python3
"""answers.py KAFSCK [DATA]: what an answer costs beside the work that it is about (Linux; needs go). See bench/README.md.

DATA keeps the generated shapes for the next run.
"""
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

from measure import Run, build_generator, spawn

PARTITION = "orders.t000-0"
Command = list[str | Path]


def generate(data: Path, shape: str, size: int) -> Path:
    if not (data / shape).exists():
        subprocess.run([build_generator(data), "-shape", shape, "-n", str(size), "-incident", "-out", data / shape], check=True)
    return (data / shape).resolve()


def run(work: Path, command: Command, size: int = 1) -> Run:
    """Run a command, and remove what it has written to work/out."""
    done = spawn([str(word) for word in command], work / "output.txt", size, 600)
    assert done.code in (0, 1), (work / "output.txt").read_text()
    shutil.rmtree(work / "out", ignore_errors=True)
    return done


def compare(work: Path, name: str, command: Command, yardstick: Command, goal: float, rounds: int = 1) -> bool:
    pairs = [(run(work, command), run(work, yardstick)) for _ in range(rounds)]
    cpu = statistics.median(a.cpu for a, _ in pairs)
    other = statistics.median(b.cpu for _, b in pairs)
    print(f"{name}: {cpu:.2f} CPU s, {cpu / other:.1f} times {other:.2f} s (goal {goal}); {max(a.rss for a, _ in pairs):.0f} MiB", flush=True)
    return cpu <= goal * other


def reads_once(kafsck: Path, work: Path, replica: Path) -> bool:
    largest = max(replica.glob("*.log"), key=os.path.getsize)
    (work / PARTITION).mkdir()
    segment = Path(shutil.copy(largest, work / PARTITION))
    done = run(work, [kafsck, "grep", "", "--where", f"offset == {int(segment.stem) + 1000}", segment], segment.stat().st_size)
    print(f"grep with a match, without an index: reads {done.read:.2f} times the segment (goal 1.1); {done.rss:.0f} MiB", flush=True)
    return done.code == 0 and done.read <= 1.1


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    kafsck = Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(temporary)
        data = Path(sys.argv[2]).resolve() if len(sys.argv) == 3 else work
        data.mkdir(exist_ok=True)
        many = generate(data, "a", 4000)
        met = [compare(work, f"{verb[0]} --partition", [kafsck, *verb, "--partition", PARTITION, many], [kafsck, *verb, *many.glob(f"*/{PARTITION}")], 4, rounds=3)
               for verb in (["loss"], ["epochs"], ["dump"], ["grep", "zzz"])]
        lost = generate(data, "r", 2_000_000)
        replica = lost / "broker-1" / PARTITION
        out = f"{work}/out/"
        met.append(reads_once(kafsck, work, replica))
        met.append(compare(work, "export --lost", [kafsck, "export", "--lost", "--out", out, lost], [kafsck, "export", "--out", out, replica], 1.3))
        met.append(compare(work, "--keep", [kafsck, "--keep", work / "out", lost], ["cp", "-r", lost, work / "out"], 3))
    sys.exit(0 if all(met) else 1)


if __name__ == "__main__":
    main()
