#!/usr/bin/env python3
"""nodes.py LIBS WORK OUT PORT SHAPE...

Records the small KRaft clusters of testdata/fixtures/kraft-nodes.tar.zst. Each is restarted once and
gets topics before and after its metadata snapshots. The shapes:

  plain    one combined node without snapshots, stopped cleanly
  trimmed  one combined node with two disks, whose metadata log no longer begins at 0, killed
  dynamic  one combined node as a dynamic quorum, stopped cleanly
  pair     broker 1 and the dedicated controller 9, stopped cleanly"""

import sys
from pathlib import Path

from kafkalab import Cluster


def add_topic(lab: Cluster, name: str) -> None:
    lab.create(name, {0: [1]}, retention_ms=-1)
    lab.produce(name, name + "-", 20, group=5)


def record(libs: str, work: str, out: str, port: int, shape: str) -> None:
    config: dict[str, object] = {"initial.broker.registration.timeout.ms": 300000}
    if shape != "plain":
        config |= {"metadata.log.segment.ms": 10000, "metadata.log.max.record.bytes.between.snapshots": 2800}
    if shape == "trimmed":
        config |= {"metadata.max.retention.bytes": 16000, "internal.metadata.delete.delay.millis": 100}
    lab = Cluster(f"{work}/{shape}", libs, [1], port, dirs=2 if shape == "trimmed" else 1, config=config,
                  controller=9 if shape == "pair" else None, dynamic=shape == "dynamic")
    try:
        lab.up()
        add_topic(lab, "first")
        for node in lab.all_ids():
            lab.stop(node)
        for node in lab.all_ids():
            lab.start(node)
        lab.ready(timeout=300)
        add_topic(lab, "second")
        lab.produce("first", "again-", 20, group=5)
        metadata = Path(lab.log_dirs(1)[0], "__cluster_metadata-0")
        if shape == "trimmed":
            lab.until("retention of metadata", lambda: not (metadata / f"{0:020}.log").exists(), 300)
        if shape != "plain":
            before = set(metadata.glob("*.checkpoint"))
            lab.until("a snapshot", lambda: set(metadata.glob("*.checkpoint")) - before, 120)
        add_topic(lab, "third")
        for node in lab.all_ids():
            (lab.kill if shape == "trimmed" else lab.stop)(node)
        lab.snapshot(f"{out}/{shape}")
    finally:
        lab.down()


if __name__ == "__main__":
    if len(sys.argv) < 6:
        sys.exit(__doc__)
    for name in sys.argv[5:]:
        record(sys.argv[1], sys.argv[2], sys.argv[3], int(sys.argv[4]), name)
