#!/usr/bin/env python3
"""Compare kafsck recover on 30 generated nodes with 3 nodes, and with collecting by hand (Linux; needs go). See bench/README.md."""
import argparse
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

from powercut import cut_power

MAX_RATIO = 2
MAX_REQUESTS = 3
VIA = """sh -c 'echo "$0" >>requests; exec sh -c "$1"' {}"""
PROMPT = re.compile(rb"(Apply this repair|Is that done|Include|Copy kafsck).*\[y/N\]|Type a number")


def by_hand(work: Path, nodes: list[Path]) -> float:
    """Return the seconds for parallel collections and a verdict."""
    bundles = Path(tempfile.mkdtemp(dir=work))
    began = time.monotonic()
    for child in [subprocess.Popen(["kafsck", "collect", "-q", "--quick", node, "--out", bundles / f"{node.name}.kafsck"]) for node in nodes]:
        if child.wait():
            sys.exit("a collection has failed")
    subprocess.run(["kafsck", "--stopped", bundles], cwd=work, stdout=subprocess.DEVNULL, check=False)
    return time.monotonic() - began


def recover(work: Path, to_the_start: bool) -> tuple[float, list[str]]:
    """Return the seconds until the first verdict, and the questions up to the start."""
    (work / "requests").write_text("")
    keyboard, device = os.openpty()
    began = time.monotonic()
    command = ["kafsck", "recover", "incident", "--nodes", "nodes.txt", "--via", VIA, "--stopped"]
    child = subprocess.Popen(command, cwd=work, stdin=device, stdout=device)
    os.close(device)
    screen = b""
    questions: list[str] = []
    try:
        while b"Checked:" not in screen:
            screen += os.read(keyboard, 1 << 16)
        seconds = time.monotonic() - began
        while to_the_start and b"Start brokers" not in screen:
            screen += os.read(keyboard, 1 << 16)
            prompts = PROMPT.findall(screen)
            if len(prompts) > len(questions) and b"Start brokers" not in screen:
                questions.append(prompts[-1].decode())
                os.write(keyboard, b"y\n")
    except OSError:
        sys.exit(f"kafsck recover has ended early:\n{screen.decode()}")
    finally:
        child.kill()
        child.wait()
        os.close(keyboard)
    shutil.rmtree(work / "incident", ignore_errors=True)
    return seconds, questions


def measure(generator: Path, brokers: int, replicas: int, runs: int) -> tuple[float, list[str], int]:
    """Return the ratio of the times, the questions, and the most requests to one node."""
    work = generator.with_name(f"cluster-{brokers}")
    work.mkdir()
    subprocess.run([generator, "-shape", "fleet", "-brokers", str(brokers), "-n", str(brokers * replicas // 3), "-out", work / "data"], check=True)
    nodes = [work / f"data/broker-{n}" for n in range(1, brokers + 1)]
    for n, node in enumerate(nodes):
        cut_power(node, n % 3, tear=100)
    (work / "nodes.txt").write_text("".join(f"{node.name} data/{node.name}\n" for node in nodes))
    ratios = []
    for run in range(runs):
        plain = by_hand(work, nodes)
        seconds, questions = recover(work, run == runs - 1)
        print(f"{brokers} nodes: the first verdict after {seconds:.2f} s, and by hand after {plain:.2f} s")
        ratios.append(seconds / plain)
    return statistics.median(ratios), questions, max(Counter((work / "requests").read_text().split()).values())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", metavar="KAFSCK_BINARY", type=os.path.abspath)
    parser.add_argument("--replicas", type=int, default=100, help="on each node (default: 100)")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="kafsck-scale-") as folder:
        Path(folder, "kafsck").symlink_to(args.binary)
        os.environ["PATH"] = folder + os.pathsep + os.environ["PATH"]
        generator = Path(folder, "gen")
        subprocess.run(["go", "build", "-o", generator, "./scale"], cwd=Path(__file__).resolve().parents[1], check=True)
        _, few, _ = measure(generator, 3, args.replicas, 1)
        ratio, many, requests = measure(generator, 30, args.replicas, 5)
    goals = {
        f"the first verdict takes {ratio:.2f} times as long as by hand": ratio <= MAX_RATIO,
        f"the questions before the start are {many} with 30 nodes, and {few} with 3": many == few,
        f"a node gets at most {requests} requests before the start": requests <= MAX_REQUESTS,
    }
    for text, met in goals.items():
        print("ok  " if met else "MISS", text)
    return not all(goals.values())


if __name__ == "__main__":
    sys.exit(main())
