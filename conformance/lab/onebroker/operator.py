"""Takes the printed steps, and has only the sick broker's directory."""

import base64
import json
import re
import shlex
import subprocess
import time
from pathlib import Path
from typing import Any

from onebroker import conditions
from onebroker.scene import SICK, Scene

Line = dict[str, Any]


class Operator:
    def __init__(self, kafsck: str, scene: Scene, desk: Path) -> None:
        self.kafsck = kafsck
        self.scene = scene
        self.desk = desk
        self.commands = 0  # those of kafsck, until the start
        self.has_started = False
        self.has_saved = False  # segments that only the running broker had
        self.after_start = ""
        self.texts: list[str] = []  # of all steps that were read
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
            self.texts.append(step["text"])
            if step["kind"] == "add-input":  # this operator has no other machine's files
                break
            if step["continues"]:
                steps = self.go_on(shlex.split(step["command"])[1:])
            elif not step.get("optional") or (self.scene.was_deleted_by_hand and "mv --" in step["command"]):
                self.take(step)
        self.restart_after_saving()
        return screen.count("\n")

    def restart_after_saving(self) -> None:
        """No step asks for it, but only a restart shows whether the saved segments are complete."""
        if self.has_saved and not self.has_started:
            self.scene.lab.stop(SICK)
            self.start()

    def go_on(self, words: list[str]) -> list[Line]:
        if words[0] == "repair":
            return self.repair(words)
        self.commands += 1
        return self.lines("step", *words)

    def repair(self, words: list[str]) -> list[Line]:
        """Answer every question of kafsck repair with yes, for which a pipe needs flags."""
        self.commands += 1
        actions = [action for plan in self.lines("repair-plan", *words, "--dry-run") for action in plan["actions"]]
        kinds = {action["kind"] for action in actions if action.get("confirm")}
        return self.lines("step", *words, "--yes", *(f"--confirm={kind}" for kind in kinds))

    def start(self) -> None:
        self.scene.before_start()
        self.scene.start(SICK)
        self.scene.after_start()
        self.scene.wait_in_sync()
        self.has_started = True
        time.sleep(3)  # for the other partitions

    def take(self, step: Line) -> None:
        lab = self.scene.lab
        command = self.filled(step["command"] or "")
        program, *words = shlex.split(command) or [""]
        if program == "kafsck" and ">" in words:
            (self.desk / words[-1]).write_text(self.run(*words[:-2]))
        elif program == "kafsck" and self.has_started:
            self.after_start += self.run(*words)
        elif program == "kafsck":
            self.commands += 1
            said = self.run(*words)
            assert re.findall(r'"(.*?)"', step["text"])[0] in said, said
        elif "condition" in step:
            self.check(step, program, words)
        elif program == "kafka-cluster.sh":  # the step lists the other lines of a new meta.properties
            lines = re.findall(r"(?:version|node.id|directory.id)=[\w-]+", step["text"])
            lines.append("cluster.id=" + conditions.output(self.scene, program, words).split("Cluster ID:")[1].split()[0])
            (self.scene.data / "meta.properties").write_text("\n".join(lines) + "\n")
        elif step["kind"] == "format":
            lab.format_node(SICK)
        elif command:
            subprocess.run(["sh", "-c", command], check=True)
        elif step["kind"] == "stop":
            lab.stop(SICK)
        elif step["kind"] == "start":
            self.start()
        elif step["kind"] == "keep-running":
            assert lab.alive(SICK), step
            self.has_saved = True
        else:
            assert step["kind"] == "keep-stopped", step

    def check(self, step: Line, tool: str, words: list[str]) -> None:
        """Wait until the output of Kafka's tool shows that the condition of a step holds."""
        condition = step["condition"]

        def holds() -> bool:
            return conditions.holds(self.scene, condition, conditions.output(self.scene, tool, words))

        if condition["kind"] == "last-copy-safe" and not holds():
            self.commands += 1
            self.run(*shlex.split(step["instead"][0]["command"])[1:])
            return
        if remedy := self.scene.remedies.pop(condition["kind"], None):
            assert not holds(), "the condition holds although its cause is present"
            remedy()
        self.scene.lab.until(step["text"], holds, 120, 2)

    def kept(self) -> set[str]:
        """Return the values in the files of kafsck prestart."""
        records = (line for file in self.scene.data.glob("prestart-*.kafsck") for line in self.lines("record", "dump", "--records", str(file)))
        return {base64.b64decode(record["value"] or "").decode(errors="replace") for record in records}
