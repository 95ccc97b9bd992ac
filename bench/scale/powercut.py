"""Give a generated broker the files that a power cut leaves."""
import os
import struct
from pathlib import Path


def cut_power(broker: Path, batches: int, tear: int = 0) -> int:
    """Take the last batches of every data partition, and mark the last segments as unflushed. Return the bytes of the lost batches.

    tear moves the cut by so many bytes from the start of the first batch that is taken.
    """
    (broker / ".kafka_cleanshutdown").unlink()
    points, marks, taken = [], [], 0
    for line in (broker / "replication-offset-checkpoint").read_text().splitlines()[2:]:
        topic, number, end = line.split()
        log = max((broker / f"{topic}-{number}").glob("*.log"))
        log.with_name(f"{int(end):020d}.snapshot").unlink()
        if not topic.startswith("__"):
            data = log.read_bytes()
            starts = [0]
            while starts[-1] < len(data):
                starts.append(starts[-1] + 12 + struct.unpack_from(">i", data, starts[-1] + 8)[0])
            cut = starts[-1 - batches]
            if batches:
                end = struct.unpack_from(">q", data, cut)[0]
            os.truncate(log, min(cut + tear, len(data)))
            taken += len(data) - starts[-1 - batches - (tear < 0)]
        for suffix in ".index", ".timeindex":
            os.truncate(log.with_suffix(suffix), 0)
        points.append(f"{topic} {number} {int(log.stem)}\n")
        marks.append(f"{topic} {number} {end}\n")
    for name, lines in ("recovery-point", points), ("replication", marks):
        (broker / f"{name}-offset-checkpoint").write_text(f"0\n{len(lines)}\n" + "".join(lines))
    return taken
