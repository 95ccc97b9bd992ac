#!/usr/bin/env python3
"""Collect bundles from a healthy cluster under load, ten times, and require a clean verdict on each set.

The rounds differ in whether the nodes are collected together or one by one, and in collect's options.
"""

import argparse
import json
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from busy import Recording
from jvm import Jvm
from loadlab import CONTROLLER, Shape, running

OPTIONS: list[list[str]] = [[], [], ["--rate", "8MiB"], ["--with-records"], ["--since", "10s"]]


def objections(kafsck: str, path: Path, may_lack_detail: bool) -> list[str]:
    """Return what the verdict holds against a healthy cluster."""
    run = subprocess.run([kafsck, "--json", str(path)], capture_output=True, text=True, check=False)
    found = [] if run.returncode in (0, 2 * may_lack_detail) else [f"exit code {run.returncode}"]
    for text in run.stdout.splitlines():
        line = json.loads(text)
        if line["type"] in ("loss", "error") or (line["type"] == "undetermined" and "collect" not in line):
            found.append(text)
    return [f"{path}: {text}" for text in found]


def collect_round(cluster: Recording, kafsck: str, number: int) -> list[str]:
    folder = cluster.out / f"round-{number}"
    folder.mkdir()
    options = OPTIONS[number % len(OPTIONS)]
    nodes = cluster.lab.brokers + [CONTROLLER] * cluster.rng.randrange(2)
    cluster.rng.shuffle(nodes)

    def collect(node: int) -> None:
        out = folder / f"broker-{node}.kafsck"
        subprocess.run([kafsck, "-q", "collect", cluster.lab.node_dir(node), "--out", str(out), *options], check=True)
        time.sleep(1)

    with ThreadPoolExecutor(1 if number % 2 else len(nodes)) as pool:
        list(pool.map(collect, nodes))
    alone = folder / f"broker-{cluster.lab.brokers[0]}.kafsck"
    found = [text for path in (folder, alone) for text in objections(kafsck, path, "--since" in options)]
    cluster.lab.say(folder.name, nodes, options, f"{len(found)} objections")
    return found


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path, help="a new directory for the bundles")
    parser.add_argument("kafsck", help="the binary to test")
    parser.add_argument("--libs", type=Path, required=True, help="the directory with Kafka's jars")
    parser.add_argument("--port", type=int, default=20000, help="the first of 20 loopback ports")
    args = parser.parse_args()
    args.out.mkdir(parents=True)
    out = args.out.resolve()
    with tempfile.TemporaryDirectory() as work:
        jvm = Jvm(args.libs, Path(work))
        with running(out, args.libs, jvm, Shape(1, share=not jvm.before_4), args.port, unclean=True) as lab:
            cluster = Recording(lab, out)
            cluster.load.create_topics()
            cluster.load.start()
            cluster.load.wait_acks(cluster.load.topics, 40)
            found = [text for number in range(10) for text in collect_round(cluster, args.kafsck, number)]
            cluster.load.wait_acks(cluster.load.topics, 1)  # the load still runs
    sys.exit("\n".join(found) or 0)


if __name__ == "__main__":
    main()
