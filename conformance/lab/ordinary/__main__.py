"""Record the ordinary life of a cluster. Then replace a disk and force two elections, and judge what kafsck recover says."""

import argparse
import itertools
import signal
import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from drill.cluster import Cluster, ZooKeeperCluster
from jvm import Jvm
from production.__main__ import absolute
from production.cluster import DRAW
from production.judge import Result

from .clients import TOPICS, Clients
from .incidents import Incidents
from .quiet import ONLY_REPLICAS, Quiet
from .stages import CONFIG, live, record


def live_through_incidents(lab: Cluster, clients: Clients, kafsck: Path) -> Iterator[Result]:
    for stage in live(lab, clients):
        record(lab, clients.out / "stages" / stage)
    incidents = Incidents(lab, clients, kafsck)
    return itertools.chain(incidents.replace_disk(), incidents.elect_uncleanly("elected"), incidents.elect_uncleanly("elected-again"))


def run(lab: Cluster, clients: Clients, kafsck: Path, quiet_rounds: int) -> bool:
    lab.s["config"] |= CONFIG
    lab.prestart = kafsck
    lab.up()
    clients.create_topics()
    clients.warm_up()
    passed = True
    for result in Quiet(lab, clients, kafsck).check(quiet_rounds) if quiet_rounds else live_through_incidents(lab, clients, kafsck):
        print("ok  " if result.holds else "FAIL", result.text, flush=True)
        passed = passed and result.holds
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m ordinary", description=__doc__)
    parser.add_argument("out", type=absolute, help="a new directory for the nodes, the stages and the transcript")
    parser.add_argument("--bin", type=absolute, required=True, help="the directory with kafsck and kafsck-restore")
    parser.add_argument("--libs", type=absolute, required=True, help="the directory with the jars of Kafka 3.9 or later")
    parser.add_argument("--zookeeper", action="store_true", help="run with ZooKeeper, which needs Kafka 3.9")
    parser.add_argument("--quiet", type=int, default=0, metavar="ROUNDS", help="instead of that life, run every verb so many times under load")
    parser.add_argument("--port", type=int, default=21000, help="the first of 20 loopback ports")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    (args.out / "lab").mkdir(parents=True)
    jvm = Jvm(args.libs, args.out / "lab")
    drawn = replace(DRAW, quorum="zookeeper" if args.zookeeper else "separate", dirs=2, topics=("orders",), groups=("billing", "legacy"))
    lab = (ZooKeeperCluster if args.zookeeper else Cluster)(drawn, args.libs, jvm, args.port)
    try:
        passed = run(lab, Clients(lab, drawn, args.out, TOPICS | ONLY_REPLICAS if args.quiet else TOPICS), args.bin / "kafsck", args.quiet)
    finally:
        lab.close()
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
