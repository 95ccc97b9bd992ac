"""The person on call in a drill of wayback.py: chooses one of the offered ways back, fills in placeholders, and decides nothing else."""

import re
import shlex
from pathlib import Path

import mistakes
from loadlab import LoadCluster
from oncall import COMMAND, PROSE, OnCall, Step, WrongAnswer

STOP, COPY, START = Step("stop the brokers"), Step("copy the log directories again"), Step("start the nodes")
INSTRUCTIONS = {
    STOP: re.compile(r"\b[Ss]top (the|all) (brokers|nodes)\b"),
    COPY: re.compile(r"\b[Cc]opy the log directories of every (broker|node) into a new folder, NEW-COPIES"),
    START: re.compile(r"\bStart (the brokers|controllers? \d+)\b"),
}
LABEL = re.compile(r"^\s*(Or, [^:]*|If that was a mistake): ")
LOG_DIR = re.compile(r"\s*# (\S*broker-|controller )(?P<node>\d+)(?P<disk>/d\d)?/?( |$)")
SAY_STOPPED = re.compile(r"run\s+this\s+again\s+with\s+--stopped")
NEW_COPIES, BACKUP = "new-copies", "backup"
# Each way back is named by a word of its first command.
ADOPT, EXPORT, REBUILD = "--adopt", "export", "--rebuild-metadata"


class Rescuer(OnCall):
    def __init__(self, lab: LoadCluster, desk: Path, programs: Path, way: str, in_place: bool) -> None:
        super().__init__(lab, desk, programs)
        self.way = way
        self.in_place = in_place
        self.exported_before_start: list[Path] = []

    def rescue(self, topics: list[str]) -> None:
        """Run the verdict and all that it leads to."""
        self.topics = topics
        queue = self.first_steps()
        while queue:
            step = queue.pop(0)
            if step in INSTRUCTIONS:
                self.note(f"\n({step.text})\n")
                {STOP: self.stop, COPY: self.copy, START: self.start}[step]()
            else:
                queue = [s for s in self.printed_steps(self.run(step)) if s not in queue] + queue
        if self.lab.stopped():
            raise WrongAnswer(f"no step said to start the brokers; the last was: {self.commands[-1]}")

    def first_steps(self) -> list[Step]:
        verdict = self.run(Step("kafsck copies"))
        if re.search(f"with all nodes stopped.* {self.way} ", verdict):
            self.note("\n(stop all nodes, and copy them again)\n")
            mistakes.stop_all(self.lab)
            (self.desk / "copies").rename(self.desk / "copies-before")
            self.lab.snapshot(str(self.desk / "copies"))
        offered = self.printed_steps(verdict)
        if not any(self.way in step.text.split() for step in offered):
            raise WrongAnswer(f"the verdict offers no command with {self.way}")
        return [step for step in offered if self.way in step.text.split() or not step.text.startswith("kafsck ")]

    def run(self, step: Step) -> str:
        output = super().run(step)
        if SAY_STOPPED.search(output) and self.lab.stopped() == self.lab.brokers and "--stopped" not in step.text:
            return super().run(Step(step.text + " --stopped"))
        return output

    def exit_codes(self, step: Step) -> range:
        """A plan ends with 4 when it prints what must be done first."""
        return range(5) if step.text.startswith("kafsck repair plan ") else super().exit_codes(step)

    def stop(self) -> None:
        self.lab.shut_down(self.lab.brokers)

    def copy(self) -> None:
        if (self.desk / NEW_COPIES).exists():
            raise WrongAnswer(f"the copies of the stopped brokers were not accepted by: {self.commands[-1]}")
        self.lab.snapshot(str(self.desk / NEW_COPIES))

    def start(self) -> None:
        if stopped := [n for n in reversed(self.lab.all_ids()) if not self.lab.alive(n)]:
            outs = [self.desk / out for c in self.commands if c.startswith("kafsck export ") for out in re.findall(r"--out (\S+)", c)]
            self.exported_before_start = [file for out in outs for file in (sorted(out.glob("*.jsonl")) if out.is_dir() else [out])]
            self.lab.start_all(stopped)
            self.lab.wait_states("full ISRs", lambda state: state["leader"] >= 0 and sorted(state["isr"]) == sorted(state["replicas"]))

    def printed_steps(self, output: str) -> list[Step]:
        steps: list[Step] = []
        log_dir, prose = "LOGDIR", ""

        def end_prose() -> None:
            found = [(match.start(), step) for step, words in INSTRUCTIONS.items() if (match := words.search(" ".join(prose.split())))]
            steps.extend(step for _, step in sorted(found, key=lambda pair: pair[0]))

        for line in output.splitlines():
            text, _, remark = LABEL.sub(" ", line).partition("  # ")
            if "kafsck repair undo" in line:  # offered for a change of mind, not as a step
                continue
            if heading := LOG_DIR.match(line):
                log_dir = self.lab.node_dir(int(heading["node"])) + (heading["disk"] or "")
            elif (command := COMMAND.fullmatch(text)) and not PROSE.search(command["text"]):
                end_prose()
                prose = ""
                steps.append(Step(self.completed(command["text"], remark).replace("LOGDIR", log_dir)))
            else:
                prose += " " + line
        end_prose()
        return steps

    def completed(self, text: str, remark: str) -> str:
        """Fill in what only the operator knows, and what the variant adds."""
        if "--adopt for each further topic" in remark:
            text += "".join(f" --adopt {topic}" for topic in self.topics if topic not in shlex.split(text))
        voters = [f"{n}@{address}" if self.lab.shape.dynamic else n for n, address in self.lab.voters().items()]
        text = text.replace("--controller ID", " ".join(f"--controller {voter}" for voter in voters))
        if REBUILD in text.split() and (self.desk / BACKUP).exists():
            text += f" --with {BACKUP}"
        if self.in_place:
            disks = " ".join(map(self.lab.node_dir, self.lab.brokers))
            text = text.replace("--out repaired", "--in-place").replace("NEW-COPIES", disks)
            text = text.replace(" copies", f" {disks}") if REBUILD in text.split() else text
        return text.replace("NEW-COPIES", NEW_COPIES)
