#!/usr/bin/env python3
"""Compare the cost of grep in two builds of kafsck, on JSON records with and without escapes (Linux; needs go)."""
import argparse
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from run import BENCH, PEER_BATCHES, TEXT, Benchmark

LOG_BYTES = 200 << 20
PLAIN = "leave at the back door"
ESCAPED = r"caf\u00e9 in M\u00fcnchen, see \/map\/17"
# A name, the note of the records, the size of a batch, further arguments, and the limit on the ratio.
CASES: list[tuple[str, str, str, list[str], float | None]] = [
    ("no escapes, 25 a batch", PLAIN, "batched", [], 1.15),
    ("no escapes, 1 a batch", PLAIN, "single", [], 1.15),
    ("all escaped", ESCAPED, "batched", [], None),
    ("all escaped, with ü in the text", ESCAPED, "batched", ["-e", "Zürich-Nord"], None),
]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", metavar="KAFSCK_BINARY", type=os.path.abspath)
    parser.add_argument("earlier", metavar="EARLIER_BINARY", type=os.path.abspath)
    parser.add_argument("--runs", type=int, default=25, help="runs of each command that has a limit, of which the best counts")
    parser.add_argument("--keep", metavar="DIR", type=Path, help="keep the data in DIR, and use those that are there")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="kafsck-escapes-") as scratch:
        work = (args.keep or Path(scratch)).resolve()
        subprocess.run(["go", "build", "-o", work / "gen", "./gen"], cwd=BENCH, check=True)
        bench = Benchmark(args.binary, work, args.runs)
        for name, note, batch, more, most in CASES:
            log = f"{batch}-{'plain' if note == PLAIN else 'escaped'}"
            bench.generate(log, "-bytes", str(LOG_BYTES), "-batch", str(PEER_BATCHES[batch]), "-note", note)
            command = bench.ours("grep", "-c", "-e", TEXT, *more, codec=log)
            bench.runs = args.runs if most else 5
            now, before = bench.best(command, [args.earlier, *command[1:]])
            bench.ratio(name, now.cpu, before.cpu, most)
            figures = f"{now.mib:.1f} MiB / {before.mib:.1f} MiB, {int(now.output)} matches / {int(before.output)}"
            bench.report("", figures, now.output == before.output)
    return 1 if bench.misses else 0


if __name__ == "__main__":
    sys.exit(main())
