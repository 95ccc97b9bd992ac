"""The person on call, who takes the printed steps and nothing else. Every command runs as Kafka's user."""

import json
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

import account
from kafkalab import Reply

from .cluster import BROKER, NODES, PATIENCE, QuorumCluster

EVIDENCE = ("directories", "bundles", "folder")
MAX_STEPS = 80
TOOLS = {
    "kafka-leader-election.sh": "org.apache.kafka.tools.LeaderElectionCommand",
    "kafka-metadata-quorum.sh": "org.apache.kafka.tools.MetadataQuorumCommand",
    "kafka-storage.sh": "kafka.tools.StorageTool",
    "kafka-topics.sh": "org.apache.kafka.tools.TopicCommand",
}


class Operator:
    def __init__(self, lab: QuorumCluster, programs: Path, desk: Path, evidence: str) -> None:
        self.lab = lab
        self.desk = desk
        self.evidence = evidence
        self.todo: list[Reply] = []
        self.taken = 0
        self.last_command = ""  # the last one that printed steps
        tools = desk / "bin"
        tools.mkdir(parents=True)
        for name, main in TOOLS.items():
            (tools / name).write_text(f'#!/bin/sh\nexec {shlex.join(lab.java())} {main} "$@"\n')
            (tools / name).chmod(0o755)
        account.hand_over(desk)
        self.env = os.environ | {"PATH": os.pathsep.join([str(programs), str(tools), os.environ["PATH"]])}

    def follow(self, flags: str) -> None:
        inputs = f"{self.lab.root}/disks"
        account.hand_over(Path(inputs))
        if self.evidence != "directories":
            inputs = "bundles"
            self.collect(inputs)
        keep = "--keep incident" if self.evidence == "folder" else ""
        self.todo = self.steps_of(f"kafsck {flags} {keep} {inputs}")
        while self.todo:
            self.taken += 1
            assert self.taken < MAX_STEPS, "the steps do not end"
            self.take(self.todo.pop(0))

    def take(self, step: Reply) -> None:
        self.note(f"\n{step['kind']} {step['brokers']}: {step['text']}")
        command = self.choose(step)
        if not command:
            self.by_hand(step)
        elif step["onBroker"]:
            if step.get("file"):
                shutil.copy(self.desk / step["file"], self.desk)
                account.hand_over(self.desk)
            for n in step["brokers"]:
                self.run_on(n, command)
        elif step["continues"] or not step["command"]:
            self.todo = self.steps_of(command)
        elif step["text"].startswith("Continue only when"):
            self.lab.wait_for_leaders(in_sync=False)
        elif step["kind"] == "elect":  # it says to repeat the command
            self.lab.until("leaders", lambda: self.elects(command), PATIENCE, 2)
        else:
            is_last = step["kind"] == "close" and not self.todo
            self.run(command, 3 if command.startswith("kafsck ") and not is_last else 0)

    def choose(self, step: Reply) -> str:
        """Return the command of a step, or that of an alternative whose condition holds."""
        holding = ["--in-place"] if self.evidence == "directories" else []
        if step["kind"] == "add-input" and not step["command"]:
            holding += ["--running"] if self.lab.serving() else ["--stopped", "--dead"]
        offered = [other["command"] for flag in holding for other in step["instead"] if flag in other["command"].split()]
        return str(offered[0] if offered else step["command"] or "")

    def elects(self, command: str) -> bool:
        self.run(command, 1)
        return set(self.lab.call("health")["leaders"]) <= set(self.lab.serving())

    def by_hand(self, step: Reply) -> None:
        lab = self.lab
        text = step["text"]
        match step["kind"]:
            case "copy":
                evidence = step.get("evidence", {})
                if self.evidence != "directories" or "folder" in evidence and "unlessOriginals" not in evidence:
                    self.collect(evidence.get("folder", "bundles"))
            case "add-input" if newer := re.search(r"^Add the log directories .* newer ones of all nodes go into (\S+)\.$", text):
                self.collect(newer[1])  # the directories that the folder knows do not include the new disks
                self.todo = self.steps_of(self.last_command)
            case "setting" if "unclean.leader.election.enable=true, remove that" in text:
                assert "unclean.leader.election.enable" not in lab.s["config"]
            case "setting":
                servers = re.search(r"bootstrap.servers includes (\S+),", text)
                assert servers and set(servers[1].split(",")) <= set(lab.voters().values()), text
            case "start-controller":
                lab.controllers_only |= set(step["brokers"])
                lab.launch(step["brokers"])
            case "start":
                self.start(step["brokers"], text)
            case "keep-stopped" | "restart-clients":
                pass
            case _:
                raise AssertionError(f"this step cannot be taken: {text}")

    def start(self, nodes: list[int], text: str) -> None:
        lab = self.lab
        for n in sorted(lab.controllers_only & set(nodes)):
            lab.stop(n)
            lab.controllers_only.remove(n)
            lab.start_all([n])
        lab.start_all(n for n in nodes if not lab.alive(n))
        if "under-replicated" in text or "has a leader" in text:
            lab.wait_for_leaders(in_sync="under-replicated" in text)

    def collect(self, folder: str) -> None:
        shutil.rmtree(self.desk / folder, ignore_errors=True)
        account.make_dir(self.desk / folder)
        for n in NODES:
            if Path(self.lab.node_dir(n)).exists():
                self.run(f"kafsck collect --quiet {self.lab.node_dir(n)} --out {folder}/node-{n}.kafsck")

    def steps_of(self, command: str) -> list[Reply]:
        self.last_command = command
        done = self.run(command + " --json", 7)
        rows = [json.loads(line) for line in done.stdout.splitlines()]
        steps = [row for row in rows if row["type"] == "step"]
        assert steps or done.returncode == 0, f"exit code {done.returncode} and no step from {command}"
        return steps

    def run_on(self, n: int, command: str) -> None:
        self.run(command.replace("LOGDIR...", self.lab.node_dir(n)).replace("server.properties", self.lab.write_config(n)))

    def run(self, command: str, highest_code: int = 0) -> subprocess.CompletedProcess[str]:
        command = command.replace("HOST:9092", f"127.0.0.1:{self.lab.ports(BROKER)[0]}")
        if "LOGS" in command.split():
            (self.desk / "LOGS").mkdir(exist_ok=True)
            for log in Path(self.lab.root).glob("server-*.log"):
                shutil.copy(log, self.desk / "LOGS")
        done = subprocess.run([*account.command_prefix(), "sh", "-c", command], cwd=self.desk, env=self.env, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=PATIENCE, check=False)  # fmt: skip
        shown = [line for line in (done.stdout + done.stderr).splitlines() if not re.match(r'{"type":"(?!error"|verdict")', line)]
        self.note("\n".join([f"$ {command}", *shown, f"[exit {done.returncode}]"]))
        assert 0 <= done.returncode <= highest_code, f"exit code {done.returncode} from {command}"
        return done

    def note(self, text: str) -> None:
        with open(self.desk / "transcript.txt", "a") as transcript:
            print(text, file=transcript)
