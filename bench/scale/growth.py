#!/usr/bin/env python3
"""Run each feature on an input and on ten times that input, and print the growth, worst first (Linux; needs go). See bench/README.md."""
import argparse
import fcntl
import os
import pty
import resource
import select
import shutil
import struct
import subprocess
import sys
import tempfile
import termios
from pathlib import Path
from typing import NamedTuple

from measure import Run, build_generator, excesses, size_of, spawn
from powercut import cut_power

MAX_GROWTH = 15
CPU_FLOOR = 0.05  # seconds: a shorter run is mostly the start of the program
IDLE_SECONDS, IDLE_POLLS = 0.04, 4

# The commands run in this order, in one folder, so a later one can read what an earlier one wrote.
TEXT = ["", "--quick", "check", "epochs", "diff", "loss", "history", "groups", "txns", "predict start", "predict leader", "usage", "ls"]
JSON = ["--json", "epochs --json", "diff --json", "loss --json", "history --json", "groups --json", "txns --json"]
RECORDS = ["grep .", "stats", "stats --by key --json",
           "dump --records", "export --out all.jsonl", "export --out all.parquet", "export --out all.csv", "export --lost --out lost.jsonl"]
FILES = ["--keep folder", "repair plan --out plan.json", "report --out report.html"]
BROWSER = "tui"
FEATURES = [f"{words} copies".strip() for words in [*TEXT, *JSON, *RECORDS, *FILES, BROWSER]] + ["collect copies/broker-2 --out 2.kafsck", "2.kafsck"]
AFTER_POWER_CUT = [f"collect --quick copies/broker-{n} --out bundles/{n}.kafsck" for n in (1, 2, 3)] + [
    "collect --tails bundles copies/broker-3 --out bundles/3.tails.kafsck",
    "bundles",
    "repair plan --stopped --out plan.json bundles",
    "repair apply plan.json --patches patches",
    "repair apply patches/broker-1.patch copies/broker-1",
]
# After the background check, these move through the first screen, open its rows, and then move through the records.
KEYS = [*"jjj\r", *"jjj\r", "\x1b", "\x1b", "r", *"j" * 12]


class Row(NamedTuple):
    size: int  # the smaller one
    shape: str  # the arguments of the generator, in which {n} is the size
    features: list[str] = FEATURES


def with_server_log(feature: str) -> str:
    return feature.replace("copies", "--server-log copies/server.log copies")


def of_one_broker(feature: str) -> str:
    """dump prints each broker's copy of the metadata, which names every broker, so its input would grow a hundredfold."""
    return f"{feature}/broker-1" if feature.startswith("dump") else feature


ROWS = {
    "epochs": Row(1000, "epochs -n {n}"),
    "batches in one epoch": Row(1000, "one-epoch -n {n}"),
    "epochs before a loss": Row(1000, "epochs -n {n} -incident"),
    "epochs among the lost records": Row(500, "lost-epochs -n {n} -incident"),
    "elections in an idle partition": Row(1000, "elections -n {n} -incident"),
    "unclean elections": Row(300, "unclean -n {n} -incident"),
    "restarts": Row(300, "restarts -n {n} -incident"),
    "restarts of the leader": Row(300, "leader-restarts -n {n} -incident"),
    "segments": Row(100, "segments -n {n} -incident"),
    "damaged places": Row(300, "damage -n {n}"),
    "transactions": Row(3000, "d -n {n} -incident"),
    "open transactions": Row(2000, "open -n {n} -incident"),
    "transactional ids": Row(1000, "ids -n {n} -incident"),
    "producers": Row(3000, "idempotent -n {n} -incident"),
    "groups that had read lost records": Row(2000, "groups -n {n} -incident"),
    "offset commits": Row(5000, "b -n {n} -incident"),
    "keys of a compacted log": Row(5000, "c -n {n} -incident"),
    "lost records": Row(5000, "r -n {n} -incident"),
    "gaps among the lost records": Row(1000, "lost-gaps -n {n} -incident"),
    "scattered retries": Row(1000, "retries -n {n} -incident"),
    "KiB of one record": Row(1024, "record -n {n} -incident"),
    "headers of one record": Row(10_000, "headers -n {n} -incident"),
    "partitions": Row(15, "a -n {n} -incident"),
    "partitions after a power cut": Row(40, "t -n {n}", AFTER_POWER_CUT),
    "topics": Row(30, "topics -n {n} -incident"),
    "deleted topics": Row(1000, "deleted-topics -n {n} -incident"),
    "brokers": Row(10, "fleet -n {n} -brokers {n} -incident", [of_one_broker(f) for f in FEATURES]),
    "log directories": Row(10, "log-dirs -n {n} -incident"),
    "server log lines": Row(5000, "server-log -n {n} -incident",
                            [with_server_log(f) for f in FEATURES if f.split()[0] in ("copies", "--json", "loss", "history", "report", BROWSER)]),
    "remote segments": Row(1000, "remote-segments -n {n} -incident"),
    "metadata records": Row(3000, "metadata-records -n {n} -incident"),
}


class Result(NamedTuple):
    row: str
    size: int
    feature: str
    small: Run
    large: Run

    def growth(self) -> float:
        return self.large.cpu / max(self.small.cpu, CPU_FLOOR)

    def command(self) -> str:
        """Return the feature without its input and output."""
        words = self.feature.split(" --out ")[0].split()
        return " ".join(word for word in words if not word.startswith("copies"))

    def failure(self) -> str:
        command = self.command() or "triage"
        row = ROWS[self.row]
        must_find_loss = command in ("triage", "diff", "loss") and "-incident" in row.shape
        codes = [1] if must_find_loss else [0, 1, 2, 3]
        found = [f"over {MAX_GROWTH} times"] if self.growth() > MAX_GROWTH else []
        for run in self.small, self.large:
            if run.code not in codes:
                found.append("stopped at the limit" if run.code < 0 else f"exit code {run.code}")
            found += excesses(command, row.shape.split()[0], run)
        return "; ".join(found)

    def __str__(self) -> str:
        name = " ".join(word for word in self.feature.split() if not word.startswith("copies")) or "verdict"
        return (f"| {self.row} | {self.size:,} | `{name}` | {self.small.cpu:.2f}, {self.large.cpu:.2f} | {self.growth():.1f} "
                f"| {self.small.rss:.0f}, {self.large.rss:.0f} | {self.large.rss / self.small.rss:.1f} |")


def generate(generator: Path, row: Row, size: int, folder: Path) -> None:
    folder.mkdir()
    subprocess.run([generator, "-shape", *row.shape.format(n=size).split(), "-out", folder / "copies"], check=True)
    if row.features is AFTER_POWER_CUT:
        for n, batches in (1, 5), (2, 2), (3, 0):
            cut_power(folder / f"copies/broker-{n}", batches, tear=100)
        (folder / "bundles").mkdir()


def is_working(pid: int) -> bool:
    try:
        return any(stat.read_text().rsplit(")", 1)[1].split()[0] in "RD" for stat in Path(f"/proc/{pid}/task").glob("*/stat"))
    except OSError:  # a thread has just ended
        return True


def browse(argv: list[str], folder: Path, cpu_limit: int) -> Run:
    """Press each key once the browser is idle."""
    pid, terminal = pty.fork()
    if pid == 0:
        fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("HHHH", 40, 140, 0, 0))
        resource.setrlimit(resource.RLIMIT_CPU, (cpu_limit, cpu_limit + 1))
        os.chdir(folder)
        os.execve(argv[0], argv, os.environ | {"TERM": "xterm-256color"})
    has_drawn = False
    try:
        for key in ["", *KEYS]:
            os.write(terminal, key.encode())
            idle = 0
            while idle < IDLE_POLLS:
                if select.select([terminal], [], [], IDLE_SECONDS)[0]:
                    has_drawn = bool(os.read(terminal, 1 << 16))
                else:
                    idle = idle + 1 if has_drawn and not is_working(pid) else 0
        os.write(terminal, b"q")
        while os.read(terminal, 1 << 16):
            pass
    except OSError:  # the terminal closes when the browser ends
        pass
    _, status, usage = os.wait4(pid, 0)
    os.close(terminal)
    return Run(usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, 0, 0, os.waitstatus_to_exitcode(status), False)


def run(args: argparse.Namespace, feature: str, folder: Path, input_bytes: int) -> Run:
    argv = [args.binary, *feature.split()]
    if argv[1] == BROWSER:
        return browse(argv, folder, args.limit)
    return spawn(argv, folder / "output.txt", input_bytes, 100 * args.limit, args.limit)


def measure(args: argparse.Namespace, generator: Path, name: str) -> list[Result]:
    row = ROWS[name]
    size = round(row.size * args.scale)
    folders = {n: generator.with_name(str(n)) for n in (size, 10 * size)}
    for n, folder in folders.items():
        generate(generator, row, n, folder)
    input_bytes = {folder: size_of(folder) for folder in folders.values()}
    chosen = [f for f in row.features if not args.feature or any(f.startswith(words) for words in args.feature)]
    results = []
    for feature in chosen:
        results.append(Result(name, size, feature, *(run(args, feature, folder, input_bytes[folder]) for folder in folders.values())))
        print(results[-1], results[-1].failure(), file=sys.stderr, flush=True)
    for folder in folders.values():
        shutil.rmtree(folder)
    return results


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", metavar="KAFSCK_BINARY", type=os.path.abspath)
    parser.add_argument("--row", action="append", choices=ROWS, metavar="NAME", help="only this row (repeatable): " + ", ".join(ROWS))
    parser.add_argument("--feature", action="append", metavar="WORDS", help="only commands that begin so; the verdict is 'copies' (repeatable)")
    parser.add_argument("--scale", type=float, default=1, help="multiply both sizes by this")
    parser.add_argument("--limit", type=int, default=60, metavar="SECONDS", help="stop a run after this much CPU time (default: 60)")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="kafsck-scale-") as work:
        generator = build_generator(Path(work))
        rows = [measure(args, generator, name) for name in args.row or ROWS]
    print("| What grows | From | Feature that grows most | CPU s | Ratio | MiB | Ratio |\n|---|--:|---|--:|--:|--:|--:|")
    print(*sorted((max(row, key=Result.growth) for row in rows if row), key=Result.growth, reverse=True), sep="\n")
    failed = sorted((result for row in rows for result in row if result.failure()), key=Result.growth, reverse=True)
    for result in failed:
        print(f"MISS {result.failure()}: {result}")
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
