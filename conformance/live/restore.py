#!/usr/bin/env python3
"""restore.py KAFSCK LIBS WORK PORT only-voter|dynamic|two-of-three

Wipes the metadata of a real quorum, restores them with kafsck, and checks that the topic, its
configuration, a group's offset and all records are back and that producing works."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "lab"))
from kafkalab import Cluster, java_bin


class DynamicCluster(Cluster):
    """Its only controller is the voter of a dynamic quorum (KIP-853)."""

    def write_config(self, n: int) -> str:
        path = Path(super().write_config(n))
        path.write_text(path.read_text().replace("controller.quorum.voters=9@", "controller.quorum.bootstrap.servers="))
        return str(path)


def format_node(lab: Cluster, node: int, *args: str) -> None:
    lab.client()("format", cluster=lab.s["cluster"], configs=[lab.write_config(node)], args=list(args))


def start_all(lab: Cluster) -> None:
    for node in reversed(lab.all_ids()):
        lab.start(node)
    lab.ready(timeout=300)


def run_tool(lab: Cluster, main_class: str, *args: str) -> str:
    command = [java_bin(), "-XX:TieredStopAtLevel=1", "-cp", lab.s["libs"] + "/*", main_class, "--bootstrap-server", lab.bootstrap()]
    return subprocess.run([*command, *args], capture_output=True, text=True, check=True).stdout


def main(kafsck: str, libs: str, work: str, port: str, kind: str) -> None:
    dynamic, combined = kind == "dynamic", kind == "two-of-three"
    nodes, wiped = ([1, 2, 3], [1, 2]) if combined else ([1], [9])
    config = {"initial.broker.registration.timeout.ms": 300000}
    lab = (DynamicCluster if dynamic else Cluster)(work, libs, nodes, int(port), config=config, controller=None if combined else 9)
    try:
        for node in lab.all_ids():
            format_node(lab, node, *(["--standalone"] if dynamic and node == 9 else []))
        start_all(lab)
        lab.create("t", {0: nodes}, retention_ms=987654321)
        lab.produce("t", "before-", 123, acks="all")
        lab.consume("t", group="g")
        for node in lab.all_ids():
            lab.kill(node)

        if combined:  # the hard case: the survivor still takes a wiped node for the leader
            leader = json.loads(Path(lab.node_dir(1), "__cluster_metadata-0", "quorum-state").read_text())["leaderId"]
            wiped = [leader, leader % 3 + 1]
        for node in wiped:
            if combined:
                shutil.rmtree(Path(lab.node_dir(node), "__cluster_metadata-0"))
            else:  # a new volume, which gets a new directory.id
                shutil.rmtree(lab.node_dir(node))
                format_node(lab, node, *(["--no-initial-controllers"] if dynamic else []))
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
        assert "retention.ms=987654321" in run_tool(lab, "org.apache.kafka.tools.TopicCommand", "--describe", "--topic", "t")
        group = run_tool(lab, "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", "--describe", "--group", "g", "--timeout", "60000")
        assert "g t 0 123 133" in " ".join(group.split()), group
        print("restored:", kind)
    finally:
        lab.down()


if __name__ == "__main__":
    if len(sys.argv) != 6:
        sys.exit(__doc__)
    main(*sys.argv[1:])
