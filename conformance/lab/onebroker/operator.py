"""Takes the printed steps, and has only the sick broker's directory."""

import base64
import json
import re
import shlex
import subprocess
import time
from pathlib import Path
from typing import Any

from onebroker.scene import SICK, Scene

Line = dict[str, Any]

TOOLS = {"kafka-topics.sh": "org.apache.kafka.tools.TopicCommand", "kafka-metadata-quorum.sh": "org.apache.kafka.tools.MetadataQuorumCommand"}


class Operator:
    def __init__(self, kafsck: str, scene: Scene, desk: Path) -> None:
        self.kafsck = kafsck
        self.scene = scene
        self.desk = desk
        self.commands = 0  # those of kafsck, until the start
        self.has_started = False
        self.after_start = ""
        (desk / "aside").mkdir(parents=True)

    def run(self, *words: str) -> str:
        done = subprocess.run([self.kafsck, *words], cwd=self.desk, capture_output=True, text=True, check=False)
        assert done.returncode <= 3, done.stderr
        return done.stdout + done.stderr

    def lines(self, kind: str, *words: str) -> list[Line]:
        lines = (json.loads(line) for line in self.run(*words, "--json").splitlines() if line.startswith("{"))
        return [line for line in lines if line["type"] == kind]

    def filled(self, command: str) -> str:
        command = command.replace("LOGDIR", str(self.scene.data)).replace("ASIDE", str(self.desk / "aside"))
        return command.replace("HOST:9092", self.scene.lab.bootstrap())

    def recover(self) -> int:
        """Bring the broker back, and return the lines of the first screen."""
        screen = self.run(str(self.scene.data))
        print(screen, flush=True)
        steps = self.lines("step", str(self.scene.data))
        self.commands = 1
        if not steps and screen.startswith("OK"):
            self.start()
        while steps:
            step = steps.pop(0)
            print(step["kind"], step["command"] or step["text"], flush=True)
            if step["continues"]:
                steps = self.repair(shlex.split(step["command"])[1:])
            else:
                self.take(step)
        assert self.has_started, "no step starts the broker"
        return screen.count("\n")

    def repair(self, words: list[str]) -> list[Line]:
        """Answer every question of kafsck repair with yes, for which a pipe needs flags."""
        assert words[0] == "repair", words
        self.commands += 1
        actions = self.lines("repair-plan", *words, "--dry-run")[0]["actions"]
        kinds = {action["kind"] for action in actions if action.get("confirm")}
        return self.lines("step", *words, "--yes", *(f"--confirm={kind}" for kind in kinds))

    def start(self) -> None:
        self.scene.start(SICK)
        self.scene.wait_in_sync()
        self.has_started = True
        time.sleep(3)  # for the other partitions

    def take(self, step: Line) -> None:
        lab = self.scene.lab
        command = self.filled(step["command"] or "")
        program, *words = shlex.split(command) or [""]
        if program == "kafsck" and self.has_started:
            self.after_start += self.run(*words)
        elif program == "kafsck":
            self.commands += 1
            said = self.run(*words)
            assert re.findall(r'"(.*?)"', step["text"])[0] in said, said
        elif program in TOOLS:
            lab.until(step["text"], lambda: self.holds(step, program, words), step=2)
        elif step["kind"] == "format":
            lab.format_node(SICK)
        elif command:
            subprocess.run(["sh", "-c", command], check=True)
        elif step["kind"] == "stop":
            lab.stop(SICK)
        elif step["kind"] == "start":
            self.start()
        else:
            assert step["kind"] == "keep-stopped", step

    def holds(self, step: Line, tool: str, words: list[str]) -> bool:
        """Check the condition of a step on the output of Kafka's tool."""
        shown = subprocess.run([*self.scene.lab.java(), TOOLS[tool], *words], capture_output=True, text=True, check=True).stdout
        rows = [dict(re.findall(r"(\w+): (\S*)", line)) for line in shown.splitlines() if "Partition:" in line]
        if "--replication" in words:
            return "Leader" in shown
        if "--topic" not in words:
            return all(any(f'"{column}: {row[column]}"' in step["text"] for column in ("Replicas", "Isr")) for row in rows)
        others_lead = bool(rows) and all(row["Leader"].isdigit() and str(SICK) not in row["Isr"].split(",") for row in rows)
        for choice in step["instead"]:
            if others_lead and choice["command"].startswith("kafsck export"):
                self.commands += 1
                self.run(*shlex.split(choice["command"])[1:])
        return others_lead

    def kept(self) -> set[str]:
        """Return the values in the files of kafsck prestart."""
        records = (line for file in self.scene.data.glob("prestart-*.kafsck") for line in self.lines("record", "dump", "--records", str(file)))
        return {base64.b64decode(record["value"] or "").decode(errors="replace") for record in records}
