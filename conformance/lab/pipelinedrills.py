#!/usr/bin/env python3
"""Drills with an exactly-once copier from orders to mirror, judged by what the clients acknowledged and read.

  unclean   an unclean election, after which a compacted topic gets more partitions; then the restore
  power     a power cut that takes other seconds from each replica; then the repair and its resets
  restore   a power cut without a repair; then the restore with --duplicates (allow for odd seeds, else avoid) and
            its resets, and the printed steps for a committed transaction that has lost its marker
  adopt     topics are deleted and adopted; then the resets
"""

import argparse
import json
import os
import random
import re
import shlex
import struct
import subprocess
import time
from collections import Counter
from functools import partial
from pathlib import Path
from typing import Any

from kafkalab import Cluster
from launcher import HERE, java_program

CLIENTS = ("orders", "state", "table", "copier")
PARTITIONS = {"orders": 3, "mirror": 2, "state": 2, "ledger": 1}
MARKER_BYTES = 78
TOOLS = {"kafka-consumer-groups.sh": "consumer.group.ConsumerGroupCommand", "kafka-topics.sh": "TopicCommand", "kafka-transactions.sh": "TransactionsCommand"}


class Drill:
    def __init__(self, args: argparse.Namespace, seed: int) -> None:
        self.seed, self.chance, self.root = seed, random.Random(seed), Path(args.work, f"{args.drill}-{seed}").resolve()
        self.brokers = [1] if args.drill == "adopt" else [1, 2]
        config: dict[str, object] = {f"{name}.replication.factor": len(self.brokers) for name in ("offsets.topic", "transaction.state.log")}
        config |= {"transaction.state.log.num.partitions": 1, "transaction.state.log.min.isr": 1, "group.initial.rebalance.delay.ms": 0}
        config |= {"unclean.leader.election.enable": args.drill == "unclean", "log.segment.delete.delay.ms": 3_600_000}
        self.lab = Cluster(str(self.root), args.libs, self.brokers, args.port, config=config, controller=None if args.drill == "adopt" else 9)
        (self.root / "bin").mkdir()
        for name, main in TOOLS.items():
            (self.root / "bin" / name).write_text(f'#!/bin/sh\nexec {shlex.join(self.lab.java())} org.apache.kafka.tools.{main} "$@"\n')
            (self.root / "bin" / name).chmod(0o755)
        self.env = os.environ | {"PATH": os.pathsep.join([args.bin, str(self.root / "bin"), os.environ["PATH"]])}
        self.load: subprocess.Popen[bytes] | None = None
        self.nodes = " ".join(f"node{n}" for n in self.lab.all_ids())

    def sh(self, command: str, codes: range = range(1)) -> str:
        command = command.replace("HOST:9092", self.lab.bootstrap())
        done = subprocess.run(command, shell=True, cwd=self.root, env=self.env, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        with open(self.root / "transcript.txt", "a") as transcript:
            transcript.write(f"\n$ {command}\n{done.stdout}[exit {done.returncode}]\n")
        assert done.returncode in codes, f"exit code {done.returncode} from {command}:\n{done.stdout[-2000:]}"
        return done.stdout

    def succeeds(self, command: str) -> bool:
        return self.sh(f"{command} && echo done", range(2)).endswith("done\n")

    def create(self, topic: str) -> None:
        self.lab.create(topic, dict.fromkeys(range(PARTITIONS[topic]), self.brokers), retention_ms=-1, cleanup_policy="compact" if topic == "state" else "delete")

    def run_clients(self, *names: str) -> None:
        """Leaves exactly these clients running."""
        for name in CLIENTS:
            (self.root / f"run-{name}").touch() if name in names else (self.root / f"run-{name}").unlink(missing_ok=True)
            (self.root / f"idle-{name}").unlink(missing_ok=True)
        if self.load is None:
            command = [*java_program(self.lab.s["libs"], Path(HERE, "PipelineLoad.java"), "-Xmx256m"), self.lab.bootstrap(), str(self.root), str(self.seed)]
            with open(self.root / "load.log", "a") as log:
                self.load = subprocess.Popen(command, stdout=log, stderr=log)
        self.lab.until("the clients to stop", lambda: all((self.root / f"idle-{name}").exists() for name in CLIENTS if name not in names), 120)

    def kill_clients(self) -> None:
        if self.load is not None:
            self.load.kill()
            self.load.wait()
        self.load = None

    def said(self, what: str, topic: str) -> list[tuple[str, str]]:
        file = self.root / "clients.txt"
        lines = [line.split() for line in file.read_text().splitlines()] if file.exists() else []
        return [(line[2], line[3]) for line in lines if line[:2] == [what, topic] and len(line) == 4]

    def wait_for_copies(self, transactions: int) -> None:
        want = len(self.said("copied", "mirror")) + transactions
        self.lab.until("the copier", lambda: len(self.said("copied", "mirror")) >= want, 150)

    def read(self, topic: str, partitions: int = 0) -> list[str]:
        values = []
        for partition in range(partitions or PARTITIONS[topic]):
            self.lab.consume(topic, partition=partition, out=str(self.root / "read.jsonl"), isolation="read_committed", timeoutMs=60000)
            values += [json.loads(line)["value"] for line in (self.root / "read.jsonl").read_text().splitlines()]
        return values

    def start_brokers(self) -> None:
        for n in self.lab.all_ids():
            if not self.lab.alive(n):
                self.lab.start(n)
        self.lab.ready(timeout=200)

    def run_resets(self, printed: str) -> None:
        """Runs the printed aborts and resets. A reset fails until the sessions of the killed consumers have ended."""
        for line in printed.splitlines():
            if command := re.fullmatch(r"(?: +\$)?\s+((?:printf|kafka-consumer-groups\.sh|kafka-transactions\.sh) [-'].*)", line):
                self.lab.until(command[1], partial(self.succeeds, command[1]), 90, step=3)

    def apply(self, *flags: str) -> None:
        self.sh(f"kafsck repair plan --out plan.json {' '.join(flags)} {self.nodes}", range(4))
        plan = json.loads((self.root / "plan.json").read_text())
        kinds = sorted({action["kind"] for action in plan["actions"] if action.get("confirm")})
        self.sh("kafsck repair apply plan.json --in-place" + "".join(f" --confirm {kind}" for kind in kinds), range(2))

    def judge_copier(self, allowed: int) -> str:
        """Lets the copier catch up, and compares its output with its input."""
        self.run_clients("copier", "table")
        orders = Counter(self.read("orders"))
        deadline = time.time() + 45
        while (missing := orders - (mirror := Counter(self.read("mirror")))) and time.time() < deadline:
            time.sleep(2)
        twice = sum(n - 1 for n in mirror.values())
        figures = f"{len(orders)} input records, {len(missing)} not copied, {twice} copied twice, {allowed} allowed"
        assert not missing and twice <= allowed, figures
        return figures

    def unclean(self) -> str:
        self.lab.kill(2)
        self.wait_for_copies(self.chance.randint(5, 12))
        self.lab.kill(1)
        self.lab.start(2)
        self.lab.wait_leader("orders", 2, timeout=200)
        self.lab.call("elect", topic="__transaction_state", type="unclean")  # Kafka turns unclean elections off for it
        self.sh("kafka-topics.sh --bootstrap-server HOST:9092 --alter --topic state --partitions 3")
        self.wait_for_copies(self.chance.randint(3, 8))
        if self.seed % 3 == 0:
            self.run_clients("orders", "state", "table")
        self.lab.snapshot(str(self.root / "copies"))
        self.sh("kafsck export --lost --out lost.jsonl copies", range(4))
        restore = "kafsck-restore lost.jsonl --bootstrap-server HOST:9092"
        self.sh(restore)
        self.sh(restore + " --execute")
        self.sh(restore + " --execute")
        figures = self.judge_copier(0)
        assert not {value for _, value in self.said("acked", "orders")} - set(self.read("orders")), "acknowledged orders are missing"
        want = dict(self.said("acked", "state"))
        stale = [key for key, value in dict(self.said("received", "state")).items() if value < want[key]]
        gone = set(want.values()) - set(self.read("state", 3))
        figures += f"; {len(want)} keys, {len(stale)} stale in the table, {len(gone)} without their last value in the log"
        assert not stale and not gone, figures
        return figures

    def cut_power(self, controller_seconds: float = 0) -> float:
        """Kills the brokers and the clients, and the controller some seconds later. Returns the time of the first."""
        for n in self.brokers:
            os.kill(self.lab.s["pids"][str(n)], 9)
        now = time.time()
        self.kill_clients()
        time.sleep(controller_seconds)
        self.lab.down()
        return now

    def last_segment(self, broker: int, partition: str) -> Path:
        return max((self.root / f"node{broker}" / partition).glob("*.log"))

    def steps_of(self, command: str) -> list[dict[str, Any]]:
        lines = map(json.loads, self.sh(f"{command} --json 2>/dev/null", range(4)).splitlines())
        return [line for line in lines if line["type"] == "step"]

    def start_and_reset(self) -> None:
        """Starts the repaired brokers. Only the verdict on new copies has the aborts and the resets."""
        self.lab.snapshot(str(self.root / "repaired"))
        command = next(step["command"] for step in self.steps_of("kafsck --stopped --applied plan.json repaired") if step["continues"])
        self.start_brokers()
        self.lab.snapshot(str(self.root / "NEW-COPIES"))
        for step in (step for step in self.steps_of(command) if step["kind"] in ("abort", "reset-groups")):
            command = step["command"] or step["instead"][0]["command"]  # a reset that causes duplicates is a choice
            self.lab.until(command, partial(self.succeeds, command), 90, step=3)

    def power(self) -> str:
        now = self.cut_power()
        for name in sorted(path.name for path in (self.root / "node1").glob("*-[0-9]") if not path.name.startswith("__cluster")):
            seconds = self.chance.uniform(0, 4)
            for n in self.brokers:
                cut(self.last_segment(n, name), now - seconds - self.chance.uniform(0, 2))
        lines = [json.loads(line) for line in self.sh(f"kafsck groups --json --group copier {self.nodes} 2>/dev/null", range(4)).splitlines()]
        stated = next(line["duplicates"] for line in lines if line["type"] == "pipeline")
        self.apply()
        self.start_and_reset()
        self.run_clients("orders", "copier")
        self.wait_for_copies(3)
        return self.judge_copier(stated)

    def restore(self) -> str:
        commit = [*java_program(self.lab.s["libs"], Path(HERE, "../java/HoldTransaction.java")), self.lab.bootstrap(), "ledger"]
        subprocess.run(commit, input=b"commit", capture_output=True, check=True)
        self.wait_for_copies(3)
        now = self.cut_power(controller_seconds=9)  # it fences the brokers
        for n in self.brokers:
            # Whichever broker is elected, it lacks input whose output has survived, and output that no disk has.
            cut(self.last_segment(n, f"orders-{n}"), now - self.chance.uniform(5, 7))
            cut(self.last_segment(n, "mirror-0"), now - self.chance.uniform(2, 3))
            os.truncate(ledger := self.last_segment(n, "ledger-0"), ledger.stat().st_size - MARKER_BYTES)
        self.lab.snapshot(str(self.root / "copies"))
        return self.restore_after_cut("allow" if self.seed % 2 else "avoid")

    def restore_after_cut(self, choice: str) -> str:
        self.sh("kafsck export --lost --out lost.jsonl copies", range(4))
        self.start_brokers()
        self.restore_ledger()
        restore = "kafsck-restore lost.jsonl --bootstrap-server HOST:9092 --timeout 5s"
        printed = self.sh(restore + " --execute", range(1, 2))
        assert "--duplicates" in printed, "nothing was held back"
        self.run_resets(printed)  # the cut may have left a transaction without its marker
        restore += f" --duplicates {choice} --reset-groups"
        self.lab.until("the end of the copier's session", lambda: "is running" not in self.sh(restore), 90, step=3)
        self.sh(restore + " --execute")
        lines = [json.loads(line) for line in (self.root / "lost.jsonl.receipt").read_text().splitlines()]
        copier = next(line for line in lines if line["type"] == "group" and line["group"] == "copier")
        assert "check" in copier and any(at["after"] < at["before"] for at in copier["positions"]), copier
        ahead = len(self.read("orders")) - sum(max(at["after"], 0) for at in copier["positions"])  # only these can be read again
        self.sh(restore + " --execute")
        if choice == "allow":
            held = {value for n in self.brokers for value in self.values_in(f"copies/broker-{n}")}
            assert held and not held - set(self.read("orders")), "orders that a disk had are missing"
        self.run_clients("orders", "copier")
        self.wait_for_copies(3)
        return f"--duplicates {choice}: {self.judge_copier(ahead)}"

    def values_in(self, directory: str) -> set[str]:
        """Returns the acknowledged orders that the segments in a directory contain."""
        data = b"".join(path.read_bytes() for path in (self.root / directory).glob("orders-*/*.log"))
        return {value for _, value in self.said("acked", "orders") if value.encode() in data}

    def restore_ledger(self) -> None:
        """Runs the export, the abort and the restore that kafsck txns prints. Even seeds leave the abort to the restore."""
        printed = self.sh("kafsck txns --topic ledger copies", range(1, 2))
        commands = re.findall(r"^ +((?:kafsck export|kafka-transactions\.sh .* abort|kafsck-restore) .*)", printed, re.MULTILINE)
        assert len(commands) == 3, printed
        self.lab.until("a leader of ledger", lambda: self.lab.part("ledger")["leader"] >= 0)
        self.sh(commands[0], range(2))
        if self.seed % 2:
            self.sh(commands[1])
            assert self.read("ledger") == []
        else:  # given an incident's folder, the restore aborts by itself
            self.sh(f"mkdir incident && echo {{}} > incident/incident.json && mv {shlex.split(commands[2])[1]} incident/lost.jsonl")
            commands[2] = "kafsck-restore incident --bootstrap-server HOST:9092 --execute"
        for _ in range(2):
            self.sh(commands[2])
            assert self.read("ledger") == ["first", "second"]

    def adopt(self) -> str:
        topics = ["orders", "mirror"][: 1 + (self.seed % 3 > 0)]
        for topic in topics:
            self.lab.call("deleteTopic", topic=topic)
        time.sleep(3)
        self.kill_clients()
        for topic in topics:
            self.create(topic)
        self.lab.stop(1)
        self.apply(*(f"--adopt {topic}" for topic in topics))
        self.start_and_reset()
        self.run_clients("orders", "copier")
        self.wait_for_copies(3)
        return self.judge_copier(0)

    def run(self, drill: str) -> str:
        try:
            self.lab.format()
            self.start_brokers()
            for topic in PARTITIONS:
                self.create(topic)
            self.run_clients(*CLIENTS)
            self.wait_for_copies(self.chance.randint(12, 18))
            time.sleep(self.chance.random())
            return {"unclean": self.unclean, "power": self.power, "restore": self.restore, "adopt": self.adopt}[drill]()
        finally:
            self.kill_clients()
            self.lab.down()


def cut(segment: Path, seconds: float) -> None:
    """Drops the batches that were written after a time."""
    data, at = segment.read_bytes(), 0
    while at + 61 <= len(data) and struct.unpack_from(">q", data, at + 35)[0] <= seconds * 1000:
        at += 12 + struct.unpack_from(">i", data, at + 8)[0]
    os.truncate(segment, min(at, len(data)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("drill", choices=["unclean", "power", "restore", "adopt"])
    parser.add_argument("seeds", type=int, nargs="+")
    parser.add_argument("--work", required=True, help="the directory in which each run leaves its disks and its transcript")
    parser.add_argument("--bin", type=os.path.abspath, required=True, help="the directory with kafsck and kafsck-restore")
    parser.add_argument("--libs", required=True, help="the directory with Kafka's jars")
    parser.add_argument("--port", type=int, default=19780)
    args = parser.parse_args()
    for seed in args.seeds:
        print(f"{args.drill} {seed}: {Drill(args, seed).run(args.drill)}", flush=True)


if __name__ == "__main__":
    main()
