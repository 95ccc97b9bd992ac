#!/usr/bin/env python3
"""Time keeping, exporting and judging a large loss beside an earlier kafsck, and compare the results (Linux; needs go). See bench/README.md."""
import argparse
import hashlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from measure import Run, build_generator, spawn

from incident import BATCH_RECORDS, FOLDER, TIMEOUT, Incident

KEEP, TAILS, COPIES = "--keep", "collect --tails", "export from the copies"
FIRST, SECOND, EXPORT = "first verdict", "second verdict", "export from the folder"
COMPARED_LINES = {"loss", "divergence", "closing", "known-loss", "unaccounted"}
CORRECTED_FIELDS = {"firstTimestamp", "firstTimestampMs"}  # earlier releases give the newest time of the first batch
RSS_NOISE = 1.1  # peak memory depends on when the garbage collector runs


class Side:
    """One binary, and what its commands have cost and answered."""

    def __init__(self, name: str, binary: str, work: Path) -> None:
        self.name = name
        self.binary = binary
        self.work = work
        self.size = size_of(work / "copies")
        self.runs: dict[str, Run] = {}
        self.results: dict[str, object] = {}
        self.bundle_bytes = 0

    def measure(self, step: str, code: int, *args: str) -> Path:
        text = self.work / f"{self.name} {step}.txt"
        began = time.monotonic()
        run = spawn([self.binary, *args], text, self.size, TIMEOUT)
        if run.code != code:
            sys.exit(f"{self.name}, {step}: exit code {run.code}, expected {code}\n{text.read_text()[-3000:]}")
        self.runs[step] = run
        print(f"| {self.name} | {step} | {run.cpu:.2f} | {time.monotonic() - began:.2f} | {run.rss:.0f} | {run.read:.2f} |", flush=True)
        return text

    def judge(self, step: str, *args: str) -> None:
        text = self.measure(step, 1, "--json", *args).read_text()
        lines = [json.loads(line) for line in text.splitlines() if line.startswith("{")]
        self.results[step] = [{k: v for k, v in line.items() if k not in CORRECTED_FIELDS} for line in lines if line["type"] in COMPARED_LINES]

    def export(self, step: str, source: str) -> None:
        out = self.work / "lost.jsonl"
        self.measure(step, 0, "export", "--lost", "--out", out.name, source)
        digest = hashlib.blake2b()
        records = 0
        with out.open("rb") as lines:
            for line in lines:
                if line.startswith(b'{"type":"record"'):
                    digest.update(line)
                    records += 1
        out.unlink()
        self.results[step] = records and [records, digest.hexdigest()]

    def collect(self, stage: str, to: Path) -> None:
        to.mkdir()
        for broker in (self.work / stage).iterdir():
            subprocess.run([self.binary, "collect", "--quiet", "--quick", "--out", to / f"{broker.name}.kafsck", broker], check=True)

    def run(self, with_tails: bool) -> None:
        folder = self.work / FOLDER
        self.judge(KEEP, "--keep", FOLDER, "--running", "2,3", "--keep-limit", "1TiB", "copies")
        self.bundle_bytes = size_of(folder)
        if with_tails:
            self.collect("copies", self.work / "bundles")
            self.measure(TAILS, 0, "collect", "--tails", "bundles", "--out", "bundles/broker-1.tails.kafsck", "copies/broker-1")
            shutil.rmtree(self.work / "bundles")
        self.collect("restarted", folder / "evidence-2")
        self.judge(FIRST, FOLDER)
        self.judge(SECOND, FOLDER)
        self.export(EXPORT, FOLDER)
        folder.rename(self.work / f"{self.name}-folder")


def size_of(path: Path) -> int:
    return sum(f.stat().st_size for f in path.rglob("*") if f.is_file())


def includes(new: object, old: object) -> bool:
    """Report whether two results are equal, apart from fields that a later release has added."""
    if isinstance(new, dict) and isinstance(old, dict):
        return all(includes(new.get(field), value) for field, value in old.items())
    if isinstance(new, list) and isinstance(old, list):
        return len(new) == len(old) and all(map(includes, new, old))
    return new == old


def benchmark(args: argparse.Namespace, work: Path) -> int:
    build_generator(work)
    data = Incident(args.binary, work, "r", args.records)
    data.dir.mkdir()
    data.generate("")
    data.generate("restarted")
    print("| kafsck | step | CPU s | wall s | RSS MiB | read/input |\n" + "|---" * 6 + "|")
    new = Side("new", args.binary, data.dir)
    old = Side("old", args.earlier, data.dir)
    new.export(COPIES, "copies")
    new.run(args.tails)
    old.run(args.tails)
    goals = {KEEP: 0.25, TAILS: 0.25, SECOND: 0.1}
    limits = [(f"{step}, CPU new/old", new.runs[step].cpu / old.runs[step].cpu, most) for step, most in goals.items() if step in old.runs]
    limits.append((f"{EXPORT} / {COPIES}, CPU", new.runs[EXPORT].cpu / new.runs[COPIES].cpu, 1.5))
    limits.append(("size of the kept bundles, new/old", new.bundle_bytes / old.bundle_bytes, 1.25))
    limits += [(f"{step}, memory new/old", new.runs[step].rss / run.rss, RSS_NOISE) for step, run in old.runs.items()]
    results = [(value <= most, f"{name}: {value:.2f}, at most {most}") for name, value, most in limits]
    results += [(bool(result) and includes(new.results[step], result), f"{step}: the results are the same") for step, result in old.results.items()]
    print("", *(f"{'ok  ' if holds else 'MISS'} {text}" for holds, text in results), sep="\n")
    return 0 if all(holds for holds, _ in results) else 1


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", metavar="KAFSCK_BINARY", type=os.path.abspath)
    parser.add_argument("earlier", metavar="EARLIER_BINARY", type=os.path.abspath)
    parser.add_argument("--records", type=int, default=5_000_000, help="lost records, a multiple of 20")
    parser.add_argument("--tails", action="store_true", help="also time collect --tails")
    parser.add_argument("--keep", metavar="DIR", type=Path, help="work in this new directory, and leave the data there")
    args = parser.parse_args()
    if args.records <= 0 or args.records % BATCH_RECORDS["r"]:
        parser.error("--records must be a positive multiple of 20")
    os.environ.pop("GOGC", None)
    if args.keep:
        args.keep.mkdir(parents=True)
        return benchmark(args, args.keep.resolve())
    with tempfile.TemporaryDirectory(prefix="kafsck-keeping-") as work:
        return benchmark(args, Path(work))


if __name__ == "__main__":
    sys.exit(main())
