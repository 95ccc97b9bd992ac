#!/usr/bin/env python3
"""Restores the same records with kafsck-restore and with PutBack.java on one real broker, and compares them."""

import argparse
import base64
import os
import random
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from kafkalab import Cluster
from launcher import java_bin

PUT_BACK = Path(__file__).resolve().parent.parent / "java" / "PutBack.java"


@dataclass
class Cost:
    seconds: float
    cpu_seconds: float
    peak_mib: float


def measure(command: Sequence[str], expect: str) -> Cost:
    """Runs a command, which must succeed and print expect."""
    with tempfile.TemporaryFile("w+") as output:
        start = time.monotonic()
        child = subprocess.Popen(command, stdout=output, stderr=output)
        _, status, usage = os.wait4(child.pid, 0)
        seconds = time.monotonic() - start
        output.seek(0)
        text = output.read()
    if status != 0 or expect not in text:
        sys.exit(f"{command[0]} failed:\n{text[-2000:]}")
    return Cost(seconds, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024)


def write_export(path: Path, records: int, partitions: int) -> None:
    """Writes lost records of the topic "lost" with distinct keys, 100 random bytes and one header."""
    chance, now = random.Random(1), int(time.time() * 1000)
    with path.open("w") as out:
        out.write('{"type":"kafsck","schema":1,"command":"export","version":"dev"}\n')
        for i in range(records):
            partition, offset = i * partitions // records, i
            key, value = base64.b64encode(b"key-%d" % i).decode(), base64.b64encode(chance.randbytes(100)).decode()
            out.write(
                f'{{"type":"record","partition":"lost-{partition}","topicId":null,"broker":1,'
                f'"file":"broker-1/lost-{partition}/00000000000000000000.log","offset":{offset},"leaderEpoch":0,'
                f'"timestamp":"2026-01-01T00:00:00.000Z","timestampMs":{now - records + i},'
                f'"timestampType":"CreateTime",'
                f'"key":"{key}","value":"{value}","headers":[{{"key":"id","value":"{key}"}}],"producerId":1,'
                f'"producerEpoch":0,"sequence":{offset},"transactional":false,"control":false,"batchPosition":0,'
                '"transactionState":"none","codec":"none","committed":"yes","acknowledged":"unknown",'
                '"cause":"unclean-election","mark":"absent","markOffset":null}\n'
            )
        out.write('{"type":"summary"}\n')


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("restore", help="the kafsck-restore binary")
    parser.add_argument("--libs", required=True, help="the directory with Kafka's jars")
    parser.add_argument("--records", type=int, default=1_000_000)
    parser.add_argument("--partitions", type=int, default=1)
    parser.add_argument("--port", type=int, default=19700)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as root:
        export = Path(root, "lost.jsonl")
        write_export(export, args.records, args.partitions)
        lab = Cluster(os.path.join(root, "lab"), args.libs, nodes=[1], port=args.port, heap="512m", quiet=True)
        try:
            lab.format()
            lab.start(1)
            lab.ready(timeout=300)
            assignment = {p: [1] for p in range(args.partitions)}
            for topic, policy in ("events", "delete"), ("state", "compact"), ("putback", "delete"):
                lab.create(topic, assignment, cleanup_policy=policy, min_insync_replicas=1)
            common = [str(export), "--bootstrap-server", lab.bootstrap()]
            restore = [args.restore, *common, "--execute", "--to-topic"]
            java = [java_bin(), "-cp", args.libs + "/*", str(PUT_BACK), *common, "--topic", "putback"]
            sent = f"{args.records:,} records were sent"
            # The broker is still cold during the first run, which therefore is not PutBack's.
            costs = {
                "kafsck-restore": measure([*restore, "events"], sent),
                "PutBack.java": measure(java, f"{args.records} records sent"),
                "kafsck-restore, compacted topic": measure([*restore, "state"], sent),
                "kafsck-restore, after PutBack": measure([*restore, "putback"], "no record needed"),
            }
        finally:
            lab.down()
    print(f"{'':32} {'seconds':>8} {'ratio':>6} {'CPU s':>7} {'peak MiB':>9}")
    for name, c in costs.items():
        ratio = c.seconds / costs["PutBack.java"].seconds
        print(f"{name:32} {c.seconds:8.1f} {ratio:6.2f} {c.cpu_seconds:7.1f} {c.peak_mib:9.0f}")


if __name__ == "__main__":
    main()
