#!/usr/bin/env python3
"""onebroker.py KAFSCK LIBS WORK PORT [--zookeeper]

Damages a checkpoint on one of three live brokers, and takes the printed steps on that broker alone. Each kind of
checkpoint must take at most three kafsck commands, after which the broker is back in sync."""

import json
import shlex
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from kafkalab import Cluster
from zookeeper import ZooKeeperCluster

MAX_COMMANDS = 3
CHECKPOINTS = ("replication-offset-checkpoint", "t-0/leader-epoch-checkpoint")


def steps_of(kafsck: str, words: list[str], desk: Path) -> list[dict[str, Any]]:
    print("$ kafsck", *words, flush=True)
    done = subprocess.run([kafsck, *words, "--json"], cwd=desk, capture_output=True, text=True, check=False)
    return [line for line in map(json.loads, done.stdout.splitlines()) if line["type"] == "step"]


def recover(kafsck: str, lab: Cluster, desk: Path) -> None:
    steps = steps_of(kafsck, [lab.node_dir(3), lab.log_file(3)], desk)
    commands = 1
    while steps:
        step = steps.pop(0)
        words = shlex.split(step["command"] or "")
        if words[:1] == ["kafsck"]:
            steps = steps_of(kafsck, words[1:], desk)
            commands += 1
            assert commands <= MAX_COMMANDS, "too many commands"
        elif words[:1] == ["kafka-topics.sh"]:
            arguments = [word.replace("HOST:9092", lab.bootstrap()) for word in words[1:]]
            listed = subprocess.run([*lab.java(), "org.apache.kafka.tools.TopicCommand", *arguments], capture_output=True, text=True, check=True)
            assert "Partition:" not in listed.stdout, listed.stdout
        elif step["kind"] == "start":
            lab.start(3)
        else:
            assert step["kind"] == "keep-stopped", step
    assert lab.alive(3), "no step starts the broker"


def main(kafsck: str, libs: str, work: str, port: int, zookeeper: bool) -> None:
    lab = ZooKeeperCluster(work, libs, port=port, controller=9) if zookeeper else Cluster(work, libs, port=port)
    try:
        lab.up()
        lab.create("t", {0: [3, 1, 2], 1: [1, 2, 3]})
        for number, name in enumerate(CHECKPOINTS):
            lab.produce("t", f"before-{number}-", 50, group=5)
            lab.stop(3)
            Path(lab.node_dir(3), name).write_text("junk")
            lab.start(3)
            lab.until("the failure of the start", lambda: not lab.alive(3))
            if zookeeper:  # the broker halts without closing its session, and a start fails until that has expired
                time.sleep(ZooKeeperCluster.session_ms / 1000 + 2)
            lab.produce("t", f"meanwhile-{number}-", 50, group=5)
            desk = Path(work, f"desk-{number}")
            desk.mkdir()
            recover(kafsck, lab, desk)
            for partition in (0, 1):
                lab.wait_isr("t", [1, 2, 3], partition)
        print("PASSED")
    finally:
        lab.down()


if __name__ == "__main__":
    if len(sys.argv) < 5:
        sys.exit(__doc__)
    main(str(Path(sys.argv[1]).resolve()), sys.argv[2], sys.argv[3], int(sys.argv[4]), "--zookeeper" in sys.argv)
