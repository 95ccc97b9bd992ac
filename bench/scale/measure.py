#!/usr/bin/env python3
"""Measure kafsck on production-shaped directories of size N and 10N (Linux; needs go). See bench/README.md."""
import argparse
import os
import select
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

MAX_RSS_MIB, MAX_GROWTH, MAX_LINES, MAX_READ, MAX_REREAD = 256, 13, 200, 1.3, 3
CPU_FLOOR = 0.1  # seconds: growth is taken from no less, as shorter runs are mostly noise

COMMON = ["triage", "check", "diff", "loss", "predict start", "predict leader", "repair plan", "export --lost"]
# shape: N, commands on the healthy variant, commands on the incident
FULL = {
    "a": (400, ["triage", "check"], COMMON + ["history"]),
    "b": (500_000, ["triage", "check"], COMMON + ["groups"]),
    "c": (300_000, ["triage", "check", "diff"], COMMON),
    "d": (100_000, ["check"], COMMON + ["txns"]),
    "e": (120_000, ["check"], COMMON + ["history"]),
    "f": (100, [], COMMON),
}
QUICK = {
    "a": (40, [], ["triage", "diff", "loss", "predict leader", "repair plan"]),
    "b": (20_000, [], ["triage", "groups"]),
    "c": (30_000, ["triage"], []),
    "d": (10_000, [], ["triage", "txns"]),
    "e": (12_000, [], ["triage", "history"]),
    "f": (5, [], ["triage", "export --lost"]),
}


class Run(NamedTuple):
    cpu: float
    rss: float
    read: float
    lines: int
    code: int
    killed: bool


def run(binary: str, command: str, data: Path, size: int, cap: int) -> Run:
    """Run one command; its text stays beside the data."""
    args = [] if command == "triage" else command.split()
    text = data.with_name(f"{data.name}.{command.replace(' --', '-').replace(' ', '-')}.txt")
    with tempfile.TemporaryDirectory(dir=data.parent) as scratch:
        if command.startswith("export"):
            args += ["--out", os.path.join(scratch, "lost.jsonl")]
        return spawn([binary, *args, data.name], text, size, cap)


def spawn(argv: list[str], text: Path, size: int, cap: int) -> Run:
    """Run a program in the directory of the file that takes its output."""
    with open(text, "wb") as out:
        child = subprocess.Popen(argv, cwd=text.parent, stdin=subprocess.DEVNULL, stdout=out, stderr=out)
        handle = os.pidfd_open(child.pid)
        killed = not select.select([handle], [], [], cap)[0]
        os.close(handle)
        if killed:
            os.kill(child.pid, signal.SIGKILL)
        os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)  # its counters last until it is reaped
        rchar = int(Path(f"/proc/{child.pid}/io").read_text().split()[1])
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
    with open(text, "rb") as f:
        lines = sum(1 for _ in f)
    return Run(usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, rchar / size, lines, child.returncode, killed)


def growth(small: Run, big: Run) -> float:
    return big.cpu / max(small.cpu, CPU_FLOOR)


def misses(shape: str, command: str, incident: int, small: Run, big: Run, cap: int) -> Iterator[str]:
    allowed = {0} if not incident else {1} if command in ("triage", "diff", "loss") else {0, 1}
    if small.killed or big.killed:
        yield f"not finished in {cap} s"
    for code in {r.code for r in (small, big) if not r.killed} - allowed:
        yield f"exit code {code}"
    if (rss := max(small.rss, big.rss)) > MAX_RSS_MIB:
        yield f"RSS {rss:.0f} MiB > {MAX_RSS_MIB}"
    if growth(small, big) > MAX_GROWTH:
        yield f"growth {growth(small, big):.1f}x > {MAX_GROWTH}"
    if (lines := max(small.lines, big.lines)) > MAX_LINES:
        yield f"{lines} lines > {MAX_LINES}"
    limit = MAX_READ if shape not in "cf" and command in ("triage", "check", "diff", "loss") else MAX_REREAD
    if (read := max(small.read, big.read)) > limit:
        yield f"read {read:.2f}x the input > {limit}"


def generate(work: Path, shape: str, n: int, incident: int) -> tuple[Path, int]:
    data = work / f"{shape}-{n}-{'incident' if incident else 'healthy'}"
    if not data.exists():
        part = data.with_suffix(".part")
        shutil.rmtree(part, ignore_errors=True)
        subprocess.run([work / "gen", "-shape", shape, "-n", str(n), f"-incident={incident}", "-out", part], check=True)
        part.rename(data)
    return data, sum(os.path.getsize(os.path.join(d, f)) for d, _, files in os.walk(data) for f in files)


def measure(args: argparse.Namespace, work: Path) -> int:
    subprocess.run(["go", "build", "-o", work / "gen", "gen.go"], cwd=Path(__file__).resolve().parent, check=True)
    plan, cap = (QUICK, 15) if args.quick else (FULL, 60)
    cap = args.timeout or cap
    missed, held, total = [], 0, 0
    print("| shape | input MB | command | CPU s | growth | RSS MiB | read/input | lines | exit |\n" + "|---" * 9 + "|")
    for shape in args.shape or plan:
        n, *variants = plan[shape]
        for incident, commands in enumerate(variants):
            commands = [c for c in commands if not args.command or c in args.command]
            if not commands:
                continue
            name = f"{shape} {'incident' if incident else 'healthy'}"
            inputs = [generate(work, shape, size, incident) for size in (n, 10 * n)]
            for command in commands:
                s, b = (run(os.path.abspath(args.binary), command, data, size, cap) for data, size in inputs)
                more = ">" if b.killed else ""
                print(f"| {name} | {inputs[0][1] / 1e6:.0f} / {inputs[1][1] / 1e6:.0f} | {command} "
                      f"| {s.cpu:.2f} / {more}{b.cpu:.2f} | {more}{growth(s, b):.1f} | {s.rss:.0f} / {b.rss:.0f} "
                      f"| {s.read:.2f} / {b.read:.2f} | {s.lines} / {b.lines} | {s.code} / {'killed' if b.killed else b.code} |", flush=True)
                found = [f"MISS {name}, {command}: {m}" for m in misses(shape, command, incident, s, b, cap)]
                missed += found
                held += not found
                total += 1
            if not args.keep:
                for data, _ in inputs:
                    shutil.rmtree(data)
    print("", *missed, f"rows within all limits: {held}/{total}", sep="\n")
    return 0 if total and held == total else 1


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", metavar="KAFSCK_BINARY")
    parser.add_argument("--shape", action="append", choices=FULL, help="only this shape (repeatable)")
    parser.add_argument("--command", action="append", help="only this command, such as triage or 'predict start' (repeatable)")
    parser.add_argument("--quick", action="store_true", help="smaller sizes, fewer commands")
    parser.add_argument("--keep", metavar="DIR", type=Path, help="keep data and outputs in DIR, and use the data that are there")
    parser.add_argument("--timeout", metavar="SECONDS", type=int, help="wall time for one run on a busy machine (default: 60)")
    args = parser.parse_args()
    if args.keep:
        args.keep.mkdir(parents=True, exist_ok=True)
        return measure(args, args.keep.resolve())
    with tempfile.TemporaryDirectory(prefix="kafsck-scale-") as work:
        return measure(args, Path(work))


if __name__ == "__main__":
    sys.exit(main())
