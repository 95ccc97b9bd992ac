"""Record the ordinary life of a cluster. Then replace a disk and force two elections, and judge what kafsck recover says."""

import argparse
import itertools
import signal
import sys
from dataclasses import replace
from pathlib import Path

from drill.cluster import Cluster, ZooKeeperCluster
from jvm import Jvm
from production.__main__ import absolute
from production.cluster import DRAW

from .clients import Clients
from .incidents import Incidents
from .stages import CONFIG, live, record


def run(lab: Cluster, clients: Clients, kafsck: Path) -> bool:
    lab.s["config"] |= CONFIG
    lab.up()
    lab.prestart = kafsck
    clients.create_topics()
    clients.warm_up()
    for stage in live(lab, clients):
        record(lab, clients.out / "stages" / stage)
    incidents = Incidents(lab, clients, kafsck)
    passed = True
    for result in itertools.chain(incidents.replace_disk(), incidents.elect_uncleanly("elected"), incidents.elect_uncleanly("elected-again")):
        print("ok  " if result.holds else "FAIL", result.text, flush=True)
        passed = passed and result.holds
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m ordinary", description=__doc__)
    parser.add_argument("out", type=absolute, help="a new directory for the nodes, the stages and the transcript")
    parser.add_argument("--bin", type=absolute, required=True, help="the directory with kafsck and kafsck-restore")
    parser.add_argument("--libs", type=absolute, required=True, help="the directory with the jars of Kafka 3.9 or later")
    parser.add_argument("--zookeeper", action="store_true", help="run with ZooKeeper, which needs Kafka 3.9")
    parser.add_argument("--port", type=int, default=21000, help="the first of 20 loopback ports")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    (args.out / "lab").mkdir(parents=True)
    jvm = Jvm(args.libs, args.out / "lab")
    drawn = replace(DRAW, quorum="zookeeper" if args.zookeeper else "separate", dirs=2, topics=("orders",), groups=("billing", "legacy"))
    lab = (ZooKeeperCluster if args.zookeeper else Cluster)(drawn, args.libs, jvm, args.port)
    try:
        passed = run(lab, Clients(lab, drawn, args.out), args.bin / "kafsck")
    finally:
        lab.close()
    jvm.save_archive()
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
