"""The kinds of topics on which a running broker has work to do, how they are recorded, and that work."""

import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from .tiered import SEGMENT_RECORDS, SMALL_SEGMENTS, WAIT_SECONDS, TieredCluster

REMOTE = {"remote.storage.enable": "true"}
COMPACT = {"cleanup.policy": "compact"}
KINDS = {
    "tiered": REMOTE,  # its closed local segments are in the remote tier too
    "offloaded": REMOTE,  # its only local segment is empty
    "lagging": REMOTE,  # none of its local segments is uploaded
    "aborted": REMOTE,  # a transaction begins in the remote tier, and is aborted in a local segment
    "tiered.trimmed": REMOTE,  # its log starts inside a remote segment
    "tiered.compacted": COMPACT,  # it was compacted before it became tiered
    "trimmed": {},
    "compacted": COMPACT,
    "formerly.compacted": COMPACT,
    "preallocated": {"preallocate": "true"},
}
TIERED = ["tiered", "offloaded", "lagging", "aborted", "tiered.trimmed", "tiered.compacted"]
TRIMMED = ["trimmed", "tiered.trimmed"]
RECORDED = 200  # records in each partition
LOG_START = 52  # of the trimmed topics
ABORTED = range(135, 165)
LATER = range(RECORDED, RECORDED + 2 * SEGMENT_RECORDS)  # written after the repair
OFFLOAD = {"remote.log.copy.disable": "false", "local.retention.ms": "1"}
TASK_SECONDS = 3  # in which each periodic task runs at least once


def bases(log: Path) -> list[int]:
    return sorted(int(file.stem) for file in log.glob("*.log"))


def is_offloaded(log: Path) -> bool:
    with suppress(FileNotFoundError):
        return [file.stat().st_size for file in log.glob("*.log")] == [0]
    return False


def is_cleaned(log: Path) -> bool:
    topic, _, number = log.name.rpartition("-")
    return f"{topic} {number} {bases(log)[-1]}" in (log.parent / "cleaner-offset-checkpoint").read_text().splitlines()


def wait(lab: TieredCluster, topics: list[str], done: Callable[[Path], bool]) -> None:
    lab.until(f"the tasks on {topics}", lambda: all(map(done, lab.logs(topics))), WAIT_SECONDS, step=1)


def record(lab: TieredCluster) -> None:
    """Leaves the cluster running. In the tiered topics, only remote segments have the first leader epoch."""
    lab.up()
    for topic, settings in KINDS.items():
        lab.create_topic(topic, settings)
    lab.wait_in_sync(KINDS)
    lab.write(KINDS, range(90))
    lab.stop(1)
    lab.start_nodes(1)
    lab.wait_in_sync(KINDS)
    lab.write(KINDS, range(90, ABORTED.start))
    lab.alter(["lagging"], OFFLOAD)
    wait(lab, ["lagging"], is_offloaded)
    lab.alter(["lagging"], {"remote.log.copy.disable": "true", "local.retention.ms": "-2"})
    lab.write(["aborted"], ABORTED, abort=True)
    time.sleep(TASK_SECONDS)  # the coordinator writes the markers after it has answered
    lab.write(KINDS.keys() - {"aborted"}, ABORTED)
    lab.write(KINDS, range(ABORTED.stop, RECORDED))
    wait(lab, ["compacted", "formerly.compacted", "tiered.compacted"], is_cleaned)
    lab.alter(["formerly.compacted"], {"cleanup.policy": "delete"})
    lab.alter(["tiered.compacted"], {"cleanup.policy": "delete", "local.retention.bytes": "1500", **REMOTE})
    lab.alter(["tiered", "aborted", "tiered.trimmed"], {"local.retention.bytes": "5500"})
    lab.alter(["offloaded"], OFFLOAD)
    wait(lab, ["tiered", "aborted", "tiered.trimmed"], lambda log: bases(log)[0] > ABORTED.start)
    wait(lab, ["tiered.compacted"], lambda log: bases(log)[0] > 0)
    wait(lab, ["offloaded"], is_offloaded)
    lab.trim(TRIMMED, LOG_START)
    time.sleep(2 * TASK_SECONDS)


def run_tasks(lab: TieredCluster) -> dict[str, str]:
    """Lets the cleaner, the uploads and retention work on every recorded segment. Returns the partitions on which one is stuck."""
    lab.alter(["compacted"], SMALL_SEGMENTS | {"min.compaction.lag.ms": "0"})  # rebuilt metadata have other settings
    lab.write(KINDS, LATER[:SEGMENT_RECORDS])
    lab.write(KINDS, LATER[SEGMENT_RECORDS:], unique_keys=True)  # so compaction does not depend on where the active segment begins
    lab.alter(TIERED, OFFLOAD)

    def stuck() -> dict[str, str]:
        uploads = {log.name: "its segments do not move to the remote tier" for log in lab.logs(TIERED) if not is_offloaded(log)}
        return uploads | {log.name: "it is not compacted" for log in lab.logs(["compacted"]) if not is_cleaned(log)}

    with suppress(RuntimeError):
        lab.until("the tasks", lambda: not stuck(), WAIT_SECONDS / 2, step=1)
    time.sleep(TASK_SECONDS)
    return stuck()
