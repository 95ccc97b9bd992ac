#!/usr/bin/env python3
"""prestart.py KAFSCK [restart|keeping|cloning]...: what kafsck prestart adds to a start (Linux; needs go). See bench/README.md."""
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
MAX_CLONE_RATIO = 0.1
MAX_READ_SHARE = 0.1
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


def keeps_in_time(kafsck: Path, work: Path, data: Path, max_ratio: float) -> bool:
    """Leave the file of the last round."""
    shutil.rmtree(data / "__cluster_metadata-0")  # without metadata, all of each log is kept
    ratios = []
    peak = 0.0
    for _ in range(ROUNDS):
        for kept in data.glob("prestart-*"):
            kept.unlink()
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
        peak = max(peak, run(work, kafsck, "prestart", "--max-size", "10GiB", "--timeout", "5m", data).rss)
        took = time.monotonic() - began
        kept = next(data.glob("prestart-*"))
        size = kept.stat().st_size
        ratios.append(took / size / (copied / copied_bytes))  # a small disk limits what is kept
    print(f"keeping {size / 2**20:.0f} MiB: {statistics.median(ratios):.3f} times cp and sync ({min(ratios):.3f} to {max(ratios):.3f}), {peak:.0f} MiB")
    return statistics.median(ratios) <= max_ratio and peak <= MAX_RSS_MIB


def costs_little_later(kafsck: Path, work: Path, data: Path) -> bool:
    size = next(data.glob("prestart-*")).stat().st_size
    runs = {"--quick": run(work, kafsck, "--quick", data), "collect --quick": run(work, kafsck, "collect", "--quick", data, "--out", "-")}
    for name, done in runs.items():
        print(f"{name} beside that file: reads {done.read / 1e6:.1f} MB, {done.read / size:.3f} of it; {done.cpu:.2f} CPU s, {done.rss:.0f} MiB")
    return all(done.read <= MAX_READ_SHARE * size and done.rss <= MAX_RSS_MIB for done in runs.values())


def keeping(kafsck: Path, work: Path) -> bool:
    data = generate(work, "g", 90)
    return all([keeps_in_time(kafsck, work, data, MAX_COPY_RATIO), costs_little_later(kafsck, work, data)])


def cloning(kafsck: Path, work: Path) -> bool:
    (work / "probe").write_bytes(bytes(4096))
    if subprocess.run(["cp", "--reflink=always", work / "probe", work / "clone"], capture_output=True, check=False).returncode:
        print("cloning is not measured: set TMPDIR to a folder on XFS")
        return True
    data = generate(work, "k", 44)
    return all([keeps_in_time(kafsck, work, data, MAX_CLONE_RATIO), costs_little_later(kafsck, work, data)])


PARTS = {"restart": rolling_restart, "keeping": keeping, "cloning": cloning}

if __name__ == "__main__":
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(PARTS):
        sys.exit(__doc__)
    results = []
    for part in sys.argv[2:] or PARTS:
        with tempfile.TemporaryDirectory() as folder:
            results.append(PARTS[part](Path(sys.argv[1]).resolve(), Path(folder)))
    sys.exit(0 if all(results) else 1)
