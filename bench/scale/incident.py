#!/usr/bin/env python3
"""Take a large unclean election from --keep to --close, and hold each step to its limit (Linux; needs go). See bench/README.md."""
import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from measure import MAX_REREAD, MAX_RSS_MIB, Run, build_generator, spawn
from quick import evict

TIMEOUT = 3600  # seconds
MAX_AFTER_EXPORT = 2
MAX_GROWTH = 12

# These follow from gen.go.
NEW_RECORDS = 30  # that each new leader writes before the restore
NEW_EPOCH = 2
RESTORED_MS = 1_790_609_000_000
BATCH_RECORDS = {"r": 20, "a": 5}
TAIL_RECORDS = 50  # that every third partition of shape a loses

FOLDER = "incident-1"
EXPORT = f"{FOLDER}/lost.jsonl"


class Incident:
    """One generated incident, and what each command has cost on it."""

    def __init__(self, binary: str, work: Path, shape: str, n: int) -> None:
        self.binary = binary
        self.generator = [str(work / "gen"), "-shape", shape, "-n", str(n), "-incident"]
        self.name = f"{n:,} {'records' if shape == 'r' else 'partitions'}"
        self.dir = work / f"{shape}-{n}"
        forks = 1 if shape == "r" else (n + 2) // 3
        self.lost = n if shape == "r" else forks * TAIL_RECORDS
        self.gap = forks * BATCH_RECORDS[shape]
        self.size = 1
        self.rounds = 1
        self.runs: dict[str, Run] = {}
        self.miscounts: list[str] = []

    def generate(self, stage: str) -> Path:
        """Write the log directories, as if copied from running brokers."""
        data = self.dir / (stage or "copies")
        subprocess.run([*self.generator, "-stage", stage, "-out", data], check=True)
        for marker in data.glob("*/.kafka_cleanshutdown"):
            marker.unlink()
        return data

    def add_evidence(self, stage: str) -> None:
        self.rounds += 1
        data = self.generate(stage)
        evidence = self.dir / FOLDER / f"evidence-{self.rounds}"
        evidence.mkdir()
        for broker in sorted(data.iterdir()):
            subprocess.run([self.binary, "collect", "--quiet", "--quick", "--out", evidence / f"{broker.name}.kafsck", broker], check=True)
        shutil.rmtree(data)

    def measure(self, step: str, code: int, *args: str, repeats: int = 1) -> list[dict[str, Any]]:
        """Run a command that has to end with this exit code, and return the JSON line of its closing check, if any."""
        text = self.dir / f"{step}.txt"
        result = min((spawn([self.binary, *args, "--json"], text, self.size, TIMEOUT) for _ in range(repeats)), key=lambda r: r.cpu)
        if result.code != code:
            sys.exit(f"{self.name}, {step}: exit code {result.code}, expected {code}\n{text.read_text()[-3000:]}")
        self.runs[step] = result
        print(f"| {self.name} | {step} | {result.cpu:.2f} | {result.rss:.0f} | {result.read:.2f} |", flush=True)
        with text.open() as lines:
            return [json.loads(line) for line in lines if line.startswith('{"type":"closing"')]

    def expect(self, lines: list[dict[str, Any]], **wanted: int) -> None:
        got = {field: lines[0][field] for field in wanted}
        if got != wanted:
            self.miscounts.append(f"{self.name}: the closing check gives {got}, expected {wanted}")

    def write_receipt(self) -> None:
        """Write what kafsck-restore would, after sending the export's records to the ends of their logs."""
        with open(self.dir / EXPORT, "rb") as export:
            described = [json.loads(line) for line in export if line.startswith(b'{"type":"lost-partition"')]
        lines = [{"type": "kafsck-restore-receipt", "version": 1, "program": "benchmark", "writtenMs": RESTORED_MS,
                  "clusterId": described[0]["clusterId"], "export": EXPORT, "openGroups": 0}]
        for p in described:
            topic, _, number = p["partition"].rpartition("-")
            ranges = [{**r, "complete": True, "outcomes": {"restored": r["records"]}, "offsets": [[r["from"], r["from"] + NEW_RECORDS, r["records"]]]}
                      for r in p["ranges"]]
            read = [{"epoch": NEW_EPOCH, "from": r["from"] + NEW_RECORDS, "to": r["to"] + NEW_RECORDS} for r in ranges]
            lines.append({"type": "partition", "topic": topic, "partition": int(number), "topicId": p["topicId"],
                          "leaderEpoch": p["leaderEpoch"], "ranges": ranges, "read": read})
        lines.append({"type": "summary", "partitions": len(described)})
        (self.dir / f"{EXPORT}.receipt").write_text("".join(json.dumps(line, separators=(",", ":")) + "\n" for line in lines))

    def recover(self, with_verdicts: bool) -> None:
        self.dir.mkdir()
        self.size = sum(f.stat().st_size for f in self.generate("").rglob("*") if f.is_file())
        evict(self.dir)
        self.measure("keep", 1, "--keep", FOLDER, "--running", "2,3", "--keep-limit", "1TiB", "copies")
        if with_verdicts:
            self.add_evidence("restarted")
            self.measure("verdict before the export", 1, FOLDER, repeats=2)  # the first one also records the new evidence
        self.measure("export", 0, "export", "--lost", "--out", EXPORT, FOLDER)
        if with_verdicts:
            self.measure("verdict after the export", 1, FOLDER)
        self.write_receipt()
        self.add_evidence("restored")
        self.expect(self.measure("close with a receipt", 0, "--close", FOLDER), closed=True, restored=self.lost, missing=0)
        shutil.rmtree(self.dir / FOLDER)  # a closed folder would make the loss known
        self.generate("gap")
        evict(self.dir)
        self.expect(self.measure("close without a receipt", 1, "--before", "copies", "gap"), restored=self.lost - self.gap, missing=self.gap)
        shutil.rmtree(self.dir)


def benchmark(args: argparse.Namespace, work: Path) -> int:
    build_generator(work)
    print("| incident | step | CPU s | RSS MiB | read/input |\n" + "|---" * 5 + "|")
    closings = ["close with a receipt", "close without a receipt"]
    limits: list[tuple[str, float, float]] = []
    incidents = []
    if args.records:
        x = Incident(args.binary, work, "r", args.records)
        x.recover(with_verdicts=True)
        incidents.append(x)
        ratio = x.runs["verdict after the export"].cpu / x.runs["verdict before the export"].cpu
        limits.append(("verdict after the export / before it, CPU", ratio, MAX_AFTER_EXPORT))
        limits += [(f"{step}, MiB", x.runs[step].rss, MAX_RSS_MIB) for step in closings]
    if args.partitions:
        small = Incident(args.binary, work, "a", args.partitions // 10)
        large = Incident(args.binary, work, "a", args.partitions)
        for x in small, large:
            x.recover(with_verdicts=False)
            incidents.append(x)
        limits += [(f"{step}, CPU for ten times the partitions", large.runs[step].cpu / small.runs[step].cpu, MAX_GROWTH) for step in ["keep", *closings]]
    limits += [(f"export of {x.name}, read/input", x.runs["export"].read, MAX_REREAD) for x in incidents]
    results = [(value <= most, f"{name}: {value:.2f}, at most {most}") for name, value, most in limits]
    results += [(not x.miscounts, "; ".join(x.miscounts) or f"{x.name}: both closing checks are exact") for x in incidents]
    print("", *(f"{'ok  ' if holds else 'MISS'} {text}" for holds, text in results), sep="\n")
    return 0 if results and all(holds for holds, _ in results) else 1


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", metavar="KAFSCK_BINARY", type=os.path.abspath)
    parser.add_argument("--records", type=int, default=10_000_000, help="lost records of one partition, a multiple of 20; 0 skips that part")
    parser.add_argument("--partitions", type=int, default=4000, help="partitions of the larger cluster, a multiple of 10; 0 skips that part")
    parser.add_argument("--keep", metavar="DIR", type=Path, help="work in this new directory, and leave the data of a failed command there")
    args = parser.parse_args()
    if min(args.records, args.partitions) < 0 or args.records % BATCH_RECORDS["r"] or args.partitions % 10:
        parser.error("--records must be a multiple of 20, and --partitions one of 10")
    if args.keep:
        args.keep.mkdir(parents=True)
        return benchmark(args, args.keep.resolve())
    with tempfile.TemporaryDirectory(prefix="kafsck-incident-") as work:
        return benchmark(args, Path(work))


if __name__ == "__main__":
    sys.exit(main())
