#!/usr/bin/env python3
"""missed.py KAFSCK KAFSCK_RESTORE LIBS WORK PORT [--old-transactions]

Keeps one of two live brokers away for longer than delete.retention.ms, so that it misses a tombstone, an abort, a commit
and the deletion of a group. It then lets that broker lead, and takes the steps of kafsck's JSON. Afterwards each broker
leads in turn, and a read_committed consumer must get no deleted key and no aborted record, and must reach the end.
WORK/away, WORK/back and WORK/leads are copies of the stages. --old-transactions sets transaction.version to 1."""

import functools
import json
import os
import re
import shlex
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from kafkalab import Client, Cluster

Line = dict[str, Any]

OFFSETS = "__consumer_offsets"
TOPICS = ("users", "payments", "stock")
MAX_STEPS = 30
START_SECONDS = 180
EAGER_CLEANING = {"cleanup.policy": "compact", "delete.retention.ms": "2000", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0.01"}
SERVER = {
    "log.cleaner.backoff.ms": 300,
    "log.segment.delete.delay.ms": 500,
    "auto.leader.rebalance.enable": "false",
    "offsets.topic.replication.factor": 2,
    "transaction.state.log.num.partitions": 1,
    "transaction.state.log.replication.factor": 2,
    "transaction.state.log.min.isr": 1,
}
# With the old protocol, the cleaner keeps the last batch of a producer that has not expired, and with it the marker.
# kafsck takes a snapshot for wrong if it lacks a producer that has been idle for less than 5 seconds.
EARLY_EXPIRY = {"producer.id.expiration.ms": 6000, "producer.id.expiration.check.interval.ms": 500}
TOOLS = {
    "kafka-leader-election.sh": "org.apache.kafka.tools.LeaderElectionCommand",
    "kafka-reassign-partitions.sh": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
}


class Lab(Cluster):
    def client(self) -> Client:
        if self._client is None:
            self._client = Client(self.s["libs"], log=f"{self.root}/client.log", main="MissedClient")
        return self._client

    def send(self, topic: str, records: dict[str, str | None], transaction: str = "") -> None:
        self.call("send", topic=topic, records=list(records.items()), id=transaction)

    def wait_in_sync(self) -> None:
        for topic in (*TOPICS, OFFSETS, "__transaction_state"):
            self.wait_isr(topic, [1, 2])

    def elect(self, topic: str, broker: int) -> bool:
        self.call("elect", topic=topic)
        return bool(self.part(topic)["leader"] == broker)

    def let_lead(self, broker: int) -> None:
        for topic in (*TOPICS, OFFSETS):
            self.call("reassign", topic=topic, replicas=[broker, 3 - broker])
            self.until(f"broker {broker} to lead {topic}", functools.partial(self.elect, topic, broker))

    def faults(self) -> set[str]:
        """Return what the clients get wrong from the present leaders."""
        found = set()
        out = Path(self.root, "read.jsonl")
        for topic in TOPICS:
            end = self.consume(topic, isolation="read_committed", out=str(out))["end"]
            state = {r["key"]: r["value"] for r in map(json.loads, out.read_text().splitlines())}
            assert state["kept"] == "first", state
            if end < self.call("offsets", topic=topic)["latest"] or "tick" not in state:
                found.add("stopped consumer")
            if state.get("deleted") is not None:
                found.add("deleted key")
            if "rolled-back" in state.values():
                found.add("aborted record")
        if self.call("countPositions", group="deleted")["count"] > 0:
            found.add("deleted group")
        return found


def miss(lab: Lab) -> None:
    """Stop broker 2, and let broker 1 remove the tombstones and markers that follow."""
    for topic in TOPICS:
        lab.create(topic, {0: [1, 2]}, **EAGER_CLEANING)
        lab.send(topic, {"kept": "first", "deleted" if topic == "users" else "other": "first"})
    lab.call("setPosition", group="deleted", topic="users")
    lab.call("alterTopic", topic=OFFSETS, configs=EAGER_CLEANING)
    for topic, value in (("payments", "rolled-back"), ("stock", "replaced")):
        lab.call("begin", id=topic)
        lab.send(topic, {"x1": value, "x2": value}, topic)
    lab.wait_in_sync()
    lab.stop(2)
    lab.send("users", {"deleted": None})
    lab.call("abort", id="payments")
    lab.call("commit", id="stock")
    lab.send("stock", {"x1": "newer", "x2": "newer"})
    lab.call("deleteGroup", group="deleted")
    for tick in range(15):  # each write rolls a segment, and so lets the cleaner run again
        for topic in TOPICS:
            lab.send(topic, {"tick": str(tick)})
        lab.call("setPosition", group="ticks", topic="users")
        time.sleep(1.3)
    lab.call("begin", id="payments")
    lab.send("payments", {"y1": "accepted"}, "payments")
    lab.call("commit", id="payments")


class Operator:
    """Takes the steps that kafsck prints, on copies of the nodes."""

    def __init__(self, lab: Lab, kafsck: str) -> None:
        self.lab = lab
        self.kafsck = kafsck
        self.desk = Path(lab.root)
        self.aside = self.desk / "aside"
        self.aside.mkdir()
        (self.desk / "bin").mkdir()
        for name, main in TOOLS.items():
            tool = self.desk / "bin" / name
            tool.write_text(f'#!/bin/sh\nexec {shlex.join(lab.java())} {main} "$@"\n')
            tool.chmod(0o755)

    def run(self, *words: str) -> tuple[int, list[Line]]:
        print("$ kafsck", *words, flush=True)
        done = subprocess.run([self.kafsck, *words, "--json"], cwd=self.desk, stdout=subprocess.PIPE, text=True, check=False)
        return done.returncode, [json.loads(line) for line in done.stdout.splitlines()]

    def missed(self, stage: str) -> set[str]:
        """Copy the nodes, and return the partitions in which broker 2 is said to have missed something."""
        self.lab.snapshot(str(self.desk / stage))
        _, lines = self.run(stage)
        assert not [line for line in lines if line["type"] == "loss"], lines
        return {line["partition"] for line in lines if line["type"] == "divergence" and "missed" in line and line["side"] == 2}

    def follow(self, stage: str) -> None:
        code = 1
        steps: list[Line] = [{"kind": "inspect", "text": "", "command": "kafsck " + stage}]
        for _ in range(MAX_STEPS):
            if not steps:
                assert code == 0, f"the last command exits with {code}"
                return
            step = steps.pop(0)
            print(step["kind"], step["text"], flush=True)
            words = shlex.split(step["command"] or self.answer(step))
            if words[:1] == ["kafsck"]:
                code, lines = self.run(*words[1:])
                steps = [line for line in lines if line["type"] == "step" and not (line.get("optional") and line["kind"] == "inspect")]
                if "--close" in words:
                    steps = []
            else:
                self.take(step)
        raise AssertionError("the steps do not end")

    def answer(self, step: Line) -> str:
        """Return the command that says who was running, or that the records were deleted, if the step asks that."""
        for choice in step["instead"]:
            if "=deleted" in choice["command"]:
                return str(choice["command"])
        runs = step["kind"] == "add-input" and all(self.lab.alive(broker) for broker in step["brokers"])
        return next((str(choice["command"]) for choice in step["instead"] if runs and "--running" in choice["command"]), "")

    def take(self, step: Line) -> None:
        lab = self.lab
        if step["kind"] in ("elect", "manual"):
            command = step["command"].replace("HOST:9092", lab.bootstrap()).replace("ASIDE", str(self.aside))
            command = command.replace("LOGDIR", lab.node_dir(step["brokers"][0]))
            path = f"{self.desk / 'bin'}{os.pathsep}{os.environ['PATH']}"
            subprocess.run(["bash", "-c", command], cwd=self.desk, env={**os.environ, "PATH": path}, check=True)
        elif step["kind"] == "stop":
            lab.stop(*step["brokers"])
        elif step["kind"] == "start":
            for broker in step["brokers"]:
                lab.start(broker)
            lab.ready(timeout=START_SECONDS)
            lab.wait_in_sync()
        elif step["kind"] == "copy":
            lab.snapshot(str(self.desk / re.findall(r"\S*evidence-\d+", step["text"])[-1]))
        else:
            assert step["kind"] == "keep-stopped", step


def check_restore(lab: Lab, operator: Operator, restore: str) -> None:
    """An export has the records that only broker 2 has, and a restore must hold them back."""
    operator.run("export", "--lost", "--topic", "users,payments", "--out", "lost.jsonl", "back")
    subprocess.run([restore, "lost.jsonl", "--bootstrap-server", lab.bootstrap(), "--execute"], cwd=operator.desk, check=False)
    receipt = operator.desk / "lost.jsonl.receipt"
    held = [int(n) for n in re.findall(r'"held": ?(\d+)', receipt.read_text())]
    assert {1, 2} <= set(held), receipt.read_text()


def main(kafsck: str, restore: str, libs: str, work: str, port: int, old_transactions: bool) -> None:
    lab = Lab(work, libs, nodes=[1, 2], controller=9, port=port, config={**SERVER, **(EARLY_EXPIRY if old_transactions else {})})
    operator = Operator(lab, kafsck)
    affected = {topic + "-0" for topic in (*TOPICS, OFFSETS)}
    try:
        lab.format(*(["--feature", "transaction.version=1"] if old_transactions else []))
        for node in lab.all_ids():
            lab.start(node)
        lab.ready(timeout=START_SECONDS)
        miss(lab)
        assert operator.missed("away") == affected
        lab.start(2)
        lab.ready(timeout=START_SECONDS)
        lab.wait_in_sync()
        assert operator.missed("back") == affected
        check_restore(lab, operator, restore)
        assert not lab.faults()
        lab.let_lead(2)
        faults = lab.faults()
        assert faults == {"deleted key", "aborted record", "stopped consumer", "deleted group"}, faults
        assert operator.missed("leads") == affected
        operator.follow("leads")
        assert affected <= {path.name for path in operator.aside.iterdir()}
        for broker in (2, 1):
            lab.let_lead(broker)
            faults = lab.faults()
            assert not faults, (broker, faults)
        print("PASSED")
    finally:
        lab.down()


if __name__ == "__main__":
    if len(sys.argv) < 6:
        sys.exit(__doc__)
    programs = [str(Path(name).resolve()) for name in sys.argv[1:3]]
    main(programs[0], programs[1], sys.argv[3], sys.argv[4], int(sys.argv[5]), "--old-transactions" in sys.argv)
