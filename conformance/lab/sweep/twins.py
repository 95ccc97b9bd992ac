"""python3 -m sweep.twins KAFSCK LIBS WORK PORT [ROUND...]

Repairs each kind of topic, and keeps the broker running until retention, the cleaner and the remote log manager have worked
on the result. A consumer must then read what it reads from the undamaged recording, apart from what the plan drops.
LIBS needs the profile "tiered" of pom.xml."""

import json
import sys
import time
from collections.abc import Container
from pathlib import Path

from . import kinds
from .node import replace
from .operator import DeadEnd
from .rounds import PARTITIONS, ROUNDS, Desk
from .tiered import Record, TieredCluster


def difference(read: list[Record], twin: list[Record], dropped: Container[int] = ()) -> str:
    def comparable(records: list[Record]) -> set[Record]:
        """Later records have other offsets if the end of the log was dropped."""
        return {record._replace(offset=-1) if int(record.value) in kinds.LATER else record for record in records}

    missing = sorted(int(record.value) for record in comparable(twin) - comparable(read) if record.offset not in dropped)
    extra = sorted(int(record.value) for record in comparable(read) - comparable(twin))
    return "; ".join(f"{len(values)} records from {values[0]} to {values[-1]} are {what}" for values, what in ((missing, "missing"), (extra, "extra")) if values)


def run(lab: TieredCluster) -> tuple[dict[str, list[Record]], dict[str, str]]:
    """Returns the records of each partition once the tasks have run, and the faults that were seen before that."""
    Path(lab.log_file(1)).write_text("")
    lab.start_nodes(1)
    time.sleep(kinds.TASK_SECONDS)
    early = lab.read(["aborted"])  # later, Kafka reads the .txnindex that it uploaded before the repair
    seen = kinds.run_tasks(lab)
    for partition, records in early.items():
        if any(int(record.value) in kinds.ABORTED for record in records):
            seen[partition] = "aborted records are served as committed"
    read = lab.read(kinds.KINDS)
    lab.kill(1)
    return read, seen


def undamaged(lab: TieredCluster) -> dict[str, list[Record]]:
    """A second run in the same folder uses the recordings again."""
    if not (lab.work / "clean").exists():
        kinds.record(lab)
        lab.save_as("killed")
        lab.stop(1)
        lab.save_as("clean")
    file = lab.work / "undamaged.json"
    if not file.exists():
        lab.reset_to("clean")
        read, seen = run(lab)
        assert not seen, f"wanted every task to finish on the undamaged logs: {seen}"
        assert all(int(records[-1].value) == kinds.LATER[-1] for records in read.values()), "wanted to read every undamaged log to its end"
        file.write_text(json.dumps(read))
    return {partition: [Record(*fields) for fields in records] for partition, records in json.loads(file.read_text()).items()}


def holds(kafsck: Path, lab: TieredCluster, name: str, twins: dict[str, list[Record]]) -> bool:
    recording, repair = ROUNDS[name]
    lab.reset_to(recording)
    desk = Desk(kafsck, lab.work / "desks" / name, lab.data(1))
    try:
        repair(desk)
    except DeadEnd as error:
        print(f"FAILED {name}: {error}, after", "; ".join(desk.operator.taken), flush=True)
        return False
    replace(desk.data, lab.data(1))
    read, seen = run(lab)
    faults = {partition: difference(read[partition], twin, desk.dropped[partition]) or seen.get(partition) for partition, twin in twins.items()}
    failed = sorted(partition for partition, fault in faults.items() if fault)
    for partition in failed:
        print(f"FAILED {name}, {partition}: {faults[partition]}")
    actions = sorted({action["kind"] for action in desk.operator.actions})
    print(f"{lab.jvm.release}, {name}: {len(twins) - len(failed)} of {len(twins)} partitions hold", *actions, sep="; ", flush=True)
    return not failed


def main(kafsck: str, libs: str, work: str, port: str, *rounds: str) -> None:
    lab = TieredCluster(Path(libs), Path(work).resolve(), int(port), [1], PARTITIONS)
    try:
        twins = undamaged(lab)
        lab.stop_correcting_owners()
        results = [holds(Path(kafsck).resolve(), lab, name, twins) for name in rounds or ROUNDS]
    finally:
        lab.down()
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    if len(sys.argv) < 5:
        sys.exit(__doc__)
    main(*sys.argv[1:])
