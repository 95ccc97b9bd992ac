#!/usr/bin/env python3
"""Compare kafsck's CPU time on the large shapes with the bare loop, an older kafsck and kafka-dump-log."""
import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from measure import LIMITED, Run, excesses, generate, run, spawn

TIMEOUT = 1800  # seconds
ONE_PARTITION = "diff --partition orders.t000-0"
SIZES = {"a": 4000, "b": 5_000_000, "c": 3_000_000, "d": 1_000_000, "e": 1_200_000, "f": 1000}
# shape: command, yardstick, highest ratio
GOALS: dict[str, list[tuple[str, str, float]]] = {
    "a": [("triage", "bare", 2.5), ("--keep", "triage", 3), ("repair plan", "triage", 3)],
    "b": [("triage", "old triage", 1 / 8), (ONE_PARTITION, f"old {ONE_PARTITION}", 1 / 50)],
    "c": [("triage", "old triage", 1 / 8)],
    "d": [],
    "e": [("triage", "bare", 3)],
    "f": [("triage", "bare", 3)],
}


def run_of(name: str, args: argparse.Namespace, data: Path, size: int) -> Run:
    result: Run
    text, highest_code = data.with_name("yardstick.txt"), 0
    if name == "bare":
        result = spawn([str(data.with_name("bare")), data.name], text, size, TIMEOUT)
    elif name == "kafka-dump-log":
        options = data.with_name("dump-log.args")  # the list is too long for a command line
        logs = ",".join(str(log.relative_to(data.parent)) for log in sorted(data.rglob("*.log")))
        options.write_text(f"org.apache.kafka.tools.DumpLogSegments --files {logs}\n")
        result = spawn(["java", "-Xmx256M", "-cp", f"{args.kafka_libs}/*", f"@{options}"], text, size, TIMEOUT)
    else:
        binary = args.old if name.startswith("old ") else args.binary
        result, highest_code = run(binary, name.removeprefix("old "), data, size, TIMEOUT), 1
    text.unlink(missing_ok=True)
    if not 0 <= result.code <= highest_code:
        sys.exit(f"{name} on {data} ended with exit code {result.code}")
    return result


def compare(args: argparse.Namespace, work: Path) -> int:
    for program, source in ("gen", "./scale"), ("bare", "./bare"):
        subprocess.run(["go", "build", "-o", work / program, source], cwd=Path(__file__).resolve().parents[1], check=True)
    missed = False
    for shape in args.shape or GOALS:
        data, size = generate(work, shape, SIZES[shape], 1)
        goals = [goal for goal in GOALS[shape] if args.old or not goal[1].startswith("old ")]
        # The first read of new files is slow, so the short runs take turns and the best one counts.
        rounds = [{name: run_of(name, args, data, size) for name in ("bare", "triage")} for _ in range(3)]
        runs = {name: min(r[name] for r in rounds) for name in rounds[0]}
        for name in [name for goal in goals for name in goal[:2]] + args.command + (["kafka-dump-log"] if args.kafka_libs else []):
            if name not in runs:
                runs[name] = run_of(name, args, data, size)
        print(f"{shape}:", ", ".join(f"{name} {done.cpu:.2f} s and {done.rss:.0f} MiB" for name, done in runs.items()), flush=True)
        for name in runs.keys() & LIMITED:
            for excess in excesses(name, shape, runs[name]):
                missed = True
                print(f"  MISS {name}: {excess}", flush=True)
        for command, yardstick, most in goals:
            ratio = runs[command].cpu / runs[yardstick].cpu
            missed |= ratio > most
            print(f"  {'MISS' if ratio > most else 'ok  '} {command} / {yardstick}: {ratio:.3f}, at most {most:.3f}", flush=True)
        if not args.keep:
            shutil.rmtree(data)
    return int(missed)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", metavar="KAFSCK_BINARY", type=os.path.abspath)
    parser.add_argument("--old", metavar="BINARY", type=os.path.abspath, help="kafsck at commit be76247")
    parser.add_argument("--kafka-libs", metavar="DIR", type=os.path.abspath, help="the jars of Kafka 4.3")
    parser.add_argument("--shape", action="append", choices=GOALS, help="only this shape (repeatable)")
    parser.add_argument("--command", action="append", default=[], choices=LIMITED, help="also hold this command to the limits (repeatable)")
    parser.add_argument("--keep", metavar="DIR", type=Path, help="keep the data in DIR, and use the data that are there")
    args = parser.parse_args()
    if args.keep:
        args.keep.mkdir(parents=True, exist_ok=True)
        return compare(args, args.keep.resolve())
    with tempfile.TemporaryDirectory(prefix="kafsck-scale-") as work:
        return compare(args, Path(work))


if __name__ == "__main__":
    sys.exit(main())
