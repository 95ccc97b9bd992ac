"""Generate inputs and measure runs, for the other scripts here (Linux; needs go). See bench/README.md."""
import os
import resource
import select
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path
from typing import NamedTuple

MAX_RSS_MIB, MAX_REREAD = 256, 3


class Run(NamedTuple):
    cpu: float
    rss: float
    read: float
    lines: int
    code: int
    killed: bool


def run(binary: str, command: str, data: Path, size: int, cap: int) -> Run:
    """Run one command; its text stays beside the data."""
    args = [] if command == "triage" else command.split()
    text = data.with_name(f"{data.name}.{command.replace(' --', '-').replace(' ', '-')}.txt")
    with tempfile.TemporaryDirectory(dir=data.parent) as scratch:
        if command.startswith("export"):
            args += ["--out", os.path.join(scratch, "lost.jsonl")]
        return spawn([binary, *args, data.name], text, size, cap)


def spawn(argv: list[str], text: Path, size: int, cap: int, cpu_limit: int | None = None) -> Run:
    """Run a program in the directory of the file that takes its output, for at most cap seconds."""
    with open(text, "wb") as out:
        child = subprocess.Popen(argv, cwd=text.parent, stdin=subprocess.DEVNULL, stdout=out, stderr=out)
        if cpu_limit:
            resource.prlimit(child.pid, resource.RLIMIT_CPU, (cpu_limit, cpu_limit + 1))
        handle = os.pidfd_open(child.pid)
        killed = not select.select([handle], [], [], cap)[0]
        os.close(handle)
        if killed:
            os.kill(child.pid, signal.SIGKILL)
        os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)  # its counters last until it is reaped
        rchar = int(Path(f"/proc/{child.pid}/io").read_text().split()[1])
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
    with open(text, "rb") as f:
        lines = sum(1 for _ in f)
    return Run(usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, rchar / size, lines, child.returncode, killed)


def build_generator(work: Path) -> Path:
    subprocess.run(["go", "build", "-o", work / "gen", "."], cwd=Path(__file__).resolve().parent, check=True)
    return work / "gen"


def generate(work: Path, shape: str, n: int, incident: int) -> tuple[Path, int]:
    data = work / f"{shape}-{n}-{'incident' if incident else 'healthy'}"
    if not data.exists():
        part = data.with_suffix(".part")
        shutil.rmtree(part, ignore_errors=True)
        subprocess.run([work / "gen", "-shape", shape, "-n", str(n), f"-incident={incident}", "-out", part], check=True)
        part.rename(data)
    return data, sum(os.path.getsize(os.path.join(d, f)) for d, _, files in os.walk(data) for f in files)
