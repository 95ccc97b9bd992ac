#!/usr/bin/env python3
"""Run the live test under load for a list of seeds, two clusters at a time, with one result line each.

A run is PASSED, WRONG (the product gave a wrong result) or LAB FAILED (the product was not judged). The exit code has
bit 1 for a WRONG and bit 2 for a LAB FAILED. The directories of those runs are kept.
"""

import argparse
import json
import os
import queue
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from drill.batch import parse_seeds
from launcher import HERE

ROOT = Path(HERE).parent.parent
RESULTS = {"PASSED": 0, "WRONG": 1, "LAB FAILED": 2}


def build(programs: Path) -> None:
    subprocess.run(["go", "test", "-c", "-vet=off", "-o", f"{programs}/score", "./cli"], cwd=ROOT, check=True)


def score(recording: Path, programs: Path) -> str:
    test = [str(programs / "score"), "-test.run", "^TestBusyClusterAgainstItsClients", "-test.v"]
    env = os.environ | {"KAFSCK_BUSY_RECORDING": str(recording)}
    done = subprocess.run(test, cwd=ROOT / "cli", env=env, capture_output=True, text=True, check=False)
    (recording / "score.txt").write_text(done.stdout + done.stderr)
    variant = json.loads((recording / "scenario.json").read_text())["variant"]
    outcomes = re.findall(r"^    --- (PASS|FAIL): \w+/([\w-]+)", done.stdout, re.MULTILINE)
    failed = [stage for outcome, stage in outcomes if outcome == "FAIL"]
    if not outcomes:
        return f"{'WRONG' if 'panic:' in done.stderr else 'LAB FAILED'} [{variant}] no stage was scored"
    figures = " ".join([*re.findall(r"truth: (.*)", done.stdout), f"stages={len(outcomes) - len(failed)}/{len(outcomes)}", *failed])
    return f"{'WRONG' if done.returncode else 'PASSED'} [{variant}] {figures}"


def run_one(seed: int, out: Path, libs: Path, programs: Path, port: int, zookeeper: bool) -> str:
    command = [sys.executable, "-B", "busy.py", str(out), str(seed), "--libs", str(libs), "--port", str(port)]
    command += ["--zookeeper"] * zookeeper
    done = subprocess.run(command, cwd=HERE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    out.mkdir(exist_ok=True)
    (out / "lab.txt").write_text(done.stdout)
    last = (done.stdout.splitlines() or [""])[-1]
    return score(out, programs) if done.returncode == 0 else f"LAB FAILED {last}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seeds", type=parse_seeds, help="such as 1-10,17")
    parser.add_argument("--libs", type=Path, default=ROOT / "conformance/target/lab", help="the directory with Kafka's jars")
    parser.add_argument("--out", type=Path, default=ROOT / "conformance/target/runs", help="where each batch gets a directory")
    parser.add_argument("--jobs", type=int, default=2, help="clusters at a time")
    parser.add_argument("--port", type=int, default=20000, help="the first loopback port; each job takes 20")
    parser.add_argument("--keep", action="store_true", help="keep the directories of passed runs too")
    parser.add_argument("--zookeeper", action="store_true", help="run with ZooKeeper, which needs the jars of Kafka 3.9")
    args = parser.parse_args()
    args.out.mkdir(parents=True, exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix=time.strftime("%m%d-%H%M-"), dir=args.out)).resolve()
    ports: queue.Queue[int] = queue.Queue()
    for job in range(args.jobs):
        ports.put(args.port + 20 * job)

    def run_and_report(seed: int) -> str:
        out, port, start = folder / f"busy-{seed}", ports.get(), time.time()
        try:
            line = run_one(seed, out, args.libs.resolve(), Path(programs), port, args.zookeeper)
        finally:
            ports.put(port)
        result = next(result for result in RESULTS if line.startswith(result))
        if result == "PASSED" and not args.keep:
            shutil.rmtree(out)
        print(f"{out.name:<13} {time.time() - start:3.0f}s {line}" + (f" (kept: {out})" if out.exists() else ""), flush=True)
        return result

    with tempfile.TemporaryDirectory() as programs:
        build(Path(programs))
        with ThreadPoolExecutor(args.jobs) as pool:
            results = Counter(pool.map(run_and_report, args.seeds))
    if not any(folder.iterdir()):
        folder.rmdir()
    print(", ".join(f"{results[result]} {result}" for result in RESULTS))
    return sum(RESULTS[result] for result in results)


if __name__ == "__main__":
    sys.exit(main())
