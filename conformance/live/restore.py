#!/usr/bin/env python3
"""restore.py KAFSCK LIBS WORK PORT only-voter|dynamic|two-of-three|dynamic-two-of-three|snapshot

Wipes the metadata of a real quorum or damages its snapshots, restores them with kafsck, and checks that
all topics, their configurations, a broker setting, a group's offset and all records are back and that
producing works."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "lab"))
from kafkalab import Cluster


def start_all(lab: Cluster) -> None:
    for node in reversed(lab.all_ids()):
        lab.start(node)
    lab.ready(timeout=300)


def run_tool(lab: Cluster, main_class: str, *args: str) -> str:
    command = [*lab.java(), main_class, "--bootstrap-server", lab.bootstrap()]
    return subprocess.run([*command, *args], capture_output=True, text=True, check=True).stdout


def main(kafsck: str, libs: str, work: str, port: str, kind: str) -> None:
    dynamic, combined = kind.startswith("dynamic"), kind.endswith("two-of-three")
    nodes, wiped = ([1, 2, 3], [1, 2]) if combined else ([1], [9])
    config = {"initial.broker.registration.timeout.ms": 300000}
    if kind == "snapshot":
        config["metadata.log.max.record.bytes.between.snapshots"] = 1024
    lab = Cluster(work, libs, nodes, int(port), config=config, controller=None if combined else 9, dynamic=dynamic)
    try:
        lab.format()
        start_all(lab)
        lab.create("t", {0: nodes}, retention_ms=987654321)
        lab.produce("t", "before-", 123, acks="all")
        lab.call("alterBroker", configs={"message.max.bytes": "765432"})
        other_id = lab.create("other", {0: nodes, 1: nodes}, segment_ms=123456789)
        lab.produce("other", "other-", 45, partition=1, acks="all")
        lab.consume("t", group="g")
        for node in lab.all_ids():
            lab.kill(node)

        if combined:  # the hard case: the survivor still takes a wiped node for the leader
            leader = json.loads(Path(lab.node_dir(1), "__cluster_metadata-0", "quorum-state").read_text())["leaderId"]
            wiped = [leader, leader % 3 + 1]
        for node in wiped:
            if kind == "snapshot":
                os.truncate(max(Path(lab.node_dir(node), "__cluster_metadata-0").glob("*.checkpoint")), 200)
            elif combined:
                shutil.rmtree(Path(lab.node_dir(node), "__cluster_metadata-0"))
            else:  # a new volume, which gets a new directory.id
                shutil.rmtree(lab.node_dir(node))
                lab.format_node(node, *(["--no-initial-controllers"] if dynamic else []))
        plan = f"{work}/plan.json"
        subprocess.run([kafsck, "repair", "plan", "--out", plan, *map(lab.node_dir, lab.all_ids())], check=False)
        applied = subprocess.run([kafsck, "repair", "apply", plan, "--in-place", "--confirm", "restore-metadata"], check=False)
        assert applied.returncode in (0, 1), applied

        start_all(lab)
        lab.wait_isr("t", nodes, timeout=180)
        lab.produce("t", "after-", 10, acks="all")
        lab.consume("t", out=f"{work}/read.jsonl")
        read = Path(work, "read.jsonl").read_text()
        assert (read.count("before-"), read.count("after-")) == (123, 10), read
        lab.wait_isr("other", nodes, 1, timeout=180)
        assert lab.consume("other", partition=1)["records"] == 45
        topics = run_tool(lab, "org.apache.kafka.tools.TopicCommand", "--describe")
        for expected in "retention.ms=987654321", "segment.ms=123456789", "max.message.bytes=765432", other_id:
            assert expected in topics, topics
        group = run_tool(lab, "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", "--describe", "--group", "g", "--timeout", "60000")
        assert "g t 0 123 133" in " ".join(group.split()), group
        print("restored:", kind)
    finally:
        lab.down()


if __name__ == "__main__":
    if len(sys.argv) != 6:
        sys.exit(__doc__)
    main(*sys.argv[1:])
