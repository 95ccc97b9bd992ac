#!/usr/bin/env python3
"""A drill: a broker fills its disk and dies, and is brought back by the steps that kafsck prints.

It needs root, because the disk is a small tmpfs. It exits with 0 if the broker is back in sync, stays up under
further load, and serves every acknowledged record within retention.
"""

import argparse
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

from kafkalab import Cluster

NODES, FULL = [1, 2, 3], 2
DISK_BYTES, RECORD_BYTES, ROUND = 96 << 20, 10_000, 200
PARTITIONS = [("bulk", 0), ("bulk", 1), ("orders", 0)]
TOOLS = {"kafka-configs.sh": "ConfigCommand", "kafka-topics.sh": "TopicCommand"}
NUMBERED = re.compile(r"^(?: +\d+\.|Next:) (?!kafsck |kafka-)(.*)")
COMMAND = re.compile(r"^(?:Next: | {6})((?:kafsck|kafka-[a-z]+\.sh) .*)")


class Drill:
    def __init__(self, lab: Cluster, programs: Path) -> None:
        self.lab, self.desk, self.rounds = lab, Path(lab.root, "desk"), 0
        for folder in "spare", "bin":
            (self.desk / folder).mkdir(parents=True)
        for name, main in TOOLS.items():
            shim = self.desk / "bin" / name
            shim.write_text(f'#!/bin/sh\nexec {shlex.join(lab.java())} org.apache.kafka.tools.{main} "$@"\n')
            shim.chmod(0o755)
        self.env = os.environ | {"PATH": os.pathsep.join([str(programs), str(self.desk / "bin"), os.environ["PATH"]])}

    def produce(self) -> None:
        self.rounds += 1
        for topic, partition in PARTITIONS:
            size = RECORD_BYTES if topic == "bulk" else 50
            out = self.desk / f"acks-{topic}-{partition}-{self.rounds}.jsonl"
            self.lab.produce(
                topic, f"r{self.rounds}-", ROUND, partition=partition, size=size, group=20, acks="all", out=str(out), timeoutMs=60000
            )

    def fill(self) -> None:
        settings = {"min_insync_replicas": 2, "segment_bytes": 2 << 20}
        self.lab.create("bulk", {0: [1, 2, 3], 1: [2, 3, 1]}, **settings)
        self.lab.create("orders", {0: [2, 1, 3]}, **settings)
        while self.lab.alive(FULL):
            if self.rounds * ROUND * RECORD_BYTES > 2 * DISK_BYTES:
                raise RuntimeError("the broker does not die")
            self.produce()
        for _ in range(3):  # the others go on without it
            self.produce()

    def run(self, command: str) -> str:
        """Run a printed command, with its placeholders filled in."""
        command = command.replace("OTHER_DISK", "spare").replace("HOST:9092", self.lab.bootstrap([1]))
        done = subprocess.run(["sh", "-c", command], cwd=self.desk, env=self.env, capture_output=True, text=True, check=False, timeout=120)
        print(f"$ {command}\n{done.stdout}{done.stderr}", flush=True)
        if done.returncode > (3 if command.startswith("kafsck") and "| sh" not in command else 0):
            raise AssertionError(f"exit code {done.returncode}: {command}")
        return done.stdout

    def follow(self, output: str) -> None:
        """Take the steps of one output, as a person would read them."""
        lines = output.splitlines()
        for before, line in zip(["", *lines], lines, strict=False):
            if (step := NUMBERED.match(line)) and step[1].startswith(f"Start broker {FULL}"):
                self.lab.start(FULL)
            elif (found := COMMAND.match(line)) and not before.endswith(":"):  # a colon introduces an alternative
                self.take(found[1])

    def take(self, command: str) -> None:
        if "--under-replicated-partitions" in command:
            self.lab.until("in sync", lambda: "Topic:" not in self.run(command), 120, 3)
        elif command.startswith("kafsck usage") and "| sh" not in command:
            self.follow(self.run(command))
        else:
            self.run(command)

    def check_records(self) -> int:
        """Read each partition from the broker that was full, where it is the preferred leader."""
        checked = 0
        for topic, partition in PARTITIONS:
            self.lab.wait_isr(topic, NODES, partition)
            self.lab.call("elect", check=False, topic=topic, partition=partition, type="preferred")
            self.lab.wait_leader(topic, 1 if (topic, partition) == ("bulk", 0) else FULL, partition)
            out = self.desk / "read.jsonl"
            start = self.lab.consume(topic, partition=partition, out=str(out), cut=12, timeoutMs=60000)["beginning"]
            read = {row["offset"]: row["value"] for row in map(json.loads, out.read_text().splitlines())}
            acks = [json.loads(line) for f in self.desk.glob(f"acks-{topic}-{partition}-*") for line in f.read_text().splitlines()]
            due = [a for a in acks if "offset" in a and (topic == "orders" or a["offset"] >= start)]
            if missing := [a["offset"] for a in due if not read.get(a["offset"], "").startswith(a["value"][:12])]:
                raise AssertionError(f"{topic}-{partition} lacks {len(missing)} acknowledged records, such as offset {missing[0]}")
            if topic == "bulk" and len(due) * (RECORD_BYTES + 100) < self.limit():
                raise AssertionError(f"{topic}-{partition} keeps only {len(due)} records, less than its retention")
            checked += len(due)
        return checked

    def limit(self) -> int:
        settings = self.run("kafka-topics.sh --bootstrap-server HOST:9092 --describe --topic bulk")
        found = re.search(r"retention\.bytes=(\d+)", settings)
        assert found, "no limit was set"
        return int(found[1])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path, help="a new directory")
    parser.add_argument("--libs", required=True, help="the directory with the jars of Kafka 4.4")
    parser.add_argument("--bin", type=Path, required=True, help="the directory with kafsck")
    parser.add_argument("--port", type=int, default=20000, help="the first of 6 loopback ports")
    args = parser.parse_args()
    # Retention runs at the pace of the load, which fills the disk in a minute.
    config = {"log.retention.check.interval.ms": 500, "log.segment.delete.delay.ms": 500, "broker.session.timeout.ms": 12000}
    lab = Cluster(str(args.out), args.libs, NODES, args.port, config=config, quiet=True)
    disk = lab.node_dir(FULL)
    os.mkdir(disk)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "tmpfs", disk], check=True)
    try:
        lab.up()
        drill = Drill(lab, args.bin.resolve())
        drill.fill()
        shutil.copy(lab.write_config(FULL), drill.desk / "server.properties")
        drill.follow(drill.run(shlex.join(["kafsck", disk])))
        assert lab.alive(FULL), "the steps do not start the broker"
        checked = drill.check_records()
        for _ in range(drill.rounds):  # as much again as filled the disk
            drill.produce()
        assert lab.alive(FULL), "the disk filled again"
        print(f"PASSED: {checked} acknowledged records after the start, and {drill.check_records()} after more load")
    finally:
        lab.down()
        subprocess.run(["umount", disk], check=False)
    return 0


if __name__ == "__main__":
    sys.exit(main())
