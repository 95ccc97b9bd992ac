"""The rounds of sweep.twins. Each damages many partitions of one log directory, and repairs them in one way."""

import json
import shutil
import subprocess
from collections import defaultdict
from collections.abc import Callable, Sequence
from pathlib import Path

from account import hand_over

from .damages import CHECKPOINTS, HARMS, METADATA
from .kinds import KINDS
from .node import replace
from .operator import Operator
from .prestart import prestart
from .records import batches

EPOCHS = "leader-epoch-checkpoint"
# The nth entry of such a list harms partition n of each topic: a pattern, which of its files, and how.
Harms = Sequence[tuple[str, int, str]]
DERIVED: Harms = [(EPOCHS, 0, "zero"), (EPOCHS, 0, "remove"), (EPOCHS, 0, "empty"), ("*.index", 0, "truncate"), ("*.timeindex", 0, "zero"),
                  ("*.txnindex", 0, "zero"), ("*.snapshot", 1, "zero"), ("*.snapshot", -1, "truncate"), ("partition.metadata", 0, "zero")]
SEGMENTS: Harms = [("*.log", 0, "flip"), ("*.log", 0, "zero"), ("*.log", 0, "remove"), ("*.log", 1, "flip"), ("*.log", 1, "zero"),
                   ("*.log", 1, "truncate"), ("*.log", -1, "flip"), ("*.log", -1, "truncate"), (EPOCHS, 0, "zero")]
PARTITIONS = len(DERIVED)


def flip(file: Path) -> None:
    """Changes a record of the first batch."""
    data = bytearray(file.read_bytes())
    data[100] ^= 1
    file.write_bytes(data)


def offsets_in(file: Path) -> set[int]:
    found = batches(file.parent.name, file.read_bytes() if file.exists() else b"")
    return {batch.offset + delta for batch in found for delta in range(int.from_bytes(batch.data[23:27], "big") + 1)}


class Desk:
    """A copy of a recording, and the offsets of each partition that may be missing after its repair."""

    def __init__(self, kafsck: Path, folder: Path, recording: Path) -> None:
        shutil.rmtree(folder, ignore_errors=True)
        self.data = folder / "data"
        replace(recording, self.data)
        self.operator = Operator(kafsck, folder)
        self.dropped: defaultdict[str, set[int]] = defaultdict(set)

    def damage(self, harms: Harms) -> None:
        for topic in KINDS:
            for number, (pattern, which, harm) in enumerate(harms):
                files = [file for file in sorted((self.data / f"{topic}-{number}").glob(pattern)) if file.stat().st_size > 0]
                loses_marker = (topic, pattern, which) == ("aborted", "*.log", 0) and harm != "flip"  # a person must end that transaction
                if len(files) > max(which, 0) and not loses_marker:
                    self.damage_file(files[which], harm)

    def damage_file(self, file: Path, harm: str) -> None:
        before = offsets_in(file) if file.suffix == ".log" else set()
        (HARMS | {"flip": flip})[harm](file)
        if before and harm in ("remove", "truncate"):  # no plan drops these offsets, because their bytes are gone
            self.dropped[file.parent.name] |= before - offsets_in(file)

    def follow(self, command: str = "kafsck repair data --yes") -> None:
        self.operator.repair(command)
        for action in self.operator.actions:
            for loss in filter(None, [*action["loses"], action.get("committed")]):
                self.dropped[action["partition"]].update(range(loss["from"], loss["to"]))


def derived_files(desk: Desk) -> None:
    desk.damage(DERIVED)
    desk.follow()


def before_the_start(desk: Desk) -> None:
    desk.damage([harm for harm in DERIVED if harm[0] == EPOCHS or harm[0].endswith("index")])
    prestart(desk.operator.kafsck, desk.data).check_returncode()


def segments(desk: Desk) -> None:
    desk.damage(SEGMENTS)
    desk.follow()


def checkpoints(desk: Desk) -> None:
    """A trimmed log keeps its epoch checkpoint, because nothing else would show its start."""
    for name in CHECKPOINTS:
        desk.damage_file(desk.data / name, "zero")
    for topic in KINDS:
        if not topic.endswith("trimmed"):
            desk.damage_file(desk.data / f"{topic}-0" / EPOCHS, "zero")
    desk.follow()


def salvage(desk: Desk) -> None:
    desk.damage(SEGMENTS)
    out = desk.data.with_name("out")
    subprocess.run([desk.operator.kafsck, "salvage", desk.data, "--out", out], stdout=subprocess.DEVNULL, check=False)
    for partition in json.loads((out / "gaps.json").read_text())["partitions"]:
        replace(out / "salvaged" / partition["dir"], desk.data / partition["dir"])
        for gap in partition["gaps"]:
            desk.dropped[partition["partition"]].update(range(gap["from"], gap["to"]))
    for name in CHECKPOINTS:
        shutil.copy(out / "salvaged" / name, desk.data)
    hand_over(desk.data)


def rebuild(desk: Desk) -> None:
    shutil.rmtree(desk.data / METADATA)
    desk.follow("kafsck repair plan --rebuild-metadata --controller 1 --out rebuild.json data")


def rebuild_from_strays(desk: Desk) -> None:
    """A start with empty metadata renames every log, and the next checkpoints have no lines."""
    for number, file in enumerate(sorted(desk.data.glob("*/partition.metadata"))):
        if file.parent.name != METADATA:
            file.parent.rename(f"{file.parent}.{number:032x}-stray")
    for name in CHECKPOINTS:
        (desk.data / name).write_text("0\n0\n")
    rebuild(desk)


# Each round has the recording that it begins with.
ROUNDS: dict[str, tuple[str, Callable[[Desk], None]]] = {
    "derived": ("clean", derived_files),
    "prestart": ("killed", before_the_start),
    "segments": ("killed", segments),
    "checkpoints": ("clean", checkpoints),
    "salvage": ("clean", salvage),
    "rebuild": ("killed", rebuild),
    "strays": ("clean", rebuild_from_strays),
}
