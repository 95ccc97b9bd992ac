#!/usr/bin/env python3
"""logstarts.py KAFSCK LIBS WORK PORT

Deletes records, and then starts the broker without its controller, which empties its log starts. After a repair, the
deleted records must stay deleted, and all others must be readable."""

import subprocess
import sys
from pathlib import Path

from kafkalab import Cluster

BROKER = 1
CONTROLLER = 9
RECORDS = 100


def fail_start(lab: Cluster) -> None:
    lab.stop(BROKER)
    lab.stop(CONTROLLER)
    lab.amendments.append(lambda _, config: config.update({"initial.broker.registration.timeout.ms": 3000}))
    lab.start(BROKER)
    lab.until("the failure of the start", lambda: not lab.alive(BROKER), 180)
    lab.amendments.pop()
    assert Path(lab.node_dir(BROKER), "log-start-offset-checkpoint").read_text() == "0\n0\n"


def main(kafsck: str, libs: str, work: str, port: int) -> None:
    lab = Cluster(work, libs, nodes=[BROKER], port=port, controller=CONTROLLER)
    try:
        lab.up()
        for topic in ("trimmed", "complete"):
            lab.create(topic, {0: [BROKER]})
            lab.produce(topic, "v", RECORDS, group=10)
        for start, command in ((30, ["repair", "--yes"]), (75, ["prestart", "--repair"])):
            lab.call("deleteRecords", topic="trimmed", offset=start)
            fail_start(lab)
            subprocess.run([kafsck, *command, lab.node_dir(BROKER)], check=True)
            lab.start(CONTROLLER)
            lab.start(BROKER)
            lab.ready()
            for topic, first in (("trimmed", start), ("complete", 0)):
                lab.wait_leader(topic, BROKER)
                read = lab.consume(topic)
                assert (read["beginning"], read["records"]) == (first, RECORDS - first), read
        print("PASSED")
    finally:
        lab.down()


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    main(sys.argv[1], sys.argv[2], sys.argv[3], int(sys.argv[4]))
