"""The person on call in a drill: carries out the `step` lines of kafsck's JSON output, reads no prose, and decides nothing."""

import json
import os
import re
import shlex
import shutil
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

from loadlab import PASSWORD, TIMEOUT, LoadCluster

MAX_COMMANDS = 60
TOOLS = {
    "kafka-configs.sh": "org.apache.kafka.tools.ConfigCommand",
    "kafka-consumer-groups.sh": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "kafka-features.sh": "org.apache.kafka.tools.FeatureCommand",
    "kafka-leader-election.sh": "org.apache.kafka.tools.LeaderElectionCommand",
    "kafka-share-groups.sh": "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
    "kafka-storage.sh": "kafka.tools.StorageTool",
    "kafka-topics.sh": "org.apache.kafka.tools.TopicCommand",
    "kafka-transactions.sh": "org.apache.kafka.tools.TransactionsCommand",
}
# A command of these kinds that does not replace the list adds its own steps of one kind to it.
ADDS = {"plan": "repair", "reset-groups": "reset-groups"}


class WrongAnswer(Exception):
    """The product failed, as opposed to the lab."""


@dataclass(frozen=True)
class Step:
    kind: str
    command: str = ""
    brokers: tuple[int, ...] = ()
    continues: bool = False  # the command prints the remaining steps
    instead: tuple[str, ...] = ()
    host: int | None = None  # the broker on which the command runs; None is the machine that has the copies


def verdict(path: str) -> Step:
    return Step("inspect", f"kafsck {path}", continues=True)


class OnCall:
    # The drills start their clients themselves, and nothing starts a broker but a step.
    needs_no_action: tuple[str, ...] = ("keep-stopped", "restart-clients")

    def __init__(self, lab: LoadCluster, desk: Path, programs: Path) -> None:
        self.lab = lab
        self.desk = desk
        self.dead: list[int] = []  # the brokers whose disks are gone
        self.bundles = False  # only bundles and patches leave the nodes
        self.todo: list[Step] = []
        self.done: list[Step] = []
        self.before_step: Callable[[Step], None] = lambda step: None
        self.start_nodes: Callable[[list[int]], None] = lab.start_all
        shims = Path(lab.root, "bin")
        shims.mkdir()
        for name, main in TOOLS.items():
            (shims / name).write_text(f'#!/bin/sh\nexec {shlex.join(lab.jvm.command())} {main} "$@"\n')
            (shims / name).chmod(0o755)
        self.env = os.environ | {"PATH": os.pathsep.join([str(programs), str(shims), os.environ["PATH"]])}

    @property
    def commands(self) -> list[str]:
        return [step.command for step in self.done if step.command]

    def follow(self, first: Step) -> None:
        """Take the first step and all that it leads to. Its text goes to verdict.txt."""
        (self.desk / "verdict.txt").write_text(self.finish(self.launch(first)))
        self.todo = [first]
        while self.todo:
            step = self.choose(self.todo.pop(0))
            if len(self.commands) == MAX_COMMANDS:
                raise WrongAnswer(f"the steps do not end after {MAX_COMMANDS} commands")
            self.before_step(step)
            self.take(step)
        if stopped := self.lab.stopped():
            raise WrongAnswer(f"no step starts brokers {stopped}; the last command was: {self.commands[-1]}")

    def choose(self, step: Step) -> Step:
        """Answer a request for evidence with what only the operator knows: which disks are dead, and that all brokers were down."""
        if step.kind != "add-input" or step.command:
            return step
        asked = next(s for s in reversed(self.done) if s.continues)
        if dead := [n for n in step.brokers if n in self.dead and f"--dead {n}" not in asked.command]:
            return replace(asked, command=asked.command + "".join(f" --dead {n}" for n in dead))
        if self.lab.stopped() == self.lab.brokers and (offered := [c for c in step.instead if "--stopped" in c.split()]):
            return replace(asked, command=offered[0])
        return step

    def take(self, step: Step) -> None:
        self.done.append(step)
        if step.kind == "format":
            for log_dir in self.lab.log_dirs(step.brokers[0]):
                Path(log_dir).mkdir(parents=True)
        if step.command:
            self.run(step)
        else:
            self.note(f"\n({step.kind} {list(step.brokers)})\n")
            self.by_hand(step)

    def by_hand(self, step: Step) -> None:
        repaired = {s.host for s in self.done if s.kind == "repair"}
        if step.kind == "start":
            self.start([n for n in step.brokers if not self.lab.alive(n)])
        elif step.kind == "stop":
            self.lab.shut_down(step.brokers or self.lab.brokers)
        elif step.kind == "copy":
            folders = [name for s in self.todo for name in re.findall(r"\b(?:OLD|NEW)-COPIES\b", s.command)]
            self.copy(next((name for name in folders if not (self.desk / name).exists()), folders[-1] if folders else "copies"))
        elif step.kind == "manual" and step.brokers and repaired >= set(step.brokers):
            pass  # it asks for the same repair on the other brokers
        elif step.kind not in (*self.needs_no_action, "format"):
            raise WrongAnswer(f"the step {step.kind} {list(step.brokers)} cannot be carried out; it came from: {self.commands[-1]}")

    def start(self, nodes: list[int]) -> None:
        """After the last start, wait for full ISRs. After an earlier one, wait for leaders unless a step elects them."""
        later = [s.kind for s in self.todo if s.kind in ("start", "elect")]
        try:
            self.start_nodes(nodes)
            if not later:
                self.lab.wait_states("full ISRs", lambda state: state["leader"] >= 0 and sorted(state["isr"]) == sorted(state["replicas"]))
            elif later[0] == "start":
                self.lab.wait_states("leaders", lambda state: state["leader"] >= 0)
        except RuntimeError as error:
            raise WrongAnswer(f"after the start of {nodes}: {error}") from error

    def copy(self, name: str) -> None:
        folder = self.desk / name
        if folder.exists():
            folder.rename(f"{folder}-before-step-{len(self.done)}")
        if not self.bundles:
            self.lab.snapshot(str(folder))
            return
        folder.mkdir()
        for n in self.lab.all_ids():
            if os.path.exists(self.lab.node_dir(n)):
                self.take(Step("add-input", f"kafsck collect --quick LOGDIR... --out {name}/broker-N.kafsck", host=n))

    def run(self, step: Step) -> None:
        prints_steps = step.command.startswith("kafsck ") and (step.continues or step.kind in ADDS)
        process = self.launch(step, " --json" * prints_steps)
        output = self.finish(process, steps_only=prints_steps)
        if process.returncode not in self.exit_codes(step):
            raise WrongAnswer(f"exit code {process.returncode} from: {step.command}")
        printed = steps_in(output, step.host) if prints_steps else []
        if step.continues:
            self.todo = printed
        else:
            # Such a step is taken for its own command, and the list goes on after it.
            self.todo[:0] = [replace(s, continues=False) for s in printed if s.kind == ADDS[step.kind]]

    def exit_codes(self, step: Step) -> range:
        """kafsck's findings are no failure, unless it applies a plan or confirms that the incident is closed."""
        must_pass = " repair apply " in step.command or step.kind == "close" and not any(s.kind == "close" for s in self.todo)
        return range(4 if step.command.startswith("kafsck ") and not must_pass else 1)

    def filled_in(self, step: Step) -> str:
        """Replace the placeholders. On a secured cluster, add the client properties."""
        text = step.command
        if step.host is not None:
            text = re.sub(r"LOGDIR(\.\.\.)?", " ".join(self.lab.log_dirs(step.host)), text).replace("broker-N", self.lab.copy_name(step.host))
            text = text.replace(" server.properties", " " + self.lab.write_config(step.host))
        if " LOGS" in text:
            (self.desk / "LOGS").mkdir(exist_ok=True)
            for n in self.lab.brokers:
                shutil.copy(self.lab.log_file(n), self.desk / "LOGS")
        if "HOST:9092" in text:
            broker = next((n for n in self.lab.brokers if self.lab.alive(n)), None)
            if broker is None:
                raise WrongAnswer(f"no step said to start the brokers before: {text}")
            address = self.lab.bootstrap([broker])
            if self.lab.shape.secure:
                address = f"{self.lab.secure_address(broker)} --command-config {self.lab.root}/client.properties"
            text = text.replace("HOST:9092", address)
        return text

    def launch(self, step: Step, extra: str = "") -> "subprocess.Popen[str]":
        folder = self.desk
        if step.host is not None:  # the links stand for copying folders between the machines
            folder = self.desk / f"on-broker-{step.host}"
            folder.mkdir(exist_ok=True)
            for shared in self.desk.iterdir():
                if shared.is_dir() and not shared.name.startswith("on-broker-") and not (folder / shared.name).exists():
                    (folder / shared.name).symlink_to(f"../{shared.name}")
        text = self.filled_in(step) + extra
        self.lab.say("$", text[:200])
        self.note(f"\n[{folder.name}] $ {text}\n")
        pipe = subprocess.PIPE
        script = text if " && " in text else f"exec {text}"  # so that a signal reaches the program
        return subprocess.Popen(["sh", "-c", script], cwd=folder, env=self.env, text=True, stdout=pipe, stderr=pipe)

    def finish(self, process: "subprocess.Popen[str]", steps_only: bool = False) -> str:
        try:
            stdout, stderr = process.communicate(timeout=TIMEOUT)
        except subprocess.TimeoutExpired:
            process.kill()
            stdout, stderr = process.communicate()
        shown = "".join(line + "\n" for line in step_lines(stdout)) if steps_only else stdout
        self.note(f"{shown}{stderr}[exit {process.returncode}]\n")
        if PASSWORD in stdout + stderr:
            raise WrongAnswer("a password was printed")
        return stdout

    def note(self, text: str) -> None:
        with open(self.desk / "transcript.txt", "a") as transcript:
            transcript.write(text)


def step_lines(output: str) -> list[str]:
    return [line for line in output.splitlines() if line.startswith('{"type":"step",')]


def steps_in(output: str, host: int | None) -> list[Step]:
    """Return the steps that a command on host has printed. One that runs on several brokers becomes one for each."""
    steps = []
    for row in map(json.loads, step_lines(output)):
        step = Step(row["kind"], row["command"] or "", tuple(row["brokers"]), row["continues"], tuple(a["command"] for a in row["instead"]), host)
        hosts = step.brokers if row["onBroker"] and step.brokers else (host,)
        steps += [replace(step, host=n, continues=step.continues and n == hosts[-1]) for n in hosts]
    return steps
