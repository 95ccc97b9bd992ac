"""The person on call in a drill of wayback.py: chooses one of the offered ways back, fills in placeholders, and decides nothing else."""

import re
import shlex
from dataclasses import replace
from pathlib import Path

import mistakes
from loadlab import LoadCluster
from oncall import OnCall, Step, WrongAnswer, verdict

BACKUP = "backup"
# Each way back is named by a word of its first command.
ADOPT, EXPORT, REBUILD = "--adopt", "export", "--rebuild-metadata"


class Rescuer(OnCall):
    # The lab writes server.properties itself, and the drills check the records before retention is turned on again.
    needs_no_action = (*OnCall.needs_no_action, "setting", "undo-setting")

    def __init__(self, lab: LoadCluster, desk: Path, programs: Path, way: str, in_place: bool) -> None:
        super().__init__(lab, desk, programs)
        self.way = way
        self.in_place = in_place
        self.chosen = False
        self.exported_before_start: list[Path] = []

    def rescue(self, topics: list[str]) -> None:
        self.topics = topics
        if self.bundles:
            self.copy("copies")
        self.follow(verdict("copies"))
        if not self.chosen:
            raise WrongAnswer(f"no step offers a command with {self.way}")

    def choose(self, step: Step) -> Step:
        offered = [command for command in (step.command, *step.instead) if self.way in command.split()]
        if self.chosen or not offered:
            return super().choose(step)
        self.chosen = True
        if self.way == REBUILD and any(map(self.lab.alive, self.lab.all_ids())):  # the condition under which it is offered
            mistakes.stop_all(self.lab)
            self.copy("copies")
        return replace(step, command=offered[0], continues=True, host=step.host if offered[0] == step.command else None)

    def take(self, step: Step) -> None:
        """The step that saves the old directories names no brokers, because all have to do it."""
        if "SAVED" not in step.command:
            super().take(step)
            return
        (self.desk / "OLD-COPIES").mkdir()
        for n in self.lab.brokers:
            super().take(replace(step, host=n, command=step.command.replace("NEW.kafsck", "OLD-COPIES/broker-N.kafsck")))

    def exit_codes(self, step: Step) -> range:
        """A plan ends with 4 when it prints what must be done first."""
        return range(5) if step.command.startswith("kafsck repair plan ") else super().exit_codes(step)

    def start(self, nodes: list[int]) -> None:
        outs = [self.desk / out for c in self.commands if c.startswith("kafsck export ") for out in re.findall(r"--out (\S+)", c)]
        self.exported_before_start = [file for out in outs for file in (sorted(out.glob("*.jsonl")) if out.is_dir() else [out])]
        super().start(nodes[::-1])  # the separate controllers have the highest ids

    def filled_in(self, step: Step) -> str:
        """Fill in what only the operator knows, and what the variant adds."""
        text = super().filled_in(step)
        words = shlex.split(text)
        if ADOPT in words:
            text += "".join(f" --adopt {topic}" for topic in self.topics if topic not in words)
        voters = [f"{n}@{address}" if self.lab.shape.dynamic else n for n, address in self.lab.voters().items()]
        text = text.replace("--controller ID", " ".join(f"--controller {voter}" for voter in voters))
        if REBUILD in words and (self.desk / BACKUP).exists():
            text += f" --with {BACKUP}"
        if self.in_place:
            disks = " ".join(map(self.lab.node_dir, self.lab.brokers))
            text = text.replace("--patches patches", "--in-place").replace("NEW-COPIES", disks)
            text = text.replace(" copies", f" {disks}") if REBUILD in words else text
        return text
