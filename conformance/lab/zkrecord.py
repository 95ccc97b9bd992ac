#!/usr/bin/env python3
"""Record a small cluster with ZooKeeper, for testdata/fixtures/zookeeper-clusters.tar.zst.

The stages:

  healthy   two brokers with the topics orders, again and doomed; ZooKeeper also holds credentials and another application
  incident  again was deleted and created anew, and later was created. The second broker was then elected uncleanly
  deleting  doomed is marked for deletion, which waits for the first broker
  healed    both brokers ran again, and were stopped cleanly
  restored  the brokers of healed ran with the ZooKeeper of healthy

truth.json has what the clients saw at each stage, and what a broker said about an empty ZooKeeper.
"""

import argparse
import json
import shutil
import tempfile
import time
from pathlib import Path

from kafkalab import Reply
from zookeeper import ZooKeeperCluster

SECRET = "lab-only-secret"
TIMEOUT = 240
CONFIG = {
    "unclean.leader.election.enable": "true",
    "auto.leader.rebalance.enable": "false",
    "replica.high.watermark.checkpoint.interval.ms": 500,
    "log.segment.delete.delay.ms": 500,
    "password.encoder.secret": SECRET,
}


class Recording:
    def __init__(self, lab: ZooKeeperCluster, out: Path) -> None:
        self.lab = lab
        self.out = out
        self.first, self.second = lab.s["nodes"]
        self.truth: Reply = {}

    def run(self) -> None:
        self.record_healthy()
        self.record_election()
        self.record_deletion()
        self.record_restored_backup()
        self.record_empty_zookeeper()
        (self.out / "truth.json").write_text(json.dumps(self.truth, indent=1) + "\n")

    def stage(self, name: str, *topics: str) -> None:
        time.sleep(1.5)  # for the checkpoint of the high watermarks
        self.truth[name] = {topic: self.lab.call("describe", check=False, topic=topic) for topic in topics}
        self.lab.snapshot(str(self.out / name))

    def produce(self, topic: str, prefix: str, count: int, partition: int = 0) -> Reply:
        return self.lab.produce(topic, prefix, count, partition=partition, group=5, out=str(self.out / "acks.jsonl"))

    def add_topic(self, name: str, prefix: str) -> None:
        self.lab.create(name, {0: [self.first, self.second]}, retention_ms=-1)
        self.produce(name, prefix, 10)

    def record_healthy(self) -> None:
        lab = self.lab
        for n in reversed(lab.all_ids()):
            lab.start(n)
        lab.ready(timeout=TIMEOUT)
        lab.create("orders", {0: [self.first, self.second], 1: [self.second, self.first]}, retention_ms=-1)
        for partition in (0, 1):
            self.produce("orders", "base-", 20, partition)
        self.add_topic("again", "old-")
        self.add_topic("doomed", "doomed-")
        lab.add_scram_user("operator", SECRET)
        lab.call("alterBroker", broker=str(self.first), configs={"listener.name.plaintext.ssl.key.password": SECRET})
        lab.shell(
            f"addauth digest payroll:{SECRET}",
            f"create /payroll {SECRET} auth::cdrwa",
            f"create {lab.chroot}/payroll {SECRET}",
            f"create {lab.chroot}/delegation_token/tokens/payroll {SECRET}",
        )
        self.stage("healthy", "orders", "again", "doomed")

    def record_election(self) -> None:
        lab = self.lab
        lab.call("deleteTopic", topic="again")
        lab.until("the deletion", lambda: not any(Path(lab.root).glob("node*/again-0")), TIMEOUT)
        lab.until("a new topic", lambda: lab.create("again", {0: [self.first, self.second]}, retention_ms=-1), TIMEOUT)
        self.produce("again", "new-", 10)
        self.add_topic("later", "later-")
        lab.stop(self.second)
        lab.wait_isr("orders", [self.first], timeout=TIMEOUT)
        self.produce("orders", "lost-", 15)
        time.sleep(1.5)
        lab.kill(self.first)
        lab.start(self.second)
        lab.wait_leader("orders", self.second, timeout=TIMEOUT)
        self.produce("orders", "after-", 10)
        self.stage("incident", "orders", "again", "doomed", "later")

    def record_deletion(self) -> None:
        lab = self.lab
        lab.call("deleteTopic", check=False, topic="doomed", timeoutMs=3000)
        self.stage("deleting", "orders", "doomed")
        lab.start(self.first)
        for partition in (0, 1):
            lab.wait_isr("orders", [self.first, self.second], partition, TIMEOUT)
        lab.until("the deletion", lambda: not any(Path(lab.root).glob("node*/doomed-0")), TIMEOUT)
        for n in (self.first, self.second, lab.zookeeper):
            lab.stop(n)
        self.stage("healed")

    def record_restored_backup(self) -> None:
        lab = self.lab
        shutil.rmtree(lab.node_dir(lab.zookeeper))
        shutil.copytree(self.out / "healthy/zookeeper", lab.node_dir(lab.zookeeper))
        lab.restart_zookeeper(sessions=2)
        lab.start(self.first)
        lab.start(self.second)
        lab.ready(timeout=TIMEOUT)
        time.sleep(5)
        ends = {topic: lab.call("offsets", check=False, topic=topic, timeoutMs=5000) for topic in ("orders", "again", "doomed", "later")}
        self.truth["restoredOffsets"] = ends
        self.produce("orders", "restored-", 5)
        self.stage("restored", "orders", "again", "doomed", "later")

    def record_empty_zookeeper(self) -> None:
        lab = self.lab
        for n in lab.all_ids():
            lab.kill(n)
        shutil.rmtree(lab.node_dir(lab.zookeeper))
        lab.start(lab.zookeeper)
        lab.start(self.first)
        lab.until("the broker's exit", lambda: not lab.alive(self.first), TIMEOUT)
        lines = Path(lab.log_file(self.first)).read_text().replace(lab.root, "/var/lib/kafka").splitlines()
        self.truth["emptyZooKeeper"] = [line for line in lines if "Exception" in line][-1]
        lab.snapshot(str(self.out / "emptied"), [lab.zookeeper])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=Path, help="a new directory")
    parser.add_argument("--libs", required=True, help="the directory with the jars of the brokers and ZooKeeper")
    parser.add_argument("--client-libs", help="the jars of Kafka 3.9 or later, if the brokers are older")
    parser.add_argument("--brokers", type=int, nargs=2, default=[1, 2], metavar="ID")
    parser.add_argument("--chroot", default="")
    parser.add_argument("--separate-log", action="store_true", help="give ZooKeeper a dataLogDir")
    parser.add_argument("--compression", choices=["gz", "snappy"], default="", help="of ZooKeeper's snapshots")
    parser.add_argument("--port", type=int, default=20000, help="the first of 6 loopback ports")
    args = parser.parse_args()
    out = args.out.resolve()
    out.mkdir(parents=True)
    with tempfile.TemporaryDirectory() as work:
        lab = ZooKeeperCluster(work, args.libs, args.brokers, args.port, config=CONFIG, controller=999, client_libs=args.client_libs)
        lab.chroot, lab.separate_log, lab.compression, lab.session_ms = args.chroot, args.separate_log, args.compression, 18000
        try:
            Recording(lab, out).run()
        finally:
            lab.down()
            for log in Path(work).glob("server-*.log"):
                (out / log.name).write_text(log.read_text().replace(lab.root, "/var/lib/kafka"))


if __name__ == "__main__":
    main()
