#!/usr/bin/env python3
"""Measure searches on 500 MB of JSON records against GNU grep and ripgrep (Linux; needs go, rg and two cores). See bench/README.md."""
import argparse
import os
import random
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

BENCH = Path(__file__).resolve().parent.parent
RECORDS = 1_100_000
CODECS = ("none", "lz4", "zstd")
TEXT = "chargeback"
ALTERNATIVES = "(refund|chargeback)-[0-9]+"
NO_LITERAL = "[a-z]{6}-[0-9]{5,6}[^0-9a-f]"
FIELD = "value.customer.id == 17"
DUMP_LOG = 'java -cp "$1/*" org.apache.kafka.tools.DumpLogSegments --print-data-log --files "$2" 2>/dev/null'
MAX_MIB = 128
MIN_SPEEDUP = 1.7
PEER_BYTES = 280 << 20
# The values of gen's -batch for 25 records and for one.
PEER_BATCHES = {"batched": 11600, "single": 1}
ID_KINDS = {"UUIDs": rb'"eventId":"([0-9a-f-]+)', "order keys": rb"order-[0-9]{7}", "addresses": rb"user[0-9]+@example.com"}
# So many ids of a list are in the log. The others are made from those that are, by changing their digits.
PRESENT_IDS = 500


class Cost(NamedTuple):
    cpu: float
    wall: float
    mib: float
    output: bytes


def once(argv: list[str], keep_output: bool) -> Cost:
    """Run a program. GNU grep needs keep_output, because it stops at the first match if it writes to /dev/null."""
    with tempfile.TemporaryFile() as out:
        begun = time.monotonic()
        child = subprocess.Popen(argv, stdout=out if keep_output else subprocess.DEVNULL, env={**os.environ, "LC_ALL": "C"})
        _, status, usage = os.wait4(child.pid, 0)
        wall = time.monotonic() - begun
        child.returncode = os.waitstatus_to_exitcode(status)
        if child.returncode != 0:
            sys.exit(f"exit code {child.returncode}: {argv}")
        out.seek(0)
        return Cost(usage.ru_utime + usage.ru_stime, wall, usage.ru_maxrss / 1024, out.read())


class Benchmark:
    def __init__(self, kafsck: str, work: Path, runs: int) -> None:
        self.kafsck = kafsck
        self.work = work
        self.runs = runs
        self.misses = 0
        self.peak = 0.0

    def prepare(self) -> None:
        for tool in ("gen", "browse"):
            subprocess.run(["go", "build", "-o", self.work / tool, f"./{tool}"], cwd=BENCH, check=True)
        subprocess.run(["go", "build", "-o", self.work / "decompress", "bench/search/decompress.go"], cwd=BENCH.parent, check=True)
        for codec in CODECS:
            self.generate(codec, "-count", str(RECORDS), "-batch", "12000", "-codec", codec)

    def generate(self, name: str, *shape: str) -> None:
        if not (self.work / name).exists():
            subprocess.run([str(self.work / "gen"), "-out", str(self.work / name), "-events", "-brokers", "1", *shape], check=True)

    def segment(self, codec: str) -> str:
        return str(self.work / codec / "broker-1/t-0/00000000000000000000.log")

    def ours(self, *args: str, codec: str = "none") -> list[str]:
        return [self.kafsck, *args, str(self.work / codec)]

    def gnu(self, pattern: str) -> list[str]:
        return ["grep", "-acE", pattern, self.segment("none")]

    def best(self, *commands: list[str], keep_output: bool = True) -> list[Cost]:
        """Run the commands in turn, so that other work on the machine affects them alike, and keep the best times."""
        rounds = [[once(argv, keep_output) for argv in commands]]
        # A child's peak memory includes that of this process, so only the first outputs are kept.
        rounds += [[once(argv, keep_output)._replace(output=b"") for argv in commands] for _ in range(self.runs - 1)]
        return [Cost(min(c.cpu for c in costs), min(c.wall for c in costs), max(c.mib for c in costs), costs[0].output)
                for costs in zip(*rounds, strict=True)]

    def report(self, name: str, figures: str, holds: bool) -> None:
        self.misses += not holds
        print(f"{'ok' if holds else 'MISS':5}{name:34}{figures}", flush=True)

    def ratio(self, name: str, cpu: float, yardstick: float, most: float | None) -> None:
        figures = f"{cpu:6.3f} s / {yardstick:5.3f} s = {cpu / yardstick:5.2f}"
        self.report(name, figures + (f", at most {most}" if most else ""), most is None or cpu <= most * yardstick)

    def compare(self, name: str, command: list[str], yardstick: list[str], most: float | None, matches: int) -> None:
        ours, theirs = self.best(command, yardstick)
        self.ratio(name, ours.cpu, theirs.cpu, most)
        self.peak = max(self.peak, ours.mib)
        found = ours.output.count(b"  offset ") + ours.output.count(b'{"type":"record"')
        if found != matches:
            self.report(name, f"found {found} records instead of {matches}", False)

    def count(self, pattern: str) -> int:
        return once(["grep", "-aoE", pattern, self.segment("none")], True).output.count(b"\n")

    def searches(self) -> None:
        texts = self.count(TEXT)
        contains = f'value contains "{TEXT}"'
        self.compare("grep, text", self.ours("grep", TEXT), self.gnu(TEXT), 2, texts)
        self.compare("grep -i, text", self.ours("grep", "-i", TEXT), self.gnu(TEXT), 2, texts)
        self.compare("grep, alternatives", self.ours("grep", ALTERNATIVES), self.gnu(TEXT), 3, self.count(ALTERNATIVES))
        self.compare("grep, no literal text", self.ours("grep", NO_LITERAL), self.gnu(TEXT), None, self.count(NO_LITERAL))
        self.compare("dump --where, text", self.ours("dump", "--where", contains), self.gnu(TEXT), 3, texts)
        self.compare("export --where, text", self.ours("export", "--json", "--where", contains), self.gnu(TEXT), 3, texts)
        self.compare("dump --where, JSON field", self.ours("dump", "--where", FIELD), self.gnu(TEXT), 8, self.count('"id":17,'))
        for name, condition, most, pattern in (
            ("JSON text", f'value.note contains "{TEXT}"', 8, TEXT),
            ("every value parsed", "value.customer.id + 1 == 18", None, '"id":17,'),
        ):
            self.compare(f"dump --where, {name}", self.ours("dump", "--where", condition), self.gnu(TEXT), most, self.count(pattern))
        for codec in CODECS[1:]:
            bare = [str(self.work / "decompress"), self.segment(codec)]
            self.compare(f"grep, {codec} / decompression", self.ours("grep", TEXT, codec=codec), bare, 1.3, texts)

    def keys(self) -> None:
        """Compare --key with the search for the same text. No longer key begins with it, since it has all seven digits."""
        with open(self.segment("none"), "rb") as segment:
            key = re.findall(ID_KINDS["order keys"], segment.read(1 << 20))[0].decode()
        matches = self.count(key)
        self.compare("grep --key / grep, text", self.ours("grep", "", "--key", key), self.ours("grep", key), 1.2, matches)
        for verb in ["dump"], ["export", "--json"]:
            text = self.ours(*verb, "--where", f'value contains "{TEXT}"')
            self.compare(f"{verb[0]} --key / --where, text", self.ours(*verb, "--key", key), text, 1.2, matches)

    def against_ripgrep(self, name: str, log: str, args: list[str], elapsed: bool = False) -> None:
        """Both print their matches. With -o, ripgrep prints a line for each, as kafsck does for each record."""
        ours, theirs = self.best(self.ours("grep", *args, codec=log), ["rg", "-aoN", *args, self.segment(log)])
        self.ratio(name, ours.wall if elapsed else ours.cpu, theirs.wall if elapsed else theirs.cpu, None)
        self.peak = max(self.peak, ours.mib)
        found = ours.output.count(b"\n")
        matches = theirs.output.count(b"\n")
        if found != matches:
            self.report(name, f"found {found} records instead of {matches}", False)

    def id_file(self, kind: str, count: int) -> str:
        with open(self.segment("batched"), "rb") as segment:
            present = re.findall(ID_KINDS[kind], segment.read(1 << 20))[:PRESENT_IDS]
        dice = random.Random(count)
        ids = set(present)
        while len(ids) < count:
            ids.add(re.sub(rb"[0-9]", lambda _: b"%d" % dice.randrange(10), dice.choice(present)))
        path = self.work / "ids.txt"
        path.write_bytes(b"\n".join(sorted(ids)) + b"\n")
        return str(path)

    def ripgrep(self) -> None:
        for log, batch in PEER_BATCHES.items():
            self.generate(log, "-bytes", str(PEER_BYTES), "-batch", str(batch))
        self.against_ripgrep("text, 25 a batch, elapsed / rg", "batched", [TEXT], elapsed=True)
        self.against_ripgrep("text, 1 a batch / rg", "single", [TEXT])
        for kind in ID_KINDS:
            for count in (1000, 100_000):
                self.against_ripgrep(f"{count:,} {kind} / rg", "batched", ["-F", "-f", self.id_file(kind, count)])

    def browser(self) -> None:
        with tempfile.NamedTemporaryFile("r") as table:
            flags = ["-table", table.name, "-runs", str(self.runs), "-data", ALTERNATIVES]
            subprocess.run([str(self.work / "browse"), *flags, "find", *self.ours()], check=True)
            cpu = float(table.read().split("\t")[1]) / 1000
        self.ratio("browser, alternatives", cpu, self.best(self.gnu(TEXT))[0].cpu, 3)

    def cores(self) -> None:
        first, second = sorted(os.sched_getaffinity(0))[:2]
        commands = {f"grep, {codec}": self.ours("grep", TEXT, codec=codec) for codec in CODECS}
        commands["stats, zstd"] = self.ours("stats", codec="zstd")
        commands["JSON field"] = self.ours("dump", "--where", FIELD)
        for name, command in commands.items():
            one, two = self.best(["taskset", "-c", str(first), *command], ["taskset", "-c", f"{first},{second}", *command])
            self.peak = max(self.peak, two.mib)
            figures = f"{one.wall:5.2f} s / {two.wall:4.2f} s = {one.wall / two.wall:5.2f}, at least {MIN_SPEEDUP}"
            self.report(f"one core / two, {name}", figures, one.wall >= MIN_SPEEDUP * two.wall)

    def json(self) -> None:
        dump, export = self.best(self.ours("dump", "--records", "--json"), self.ours("export", "--json"), keep_output=False)
        self.peak = max(self.peak, dump.mib)
        self.ratio("dump --json / export", dump.cpu, export.cpu, 1.2)

    def stats(self) -> None:
        for codec in CODECS:
            ours, check = self.best(self.ours("stats", codec=codec), self.ours("check", "--level", "records", codec=codec))
            self.ratio(f"stats / check, {codec}", ours.cpu, check.cpu, 2)
        for field in "producerId", "key", "value.customer.city":
            grouped, plain = self.best(self.ours("stats", "--by", field), self.ours("stats"))
            self.ratio(f"--by {field} / stats", grouped.cpu, plain.cpu, None)

    def peers(self, libs: str) -> None:
        """Give the README's table: the CPU seconds of each program on the same files."""
        pipeline = DUMP_LOG + ' | grep -ac "$3"'
        for codec in "none", "zstd":
            ours, ripgrep = self.best(self.ours("grep", TEXT, codec=codec), ["rg", "-ac", TEXT, self.segment("none")])
            kafka = once(["sh", "-c", pipeline, "sh", libs, self.segment(codec), TEXT], True)
            if codec == "none":
                self.ratio("grep / ripgrep", ours.cpu, ripgrep.cpu, None)
            self.ratio(f"grep / kafka-dump-log, {codec}", ours.cpu, kafka.cpu, None)
        summing = DUMP_LOG + " | awk '$1 == \"|\" { n++; bytes += $7 + $9; keys[$15]++ } END { print n, bytes, length(keys) }'"
        kafka = once(["sh", "-c", summing, "sh", libs, self.segment("none")], True)
        self.ratio("stats / kafka-dump-log | awk", self.best(self.ours("stats"))[0].cpu, kafka.cpu, 0.05)


def main() -> int:
    parts = {"searches": Benchmark.searches, "keys": Benchmark.keys, "ripgrep": Benchmark.ripgrep,
             "browser": Benchmark.browser, "cores": Benchmark.cores, "json": Benchmark.json, "stats": Benchmark.stats}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", metavar="KAFSCK_BINARY")
    parser.add_argument("--only", action="append", choices=parts, help="only this part (repeatable)")
    parser.add_argument("--runs", type=int, default=5, help="runs of each command, of which the best counts")
    parser.add_argument("--kafka", metavar="LIBS", help="also run kafka-dump-log from this folder of Kafka 4.4's jars")
    parser.add_argument("--keep", metavar="DIR", type=Path, help="keep the data in DIR, and use those that are there")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="kafsck-search-") as scratch:
        work = (args.keep or Path(scratch)).resolve()
        work.mkdir(parents=True, exist_ok=True)
        bench = Benchmark(os.path.abspath(args.binary), work, args.runs)
        bench.prepare()
        for name in args.only or parts:
            parts[name](bench)
        if bench.peak:
            bench.report("peak memory", f"{bench.peak:.0f} MiB, at most {MAX_MIB}", bench.peak <= MAX_MIB)
        if args.kafka:
            bench.peers(args.kafka)
    return 1 if bench.misses else 0


if __name__ == "__main__":
    sys.exit(main())
