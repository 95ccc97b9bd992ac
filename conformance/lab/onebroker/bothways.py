"""python3 -m onebroker.bothways KAFSCK LIBS WORK PORT

Plays one unclean election on two clusters. One is recovered from the old leader's disk and an address, and the other from all
disks. Consumers must get the same from both, and that must be what was acknowledged."""

import json
import os
import shlex
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from kafkalab import Client, Cluster

from onebroker.incidents import CHECKPOINT_SECONDS

OLD, NEW, THIRD = 3, 1, 2
OFFSETS = "__consumer_offsets"
FORKED = ["orders", "users", "payments", "output"]
# The names put the commits of these groups into the partitions 0, 1 and 2 of __consumer_offsets.
NEAR, FAR, PIPELINE = "near-2", "far-3", "pipe-1"
BATCH, FORK, END = 3, 12, 27
PATIENCE = 240
MAX_STEPS = 30
CONFIG = {
    "auto.leader.rebalance.enable": "false",
    "broker.session.timeout.ms": 10000,
    "offsets.topic.num.partitions": 3,
    "offsets.topic.replication.factor": 3,
    "transaction.state.log.num.partitions": 1,
    "transaction.state.log.replication.factor": 3,
    "transaction.state.log.min.isr": 1,
}
Line = dict[str, Any]


class Lab(Cluster):
    def client(self) -> Client:
        if self._client is None:
            self._client = Client(self.s["libs"], log=f"{self.root}/client.log", main="MissedClient")
        return self._client

    def number(self, topic: str, first: int, end: int, transaction: str = "") -> None:
        self.call("send", topic=topic, records=[[str(n), f"{topic}-{n}"] for n in range(first, end)], id=transaction)

    def derive(self, first: int) -> None:
        """Run the pipeline from an offset of its input."""
        for at in range(first, FORK if first == 0 else END, BATCH):
            self.call("begin", id="pipeline")
            self.number("output", at, at + BATCH, "pipeline")
            self.call("setPositionInside", id="pipeline", group=PIPELINE, topic="input", offset=at + BATCH)
            self.call("commit", id="pipeline")
            time.sleep(0.3)

    def position(self, group: str, topic: str) -> int:
        return int(self.call("position", group=group, topic=topic)["offset"])

    def partitions(self) -> list[Line]:
        return [p | {"topic": topic} for topic in (*FORKED, OFFSETS) for p in self.call("describe", topic=topic)["partitions"]]

    def wait_in_sync(self) -> None:
        self.until("all replicas", lambda: all(len(p["isr"]) == len(p["replicas"]) for p in self.partitions()), PATIENCE, 1)

    def elect_others(self) -> bool:
        waiting = [p for p in self.partitions() if p["leader"] in (-1, OLD)]
        for p in waiting:
            self.call("elect", False, topic=p["topic"], partition=p["partition"], type="unclean")
        return not waiting

    def read(self, topic: str) -> list[Line]:
        out = Path(self.root, "read.jsonl")
        self.consume(topic, isolation="read_committed", out=str(out))
        return [json.loads(line) for line in out.read_text().splitlines()]


def fork(lab: Lab) -> None:
    for topic in FORKED:
        lab.create(topic, {0: [OLD, NEW]}, cleanup_policy="compact" if topic == "users" else "delete")
    lab.create("input", {0: [THIRD]})
    lab.call("setPosition", group=NEAR, topic="orders", offset=0)
    for partition, replicas in (1, [THIRD, NEW]), (2, [OLD, NEW]):
        lab.call("reassign", topic=OFFSETS, partition=partition, replicas=replicas)
    lab.until("the reassignments", lambda: lab.call("reassigning")["count"] == 0, PATIENCE)
    lab.number("input", 0, END)
    lab.number("orders", 0, FORK)
    lab.call("send", topic="users", records=[[key, "old"] for key in "abcd"])
    lab.derive(0)
    lab.call("begin", id="spanning")
    lab.number("payments", 0, BATCH, "spanning")
    lab.wait_in_sync()

    lab.stop(NEW)
    lab.number("orders", FORK, END)
    lab.call("send", topic="users", records=[["a", None], ["b", "lost"], ["c", "lost"]])
    lab.number("payments", BATCH, 2 * BATCH, "spanning")
    lab.call("commit", id="spanning")
    lab.call("begin", id="failing")
    lab.number("payments", 100, 101, "failing")
    lab.call("abort", id="failing")
    lab.derive(FORK)
    lab.call("close", id="pipeline")
    for group in NEAR, FAR:
        lab.call("setPosition", group=group, topic="orders", offset=END - BATCH)
    time.sleep(CHECKPOINT_SECONDS)
    lab.kill(OLD)
    lab.start(NEW)
    lab.until("the elections", lab.elect_others, PATIENCE, 2)

    lab.number("orders", END, 2 * END)
    lab.call("send", topic="users", records=[["c", "new"]])
    lab.derive(lab.position(PIPELINE, "input"))


class Operator:
    def __init__(self, kafsck: Path, lab: Lab) -> None:
        self.lab = lab
        self.env = os.environ | {"PATH": f"{kafsck.parent}{os.pathsep}{os.environ['PATH']}"}
        self.address = ["--bootstrap-server", f"127.0.0.1:{lab.ports(THIRD)[0]}"]

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        print("$", *words, flush=True)
        done = subprocess.run(words, cwd=self.lab.root, env=self.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=False)
        assert done.returncode <= 3, done.stdout
        return done

    def ask(self, *words: str) -> tuple[int, list[Line]]:
        """Return the exit code and the lines of a kafsck command."""
        done = self.run(*words, "--json")
        return done.returncode, [json.loads(line) for line in done.stdout.splitlines()]

    def start(self) -> None:
        self.lab.start(OLD)
        self.lab.wait_in_sync()

    def from_one_disk(self) -> None:
        """Take the steps in their order. The last kafsck command of a list gives the next list."""
        code, lines = self.ask("kafsck", "repair", "--yes", *self.address, *self.lab.log_dirs(OLD))
        steps = of_type(lines, "step")
        for _ in range(MAX_STEPS):
            if not steps:
                break
            step = steps.pop(0)
            print(step["kind"], step["text"], flush=True)
            words = shlex.split(step["command"] or "")
            if step["kind"] == "start":
                self.start()
            elif words[:1] == ["kafka-transactions.sh"]:
                subprocess.run([*self.lab.java(), "org.apache.kafka.tools.TransactionsCommand", *words[1:]], check=True)
            elif words[:1] == ["kafsck-restore"]:
                print(self.run(*words).stdout, flush=True)
            elif words and not step.get("optional"):
                time.sleep(2 if "awaits" in step else 0)
                code, lines = self.ask(*words)
                if step["continues"] or not steps:
                    steps = of_type(lines, "step")
        assert code == 0
        assert of_type(lines, "verdict")[0]["done"]

    def from_all_disks(self) -> None:
        nodes = "".join(f"node-{n} {' '.join(self.lab.log_dirs(n))}\n" for n in self.lab.all_ids())
        Path(self.lab.root, "nodes.txt").write_text(nodes)
        for _ in range(MAX_STEPS):
            code, lines = self.ask("kafsck", "recover", "incident", "--nodes", "nodes.txt", "--via", "sh -c", "--yes", *self.address)
            if code == 0:
                return
            step = of_type(lines, "step")[0]
            print(step["kind"], step["text"], flush=True)
            if step["kind"] == "start":
                self.start()
            elif (step["command"] or "").startswith("kafsck-restore "):  # --yes does not cover an abort
                print(self.run(*shlex.split(step["command"])).stdout, flush=True)
        raise AssertionError("the incident does not close")


def of_type(lines: list[Line], kind: str) -> list[Line]:
    return [line for line in lines if line["type"] == kind and not line.get("later")]


def outcome(lab: Lab) -> dict[str, object]:
    got: dict[str, object] = {topic: sorted(r["value"] for r in lab.read(topic)) for topic in ("orders", "payments", "output")}
    got["users"] = {key: value for key, value in {r["key"]: r["value"] for r in lab.read("users")}.items() if value}
    return got | {NEAR: lab.position(NEAR, "orders"), FAR: lab.position(FAR, "orders"), PIPELINE: lab.position(PIPELINE, "input")}


def play(kafsck: Path, libs: str, work: Path, port: int, recover: Callable[[Operator], None]) -> dict[str, object]:
    lab = Lab(str(work / recover.__name__), libs, [1, 2, 3], port, config=CONFIG, quiet=True, controller=9)
    try:
        lab.up()
        fork(lab)
        recover(Operator(kafsck, lab))
        return outcome(lab)
    finally:
        lab.down()


def main(kafsck: str, libs: str, work: str, port: str) -> None:
    counts = {"orders": 2 * END, "payments": 2 * BATCH, "output": END}
    wanted: dict[str, object] = {topic: sorted(f"{topic}-{n}" for n in range(count)) for topic, count in counts.items()}
    wanted |= {"users": {"b": "lost", "c": "new", "d": "old"}, NEAR: FORK, FAR: FORK, PIPELINE: END}
    one, every = (play(Path(kafsck).resolve(), libs, Path(work), int(port), way) for way in (Operator.from_one_disk, Operator.from_all_disks))
    assert one == every, (one, every)
    assert one == wanted, (one, wanted)
    print("PASSED")


if len(sys.argv) != 5:
    sys.exit(__doc__)
main(*sys.argv[1:])
