#!/usr/bin/env python3
"""prestart.py KAFSCK [restart|sick|asked|keeping|cloning]...: what kafsck prestart adds to a start (Linux; needs go). See bench/README.md."""
import fcntl
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from measure import Run, build_generator, spawn

MAX_CPU_SHARE, MAX_COPY_RATIO, MAX_RSS_MIB = 0.1, 2, 128
MAX_CLONE_RATIO = 0.1
MAX_READ_SHARE = 0.1
MAX_MINUTE_BYTES = 256 << 20
MAX_WAY_BACK_RATIO = 3
ROUNDS = 5
RESTART_ROUNDS = 3


def generate(work: Path, shape: str, size: int) -> Path:
    subprocess.run([build_generator(work), "-shape", shape, "-n", str(size), "-only", "1", "-out", work / shape], check=True)
    return next((work / shape).glob("**/meta.properties")).parent


def run(work: Path, *argv: str | Path, code: int = 0) -> Run:
    done = spawn([str(word) for word in argv], work / "output.txt", 1, 600)
    assert done.code == code, (work / "output.txt").read_text()
    return done


def start_anew(kafsck: Path, work: Path, data: Path, title: str, *flags: str) -> tuple[float, int]:
    """Return the CPU time and the size of the file, which stays."""
    cpu = []
    elapsed = []
    for _ in range(RESTART_ROUNDS):
        for kept in data.glob("prestart-*"):
            kept.unlink()
        began = time.monotonic()
        cpu.append(run(work, kafsck, "prestart", "--timeout", "5m", *flags, data).cpu)
        elapsed.append(time.monotonic() - began)
    size = next(data.glob("prestart-*")).stat().st_size
    print(f"{title}: {statistics.median(cpu):.2f} CPU s, {statistics.median(elapsed):.1f} s, {size / 2**20:.1f} MiB kept")
    return statistics.median(cpu), size


def remove_later(kafsck: Path, work: Path, data: Path) -> bool:
    """A newer epoch in each log stands for the start, and the lock for the running broker."""
    shutil.rmtree(data / "__cluster_metadata-0")
    for checkpoint in data.glob("*/leader-epoch-checkpoint"):
        checkpoint.write_text("0\n1\n1000 1000000\n")
    with open(data / ".lock", "w") as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)
        print(f"removing that file: {run(work, kafsck, 'prestart', data).cpu:.2f} CPU s")
    return not list(data.glob("prestart-*"))


def rolling_restart(kafsck: Path, work: Path) -> bool:
    data = generate(work, "a", 4000)
    collect = run(work, kafsck, "collect", "--quick", data, "--out", "-").cpu
    print(f"collect --quick of 4,000 replicas: {collect:.2f} CPU s")
    quiet, _ = start_anew(kafsck, work, data, "healthy restart")
    start_anew(kafsck, work, data, "with --repair", "--repair")
    for segment in data.glob("*/*.log"):
        os.utime(segment, (3600, 3600))  # every batch is then newer than a minute before the last write
    _, size = start_anew(kafsck, work, data, "with more than fits")
    return remove_later(kafsck, work, data) and quiet <= MAX_CPU_SHARE * collect and size <= MAX_MINUTE_BYTES


def sick_broker(kafsck: Path, work: Path) -> bool:
    """The three commands before the start of a killed broker with one zeroed checkpoint."""
    data = generate(work, "a", 4000)
    (data / ".kafka_cleanshutdown").unlink(missing_ok=True)
    max(data.glob("*/leader-epoch-checkpoint")).write_bytes(bytes(20))
    runs = {
        "verdict": run(work, kafsck, "--quick", data, code=1),
        "repair": run(work, kafsck, "repair", "--quick", "--yes", data),
        "prestart": run(work, kafsck, "prestart", "--timeout", "5m", data),
    }
    for name, done in runs.items():
        print(f"{name}: {done.cpu:.2f} CPU s, reads {done.read / 1e6:.0f} MB, {done.rss:.0f} MiB")
    ratio = sum(done.cpu for done in runs.values()) / runs["verdict"].cpu
    print(f"one sick broker with 4,000 replicas: {ratio:.1f} times the CPU of its verdict")
    return ratio <= MAX_WAY_BACK_RATIO


def prepare_answer(kafsck: Path, work: Path, data: Path) -> Path:
    """Return a kafsck beside which a script answers that another broker continues every log."""
    listed = subprocess.run([kafsck, "ls", "--quick", "--json", data], capture_output=True, text=True, check=True).stdout
    lines = [json.loads(line) for line in listed.splitlines()]
    own = next(line for line in lines if line["type"] == "log-dir")
    partitions = {}
    for replica in (line for line in lines if line["type"] == "replica"):
        entries = (data / replica["dir"] / "leader-epoch-checkpoint").read_text().splitlines()[2:]
        epochs = [dict(zip(("Epoch", "Start"), map(int, entry.split()), strict=True)) for entry in entries]
        log = {"Start": replica["logStartOffset"], "End": replica["logEndOffset"], "Epochs": epochs}
        partitions[replica["partition"]] = {"Leader": 2, "Replicas": [1, 2, 3], "ISR": [2, 3], "Log": log}
    (work / "answer").write_text(json.dumps({"ClusterID": own["clusterId"], "Broker": own["broker"], "Brokers": [2, 3], "Partitions": partitions}))
    script = work / "kafsck-restore"
    script.write_text(f'#!/bin/sh\ncase "$*" in *--version*) exec "{kafsck}-restore" "$@";; esac\ncat "{work}/answer"\n')
    script.chmod(0o755)
    return Path(shutil.copy(kafsck, work))


def asked_broker(kafsck: Path, work: Path) -> bool:
    """The one command for that broker, with a prepared answer of the cluster. kafsck-restore has to be beside kafsck."""
    data = generate(work, "a", 4000)
    kafsck = prepare_answer(kafsck, work, data)
    (data / ".kafka_cleanshutdown").unlink(missing_ok=True)
    os.utime(data / "meta.properties", (1.6e9, 1.6e9))  # otherwise the times look like those of a copy
    (data / ".lock").touch()
    os.utime(data / "replication-offset-checkpoint", (time.time() + 1,) * 2)  # so it is the broker's own directory
    max(data.glob("*/leader-epoch-checkpoint")).write_bytes(bytes(20))
    verdict = run(work, kafsck, "--quick", data, code=1).cpu
    repair = run(work, kafsck, "repair", "--quick", "--yes", "--bootstrap-server", "kafka-2:9092", data).cpu
    assert list(data.glob("prestart-*")), (work / "output.txt").read_text()
    print(f"repair --bootstrap-server with 4,000 replicas: {repair:.2f} CPU s, {repair / verdict:.1f} times the {verdict:.2f} of the verdict")
    return repair <= MAX_WAY_BACK_RATIO * verdict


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


PARTS = {"restart": rolling_restart, "sick": sick_broker, "asked": asked_broker, "keeping": keeping, "cloning": cloning}

if __name__ == "__main__":
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(PARTS):
        sys.exit(__doc__)
    results = []
    for part in sys.argv[2:] or PARTS:
        with tempfile.TemporaryDirectory() as folder:
            results.append(PARTS[part](Path(sys.argv[1]).resolve(), Path(folder)))
    sys.exit(0 if all(results) else 1)
