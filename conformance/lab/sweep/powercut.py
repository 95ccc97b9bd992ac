"""python3 -m sweep.powercut KAFSCK LIBS WORK PORT [roll|deletion]

Imitates a power cut just after a roll, and one just after a deletion of records. Each zeroes a checkpoint too. After
kafsck's repair, Kafka must serve what it serves from a twin whose broken checkpoint is only deleted."""

import os
import shutil
import sys
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

from .damages import HARMS
from .node import Node, replace
from .operator import Operator
from .prestart import prestart
from .records import Batch, Reader, batches
from .rounds import flip
from .starts import START_SECONDS

RECORDING = "before-the-cut"
ROLLED = 4  # partitions
AGED = "rolled-3"  # its first segment was damaged long ago, which costs the twin the entire log
LOG_STARTS = (100, 90, 90)  # of the partitions of "purged", which have 100 records each
DAY_SECONDS = 86400


@dataclass(frozen=True)
class Served:
    start: int
    end: int
    faults: dict[int, str]  # by the offset of each recorded batch that is not served as it should be


def segments(log: Path) -> list[Path]:
    return sorted(log.glob("*.log"))


def record(node: Node) -> None:
    """Each partition of "rolled" has an aborted transaction in the segment before the active one."""
    node.up()
    node.call("create", topic="rolled", assignment={str(number): [1] for number in range(ROLLED)}, configs={"segment.bytes" if node.jvm.before_4 else "internal.segment.bytes": "16000"})
    node.create("purged", dict.fromkeys(range(len(LOG_STARTS)), (1,)))
    for number in range(ROLLED):
        log = node.data / f"rolled-{number}"
        node.write("rolled", number, 80)
        node.write("rolled", number, 5, transaction="abort")
        while not any(file.stem < segments(log)[-1].stem for file in log.glob("*.txnindex")):
            node.write("rolled", number, 5)
    for number, start in enumerate(LOG_STARTS):
        node.write("purged", number, 100)
        node.call("deleteRecords", topic="purged", partition=number, offset=start)
    node.until("the log starts", lambda: (node.data / "log-start-offset-checkpoint").read_text().count("purged") == len(LOG_STARTS))
    node.kill(1)
    replace(node.data, node.recording(RECORDING))
    node.down()


def after_roll(data: Path) -> None:
    closed = [segments(data / f"rolled-{number}")[-2] for number in range(3)]
    HARMS["empty"](closed[0].with_suffix(".txnindex"))
    os.truncate(closed[1], closed[1].stat().st_size - 50)
    closed[2].write_bytes(closed[2].read_bytes()[:-300] + bytes(300))
    old = segments(data / AGED)[0]
    flip(old)
    for file in old.parent.glob(old.stem + ".*"):
        os.utime(file, (time.time() - DAY_SECONDS,) * 2)


def after_deletion(data: Path) -> None:
    for partition in ("purged-0", "purged-1"):
        log = segments(data / partition)[-1]
        os.truncate(log, sum(len(batch.data) for batch in batches(partition, log.read_bytes()) if batch.offset < 70))


def before_the_start(kafsck: Path, data: Path) -> None:
    done = prestart(kafsck, data)
    assert done.returncode == 0 and "not repaired" not in done.stderr, f"wanted prestart to repair the directory:\n{done.stderr}"


def by_the_steps(kafsck: Path, data: Path) -> None:
    Operator(kafsck, data.parent).repair()


# What the power cut does to the logs, the checkpoint that it zeroes, and the repair.
CASES: dict[str, tuple[Callable[[Path], None], str, Callable[[Path, Path], None]]] = {
    "roll": (after_roll, "recovery-point-offset-checkpoint", before_the_start),
    "deletion": (after_deletion, "replication-offset-checkpoint", by_the_steps),
}


def serve(node: Node, data: Path) -> dict[str, Served]:
    recorded: dict[str, list[Batch]] = {}
    for file in sorted(node.recording(RECORDING).glob("[a-z]*/*.log")):
        recorded.setdefault(file.parent.name, []).extend(batches(file.parent.name, file.read_bytes()))
    replace(data, node.data)
    node.start(1)
    node.ready(timeout=START_SECONDS)
    served = {}
    with closing(Reader(node.ports(1)[0])) as reader:
        for partition, wanted in recorded.items():
            topic, _, number = partition.rpartition("-")
            node.wait_leader(topic, 1, int(number))
            offsets = node.call("offsets", topic=topic, partition=int(number))
            served[partition] = Served(offsets["earliest"], offsets["latest"], {batch.offset: fault for batch in wanted if (fault := reader.fault(batch))})
    node.kill(1)
    return served


def holds(kafsck: Path, node: Node, name: str) -> bool:
    cut, checkpoint, repair = CASES[name]
    desk = Path(node.root, "powercut-desks", name)
    shutil.rmtree(desk, ignore_errors=True)
    data, twin = desk / "repaired" / "data", desk / "twin"
    replace(node.recording(RECORDING), data)
    cut(data)
    replace(data, twin)
    (twin / checkpoint).unlink()
    HARMS["zero"](data / checkpoint)
    repair(kafsck, data)
    got, wanted = serve(node, data), serve(node, twin)
    if name == "roll":
        last = segments(data / AGED)[-1]
        assert wanted[AGED].end == 0, f"wanted the twin to lose {AGED}, but it serves {wanted[AGED]}"
        wanted[AGED] = Served(0, max(got[AGED].end, int(last.stem) + 1), {0: "not served"})
    failed = [partition for partition in wanted if got[partition] != wanted[partition]]
    for partition, served in got.items():
        verdict = f"FAILED, wanted {wanted[partition]}, got {served.faults}:" if partition in failed else "holds:"
        print(f"{name}, {partition} {verdict} offsets {served.start} to {served.end}")
    print(f"{node.jvm.release}, {name}: {len(wanted) - len(failed)} of {len(wanted)} partitions hold", flush=True)
    return not failed


def main(kafsck: str, libs: str, work: str, port: str, *names: str) -> None:
    node = Node(Path(libs), Path(work).resolve(), int(port))
    try:
        if not node.recording(RECORDING).exists():
            record(node)
        node.stop_correcting_owners()
        results = [holds(Path(kafsck).resolve(), node, name) for name in names or CASES]
    finally:
        node.down()
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    if len(sys.argv) < 5:
        sys.exit(__doc__)
    main(*sys.argv[1:])
