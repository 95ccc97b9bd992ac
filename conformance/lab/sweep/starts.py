"""Lets one start judge several repairs that cannot affect each other."""

import os
import struct
import time
from contextlib import closing
from dataclasses import dataclass, field
from pathlib import Path

from .damages import CHECKPOINTS, METADATA, Damage
from .node import Node, replace
from .records import Batch, Reader

# Files by their path, and the lines of intact offset checkpoints by "FILE:TOPIC PARTITION". None stands for a removal.
Changes = dict[str, bytes | None]
MOUNTS = ".kafsck-mounts.json"  # it differs in each copy on which prestart has run, and is no repair
START_SECONDS = 120
SERVE_SECONDS = 20
RETENTION_SECONDS = 2


def contents(log_dir: Path) -> Changes:
    files: Changes = {}
    top = str(log_dir)
    for path in (os.path.join(folder, name) for folder, _, names in os.walk(top) for name in names):  # pathlib takes much longer
        name = path[len(top) + 1 :]
        with open(path, "rb", buffering=0) as file:
            files[name] = data = file.read()
        lines = data.splitlines() if name in CHECKPOINTS else []
        if lines[:2] == [b"0", b"%d" % (len(lines) - 2)] and data.endswith(b"\n"):
            files[name] = b"lines"
            files |= {f"{name}:{line.rpartition(b' ')[0].decode()}": line for line in lines[2:]}
    files.pop(MOUNTS, None)
    return files


@dataclass
class Case:
    """A damage with its repair."""

    damage: Damage
    result: Path
    intact: set[Batch]
    changes: Changes = field(default_factory=dict)
    taken: list[str] = field(default_factory=list)
    failure: str = ""

    def depends_on(self, name: str) -> bool:
        """Whether a file or a line decides how Kafka treats the damaged file."""
        folder, _, _ = self.damage.file.rpartition("/")
        if name in self.changes or name == self.damage.file:
            return True
        if folder == METADATA:
            return name.startswith(METADATA) and name.endswith((".log", ".checkpoint"))
        own = folder != "" and (name.startswith(folder + "/") or name.endswith(":" + folder.replace("-", " ")))
        return own or name in (".kafka_cleanshutdown", "recovery-point-offset-checkpoint")

    def disturbs(self, other: "Case") -> bool:
        return any(other.depends_on(name) and other.changes.get(name, False) != data for name, data in self.changes.items())


def share_starts(cases: list[Case]) -> list[list[Case]]:
    groups: list[list[Case]] = []
    for case in cases:
        for group in groups:
            if not any(case.disturbs(other) or other.disturbs(case) for other in group):
                group.append(case)
                break
        else:
            groups.append([case])
    return groups


def combine(recording: Path, group: list[Case], log_dir: Path) -> None:
    replace(recording, log_dir)
    merged = contents(recording)
    for case in group:
        merged |= case.changes
        for name, data in case.changes.items():
            (log_dir / name).unlink(missing_ok=True)
            if data is not None and ":" not in name:
                replace(case.result / name, log_dir / name)
    for name in CHECKPOINTS:
        if merged.get(name) == b"lines":
            lines = [line for key, line in merged.items() if line and key.startswith(name + ":")]
            (log_dir / name).write_bytes(b"\n".join([b"0", b"%d" % len(lines), *lines, b""]))


def faults_of_start(node: Node, wanted: list[Batch]) -> dict[str, str]:
    """Returns the first fault of each partition, or that of the node under the key ""."""
    log = Path(node.log_file(1))
    log.write_text("")
    node.start(1)
    try:
        node.until("the start", lambda: not node.alive(1) or "Kafka Server started" in log.read_text(), START_SECONDS)
        with closing(Reader(node.ports(1)[0])) as reader:
            end = time.time() + SERVE_SECONDS
            for batch in {batch.partition: batch for batch in wanted}.values():
                while reader.fault(batch) and time.time() < end:
                    time.sleep(0.2)
            time.sleep(RETENTION_SECONDS)
            return {batch.partition: f"offset {batch.offset}: {fault}" for batch in reversed(wanted) if (fault := reader.fault(batch))}
    except (OSError, RuntimeError, struct.error) as error:
        return {"": next((line for line in log.read_text().splitlines() if "Exception" in line), str(error))}
    finally:
        node.down()


def judge(node: Node, recording: Path, group: list[Case]) -> int:
    """Records the failures of a group, and returns the number of starts. It halves the group until each has its case."""
    combine(recording, group, node.data)
    wanted = sorted(set.intersection(*(case.intact for case in group)), key=lambda batch: batch.offset)
    faults = faults_of_start(node, wanted)
    owners = {case.damage.file.partition("/")[0]: case for case in group}
    if len(group) == 1 or faults.keys() <= owners.keys():
        for partition, fault in faults.items():
            owners.get(partition, group[0]).failure = f"{partition} {fault}"
        return 1
    print(f"a start for {len(group)} cases is repeated in halves:", *next(iter(faults.items())), flush=True)
    half = len(group) // 2
    return 1 + judge(node, recording, group[:half]) + judge(node, recording, group[half:])
