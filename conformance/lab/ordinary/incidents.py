"""Incidents after the ordinary life. kafsck recover must report their losses, and no others."""

import os
import shlex
import shutil
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from drill.cluster import PATIENCE, Cluster
from drill.judge import json_lines
from drill.life import Life
from production.judge import Result, none, of_type
from workload import Row, partition_of, write_rows

from .clients import TOPICS, Clients
from .stages import copy_logs, record

MAX_RUNS = 4
IN_FLIGHT = 10  # records that a killed leader can have had, and not committed


class Incidents:
    def __init__(self, lab: Cluster, clients: Clients, kafsck: Path) -> None:
        self.lab = lab
        self.clients = clients
        self.life = Life(lab, clients)
        self.kafsck = kafsck
        self.desk = clients.out / "desk"
        self.desk.mkdir()
        paths = {n: lab.log_dirs(n) + [f"{self.desk}/logs/broker-{n}/server.log"] * (n in lab.brokers) for n in lab.all_ids()}
        (self.desk / "nodes.txt").write_text("".join(f"kafka-{n} {shlex.join(paths[n])}\n" for n in paths))

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = [str(self.kafsck), *arguments]
        env = os.environ | {"PATH": f"{self.kafsck.parent}{os.pathsep}{os.environ['PATH']}"}  # for the nodes
        done = subprocess.run(command, cwd=self.desk, env=env, input="", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        if "--json" not in arguments:
            with open(self.clients.out / "transcript.txt", "a") as transcript:
                transcript.write(f"\n$ {shlex.join(command)}\n{done.stdout}[exit {done.returncode}]\n")
        return done

    def recover(self, folder: str, *flags: str) -> subprocess.CompletedProcess[str]:
        copy_logs(self.lab, self.desk)
        return self.run("recover", folder, "--nodes", "nodes.txt", "--via", "sh -c", "--bootstrap-server", self.lab.bootstrap(), "--yes", *flags)

    def close(self, folder: str) -> tuple[str, str]:
        """Return the last screen and the postmortem, each as one line."""
        for _ in range(MAX_RUNS):
            if (done := self.recover(folder)).returncode == 0:
                break
        report = self.desk / f"{folder}.md"
        self.run("report", folder, "--out", report.name)
        return " ".join(done.stdout.split()), " ".join(report.read_text().split()) if report.exists() else ""

    def replace_disk(self) -> Iterator[Result]:
        lab = self.lab
        # A leader that shuts down can drop an acks=1 record, which kafsck would then restore.
        self.clients.stop(["metrics"])
        lab.stop(2)
        self.clients.start(["metrics"])
        disk = Path(lab.log_dirs(2)[1])  # the first has the metadata
        shutil.rmtree(disk)
        disk.mkdir()
        self.recover("disk", "--new-disk", "2")
        lab.format_node(2, "--ignore-formatted")
        self.life.start_stopped()
        self.life.elect_preferred()
        record(lab, self.clients.out / "stages" / "replaced")
        screen, postmortem = self.close("disk")
        yield none("acknowledged records are missing after the new disk", self.clients.missing())
        yield Result("CLOSED" in screen and "nothing is lost" in screen.lower(), "the replaced disk closes with 'nothing is lost'")
        yield none("claims of a loss are in its postmortem", (claim for claim in ("went missing", "may have lost", "replay") if claim in postmortem))

    def leaderless(self) -> list[Row]:
        return [state for state in self.lab.states() if state["leader"] == -1]

    def force_elections(self) -> bool:
        """Report whether none was needed. An election fails as long as the new broker is fenced."""
        states = self.leaderless()
        for state in states:
            self.lab.call("elect", topic=state["topic"], partition=state["partition"], type="unclean")
        return not states

    def elect_uncleanly(self, folder: str) -> Iterator[Result]:
        """Broker 3 misses some records of clicks and takes over from broker 1, which then returns and truncates them."""
        lab = self.lab
        self.clients.start(self.clients.reads)
        self.life.elect_preferred()
        lab.stop(3)
        self.clients.wait_rounds(10)
        lab.kill(1)
        lab.start(3)
        lab.wait_noticed()
        lab.ready(timeout=PATIENCE)
        lab.until("partitions without leaders", self.leaderless, PATIENCE, 1)
        lab.until("new leaders", self.force_elections, PATIENCE, 1)
        self.clients.wait_rounds(3)
        self.life.start_stopped()
        time.sleep(3)  # for the checkpoints of the high watermarks
        stage = self.clients.out / "stages" / folder
        record(lab, stage)
        missing = self.clients.missing()
        write_rows(stage / "missing.jsonl", missing)
        self.clients.stop_groups()
        screen, postmortem = self.close(folder)
        true = set(map(partition_of, missing))
        lines = json_lines(self.run("loss", "--json", str(stage / "nodes"), "--server-log", str(stage / "logs")).stdout)
        named = {loss["partition"] for loss in of_type(lines, "loss") if loss["committed"] != "no"}
        yield Result(bool(true) and named == true, f"loss names {sorted(named)}, and {sorted(true)} lost records")
        yield Result("CLOSED" in screen and "NOT CLOSED" not in screen, "the election closes")
        restored = sum(line["restored"] for line in of_type(json_lines(self.run("--json", folder).stdout), "closing"))
        yield Result(len(missing) <= restored <= len(missing) + IN_FLIGHT, f"it counts {restored} restored records, and lost {len(missing)}")
        partitions = {f"{name}-{p}" for name, topic in TOPICS.items() for p in range(topic.partitions)}
        yield none("other partitions are in its postmortem", (name for name in partitions - true if name in postmortem))
        yield none("acknowledged records are missing after the restore", self.clients.missing())
