"""Cause an unclean election and then a power cut, recover from each with kafsck recover over ssh, and judge what kafsck said."""

import argparse
import itertools
import json
import random
import signal
import sys
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path

from jvm import Jvm

from .cluster import Clients, DefaultCluster
from .faults import Truth, cut_power, elect_uncleanly
from .hosts import Hosts
from .judge import Judge, Result
from .recovery import Person, recover


def recover_and_judge(lab: DefaultCluster, clients: Clients, hosts: Hosts, truth: Truth, args: argparse.Namespace) -> Iterator[Result]:
    out = clients.out
    (out / f"{truth.name}.truth.json").write_text(json.dumps(vars(truth)))
    lab.stop_correcting_owners()
    answers = recover(Person(lab, clients, hosts, args.interrupt), out / "desk", args.bin / "kafsck")
    (out / f"{truth.name}.answers.json").write_text(json.dumps(asdict(answers)))
    judge = Judge(truth, clients.transactions.rows())
    results = itertools.chain(judge.first_verdict(answers.first, answers.verdict), judge.recovery(answers, clients.read()))
    return (Result(holds, f"{truth.name}: {text}") for holds, text in results)


def run(lab: DefaultCluster, hosts: Hosts, args: argparse.Namespace) -> bool:
    hosts.start(args.bin / "kafsck", args.port + 20)
    lab.up()
    clients = Clients(lab, args.out)
    clients.create_topics()
    clients.start_all()
    clients.write(args.megabytes, 30)
    lab.wait_in_sync()
    lab.say("MB on the brokers:", *(round(lab.megabytes(n)) for n in lab.brokers))
    first = recover_and_judge(lab, clients, hosts, elect_uncleanly(lab, clients, args.megabytes * 0.15), args)
    clients.start_all()
    second = recover_and_judge(lab, clients, hosts, cut_power(lab, clients, random.Random(args.seed)), args)
    results = [*first, *second]
    for result in results:
        print("ok  " if result.holds else "FAIL", result.text)
    return all(result.holds for result in results)


def absolute(path: str) -> Path:
    return Path(path).resolve()


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m production", description=__doc__)
    parser.add_argument("out", type=absolute, help="a new directory for the nodes, the operator's files and the transcript")
    parser.add_argument("--bin", type=absolute, required=True, help="the directory with kafsck and kafsck-restore")
    parser.add_argument("--libs", type=absolute, required=True, help="the directory with the jars of Kafka 4.4")
    parser.add_argument("--megabytes", type=int, default=310, help="on each broker before the first incident (default: 310)")
    parser.add_argument("--seed", type=int, default=1, help="of the pages that the power cut loses")
    parser.add_argument("--port", type=int, default=21000, help="the first of 24 loopback ports")
    parser.add_argument("--interrupt", action="store_true", help="cut the connections or kill the command at each step, and run it again")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    for name in "lab", "desk":
        (args.out / name).mkdir(parents=True)
    jvm = Jvm(args.libs, args.out / "lab")
    lab = DefaultCluster(args.libs, jvm, args.port)
    hosts = Hosts(lab, args.out / "hosts")
    try:
        passed = run(lab, hosts, args)
    finally:
        hosts.close()
        lab.close()
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
