"""Gathers what the operator gives to kafsck: copies, bundles or the real directories, and the server logs."""

import shutil
import subprocess
from pathlib import Path

from .cluster import Cluster, shell
from .drawing import Draw

LOGS = "LOGS"


class Evidence:
    def __init__(self, lab: Cluster, draw: Draw, desk: Path, kafsck: Path) -> None:
        self.lab, self.draw, self.desk, self.kafsck = lab, draw, desk, kafsck
        self.folder = ""  # of the latest copies or bundles; empty for the real directories
        self.incident = ""  # the incident's folder, once a step has made it
        self.gatherings = 0
        self.partial = False

    def first(self) -> str:
        """Gather the first evidence, and return the arguments of the first verdict. Only this evidence may be partial."""
        draw = self.draw
        flags = ["--quick"] * (draw.quick and draw.evidence != "bundles") + ["--server-log", LOGS] * draw.server_logs
        self.copy_logs()
        if self.lab.security:
            self.lab.security.write_properties(self.desk / "client.properties")
            flags += ["--command-config", "client.properties"]
        if draw.evidence == "directories":
            return " ".join(flags + [self.lab.node_dir(n) for n in self.nodes()])
        self.gather("bundles" if draw.evidence == "bundles" else "copies")
        copies = self.desk / self.folder
        left_out = []
        if draw.evidence == "some-nodes":
            broker = draw.random("left out").choice([n for n in self.nodes() if n in draw.brokers])
            left_out = [copies / self.lab.copy_name(n) for n in self.nodes() if n == broker or n not in draw.brokers]
        elif draw.evidence == "some-topics":
            left_out = [path for name in ("__consumer_offsets-*", "__transaction_state-*") for path in copies.rglob(name)]
        for path in left_out:
            shutil.rmtree(path)
        self.partial = bool(left_out)
        return " ".join([*flags, self.folder])

    def kept_in(self, incident: str) -> None:
        """From now on, further evidence goes into the incident's folder, which has its own copy of the bundles."""
        if not self.incident and self.draw.evidence == "bundles":
            self.folder = f"{incident}/evidence-1"
        self.incident = incident

    def rounds(self) -> int:
        return sum(not path.suffix for path in self.desk.glob(f"{self.incident}/evidence-*"))

    def nodes(self) -> list[int]:
        return list(filter(self.lab.has_disk, self.lab.all_ids()))

    def gather(self, name: str, snapshot: bool = False) -> None:
        """Fill a folder anew, one node after the other, while those that are up go on running. A snapshot copies all at one instant."""
        if not name:
            return
        if self.incident and not name.endswith("-COPIES"):
            name = f"{self.incident}/evidence-{self.rounds() + 1}"
        self.folder, self.partial, folder = name, False, self.desk / name
        self.gatherings += 1
        if folder.exists():
            folder.rename(f"{folder}.before-{self.gatherings}")
        folder.mkdir()
        if snapshot and self.draw.evidence != "bundles":
            self.lab.snapshot(str(folder), self.nodes())
            return
        for n in self.nodes():
            target = folder / self.lab.copy_name(n)
            if self.draw.evidence == "bundles":
                command = [str(self.kafsck), "collect", *["--quick"] * self.draw.quick, *self.lab.log_dirs(n), "--out", f"{target}.kafsck"]
            else:
                command = ["cp", "-r" if self.draw.evidence == "copies-without-times" else "-a", self.lab.node_dir(n), str(target)]
            # A running broker removes files meanwhile, and a disk may be failing. kafsck has to cope with what arrives.
            self.lab.say(*command[:2], n, subprocess.run(command, capture_output=True, text=True, check=False).stderr[-300:])

    def drop_bundles(self, node: str) -> None:
        """Make room for a replacement. An incident's evidence must stay as it is, so the other bundles go into a new folder."""
        if self.incident:
            earlier = self.desk / self.folder
            self.folder = f"{self.incident}/evidence-{self.rounds() + 1}"
            shutil.copytree(earlier, self.desk / self.folder, ignore=shutil.ignore_patterns("*.json"))
        for bundle in (self.desk / self.folder).glob(f"{node}.*"):
            bundle.unlink()

    def copy_logs(self) -> None:
        (self.desk / LOGS).mkdir(exist_ok=True)
        for n in filter(self.lab.has_disk, self.lab.brokers):
            shutil.copy(self.lab.log_file(n), self.desk / LOGS)

    def record(self, frozen: Path, archive: Path) -> None:
        """Pack the first evidence. frozen stands in for the real directories."""
        copies = self.desk / self.folder if self.folder else frozen
        logs = ["-C", str(self.desk), LOGS] * self.draw.server_logs
        shell("tar", "--sparse", "--zstd", "--format=posix", "-cf", archive, "-C", copies.parent, copies.name, *logs)
