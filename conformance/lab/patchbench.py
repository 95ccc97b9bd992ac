#!/usr/bin/env python3
"""patchbench.py KAFSCK LIBS WORK PORT MEBIBYTES...

Flips one bit in a log of each size, and repairs it twice: with the leader's batch, and with a refetch. It prints what kafsck
has fetched and written, and the time from its command until the broker is in sync. kafsck-restore has to be beside KAFSCK."""

import json
import subprocess
import sys
import time
from pathlib import Path

from kafkalab import Cluster

LEADER = 1
SICK = 2
MIB = 1 << 20
RECORD_BYTES = 10_000
RECORDS_IN_BATCH = 50
SEGMENT_BYTES = 100 * MIB


def written_bytes() -> int:
    """Return what this process and its ended children have written to files, pipes and sockets."""
    return int(dict(line.split(": ") for line in Path("/proc/self/io").read_text().splitlines())["wchar"])


def flip(log: Path, position: int) -> None:
    with log.open("r+b") as file:
        file.seek(position)
        byte = file.read(1)[0]
        file.seek(position)
        file.write(bytes([byte ^ 4]))


def measure(kafsck: str, lab: Cluster, topic: str, kind: str) -> str:
    """Return the cells for one repair. No patch repairs the last batch, so damage there leads to the refetch."""
    lab.stop(SICK)
    logs = [log for log in sorted(Path(lab.node_dir(SICK), f"{topic}-0").glob("*.log")) if log.stat().st_size > 0]
    if kind == "refetch":
        flip(logs[-1], logs[-1].stat().st_size - 3)
    else:
        flip(logs[len(logs) // 2], logs[len(logs) // 2].stat().st_size // 2)
    words = [kafsck, "repair", lab.node_dir(SICK), "--bootstrap-server", lab.bootstrap(), "--yes", "--confirm=refetch", "--json"]
    before = written_bytes()
    began = time.monotonic()
    out = subprocess.run(words, capture_output=True, text=True, check=True).stdout
    repaired = time.monotonic()
    kept = 0
    for file in Path(lab.node_dir(SICK)).glob("prestart-*.kafsck"):  # the records of the last minutes, whatever the damage
        kept += file.stat().st_size
        file.unlink()
    written = written_bytes() - before - kept
    lab.start(SICK)
    lab.wait_isr(topic, [LEADER, SICK], timeout=1800)
    in_sync = time.monotonic()
    plan = next(line for line in map(json.loads, out.splitlines()) if line["type"] == "repair-plan")
    assert [action["kind"] for action in plan["actions"]] == [kind], plan["actions"]
    fetched = sum(x["size"] for x in plan["inputs"] if plan["roots"][x["root"]].get("fetched"))
    return f"{kind} | {fetched / MIB:.1f} MiB | {written / MIB:.1f} MiB | {kept / MIB:.0f} MiB | {repaired - began:.1f} s | {in_sync - began:.1f} s"


def main(kafsck: str, libs: str, work: str, port: str, *sizes: str) -> None:
    lab = Cluster(work, libs, [LEADER, SICK], int(port), quiet=True, controller=9)
    try:
        lab.up()
        lab.create("large", {0: [LEADER, SICK]}, segment_bytes=SEGMENT_BYTES)
        print("| Log | Action | Fetched by kafsck | Written by kafsck | Kept ends | Repair | Until in sync |", flush=True)
        records = 0
        for size in sorted(map(int, sizes)):
            count = size * MIB // RECORD_BYTES - records
            lab.produce("large", f"{size}-", count, size=RECORD_BYTES, group=RECORDS_IN_BATCH)
            records += count
            for kind in "take-from-sibling", "refetch":
                print(f"| {size} MiB | {measure(kafsck, lab, 'large', kind)} |", flush=True)
    finally:
        lab.down()


if len(sys.argv) < 6:
    sys.exit(__doc__)
main(*sys.argv[1:])
