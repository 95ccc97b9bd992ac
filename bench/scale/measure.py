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

MAX_RSS_MIB, MAX_READ, MAX_REREAD, MAX_LINES = 256, 1.3, 3, 200
# On shapes a to f, these commands have limits on the bytes that they read and on their lines.
READ_ONCE = ["triage", "check", "diff", "loss"]
LIMITED = [*READ_ONCE, "predict start", "predict leader", "repair plan", "export --lost", "history", "groups", "txns"]


class Run(NamedTuple):
    cpu: float
    rss: float
    read: float
    lines: int
    code: int
    killed: bool


def excesses(command: str, shape: str, done: Run) -> list[str]:
    """Return the limits on memory, reads and output that a run has passed."""
    limits: list[tuple[str, float, float]] = [("MiB", done.rss, MAX_RSS_MIB)]
    if command in LIMITED and shape in list("abcdef"):
        is_read_once = command in READ_ONCE and shape not in "cf"  # compacted logs and lost records are read again
        most_read = MAX_READ if is_read_once else MAX_REREAD
        limits += [("times the input read", done.read, most_read), ("lines", done.lines, MAX_LINES)]
    return [f"{round(got, 2):g} {unit}, at most {most}" for unit, got, most in limits if got > most]


def size_of(folder: Path) -> int:
    return sum(os.path.getsize(os.path.join(d, f)) for d, _, files in os.walk(folder) for f in files)


def run(binary: str, command: str, data: Path, size: int, cap: int) -> Run:
    """Run one command; its text stays beside the data."""
    args = [] if command == "triage" else command.split()
    text = data.with_name(f"{data.name}.{command.replace(' --', '-').replace(' ', '-')}.txt")
    with tempfile.TemporaryDirectory(dir=data.parent) as scratch:
        if command.startswith("export"):
            args += ["--out", os.path.join(scratch, "lost.jsonl")]
        if command == "--keep":
            args.append(os.path.join(scratch, "folder"))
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
    return data, size_of(data)
