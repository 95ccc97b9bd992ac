"""python3 -m onebroker.cleaned KAFSCK LIBS WORK PORT

A healthy broker has many compacted logs, which each replica has rolled and cleaned by itself. It must get DONE, and no log may be
fetched whole."""

import json
import subprocess
import sys
import time
from pathlib import Path

from kafkalab import Cluster

LOGS = 200
ROUNDS = 4
PATIENCE = 240
CONFIG = {"log.cleaner.backoff.ms": 1000, "log.segment.delete.delay.ms": 1000}


def count_cleaned(data: Path) -> int:
    checkpoint = data / "cleaner-offset-checkpoint"
    return sum(line.startswith("users ") for line in checkpoint.read_text().splitlines())


def main(kafsck: str, libs: str, work: str, port: str) -> None:
    lab = Cluster(work, libs, [1, 2], int(port), config=CONFIG, quiet=True, controller=9)
    data = Path(lab.log_dirs(2)[0])
    try:
        lab.up()
        settings = {"cleanup.policy": "compact", "internal.segment.bytes": 2048, "min.cleanable.dirty.ratio": 0.01}
        lab.create("users", {partition: [1, 2] for partition in range(LOGS)}, **settings)
        for number in range(ROUNDS):
            for partition in range(LOGS):  # some keys are replaced by the next round, and some never are
                lab.produce("users", "v", 40, partition=partition, size=60, group=10, keys=25, keyPrefix=f"k{number % 3}-")
        lab.until("the cleaner", lambda: count_cleaned(data) == LOGS, PATIENCE, 1)
        began = time.time()
        done = subprocess.run([kafsck, "--json", "--bootstrap-server", lab.bootstrap(), data], stdout=subprocess.PIPE, text=True, check=False)
        print(f"The verdict took {time.time() - began:.1f} s.")
    finally:
        lab.down()
    lines = [json.loads(line) for line in done.stdout.splitlines()]
    compared = [line for line in lines if line["type"] == "cluster-comparison"]
    assert len(compared) >= LOGS
    assert not [line for line in compared if "keysCompared" in line or "suspicion" in line]
    assert done.returncode == 0, done.stdout
    assert next(line for line in lines if line["type"] == "verdict")["done"]
    print("PASSED")


if len(sys.argv) != 5:
    sys.exit(__doc__)
main(*sys.argv[1:])
