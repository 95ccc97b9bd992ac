"""What the deployment tests share: a scratch directory, recordings, and servers on loopback."""

import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

DEPLOY = Path(__file__).resolve().parent.parent
LOOPBACK = "127.0.0.1"
TIMEOUT = 600


def program(name: str) -> str:
    path = shutil.which(name)
    assert path, f"{name} is missing; deploy/tests/run.sh installs it"
    return path


def free_port() -> int:
    with socket.socket() as s:
        s.bind((LOOPBACK, 0))
        return int(s.getsockname()[1])


def kill(process: subprocess.Popen[bytes]) -> None:
    """Kills a process that Case.start began, with its children."""
    if process.returncode is None:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.dir = Path(tempfile.mkdtemp(prefix="deploy-"))
        self.addCleanup(shutil.rmtree, self.dir, ignore_errors=True)
        self.env = {"PATH": os.environ["PATH"], "HOME": str(self.dir), "PWD": str(self.dir), "LC_ALL": "C.UTF-8"}
        self.started: dict[str, subprocess.Popen[bytes]] = {}

    def write(self, name: str, text: str) -> Path:
        (self.dir / name).write_text(text)
        return self.dir / name

    def call(self, *command: str | Path, code: int = 0, stdin: str = "") -> str:
        """Runs a command, checks its exit code and returns its standard output."""
        done = subprocess.run(command, cwd=self.dir, env=self.env, input=stdin, text=True, capture_output=True, timeout=TIMEOUT,
                              check=False)
        self.assertEqual(done.returncode, code, f"{command}\n{done.stdout[-5000:]}\n{done.stderr[-5000:]}")
        return done.stdout

    def start(self, name: str, *command: str | Path, **env: str) -> subprocess.Popen[bytes]:
        with (self.dir / f"{name}.log").open("wb") as log:
            process = subprocess.Popen(command, cwd=self.dir, env=self.env | env, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       start_new_session=True)
        self.addCleanup(kill, process)
        self.started[name] = process
        return process

    def log(self, name: str) -> str:
        return (self.dir / f"{name}.log").read_text(errors="replace")

    def wait_until(self, ready: Callable[[], bool]) -> None:
        """Fails early if a started process ends."""
        deadline = time.monotonic() + TIMEOUT
        while not ready():
            if time.monotonic() > deadline or any(p.poll() is not None for p in self.started.values()):
                self.fail("".join(f"\n--- {name}\n{self.log(name)[-3000:]}" for name in self.started))
            time.sleep(1)

    def recording(self, stage: str) -> Path:
        self.call("tar", "-xf", DEPLOY.parent / "testdata/fixtures" / f"{stage.split('/')[0]}.tar.zst", stage)
        return self.dir / stage

    def losses(self, *paths: str | Path) -> list[tuple[object, ...]]:
        """In both recordings that are used, all in-sync replicas of some partitions crashed, so the exit code is 3."""
        lines = map(json.loads, self.call("kafsck", "loss", "--json", *paths, code=3).splitlines())
        return [(x["partition"], x["from"], x["to"], x["records"], x["committed"], x["heldBy"]) for x in lines if x["type"] == "loss"]
