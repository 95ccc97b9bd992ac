"""A leader writes alone, and truncates it all after an unclean election. kafsck prestart must have kept every record.

Its log directory is on a new file system in a sparse file of 200 GiB, so this needs root and a loop device.
"""

import argparse
import base64
import json
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import account
from kafkalab import Cluster
from workload import read_rows

from .__main__ import absolute
from .cluster import PATIENCE

TOPIC = "hose"
SHARES = (0.85, 0.05, 0.05, 0.05)  # of the records, by partition
RECORD_BYTES = 64 << 10
ROUNDS = 4
MAKE = {"ext4": ["mkfs.ext4", "-q", "-T", "largefile"], "xfs": ["mkfs.xfs", "-q"]}


class MountedCluster(Cluster):
    def node_dir(self, n: int) -> str:
        return str(Path(self.root, "disk", "node1")) if n == 1 else super().node_dir(n)


@contextmanager
def mounted(kind: str, folder: Path) -> Iterator[None]:
    image = folder.with_suffix(".img")
    folder.mkdir(parents=True)
    with open(image, "wb") as file:
        file.truncate(200 << 30)
    try:
        subprocess.run([*MAKE[kind], image], check=True)
        subprocess.run(["mount", "-o", "loop", image, folder], check=True)
        try:
            device = subprocess.check_output(["findmnt", "-n", "-o", "SOURCE", folder], text=True).strip()
            subprocess.run(["losetup", "--direct-io=on", device], check=False)  # or else each byte is cached twice, which halves the speed
            yield
        finally:
            subprocess.run(["umount", folder], check=True)
    finally:
        image.unlink()


def prestart(lab: Cluster, kafsck: Path) -> None:
    began = time.monotonic()
    # The default time limit needs a disk that copies 130 MB/s, and other tests share this one. The size limits keep their defaults.
    subprocess.run([*account.command_prefix(), kafsck, "prestart", "--repair", "--timeout", "5m", lab.write_config(1)], check=True)
    lab.say(f"prestart took {time.monotonic() - began:.1f} s")


def lose_records(lab: Cluster, kafsck: Path, mebibytes: int, acks: Path) -> None:
    partitions = range(len(SHARES))
    lab.format()
    for n in lab.all_ids():
        lab.start(n)
    lab.ready(timeout=PATIENCE)
    lab.create(TOPIC, {p: [1, 2] for p in partitions})
    for p in partitions:
        lab.produce(TOPIC, "shared-", 100, partition=p, size=RECORD_BYTES, group=4)
    lab.stop(2)
    for turn in range(ROUNDS):
        for p, share in enumerate(SHARES):
            count = int((mebibytes << 20) * share / RECORD_BYTES / ROUNDS) + 1
            prefix = f"alone-{turn}-" * 50  # the client pads a value with it, which is slow for a short one
            lab.produce(TOPIC, prefix, count, partition=p, size=RECORD_BYTES, group=105, batchBytes=512 << 10, out=str(acks), timeoutMs=60_000)
    lab.kill(1)
    lab.start(2)
    for p in partitions:
        lab.wait_leader(TOPIC, -1, p, PATIENCE)
        lab.call("elect", topic=TOPIC, partition=p, type="unclean")
        lab.wait_leader(TOPIC, 2, p)
        lab.produce(TOPIC, "later-", 10, partition=p)
    prestart(lab, kafsck)
    lab.start(1)
    for p in partitions:
        lab.wait_isr(TOPIC, [1, 2], p, PATIENCE)
    lab.until("the removal of the .deleted files", lambda: not any(Path(lab.node_dir(1)).glob("*/*.deleted")), PATIENCE)
    prestart(lab, kafsck)  # as the nightly check does


def has_every_record(lab: Cluster, kafsck: Path, acks: Path) -> bool:
    due = {(f"{TOPIC}-{row['partition']}", row["offset"], row["value"], RECORD_BYTES) for row in read_rows(acks) if "offset" in row}
    with subprocess.Popen([kafsck, "export", "--lost", *map(lab.node_dir, lab.all_ids())], stdout=subprocess.PIPE) as export:
        assert export.stdout
        records = ((row, base64.b64decode(row["value"])) for row in map(json.loads, export.stdout) if row["type"] == "record")
        saved = [(row["partition"], row["offset"], value.partition(b"|")[0].decode(), len(value)) for row, value in records]
    lab.say(f"the export has {len(saved)} records, with {len(due.intersection(saved))} of the {len(due)} acknowledged ones")
    return bool(due) and sorted(saved) == sorted(due)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m production.alone", description=__doc__)
    parser.add_argument("out", type=absolute, help="a new directory for the nodes")
    parser.add_argument("--bin", type=absolute, required=True, help="the directory with kafsck")
    parser.add_argument("--libs", type=absolute, required=True, help="the directory with the jars of Kafka 3.9 or later")
    parser.add_argument("--file-system", choices=MAKE, required=True)
    parser.add_argument("--mebibytes", type=int, default=3072, help="that the leader writes alone (default: 3072)")
    parser.add_argument("--port", type=int, default=23000, help="the first of 6 loopback ports")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    acks = args.out / "acks.jsonl"
    config = {"log.index.size.max.bytes": 10 << 20, "log.segment.delete.delay.ms": 1000, "broker.session.timeout.ms": 18_000}
    with mounted(args.file_system, args.out / "disk"):
        lab = MountedCluster(str(args.out), str(args.libs), nodes=(1, 2), controller=3, port=args.port, config=config)
        try:
            lose_records(lab, args.bin / "kafsck", args.mebibytes, acks)
            return 0 if has_every_record(lab, args.bin / "kafsck", acks) else 1
        finally:
            lab.down()


if __name__ == "__main__":
    sys.exit(main())
