"""Runs kafsck repair DIR --yes, and takes the printed steps until one says to start the node."""

import json
import re
import shlex
import subprocess
from pathlib import Path
from typing import Any

from account import hand_over

MAX_COMMANDS = 8
NEW_CLUSTER_ID = "c3dlZXAtb2YtMS1ub2RlIQ"


class DeadEnd(Exception):
    pass


class Operator:
    """Works on the node itself, and knows nothing but what the steps say."""

    def __init__(self, kafsck: Path, desk: Path) -> None:
        self.kafsck = kafsck
        self.desk = desk
        self.taken: list[str] = []
        self.actions: list[dict[str, Any]] = []  # of all plans that were shown

    def run(self, command: str) -> list[dict[str, Any]]:
        self.taken.append(command)
        if len(self.taken) > MAX_COMMANDS:
            raise DeadEnd("the steps do not end")
        done = subprocess.run([str(self.kafsck), *shlex.split(command)[1:], "--json"], cwd=self.desk, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        lines = [json.loads(line) for line in done.stdout.splitlines()]
        self.actions += [action for line in lines if line["type"] == "repair-plan" for action in line["actions"]]
        steps = [line for line in lines if line["type"] == "step"]
        if not steps:
            raise DeadEnd(f"exit code {done.returncode} without a step: {done.stderr.strip()}")
        return steps

    def keep_proof(self, command: str) -> None:
        """Runs kafsck prestart, which prints no steps and always exits with 0."""
        self.taken.append(command)
        subprocess.run([str(self.kafsck), *shlex.split(command.replace("LOGDIR", "data"))[1:]], cwd=self.desk, capture_output=True, check=True)
        if not any(Path(self.desk, "data").glob("prestart-*.kafsck")):
            raise DeadEnd("prestart has kept nothing")

    def write_identity(self, text: str) -> None:
        self.taken.append("(write meta.properties)")
        lines = [*re.findall(r"(?:version|node\.id|directory\.id)=[-\w]+", text), f"cluster.id={NEW_CLUSTER_ID}"]
        (self.desk / "data/meta.properties").write_text("\n".join(lines) + "\n")
        hand_over(self.desk / "data/meta.properties")

    def repair(self, command: str = "kafsck repair data --yes") -> None:
        steps = self.run(command)
        while steps:
            step = steps.pop(0)
            if step["kind"] == "start":
                return
            if (step["command"] or "").startswith("kafsck prestart "):
                self.keep_proof(step["command"])
            elif (step["command"] or "").startswith("kafsck "):
                in_place = [other["command"] for other in step["instead"] if "--in-place" in other["command"]]
                steps = self.run([*in_place, step["command"]][0])
            elif step.get("finding", {}).get("code", "").startswith("meta-properties-"):
                self.write_identity(step["text"])
            elif step["kind"] != "keep-stopped" and not step["text"].startswith("Check that the server.properties"):
                raise DeadEnd(f"no command for: {step['text']}")
        raise DeadEnd("no step starts the node")
