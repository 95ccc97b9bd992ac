#!/usr/bin/env python3
"""Record the stages of mistakes.py as test data, each with acks.jsonl and with disks.jsonl from before the mistake.

  deleted    deleted: running, within the delay; recreated: stopped, after orders was created again with other leaders
  stray      stray: running on new metadata; recreated: as above
  retention  deleted: running, after retention renamed every segment of orders
  separate   stopped: three brokers and one controller, with intact metadata
  combined   stopped: three combined nodes with two log directories each, with intact metadata
  healthy    stopped: like separate, but with unlimited retention, so that the demo's example does not expire
"""

import argparse
import tempfile
from pathlib import Path

import mistakes
from jvm import Jvm
from loadlab import LoadCluster, Shape, prepared
from workload import write_rows

NAMES = ("deleted", "stray", "retention", "separate", "combined", "healthy")


def record(lab: LoadCluster, name: str, out: Path) -> None:
    clients = mistakes.Clients(lab, out)
    mistakes.write_history(lab, clients)
    write_rows(out / "acks.jsonl", clients.acks)
    write_rows(out / "disks.jsonl", lab.list_disks(lab.brokers, contents=True))
    if name == "retention":
        mistakes.lower_retention(lab, out / "deleted")
        return
    if name == "deleted":
        mistakes.delete_topic(lab, out / "deleted")
    if name == "healthy":
        lab.retry("alterTopic", topic="orders", configs={"retention.ms": "-1"})
    if name == "stray":
        mistakes.format_anew(lab)
        lab.snapshot(str(out / "stray"))
    recreated = name in ("deleted", "stray")
    if recreated:
        clients.create("orders", mistakes.TOPICS["orders"][0], {"retention.ms": "-1"}, shift=1)
    mistakes.stop_all(lab)
    lab.snapshot(str(out / ("recreated" if recreated else "stopped")))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=Path, help="each recording gets a new directory in it")
    parser.add_argument("names", nargs="+", choices=NAMES)
    parser.add_argument("--libs", type=Path, required=True, help="the directory with Kafka's jars")
    parser.add_argument("--port", type=int, default=20000, help="the first of 20 loopback ports")
    args = parser.parse_args()
    for name in args.names:
        out = args.out.resolve() / name
        out.mkdir(parents=True)
        shape = Shape(0, combined=name == "combined", dirs=2 if name == "combined" else 1, brokers=(1, 2, 3))
        with tempfile.TemporaryDirectory() as work, prepared(out, args.libs, Jvm(args.libs, Path(work)), shape, args.port, False) as lab:
            record(lab, name, out)


if __name__ == "__main__":
    main()
