"""python3 -m sweep.follower KAFSCK LIBS WORK PORT

Repairs one of three brokers, lets it fetch from the leader, and then makes it the leader. Once its tasks have run, a consumer
must read from each partition what it reads from partition 0, which stays undamaged. LIBS needs the profile "tiered" of pom.xml."""

import subprocess
import sys
from pathlib import Path

from . import kinds
from .damages import HARMS
from .rounds import EPOCHS
from .tiered import TieredCluster
from .twins import difference

FOLLOWER = 3
PARTITIONS = 5
COMPLETE = ("tiered", "offloaded", "lagging", "preallocated")  # the topics from which Kafka removes no record
FETCHED = range(1000, 1005)  # what the follower fetches before it leads


def record(lab: TieredCluster) -> None:
    kinds.record(lab)
    for node in sorted(lab.all_ids(), key=lambda node: node != FOLLOWER):
        lab.stop(node)
    lab.save_as("stopped")


def repair(kafsck: Path, lab: TieredCluster) -> None:
    """Each partition number is repaired in another way."""
    data = lab.data(FOLLOWER)

    def run(*arguments: str | Path, codes: tuple[int, ...] = (0,)) -> None:
        done = subprocess.run([kafsck, *arguments], cwd=lab.work, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        assert done.returncode in codes, f"wanted an exit code in {codes} from {done.args}, not {done.returncode}:\n{done.stdout}{done.stderr}"

    def damage_epochs(topic: str, number: int) -> Path:
        file = data / f"{topic}-{number}" / EPOCHS
        file.write_text("junk")
        return file

    for topic in kinds.KINDS:
        run("repair", damage_epochs(topic, 1), "--yes")  # as in the README
        run("repair", damage_epochs(topic, 2).parent, "--yes")
    for topic in kinds.KINDS:
        damage_epochs(topic, 3)
    run("prestart", "--repair", data)
    for topic in kinds.KINDS:
        segments = sorted(damage_epochs(topic, 4).parent.glob("*.log"))
        HARMS["zero"](segments[len(segments) // 2])
    (lab.work / "plan.json").unlink(missing_ok=True)
    run("repair", "plan", "--out", "plan.json", *map(lab.data, lab.all_ids()), codes=(0, 1))
    run("repair", "apply", "plan.json", "--in-place", "--confirm", "take-from-sibling")


def faults_as_leader(lab: TieredCluster) -> dict[str, str]:
    lab.start_nodes(*lab.all_ids())
    lab.wait_in_sync([*kinds.KINDS, "__remote_log_metadata"])
    assert lab.part("tiered", 1)["leader"] != FOLLOWER, "wanted the repaired broker to begin as a follower"
    lab.write(kinds.KINDS, FETCHED)
    lab.stop(*(node for node in lab.brokers if node != FOLLOWER))
    lab.wait_in_sync(kinds.KINDS)
    stuck = kinds.run_tasks(lab)
    read = lab.read(kinds.KINDS)
    faults = {}
    for partition, records in sorted(read.items()):
        topic = partition.rpartition("-")[0]
        faults[partition] = difference(records, read[f"{topic}-0"]) or stuck.get(partition, "")
        if topic in COMPLETE:
            count = sum(record.offset == int(record.value) < kinds.RECORDED for record in records)
            print(f"{partition}: {count} of {kinds.RECORDED} records")
            if count != kinds.RECORDED:
                faults[partition] = f"wanted all {kinds.RECORDED} records"
    return faults


def main(kafsck: str, libs: str, work: str, port: str) -> None:
    lab = TieredCluster(Path(libs), Path(work).resolve(), int(port), [1, 2, FOLLOWER], PARTITIONS)
    try:
        if not (lab.work / "stopped").exists():
            record(lab)
        lab.reset_to("stopped")
        lab.stop_correcting_owners()
        repair(Path(kafsck).resolve(), lab)
        faults = faults_as_leader(lab)
    finally:
        lab.down()
    failed = {partition: fault for partition, fault in faults.items() if fault}
    for partition, fault in failed.items():
        print(f"FAILED {partition}: {fault}")
    print(f"{lab.jvm.release}, a follower that leads: {len(faults) - len(failed)} of {len(faults)} partitions hold")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    main(*sys.argv[1:])
