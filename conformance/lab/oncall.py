"""The person on call in a drill: runs the commands that kafsck and kafsck-restore print, and decides nothing."""

import os
import re
import shlex
import shutil
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from loadlab import PASSWORD, TIMEOUT, LoadCluster

MAX_COMMANDS = 60
TOOLS = {
    "kafka-configs.sh": "ConfigCommand",
    "kafka-consumer-groups.sh": "consumer.group.ConsumerGroupCommand",
    "kafka-features.sh": "FeatureCommand",
    "kafka-leader-election.sh": "LeaderElectionCommand",
    "kafka-share-groups.sh": "consumer.group.ShareGroupCommand",
    "kafka-topics.sh": "TopicCommand",
    "kafka-transactions.sh": "TransactionsCommand",
}
COMMAND = re.compile(
    r"(?:Next: |Then: |\s+)(?:[Oo]n (?:broker (?P<broker>\d+)|(?P<each>each node)): +)?"
    r"(?P<text>(?:kafsck|kafsck-restore|kafka-[a-z-]+\.sh|mkdir|mv|cp|printf) .*)"
)
PROSE = re.compile(r"\w\)?[,.;:)]( |$)")  # a wrapped sentence may begin with the name of a program
LOG_DIR = re.compile(r"\s*# \S*broker-(?P<broker>\d+)(?P<disk>/d\d)?/? ")
START_BROKERS = re.compile(r"\b[Ss]tart (the |all )?(stopped )?brokers?\b")
SAY_STOPPED = re.compile(r"If\s+all\s+brokers\s+are\s+down,\s+run\s+this\s+again\s+with\s+--stopped")
TAKE_NEW_COPIES = re.compile(r"\btake\s+new\s+(ones|copies)\b")


class WrongAnswer(Exception):
    """The product failed, as opposed to the lab."""


@dataclass(frozen=True)
class Step:
    text: str
    broker: int | None = None  # where it runs; None is the machine that has the copies


START = Step("start the brokers")
NEW_COPIES = Step("take new copies")


class OnCall:
    def __init__(self, lab: LoadCluster, desk: Path, programs: Path) -> None:
        self.lab = lab
        self.desk = desk
        self.commands: list[str] = []
        self.before_command: Callable[[Step], None] = lambda step: None
        shims = Path(lab.root, "bin")
        shims.mkdir()
        for name, main in TOOLS.items():
            (shims / name).write_text(f'#!/bin/sh\nexec {shlex.join(lab.jvm.command())} org.apache.kafka.tools.{main} "$@"\n')
            (shims / name).chmod(0o755)
        self.env = os.environ | {"PATH": os.pathsep.join([str(programs), str(shims), os.environ["PATH"]])}

    def follow(self, first: list[Step], start_brokers: Callable[[], None]) -> None:
        """Run the steps and all that they print. What comes after the start waits until every broker has done its part."""
        queue = list(first)
        after_start: list[Step] = []
        started = False
        while queue or not started:
            if not queue:
                start_brokers()
                started, queue = True, after_start
                continue
            step = queue.pop(0)
            if step == NEW_COPIES:
                (self.desk / "copies").rename(self.desk / "copies-before")
                self.lab.snapshot(str(self.desk / "copies"))
                for set_aside in list(self.desk.glob("copies/*/*.before-repair*")):  # no longer log directories
                    shutil.rmtree(set_aside)
                continue
            output = self.run(step)
            if SAY_STOPPED.search(output) and self.lab.stopped() == self.lab.brokers and "--stopped" not in step.text:
                queue.insert(0, Step(step.text + " --stopped", step.broker))
                continue
            steps = [] if " --known " in step.text else self.printed_steps(output)
            if START in steps and not started:
                at = steps.index(START)
                steps, later = steps[:at], [s for s in steps[at:] if s != START]
                after_start = [s for s in after_start if s not in later] + later
            steps = [Step(s.text, s.broker or step.broker) for s in steps if s != START]
            queue = [s for s in steps if s not in queue] + queue
        if "--known" not in self.commands[-1]:
            raise WrongAnswer(f"the printed commands end without a confirmation, at: {self.commands[-1]}")

    def printed_steps(self, output: str) -> list[Step]:
        steps = []
        log_dir = None
        prose = ""  # since the last command
        for line in output.splitlines():
            if "kafsck repair undo" in line:  # offered for a change of mind, not as a step
                continue
            if heading := LOG_DIR.match(line):
                log_dir = self.lab.node_dir(int(heading["broker"])) + (heading["disk"] or "")
            elif (command := COMMAND.fullmatch(line.partition("  # ")[0])) and not PROSE.search(command["text"]):
                if TAKE_NEW_COPIES.search(prose):
                    steps.append(NEW_COPIES)
                prose = ""
                text = command["text"].replace("LOGDIR", log_dir) if log_dir else command["text"]
                if command["each"]:
                    steps += [Step(text.replace("-N.", f"-{n}."), n) for n in self.lab.all_ids()]
                else:
                    steps.append(Step(text, int(command["broker"]) if command["broker"] else None))
            elif START_BROKERS.search(line):
                steps.append(START)
            else:
                prose += " " + line
        return steps

    def filled_in(self, step: Step) -> str:
        """Replace the placeholders. On a secured cluster, add the client properties."""
        text = step.text
        if step.broker is not None:
            text = re.sub(r"LOGDIR(\.\.\.)?", " ".join(self.lab.log_dirs(step.broker)), text)
        if "HOST:9092" in text:
            broker = next((n for n in self.lab.brokers if self.lab.alive(n)), None)
            if broker is None:
                raise WrongAnswer(f"no step said to start the brokers before: {text}")
            secure = self.lab.shape.secure
            address = self.lab.secure_address(broker) if secure else self.lab.bootstrap([broker])
            if secure and "--command-config" not in text:
                address += f" --command-config {self.lab.root}/client.properties"
            text = text.replace("HOST:9092", address)
        return text

    def launch(self, step: Step, extra: str = "") -> "subprocess.Popen[str]":
        folder = self.desk
        if step.broker is not None:  # the links stand for copying the bundles between the machines
            folder = self.desk / f"on-broker-{step.broker}"
            if not folder.exists():
                folder.mkdir()
                for shared in ("bundles", "restarted"):
                    (self.desk / shared).mkdir(exist_ok=True)
                    (folder / shared).symlink_to(f"../{shared}")
        text = self.filled_in(step) + extra
        self.lab.say("$", text[:200])
        self.note(f"\n[{folder.name}] $ {text}\n")
        pipe = subprocess.PIPE
        return subprocess.Popen(["sh", "-c", f"exec {text}"], cwd=folder, env=self.env, text=True, stdout=pipe, stderr=pipe)

    def finish(self, process: "subprocess.Popen[str]") -> str:
        try:
            stdout, stderr = process.communicate(timeout=TIMEOUT)
        except subprocess.TimeoutExpired:
            process.kill()
            stdout, stderr = process.communicate()
        self.note(f"{stdout}{stderr}[exit {process.returncode}]\n")
        if PASSWORD in stdout + stderr:
            raise WrongAnswer("a password was printed")
        return stdout

    def run(self, step: Step) -> str:
        if len(self.commands) == MAX_COMMANDS:
            raise WrongAnswer(f"the printed commands do not end after {MAX_COMMANDS}")
        self.before_command(step)
        self.commands.append(step.text)
        process = self.launch(step)
        output = self.finish(process)
        if process.returncode not in self.exit_codes(step):
            raise WrongAnswer(f"exit code {process.returncode} from: {step.text}")
        return output

    def exit_codes(self, step: Step) -> range:
        reports_findings = step.text.startswith("kafsck ") and not re.search(r" --known | repair apply ", step.text)
        return range(4 if reports_findings else 1)

    def note(self, text: str) -> None:
        with open(self.desk / "transcript.txt", "a") as transcript:
            transcript.write(text)
