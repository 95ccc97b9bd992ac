#!/usr/bin/env python3
"""prestart.py KAFSCK: what kafsck prestart adds to a start (Linux; needs go and 4 GB). See bench/README.md."""
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from measure import Run, spawn

MAX_CPU_SHARE, MAX_COPY_RATIO, MAX_RSS_MIB = 0.1, 2, 128
ROUNDS = 5


def generate(work: Path, shape: str, size: int) -> Path:
    subprocess.run(["go", "run", Path(__file__).with_name("gen.go"), "-shape", shape, "-n", str(size), "-only", "1", "-out", work / shape], check=True)
    return next((work / shape).glob("**/meta.properties")).parent


def run(work: Path, *argv: str | Path) -> Run:
    done = spawn([str(word) for word in argv], work / "output.txt", 1, 600)
    assert done.code == 0, (work / "output.txt").read_text()
    return done


def rolling_restart(kafsck: Path, work: Path) -> bool:
    data = generate(work, "a", 4000)
    commands: list[list[str | Path]] = [["collect", "--quick", data, "--out", "-"], ["prestart", data], ["prestart", "--repair", data]]
    collect, plain, repair = (statistics.median(run(work, kafsck, *command).cpu for _ in range(ROUNDS)) for command in commands)
    assert not list(data.glob("prestart-*"))
    print(f"healthy restart of 4,000 replicas: {plain:.3f} CPU s, {plain / collect:.3f} of collect --quick ({collect:.2f} s); "
          f"with --repair {repair:.2f} s, {repair / collect:.2f} of it")
    return plain <= MAX_CPU_SHARE * collect


def keeping(kafsck: Path, work: Path) -> bool:
    data = generate(work, "g", 90)
    shutil.rmtree(data / "__cluster_metadata-0")  # without metadata, all of each log is kept
    ratios = []
    peak = 0.0
    for _ in range(ROUNDS):
        os.sync()
        began = time.monotonic()
        subprocess.run(["cp", "--reflink=never", *data.glob("*/*.log"), "--backup=numbered", tempfile.mkdtemp(dir=work, prefix="copy")], check=True)
        copy = next(work.glob("copy*"))
        subprocess.run(["sync", *copy.iterdir()], check=True)
        copied = time.monotonic() - began
        copied_bytes = sum(file.stat().st_size for file in copy.iterdir())
        shutil.rmtree(copy)
        os.sync()
        began = time.monotonic()
        peak = max(peak, run(work, kafsck, "prestart", "--max-size", "4GiB", "--timeout", "5m", data).rss)
        took = time.monotonic() - began
        kept = next(data.glob("prestart-*"))
        size = kept.stat().st_size
        ratios.append(took / size / (copied / copied_bytes))  # a small disk limits what is kept
        kept.unlink()
    print(f"keeping {size / 2**20:.0f} MiB: {statistics.median(ratios):.2f} times cp and sync ({min(ratios):.2f} to {max(ratios):.2f}), {peak:.0f} MiB")
    return statistics.median(ratios) <= MAX_COPY_RATIO and peak <= MAX_RSS_MIB


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as folder:
        results = [part(Path(sys.argv[1]).resolve(), Path(folder)) for part in (rolling_restart, keeping)]
    sys.exit(0 if all(results) else 1)
