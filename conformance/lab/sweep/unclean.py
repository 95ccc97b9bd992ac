"""python3 -m sweep.unclean KAFSCK LIBS WORK PORT

After an unclean election, the new leader has the disputed offsets only in the remote tier, and the stopped old leader has the only
copy of acknowledged records. kafsck recover must make every acknowledged record readable once. kafsck-restore lies beside KAFSCK,
and LIBS needs the profile "tiered" of pom.xml."""

import json
import os
import shlex
import subprocess
import sys
from collections import Counter
from pathlib import Path

from .tiered import WAIT_SECONDS, TieredCluster

TOPIC = "orders"
OLD, NEW, BYSTANDER = 1, 2, 3  # the third broker keeps __remote_log_metadata available
LOST = 8
MAX_RUNS = 4


def write(lab: TieredCluster, prefix: str, count: int) -> list[str]:
    """Return the values, all of which were acknowledged."""
    reply = lab.produce(TOPIC, prefix, count, group=4, size=100, acks="all")
    assert reply["acked"] == count, f"wanted {count} acknowledgements: {reply}"
    return [f"{prefix}{n}" for n in range(1, count + 1)]


def first_local_offset(lab: TieredCluster, node: int) -> int:
    return min(int(segment.stem) for segment in (lab.data(node) / f"{TOPIC}-0").glob("*.log"))


def elect_uncleanly(lab: TieredCluster) -> list[str]:
    """Return the acknowledged values."""
    lab.up()
    lab.create(TOPIC, {0: [OLD, NEW]}, remote_storage_enable="true", local_retention_bytes=1, internal_segment_bytes=2048, min_insync_replicas=1)
    acknowledged = write(lab, "shared-", 2)
    lab.wait_in_sync(["__remote_log_metadata"])
    lab.stop(NEW)
    lab.wait_isr(TOPIC, [OLD])
    acknowledged += write(lab, "lost-", LOST)
    disputed_end = len(acknowledged)
    lab.stop(OLD)
    lab.start_nodes(NEW)
    lab.call("elect", topic=TOPIC, partition=0, type="unclean")
    lab.wait_leader(TOPIC, NEW)
    acknowledged += write(lab, "later-", 60)
    lab.until("the new leader to delete its local copy", lambda: first_local_offset(lab, NEW) > disputed_end, WAIT_SECONDS)
    assert first_local_offset(lab, OLD) == 0, "wanted the old leader to have the lost records on its disk"
    return acknowledged


def recover(lab: TieredCluster, kafsck: Path) -> None:
    """Start the old leader when a step says so, and do nothing else."""
    (lab.work / "nodes.txt").write_text("".join(f"kafka-{n} {shlex.join(lab.log_dirs(n))}\n" for n in lab.all_ids()))
    command = [str(kafsck), "recover", "incident-1", "--nodes", "nodes.txt", "--via", "sh -c", "--bootstrap-server", lab.bootstrap(), "--yes", "--json"]
    environment = os.environ | {"PATH": f"{kafsck.parent}{os.pathsep}{os.environ['PATH']}"}
    for _ in range(MAX_RUNS):
        done = subprocess.run(command, cwd=lab.work, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        print(f"$ {shlex.join(command)}\n{done.stderr}[exit {done.returncode}]", flush=True)
        if done.returncode == 0:
            return
        lines = [json.loads(line) for line in done.stdout.splitlines() if line.startswith("{")]
        starts = [line["brokers"] for line in lines if line["type"] == "step" and line["kind"] == "start" and not line.get("later")]
        assert done.returncode == 1 and starts == [[OLD]], f"wanted only the start of broker {OLD} to be left to a person:\n{done.stdout}"
        lab.start_nodes(OLD)
        lab.wait_isr(TOPIC, [OLD, NEW], timeout=WAIT_SECONDS)
    raise AssertionError("kafsck recover does not come to an end")


def main(kafsck: str, libs: str, work: str, port: str) -> None:
    lab = TieredCluster(Path(libs), Path(work).resolve(), int(port), [OLD, NEW, BYSTANDER], partitions=1)
    try:
        acknowledged = elect_uncleanly(lab)
        lab.stop_correcting_owners()
        recover(lab, Path(kafsck).resolve())
        assert lab.alive(OLD), f"wanted a step that starts broker {OLD}"
        out = lab.work / "read.jsonl"
        lab.consume(TOPIC, out=str(out), isolation="read_committed", timeoutMs=WAIT_SECONDS * 1000)
    finally:
        lab.down()
    read = Counter(json.loads(line)["value"].partition("|")[0] for line in out.read_text().splitlines())
    wanted = Counter(acknowledged)
    assert read == wanted, f"not readable: {sorted(wanted - read)}; readable too often: {sorted(read - wanted)}"
    print(f"PASSED: all {len(acknowledged)} acknowledged records are readable once, {LOST} of them restored")


if __name__ == "__main__":
    main(*sys.argv[1:])
