"""Runs kafsck's shards as Spark tasks, then kafsck merge on the driver. See ../README.md."""

import argparse
import os
import shutil
import subprocess
import sys
import uuid
from functools import partial
from pathlib import Path

from pyspark import SparkContext, TaskContext  # type: ignore[import-not-found, unused-ignore]

# Fewer than Spark's default of four, after which it would cancel the other shards too.
ATTEMPTS = 3
BAD_USAGE = 64


def run_shard(command: list[str], cwd: Path, out: Path, count: int, number: int) -> str:
    """Writes one shard into out. Returns why it failed, or an empty string."""
    unfinished = out / f".{uuid.uuid4()}"  # merge skips hidden files, such as that of a killed task
    try:
        with unfinished.open("w+b") as output:
            done = subprocess.run([*command, "--json", "--shard", f"{number}/{count}"], cwd=cwd if cwd.is_dir() else None,
                                  stdout=output, stderr=subprocess.PIPE, check=False)
            output.seek(0)
            ended = any(line.startswith(b'{"type":"shard-end"') for line in output)
        if not (ended and 0 <= done.returncode <= 3):  # 1 to 3 are results
            raise ChildProcessError(f"exit code {done.returncode}: {done.stderr.decode(errors='replace').strip()}")
        unfinished.replace(out / f"shard-{number}.jsonl")
    except OSError as error:
        unfinished.unlink(missing_ok=True)
        task = TaskContext.get()
        if task and task.attemptNumber() + 1 < ATTEMPTS:
            raise
        return str(error)
    return ""


def parse_args() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--kafsck", default="kafsck", help="the binary, at the same path on every machine")
    parser.add_argument("--shards", type=int, required=True, help="the number of tasks")
    parser.add_argument("--out", type=Path, required=True, help="a new folder on shared storage, for the shards")
    parser.add_argument("--metrics", metavar="FILE", help="passed to kafsck merge")
    parser.add_argument("arguments", nargs="+", help="after --: [check|diff|loss] [FLAG...] PATH...")
    args = parser.parse_args()
    if args.shards < 1:
        parser.error("--shards must be at least 1")
    return args


def main() -> int:
    args = parse_args()
    out, found = args.out.absolute(), shutil.which(args.kafsck)
    if not found:
        print(f"--kafsck {args.kafsck}: no such program", file=sys.stderr)
        return BAD_USAGE
    try:
        out.mkdir(parents=True, exist_ok=out.is_dir() and not any(out.iterdir()))
    except OSError as error:
        print(f"--out {out}: {error.strerror}; choose a new folder", file=sys.stderr)
        return BAD_USAGE

    kafsck = os.path.abspath(found)
    task = partial(run_shard, [kafsck, *args.arguments], Path.cwd(), out, args.shards)
    try:
        with SparkContext(appName="kafsck") as spark:
            spark.setLogLevel("WARN")
            failures = set(spark.parallelize(range(1, args.shards + 1), args.shards).map(task).collect()) - {""}
    except Exception as error:  # noqa: BLE001 - whatever stopped Spark, merge names the missing shards
        failures = {str(error)}
    for failure in sorted(failures):
        print(f"a shard failed: {failure}", file=sys.stderr, flush=True)
    return subprocess.call([kafsck, "merge", str(out), *(["--metrics", args.metrics] if args.metrics else [])])


if __name__ == "__main__":
    sys.exit(main())
