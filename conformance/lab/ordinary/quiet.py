"""Runs every verb that judges on a healthy cluster under load. None may raise an alarm, or print a command that changes something."""

import re
import shutil
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from drill.cluster import Cluster
from drill.life import Life
from production.judge import Result, none

from .clients import TOPICS, Clients, Topic

ONLY_REPLICAS = {
    "single": Topic(3, 3, replicas=1, configs={"min.insync.replicas": "1"}),
    "singlestate": Topic(1, 3, replicas=1, configs=TOPICS["state"].configs | {"min.insync.replicas": "1"}),
}
VERBS = ("verdict", "check", "diff", "loss", "groups", "txns", "epochs", "history")
CHANGES_SOMETHING = re.compile(r"--execute|--yes|--alter|--in-place|repair apply|--keep |kafka-transactions\S* .*abort|kafka-leader-election")
UNDETERMINED = 2


class Quiet:
    def __init__(self, lab: Cluster, clients: Clients, kafsck: Path) -> None:
        self.lab = lab
        self.clients = clients
        self.kafsck = kafsck
        self.live = [lab.node_dir(n) for n in lab.all_ids()]
        self.alarms: list[str] = []
        self.runs = 0

    def expect_quiet(self, *arguments: str, allowed: tuple[int, ...] = (0,)) -> str:
        done = subprocess.run([self.kafsck, *arguments], cwd=self.clients.out, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.runs += 1
        if done.returncode not in allowed or CHANGES_SOMETHING.search(done.stdout):
            self.alarms.append(" ".join(arguments))
            print(f"$ kafsck {self.alarms[-1]}\n{done.stdout}[exit {done.returncode}]", flush=True)
        return done.stdout

    def result(self, what: str) -> Result:
        result = none(f"of {self.runs} runs raise an alarm {what}", self.alarms)
        self.alarms = []
        self.runs = 0
        return result

    def one_round(self, number: int) -> None:
        """Keep the files of a round only if it has raised an alarm."""
        lab = self.lab
        folder = self.clients.out / f"round-{number}"
        (folder / "bundles").mkdir(parents=True)
        (folder / "copies").mkdir()
        for n in lab.all_ids():  # cp complains of the files that Kafka deletes meanwhile
            subprocess.run(["cp", "-a", "--sparse=always", lab.node_dir(n), folder / "copies"], capture_output=True, check=False)
        for n in lab.all_ids():
            self.expect_quiet("collect", *lab.log_dirs(n), "--out", str(folder / f"bundles/node-{n}.kafsck"))
        before = len(self.alarms)
        running = ",".join(map(str, lab.brokers))
        own = lab.log_dirs(lab.brokers[number % len(lab.brokers)])
        for verb in VERBS:
            self.expect_quiet(verb, *self.live)
            if verb != "txns":  # it needs the records
                self.expect_quiet(verb, str(folder / "bundles"))
            self.expect_quiet(verb, "--running", running, str(folder / "copies"))
            self.expect_quiet(verb, str(folder / "copies"), allowed=(0, UNDETERMINED))
        self.expect_quiet("verdict", "--quick", *own)
        self.expect_quiet("predict", "start", *own)
        self.expect_quiet("repair", "--dry-run", *own)
        for command in ("verdict",), ("repair", "--dry-run"):
            self.expect_quiet(*command, "--bootstrap-server", lab.bootstrap(), *own)
        if len(self.alarms) == before:
            shutil.rmtree(folder)

    def check(self, rounds: int) -> Iterator[Result]:
        lab = self.lab
        for number in range(rounds):
            self.one_round(number)
            time.sleep(1)
        yield self.result(f"in {rounds} rounds under load")

        life = Life(lab, self.clients)
        lab.kill(1)
        lab.wait_fenced(1)
        life.start_stopped()
        life.elect_preferred()
        for n in lab.all_ids():
            self.expect_quiet("collect", *lab.log_dirs(n), "--out", f"killed-{n}.kafsck")
        self.expect_quiet("verdict", *self.live)
        self.expect_quiet("verdict", *(f"killed-{n}.kafsck" for n in lab.all_ids()))
        self.expect_quiet("verdict", "--quick", *lab.log_dirs(1))
        yield self.result("after kill -9 of a broker with only replicas")

        lab.retry("alterTopic", topic="brief", configs={"retention.ms": "3600000"})  # a stop may take longer than its retention
        for n in lab.brokers:
            lab.stop(n)
        self.expect_quiet("verdict", *self.live)
        yield self.result("after an orderly stop under load")
