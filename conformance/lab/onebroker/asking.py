"""Takes the printed steps of kafsck with --bootstrap-server, and judges no output by eye unless a step asks for that."""

import json
import re
import shlex
import time
from pathlib import Path

from onebroker import conditions
from onebroker.operator import Line, Operator
from onebroker.scene import ANY_CONDITION, SICK, Scene

MAX_ROUNDS = 8


class AskingOperator(Operator):
    def __init__(self, kafsck: str, scene: Scene, desk: Path) -> None:
        super().__init__(kafsck, scene, desk)
        self.checks = 0  # of Kafka's tools, whose output is judged by eye
        self.result = ""  # the status word of the last verdict
        self.lost: list[Line] = []  # as the disk and the running cluster show it before the start
        self.connection = ["--bootstrap-server", scene.lab.bootstrap() or f"127.0.0.1:{scene.lab.ports(SICK)[0]}"]
        if scene.security:
            scene.security.write_properties(desk / "client.properties")
            self.connection = ["--bootstrap-server", scene.security.bootstrap(), "--command-config", "client.properties"]

    def filled(self, command: str) -> str:
        assert "HOST:9092" not in command, "a step lacks the address of its run"
        return super().filled(command)

    def recover(self) -> int:
        """Begin with the repair, unless the broker runs and only the verdict can say whether to stop it."""
        own = [str(self.scene.data), *self.connection]
        screen = self.run(*own)
        print(screen, flush=True)
        self.lost = self.lines("loss", "loss", *own) if self.scene.all_disks else []
        assert self.scene.expected_name in screen
        self.follow(self.go_on(own if self.scene.lab.alive(SICK) else ["repair", *own]))
        self.restart_after_saving()
        if self.has_started and not self.result:
            self.await_verdict(own)
        return screen.count("\n")

    def follow(self, steps: list[Line]) -> None:
        while steps:
            step = steps.pop(0)
            print(step["kind"], step["text"], step["command"] or "", flush=True)
            self.texts.append(step["text"])
            assert len(self.texts) < 10 * MAX_ROUNDS, "the steps do not end"
            words = shlex.split(self.filled(step["command"] or ""))
            if step["kind"] == "add-input":
                break
            if step["continues"]:
                if "condition" in step and not self.cure(step):
                    break
                steps = self.go_on(words[1:])
            elif words[:1] == ["kafsck-restore"]:
                self.restore(words[1:])
            elif self.has_started and words[:2] == ["kafsck", "--quick"]:
                self.await_verdict(words[1:])
            elif not step.get("optional") or (self.scene.was_deleted_by_hand and "mv --" in step["command"]):
                self.take(step)

    def cure(self, step: Line) -> bool:
        """Remove the cause for which a step waits, and report whether another try can help."""
        remedies = self.scene.remedies
        if remedy := remedies.pop(step["condition"]["kind"], None) or remedies.pop(ANY_CONDITION, None):
            remedy()
            return True
        time.sleep(2)
        return self.texts.count(step["text"]) < MAX_ROUNDS

    def go_on(self, words: list[str]) -> list[Line]:
        if self.has_started:
            return self.lines("step", *words)
        if words[0] == "repair":
            print(self.run(*words), flush=True)  # without a terminal, this only shows the plan
        return super().go_on(words)

    def check(self, step: Line, tool: str, words: list[str]) -> None:
        self.checks += 1
        if self.scene.security:  # as a user who may see all topics
            words = self.as_admin(words)
        super().check(step, tool, words)

    def as_admin(self, words: list[str]) -> list[str]:
        plain = [word for word in words if word not in ("--command-config", "client.properties")]
        return [self.scene.lab.bootstrap() if word == self.connection[1] else word for word in plain]

    def take(self, step: Line) -> None:
        if step["text"].startswith("As a user who may see all topics"):
            self.checks += 1
        elif (step["command"] or "").startswith("kafka-configs.sh "):
            for command in self.filled(step["command"]).split(" && "):
                tool, *words = shlex.split(command)
                conditions.output(self.scene, tool, words)
        else:
            super().take(step)

    def restore(self, words: list[str]) -> None:
        kafsck, self.kafsck = self.kafsck, str(Path(self.kafsck).with_name("kafsck-restore"))
        print(self.run(*words), flush=True)
        self.kafsck = kafsck

    def await_verdict(self, words: list[str]) -> None:
        words = [*words, *(f"--known={receipt}" for receipt in self.scene.receipts)]

        def has_caught_up() -> bool:
            self.after_start = self.run(*words)
            return "Still catching up" not in self.after_start

        self.scene.lab.until("the verdict to show the broker in sync", has_caught_up, 120, 2)
        print(self.after_start, flush=True)
        self.result = re.split("[^A-Z? ]", self.after_start)[0].strip().removeprefix("QUICK ")
        self.follow(self.lines("step", *words))

    def check_losses(self) -> None:
        """The disk and the running cluster must name the same lost ranges as all disks do."""

        def ranges(losses: list[Line]) -> set[tuple[str, int]]:
            return {(x["partition"], offset) for x in losses if x["committed"] == "yes" for offset in range(x["from"], x["to"])}

        assert ranges(self.lost) == ranges(self.lines("loss", "loss", str(self.scene.all_disks))) != set(), self.lost

    def check_read_once(self, topic: str) -> None:
        out = self.desk / "once.jsonl"
        self.scene.lab.consume(topic, isolation="read_committed", out=str(out))
        values = [json.loads(line)["value"] for line in out.read_text().splitlines()]
        assert len(values) == len(set(values)), "some record is there twice"
