#!/usr/bin/env python3
"""failedstarts.py LIBS WORK OUT PORT [FAILURE...]

Records the server logs of testdata/fixtures/failed-starts.tar.zst. One combined node starts and stops cleanly. Each
failure then gets a fresh copy of its directory, and OUT/FAILURE.log is the log of the start on that copy.
OUT/healthy.log is the log of the first run."""

import fcntl
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

import account
from kafkalab import Cluster, random_id
from launcher import HERE

METADATA = "__cluster_metadata-0"


class Node(Cluster):
    def program(self, n: int) -> list[str]:
        return [f"-Dlog4j.configuration=file:{HERE}/../live/log4j.properties", *super().program(n)]  # for Log4j 1, before Kafka 4


class Start:
    """One start of the node, which a failure prepares."""

    def __init__(self, lab: Cluster, held: ExitStack) -> None:
        self.lab = lab
        self.held = held
        self.dir = Path(lab.node_dir(1))
        self.config = lab.config(1)
        self.open_files = 4096

    def write(self, name: str, text: str) -> None:
        (self.dir / name).write_text(text)

    def second_disk(self, cluster: str, directory: str) -> Path:
        disk = self.dir.with_name("second")
        disk.mkdir()
        (disk / "meta.properties").write_text(f"version=1\nnode.id=1\ncluster.id={cluster}\ndirectory.id={directory}\n")
        self.config["log.dirs"] = f"{self.dir},{disk}"
        return disk

    def run(self, log: Path) -> str:
        properties = self.dir.with_name("failing.properties")
        properties.write_text("".join(f"{key}={value}\n" for key, value in self.config.items()))
        for log_dir in str(self.config["log.dirs"]).split(","):
            account.hand_over(Path(log_dir))
        with log.open("w") as out:
            command = ["prlimit", f"--nofile={self.open_files}", *self.lab.java(), "-Xmx256m", *self.lab.program(1), str(properties)]
            process = subprocess.Popen([*account.command_prefix(), *command], stdout=out, stderr=out)
        end = time.time() + 60
        while process.poll() is None and time.time() < end:
            if "Kafka Server started" in log.read_text(errors="replace"):
                end = min(end, time.time() + 8)  # some files are first read shortly after the start
            time.sleep(0.2)
        outcome = "still runs" if process.poll() is None else f"exit {process.returncode}"
        process.kill()
        process.wait()
        return outcome


def locked(s: Start) -> None:
    fcntl.lockf(s.held.enter_context((s.dir / ".lock").open("w")), fcntl.LOCK_EX)


def port_taken(s: Start) -> None:
    s.held.enter_context(socket.create_server(("127.0.0.1", s.lab.ports(1)[0])))


def denied(s: Start) -> None:
    for path in (s.dir / "t-0").iterdir():
        path.chmod(0o444)


def metadata_begins_late(s: Start) -> None:
    for path in (s.dir / METADATA).glob("0*"):
        path.unlink()
    s.write(f"{METADATA}/{500:020}.log", "")


def not_a_directory(s: Start) -> None:
    shutil.rmtree(s.dir)
    s.dir.write_text("")


def few_files(s: Start) -> None:
    for offset in range(100, 500):
        s.write(f"t-0/{offset:020}.log", "")
    s.open_files = 400


def no_controller(s: Start) -> None:
    shutil.rmtree(s.dir / METADATA)
    s.config |= {"process.roles": "broker", "listeners": s.config["advertised.listeners"], "initial.broker.registration.timeout.ms": 4000,
                 "controller.quorum.voters": f"9@127.0.0.1:{s.lab.ports(1)[1]}"}


def own_directory_id(s: Start) -> str:
    return (s.dir / "meta.properties").read_text().split("directory.id=")[1].split()[0]


FAILURES: dict[str, Callable[[Start], object]] = {
    "watermarks": lambda s: s.write("replication-offset-checkpoint", "junk"),
    "recovery-points": lambda s: s.write("recovery-point-offset-checkpoint", "0\n1\nt 0\n"),
    "cleaner-offsets": lambda s: s.write("cleaner-offset-checkpoint", "0\n2\nt 0 0\n"),
    "epochs": lambda s: s.write("t-0/leader-epoch-checkpoint", "\0" * 12),
    "partition-metadata": lambda s: s.write("t-0/partition.metadata", "junk"),
    "lost-and-found": lambda s: (s.dir / "lost+found").mkdir(),
    "segment-name": lambda s: s.write("t-0/backup.log", ""),
    "no-identity": lambda s: (s.dir / "meta.properties").unlink(),
    "other-node": lambda s: s.write("meta.properties", (s.dir / "meta.properties").read_text().replace("node.id=1", "node.id=2")),
    "other-cluster": lambda s: s.second_disk(random_id(), random_id()),
    "same-directory-id": lambda s: s.second_disk(s.lab.s["cluster"], own_directory_id(s)),
    "partition-twice": lambda s: shutil.copytree(s.dir / "t-0", s.second_disk(s.lab.s["cluster"], random_id()) / "t-0"),
    "quorum-state": lambda s: s.write(f"{METADATA}/quorum-state", ""),
    "metadata-begins-late": metadata_begins_late,
    "locked": locked,
    "port-taken": port_taken,
    "denied": denied,
    "not-a-directory": not_a_directory,
    "few-files": few_files,
    "small-heap": lambda s: s.config.update({"log.cleaner.dedupe.buffer.size": 1 << 30}),
    "bad-setting": lambda s: s.config.update({"log.retention.hours": "7d"}),
    "no-controller": no_controller,
}


def record(libs: str, work: str, out: Path, port: int, names: list[str]) -> None:
    lab = Node(work, libs, [1], port, config={"log.cleaner.backoff.ms": 500}, quiet=True)
    clean = Path(work, "clean")
    out.mkdir(parents=True, exist_ok=True)
    if not clean.exists():
        try:
            lab.up()
            lab.create("t", {0: [1]}, cleanup_policy="compact")
            lab.produce("t", "t-", 20, group=5, keys=3)
            lab.stop(1)
        finally:
            lab.down()
        shutil.copy(lab.log_file(1), out / "healthy.log")
        shutil.copytree(lab.node_dir(1), clean)
    for name in names or FAILURES:
        subprocess.run(["rm", "-rf", lab.node_dir(1), f"{work}/second"], check=True)
        shutil.copytree(clean, lab.node_dir(1))
        with ExitStack() as held:
            start = Start(lab, held)
            FAILURES[name](start)
            print(name, start.run(out / f"{name}.log"), flush=True)


if __name__ == "__main__":
    if len(sys.argv) < 5:
        sys.exit(__doc__)
    record(sys.argv[1], sys.argv[2], Path(sys.argv[3]), int(sys.argv[4]), sys.argv[5:])
