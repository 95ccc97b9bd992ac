#!/usr/bin/env python3
"""procedures.py KAFSCK CLIENT-LIBS LIBS RELEASE WORK PORT

Carries out on real brokers the election steps that predict leader prints, then the throttle that
predict catchup prints. Commands go to a shell as printed, with only HOST:9092 filled in."""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "lab"))
from kafkalab import Client, Cluster

PATIENCE = 300  # seconds
FORKED = range(6)  # more partitions than a command lists inline, so the steps need their files
TOOLS = {
    "kafka-configs.sh": "org.apache.kafka.tools.ConfigCommand",
    "kafka-leader-election.sh": "org.apache.kafka.tools.LeaderElectionCommand",
    "kafka-storage.sh": "kafka.tools.StorageTool",
    "kafka-topics.sh": "org.apache.kafka.tools.TopicCommand",
}


class Site(Cluster):
    """Brokers 1 and 2 and controller 9, with the command-line tools of their own release."""

    def __init__(self, kafsck: str, client_libs: str, libs: str, release: str, work: str, port: str) -> None:
        config = {"initial.broker.registration.timeout.ms": PATIENCE * 1000, "broker.session.timeout.ms": 12000,
                  "replica.fetch.max.bytes": 65536, "auto.leader.rebalance.enable": "false"}
        super().__init__(work, libs, [1, 2], int(port), config=config, controller=9)
        self.kafsck, self.release = kafsck, release
        self._client = Client(client_libs)  # LabClient does not compile against old releases
        moved_in_4_4 = {"kafka-configs.sh": "kafka.admin.ConfigCommand"} if release.startswith("3.") else {}
        for name, main_class in (TOOLS | moved_in_4_4).items():
            java = [*self.java(), main_class]
            Path(work, name).write_text(f'#!/bin/sh\nexec {shlex.join(java)} "$@"\n')
            Path(work, name).chmod(0o755)

    def format_node(self, n: int, *args: str) -> None:
        self.shell(shlex.join(["kafka-storage.sh", "format", "-t", self.s["cluster"], "-c", self.write_config(n), *args]))

    def shell(self, command: str) -> str:
        self.say("$", command)
        env = os.environ | {"PATH": self.root + os.pathsep + os.environ["PATH"]}
        done = subprocess.run(command.replace("HOST:9092", self.bootstrap()), shell=True, cwd=self.root, env=env,
                              capture_output=True, text=True, check=False)
        assert done.returncode == 0, done
        return done.stdout

    def predict(self, *args: str) -> str:
        done = subprocess.run([self.kafsck, "predict", *args, "--kafka", self.release], capture_output=True, text=True, check=False)
        assert done.returncode in (0, 1), done
        return done.stdout

    def predicted(self, kind: str, *args: str) -> list[dict[str, Any]]:
        return [line for line in map(json.loads, self.predict(*args, "--json").splitlines()) if line["type"] == kind]

    def start_broker(self, n: int) -> None:
        self.start(n)
        self.ready(timeout=PATIENCE)


def commands_in(text: str) -> list[str]:
    return re.findall(r"^ +((?:kafka-\S+\.sh|xargs) .*)$", text, re.MULTILINE)


def fork(site: Site) -> None:
    """Broker 1 stops with 30 more records. Broker 2 then leads "forked"; "waiting" has no leader."""
    site.create("forked", {p: [1, 2] for p in FORKED})
    site.create("waiting", {0: [1, 2]})
    time.sleep(6)  # kafsck takes a checkpoint as proof only for an epoch older than the checkpoint interval
    partitions = [("waiting", 0)] + [("forked", p) for p in FORKED]
    for prefix, count, then_stop in ("both-", 10, 2), ("first-", 30, 1):
        for topic, p in partitions:
            assert site.produce(topic, prefix, count, partition=p)["acked"] == count
        site.stop(then_stop)
    site.start_broker(2)
    for p in FORKED:
        site.call("elect", topic="forked", partition=p, type="unclean")
        site.wait_leader("forked", 2, p, PATIENCE)
        site.produce("forked", "second-", 5, partition=p)


def follow_step(site: Site, step: dict[str, Any], copy: str) -> None:
    kind = step["kind"]
    if kind == "keep" or step["continues"] or step.get("later"):  # the drill takes these steps
        return
    assert kind in ("keep-stopped", "setting", "stop", "copy", "save", "start", "elect", "inspect", "undo-setting"), step
    for n in step["brokers"] if kind == "stop" else []:
        site.stop(n)
    for n in step["brokers"] if kind == "start" else []:
        site.start_broker(n)
    if kind == "copy" and step["brokers"]:
        shutil.rmtree(copy)
        site.snapshot(copy)
    if kind == "undo-setting":
        wait_in_sync(site)
    if kind == "save":  # its exit code reports the loss
        site.shell(step["command"].replace("kafsck", shlex.quote(site.kafsck), 1) + "; [ $? -lt 4 ]")
    elif step["command"]:
        shown = site.shell(step["command"])
        assert kind != "inspect" or set(re.findall(r"Leader: (\S+)", shown)) == {"1"}, shown


def wait_in_sync(site: Site) -> None:
    site.wait_isr("waiting", [1, 2], timeout=PATIENCE)
    for p in FORKED:
        site.wait_isr("forked", [1, 2], p, PATIENCE)


def elect(site: Site) -> None:
    copy = f"{site.root}/forks"
    site.snapshot(copy)
    promised = {line["partition"]: line["lost"] for line in site.predicted("predicted-leader", "leader", copy) if line["leader"] == 1}
    assert promised == {"waiting-0": 0} | {f"forked-{p}": 5 for p in FORKED}, promised
    for step in site.predicted("step", "leader", "--out", f"{site.root}/elections", copy):
        print(step["text"], flush=True)
        follow_step(site, step, copy)
    wait_in_sync(site)
    for name in promised:
        topic, p = name.split("-")
        site.consume(topic, partition=int(p), out=f"{site.root}/read")
        read = Path(site.root, "read").read_text()
        assert [read.count(prefix) for prefix in ("both-", "first-", "second-")] == [10, 30, 0], (name, read)


def throttle(site: Site) -> None:
    site.stop(2)
    site.produce("waiting", "bulk-", 1200, size=10000, group=4)
    copy = f"{site.root}/behind"
    site.snapshot(copy)
    question = ["catchup", "--throttle", "200KB", "--leader-throttle", "200KB", "--write-rate", "1KB", copy]
    promised = max(line["seconds"] or 0 for line in site.predicted("predicted-catchup", *question))
    text = site.predict(*question)
    print(text, flush=True)
    to_set, to_remove = map(commands_in, text.split("Remove the throttle when"))
    own = [command for command in to_set if "brokers --entity-name 2 " in command]
    assert bool(own) == ("as soon as it is up" in " ".join(text.split()))
    for command in to_set[: len(to_set) - len(own)]:
        site.shell(command)
    site.start_broker(2)
    began = time.time()
    for command in own:
        site.shell(command)
    segments = [Path(site.node_dir(n), "waiting-0", f"{0:020}.log") for n in (1, 2)]
    site.until("the catch-up", lambda: segments[0].stat().st_size == segments[1].stat().st_size, PATIENCE)
    # The time of the last write does not depend on how long the commands above took.
    took = segments[1].stat().st_mtime - began
    site.say(f"the catch-up took {took:.0f} s, predicted {promised:.0f} s")
    assert promised > 40 and took > promised / 2  # unthrottled it takes seconds; a busy machine only makes it longer
    wait_in_sync(site)
    for command in to_remove:
        site.shell(command)
    for entities in "topics", "brokers":
        left = site.shell(f"kafka-configs.sh --bootstrap-server HOST:9092 --describe --entity-type {entities}")
        assert "throttled" not in left and "unclean" not in left, left


def main(site: Site) -> None:
    try:
        site.format()
        for node in reversed(site.all_ids()):
            site.start(node)
        site.ready(timeout=PATIENCE)
        fork(site)
        elect(site)
        throttle(site)
    finally:
        site.down()


if __name__ == "__main__":
    if len(sys.argv) != 7:
        sys.exit(__doc__)
    main(Site(*sys.argv[1:]))
