#!/usr/bin/env python3
"""An unclean election under two Kafka Streams applications, on a cluster with SASL, TLS and ACLs.

The applications count clicks, one with the default guarantee and one exactly once, and keep running through the election.
The producer is paused for the restore. Odd seeds choose --spare, and the default application must then have the exact
count. Even seeds choose --duplicates allow. Every other count must be within what the dry run has stated.
--libs must include Kafka Streams: add -Pstreams to the Maven command.
"""

import argparse
import json
import os
import random
import re
import shlex
import shutil
import subprocess
import time
from collections import Counter
from pathlib import Path

from kafkalab import HERE, Cluster
from restorecases import PASSWORD, make_stores, stores

APPLICATIONS = ("alo", "eos")
PARTITIONS = 2
TOOLS = {"kafka-leader-election.sh": "LeaderElectionCommand", "kafka-transactions.sh": "TransactionsCommand", "kafka-configs.sh": "ConfigCommand"}
LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"


class SecuredCluster(Cluster):
    """Each broker has a listener with SASL and TLS for the applications and the operator. Only the lab uses the open one."""

    def secured(self, n: int) -> str:
        return f"127.0.0.1:{self.s['port'] + 10 + n}"

    def config(self, n: int) -> dict[str, object]:
        config = super().config(n)
        config |= {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS;User:admin"}
        if n in self.s["nodes"]:
            listeners = f"{config['listeners']},SASL_SSL://{self.secured(n)}"
            config |= {"listeners": listeners, "advertised.listeners": listeners, "sasl.enabled.mechanisms": "PLAIN", **stores(self.root, "p12")}
            config["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL"
            config["listener.name.sasl_ssl.plain.sasl.jaas.config"] = f'{LOGIN} user_admin="{PASSWORD}";'
        return config


class Drill:
    def __init__(self, args: argparse.Namespace, seed: int) -> None:
        self.seed = seed
        self.chance = random.Random(seed)
        self.root = Path(args.work, f"streams-{seed}").resolve()
        config: dict[str, object] = {f"{name}.replication.factor": 2 for name in ("offsets.topic", "transaction.state.log", "default")}
        config |= {"transaction.state.log.num.partitions": 1, "transaction.state.log.min.isr": 1, "group.initial.rebalance.delay.ms": 0}
        self.lab = SecuredCluster(str(self.root), args.libs, [1, 2], args.port, config=config, controller=9)
        self.servers = ",".join(self.lab.secured(n) for n in (2, 1))
        make_stores(str(self.root))
        client = {"security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", "sasl.jaas.config": f'{LOGIN} username="admin" password="{PASSWORD}";'}
        client |= {name: value for name, value in stores(str(self.root), "p12").items() if "truststore" in name}
        (self.root / "client.properties").write_text("".join(f"{name}={value}\n" for name, value in client.items()))
        (self.root / "bin").mkdir()
        for name, main in TOOLS.items():
            (self.root / "bin" / name).write_text(f'#!/bin/sh\nexec {shlex.join(self.lab.java())} org.apache.kafka.tools.{main} "$@"\n')
            (self.root / "bin" / name).chmod(0o755)
        self.env = os.environ | {"PATH": os.pathsep.join([args.bin, str(self.root / "bin"), os.environ["PATH"]])}

    def sh(self, command: str, codes: range = range(1)) -> str:
        command = command.replace("HOST:9092", self.servers)
        done = subprocess.run(command, shell=True, cwd=self.root, env=self.env, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        with open(self.root / "transcript.txt", "a") as transcript:
            transcript.write(f"\n$ {command}\n{done.stdout}[exit {done.returncode}]\n")
        assert done.returncode in codes, f"exit code {done.returncode} from {command}:\n{done.stdout[-2000:]}"
        return done.stdout

    def start(self, *names: str) -> None:
        for name in names:
            (self.root / f"run-{name}").touch()

    def stop(self, *names: str) -> None:
        for name in names:
            (self.root / f"run-{name}").unlink()
            (self.root / f"idle-{name}").unlink(missing_ok=True)
        self.lab.until("the clients to stop", lambda: all((self.root / f"idle-{name}").exists() for name in names), 120)

    def read(self, topic: str) -> list[str]:
        values = []
        for partition in range(PARTITIONS):
            self.lab.consume(topic, partition=partition, out=str(self.root / "read.jsonl"), isolation="read_committed", timeoutMs=20000)
            values += [json.loads(line)["value"] for line in (self.root / "read.jsonl").read_text().splitlines()]
        return values

    def counts(self, application: str) -> Counter[str]:
        return Counter({page: int(count) for page, count in map(str.split, self.read(application + "-out"))})

    def settle(self) -> None:
        """Waits until no count has changed for longer than two commits take."""
        before = None
        while (now := [self.counts(name) for name in APPLICATIONS]) != before:
            before = now
            time.sleep(11)

    def elect(self) -> None:
        self.lab.kill(2)
        self.lab.wait_isr("clicks", [1])
        time.sleep(self.chance.uniform(12, 18))
        self.lab.kill(1)
        self.lab.start(2)
        self.lab.until("broker 2 alone", lambda: self.lab.part("clicks")["leader"] < 0, 120)
        self.sh("kafka-leader-election.sh --bootstrap-server HOST:9092 --admin.config client.properties --election-type unclean --all-topic-partitions")
        time.sleep(self.chance.uniform(15, 20))

    def recover(self) -> str:
        """Returns what the dry run has stated."""
        self.lab.snapshot(str(self.root / "copies"))
        self.sh("kafsck --keep incident --command-config client.properties --down 1 --running 2 copies", range(4))
        self.sh("kafsck export --lost --out incident/lost.jsonl incident", range(4))
        self.lab.start(1)
        self.stop("clicks")
        self.lab.wait_isr("clicks", [1, 2], timeout=120)
        self.settle()
        restore = "kafsck-restore incident --bootstrap-server HOST:9092 --command-config client.properties --timeout 10s"
        self.sh(restore)
        self.stop(*APPLICATIONS)
        restore += " --duplicates allow" + (" --spare alo" if self.seed % 2 else "")
        self.lab.until("the end of the sessions", lambda: "is running" not in self.sh(restore, range(5)), 90, step=3)
        stated = " ".join(self.sh(restore).split())
        for _ in range(2):
            self.sh(restore + " --execute")
        for name in APPLICATIONS:
            if re.search(rf" {name} \(Kafka Streams\): [^:]*[Dd]elete its local state", stated):
                shutil.rmtree(self.root / "state" / name)
        self.start(*APPLICATIONS, "clicks")
        time.sleep(10)
        self.stop("clicks")
        self.settle()
        return stated

    def judge(self, stated: str) -> str:
        clicks = Counter(self.read("clicks"))
        assert not set((self.root / "acknowledged.txt").read_text().splitlines()) - set(clicks), "acknowledged clicks are missing"
        want = Counter(click.split()[1] for click in clicks)
        figures = f"{len(clicks)} clicks, {clicks.total() - len(clicks)} in the log twice"
        within = True
        for name in APPLICATIONS:
            got = self.counts(name)
            line = re.search(rf" {name} \(Kafka Streams\): [^:]*", stated)
            assert line, f"{name} has no line"
            twice = sum(int(n.replace(",", "")) for n in re.findall(r"up to ([\d,]+) records? twice", line[0]))
            figures += f"; {name} counted {(got - want).total()} twice ({twice} stated) and missed {(want - got).total()}"
            within = within and (got - want).total() <= twice and not want - got
        assert within, figures
        return figures

    def run(self) -> str:
        load = None
        try:
            self.lab.format()
            for n in self.lab.all_ids():
                self.lab.start(n)
            self.lab.ready(timeout=200)
            for topic in "clicks", "alo-out", "eos-out":
                self.lab.create(topic, {partition: [1, 2] for partition in range(PARTITIONS)})
            self.start("clicks", *APPLICATIONS)
            with open(self.root / "load.log", "a") as log:
                load = subprocess.Popen([*self.lab.java(), "-Xmx384m", f"{HERE}/StreamsLoad.java", self.servers, str(self.root), str(self.seed)], stdout=log, stderr=log)
            self.lab.until("the first counts", lambda: all(self.counts(name) for name in APPLICATIONS), 180, step=3)
            self.elect()
            return self.judge(self.recover())
        finally:
            if load is not None:
                load.kill()
                load.wait()
            self.lab.down()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("seeds", type=int, nargs="+")
    parser.add_argument("--work", required=True, help="the directory in which each run leaves its disks and its transcript")
    parser.add_argument("--bin", type=os.path.abspath, required=True, help="the directory with kafsck and kafsck-restore")
    parser.add_argument("--libs", required=True, help="the directory with the jars of Kafka and Kafka Streams")
    parser.add_argument("--port", type=int, default=19800)
    args = parser.parse_args()
    for seed in args.seeds:
        print(f"streams {seed}: {Drill(args, seed).run()}", flush=True)


if __name__ == "__main__":
    main()
