#!/usr/bin/env python3
"""Compares the outputs and exit codes of two builds of kafsck on the recordings.

The inputs are each log directory, each folder that has several, each folder of bundles, each incident folder and each
folder of shards. The differences go to standard output. The outputs of a build are cached for the rest of the day.
"""
import argparse
import datetime
import difflib
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
BLOCK = 4096

# The commands of each output. They run in an empty folder, in which "in" is the input. "> FILE" saves what is printed.
OUTPUTS = {
    "text": ["in"],
    "json": ["--json in"],
    "fail-on": ["--fail-on damage in", "--fail-on damage --json in"],
    "stopped": ["--stopped --json in"],
    "keep": ["--keep incident in", "--stopped --json incident"],
    "loss": ["loss in", "loss --json in"],
    "check": ["check in"],
    "diff": ["diff in"],
    "predict": ["predict start in", "predict leader in"],
    "repair": ["repair -n in"],
    "report": ["report --out report.md in"],
    "merge": ["--shard 1/2 --json in > 1.jsonl", "--shard 2/2 --json in > 2.jsonl", "merge 1.jsonl 2.jsonl", "merge --json 1.jsonl 2.jsonl"],
}
OF_SHARDS = {"merge": ["merge in", "merge --json in"]}


def unpack(archive: Path, folder: Path) -> None:
    """Writes the files with holes, because Kafka preallocates 10 MiB for each index."""
    tool = "zstd" if archive.suffix == ".zst" else "xz" if archive.suffix == ".xz" else "gzip"
    flags = ["--long=31"] if tool == "zstd" else []
    with subprocess.Popen([tool, "-dc", *flags, archive], stdout=subprocess.PIPE) as process, tarfile.open(fileobj=process.stdout, mode="r|") as tar:
        for member in tar:
            path = folder / member.name
            if not path.resolve().is_relative_to(folder):
                sys.exit(f"{archive}: {member.name} lies outside the archive")
            (path if member.isdir() else path.parent).mkdir(parents=True, exist_ok=True)
            if member.islnk():
                path.hardlink_to(folder / member.linkname)
            elif member.isfile() and (source := tar.extractfile(member)):
                data = source.read()
                with path.open("wb") as file:
                    file.write(data[:BLOCK] if data.count(0, BLOCK) == len(data) - BLOCK else data)
                    file.truncate(len(data))
                os.utime(path, (member.mtime, member.mtime))


def find_inputs(folder: Path) -> list[Path]:
    incidents = {file.parent for file in folder.rglob("incident.json")}
    nodes = [file.parent for file in folder.rglob("meta.properties")]
    clusters = {parent for parent, count in Counter(node.parent for node in nodes).items() if 1 < count < 8}
    bundles = {file.parent for file in folder.rglob("*.kafsck")}
    shards = {path for path in folder.rglob("shards/*") if path.is_dir()}
    others = {path for path in {*nodes, *clusters, *bundles, *shards} if incidents.isdisjoint(path.parents)}
    return sorted(incidents | others)


def inputs_of(archive: Path, work: Path) -> list[Path]:
    folder = work / "inputs" / f"{archive.name.split('.')[0]}-{digest(archive.read_bytes())[:6]}"
    index = folder.with_name(folder.name + ".json")
    if not index.exists():
        shutil.rmtree(folder, ignore_errors=True)
        unpack(archive, folder)
        index.write_text(json.dumps([str(path.relative_to(folder)) for path in find_inputs(folder)]))
    return [folder / name for name in json.loads(index.read_text())]


def digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()[:16]


class Build:
    def __init__(self, program: Path, work: Path) -> None:
        self.program = program.resolve()
        self.cache = work / "outputs" / f"{datetime.date.today()}-{digest(program.read_bytes())}"
        self.cache.mkdir(parents=True, exist_ok=True)

    def output(self, path: Path, commands: list[str]) -> str:
        cached = self.cache / digest(repr((path, commands)).encode())
        if not cached.exists():
            with tempfile.TemporaryDirectory() as scratch:
                text = self.run_all(Path(scratch), path, commands).replace(scratch, "SCRATCH")
            cached.write_text(text)
        return cached.read_text()

    def run_all(self, scratch: Path, path: Path, commands: list[str]) -> str:
        name = str(path)
        if (path / "incident.json").exists():  # a run may write into such a folder
            name = "in"
            shutil.copytree(path, scratch / name)
        text = ""
        for command in commands:
            line, _, target = command.partition(" > ")
            args = [name if word == "in" else word for word in line.split()]
            done = subprocess.run([self.program, *args], cwd=scratch, stdin=subprocess.DEVNULL, capture_output=True, timeout=300, check=False)
            if target:
                (scratch / target).write_bytes(done.stdout)
            else:
                text += f"$ kafsck {line}\n{(done.stdout + done.stderr).decode(errors='replace')}exit code {done.returncode}\n"
        report = scratch / "report.md"
        return text + (report.read_text(errors="replace") if report.exists() else "")


def lines_of(text: str) -> list[str]:
    """Gives each field of a JSON line a line of its own, so that a difference shows only what has changed."""
    lines = []
    for line in text.splitlines():
        if line.startswith('{"type":'):
            fields = json.loads(line)
            lines += [f"{fields['type']}.{name}: {json.dumps(value, ensure_ascii=False)}\n" for name, value in fields.items()]
        else:
            lines.append(line + "\n")
    return lines


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Path, help="the earlier kafsck program")
    parser.add_argument("new", type=Path, help="the changed one")
    parser.add_argument("--sample", type=int, default=1, metavar="N", help="take about one input in N, always the same ones")
    parser.add_argument("--match", default="", metavar="REGEXP", help="take only the inputs whose paths match")
    parser.add_argument("--outputs", nargs="+", choices=OUTPUTS, default=list(OUTPUTS), help="compare only these")
    parser.add_argument("--archives", nargs="+", type=Path, default=sorted(ROOT.glob("testdata/fixtures/*.tar.zst")), metavar="FILE", help="other recordings")
    parser.add_argument("--work", type=Path, default=ROOT / ".build/compare", metavar="DIR", help="for the unpacked inputs and the cache")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), metavar="N")
    options = parser.parse_args()
    for file in options.old, options.new, *options.archives:
        if not file.is_file():
            parser.error(f"{file}: there is no such file")
    work = options.work.resolve()
    old = Build(options.old, work)
    new = Build(options.new, work)

    jobs = []
    for path in (path for archive in options.archives for path in inputs_of(archive, work)):
        name = str(path.relative_to(work / "inputs"))
        if re.search(options.match, name) and int(digest(name.encode()), 16) % max(options.sample, 1) == 0:
            outputs = OF_SHARDS if path.parent.name == "shards" else OUTPUTS
            jobs += [(f"{name} ({kind})", path, outputs[kind]) for kind in options.outputs if kind in outputs]

    def compare(job: tuple[str, Path, list[str]]) -> str:
        label, path, commands = job
        before = old.output(path, commands)
        after = new.output(path, commands)
        if before == after:
            return ""
        return "".join(difflib.unified_diff(lines_of(before), lines_of(after), "old " + label, "new " + label, n=0))

    same = 0
    with ThreadPoolExecutor(options.jobs) as pool:
        for difference in pool.map(compare, jobs):
            print(difference, end="", flush=True)
            same += not difference
    print(f"{same} of {len(jobs)} outputs are the same")
    return int(not jobs or same < len(jobs))


if __name__ == "__main__":
    sys.exit(main())
