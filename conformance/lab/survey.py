"""python3 survey.py KAFSCK-RESTORE LIBS WORK PORT

Asks a live cluster what kafsck --bootstrap-server asks, in five states, and compares the answers with what was done to it.
The brokers' request logs have to show that each kind of request has succeeded. The answers go to WORK/answers.jsonl."""

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

from kafkalab import Cluster
from launcher import HERE

Json = dict[str, Any]
REQUESTS = {"API_VERSIONS", "METADATA", "DESCRIBE_CONFIGS", "LIST_OFFSETS", "OFFSET_FOR_LEADER_EPOCH", "DESCRIBE_LOG_DIRS", "DESCRIBE_TOPIC_PARTITIONS", "DESCRIBE_QUORUM"}
UNSUPPORTED_VERSION = 35  # a client's first ApiVersions request may be newer than the broker
PATIENCE = 180  # seconds; the machine may be busy


class LoggingCluster(Cluster):
    """Its nodes log each request with its response."""

    def java(self) -> list[str]:
        file = Path(self.root, "log4j2.properties")
        if not file.exists():
            file.write_text(Path(HERE, file.name).read_text() + "logger.requests.name = kafka.request.logger\nlogger.requests.level = DEBUG\n")
        return [*super().java(), f"-Dlog4j2.configurationFile={file}"]


class Surveyor:
    def __init__(self, program: str, lab: Cluster) -> None:
        self.program = program
        self.lab = lab

    def ask(self, broker: int, starts: dict[str, int]) -> Json:
        question = {"ClusterID": self.lab.s["cluster"], "Broker": broker, "Starts": starts, "AwaitsSession": not self.lab.alive(broker)}
        command = [self.program, "--answer", "survey", "--bootstrap-server", self.lab.bootstrap()]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as child:
            assert child.stdin
            assert child.stdout
            print(json.dumps(question), file=child.stdin, flush=True)  # the end of its input would stop it
            answer: Json = json.loads(child.stdout.read())
            assert child.wait() == 0
        with Path(self.lab.root, "answers.jsonl").open("a") as answers:
            print(json.dumps(answer), file=answers)
        return answer


def want(got: Json, **fields: object) -> None:
    """A field that is wanted as None has to be absent or null."""
    assert {name: got.get(name) for name in fields} == fields, (fields, got)


def stuck_follower(lab: Cluster, surveyor: Surveyor) -> None:
    """The leader's only batch is damaged, so its follower cannot fetch it."""
    lab.create("stuck", {0: [1, 2]})
    lab.stop(2)
    lab.produce("stuck", "lost-", 1)
    with next(Path(lab.node_dir(1)).glob("*/stuck-0/*.log")).open("r+b") as log:
        log.seek(-3, 2)
        log.write(b"!")
    lab.start(2)
    lab.until("the answer to show no progress", lambda: surveyor.ask(2, {})["Partitions"]["stuck-0"].get("StuckAt") == 0, PATIENCE)
    lab.call("deleteTopic", topic="stuck")


def follower_in_sync(lab: Cluster, surveyor: Surveyor) -> None:
    """DONE needs the follower's own end, and the leader's high watermark."""
    lab.create("synced", {0: [1, 2]})
    lab.produce("synced", "copied-", 5)

    def has_all() -> bool:
        partition = surveyor.ask(2, {})["Partitions"]["synced-0"]
        return bool(partition.get("OwnEnd") == 5 and partition["Log"].get("HighWatermark") == 5)

    lab.until("the answer to show the follower's end", has_all, PATIENCE)
    lab.call("deleteTopic", topic="synced")


def stopped_leader(lab: Cluster, surveyor: Surveyor) -> None:
    pair = lab.create("pair", {0: [2, 1]}, min_insync_replicas=2, cleanup_policy="compact", unclean_leader_election_enable="true")
    lab.create("plain", {0: [2, 1]}, retention_ms=3_600_000, retention_bytes=1_000_000)
    lab.create("only1", {0: [1]})
    lab.create("only2", {partition: [2] for partition in range(2)})
    lab.create("aged", {0: [2, 1]}, retention_ms=1, follower_replication_throttled_replicas="0:2")
    lab.produce("aged", "expired-", 10)
    lab.produce("plain", "young-", 30)
    lab.stop(2)
    lab.wait_leader("plain", 1, timeout=PATIENCE)
    lab.produce("plain", "later-", 7)
    lab.call("deleteRecords", topic="plain", offset=4)

    answer = surveyor.ask(2, {"aged-0": 5, "pair-0": 0, "plain-0": 5})
    want(answer, ClusterID=lab.s["cluster"], Broker=2, Brokers=[1], Silent=None, Leaderless=None, MayHideTopics=None, UsesZooKeeper=None)
    want(answer["Quorum"], Voters=[9], Following=[9], IsDynamic=True)
    assert sorted(answer["Partitions"]) == ["aged-0", "only2-0", "only2-1", "pair-0", "plain-0"], answer
    eligible, plain = answer["Partitions"]["pair-0"], answer["Partitions"]["plain-0"]
    want(eligible, TopicID=pair, Leader=1, LeaderEpoch=1, Replicas=[2, 1], ISR=[1], ELR=[2], IsELRUnknown=None, Offline=[2], Failure=None)
    want(eligible["Settings"], CleanupPolicy="compact", IsTiered=None, AllowsUnclean=True, SetsUnclean=True)
    want(plain, ELR=None, IsELRUnknown=None)
    want(plain["Settings"], CleanupPolicy="delete", AllowsUnclean=False, SetsUnclean=None)
    want(answer["Partitions"]["aged-0"]["Settings"], Throttles=["follower.replication.throttled.replicas"])
    size = sum(log.stat().st_size for log in Path(lab.node_dir(1)).glob("*/plain-0/*.log"))
    want(plain["Log"], Start=4, End=37, Epochs=[{"Epoch": 0, "Start": 4}, {"Epoch": 1, "Start": 30}], Bytes=size)
    want(plain["Log"]["Retention"], Unexpired=4, Bytes=1_000_000)
    want(answer["Partitions"]["aged-0"]["Log"]["Retention"], Unexpired=10, Bytes=-1)


def no_leader(lab: Cluster, surveyor: Surveyor) -> None:
    """Broker 2 returns, and has missed records of the last in-sync replica."""
    lab.stop(1)
    lab.start(2)
    lab.wait_leader("only2", 2, timeout=PATIENCE)
    answer = surveyor.ask(2, {})
    want(answer, Brokers=[2], Leaderless=["only1-0"], OfflineDirs=None)
    want(answer["Partitions"]["plain-0"], Leader=-1, ELR=[1], Log=None, Failure=None, Ends={"2": 30})


def offline_directory(lab: Cluster, surveyor: Surveyor) -> None:
    second = Path(lab.log_dirs(2)[1])
    name = next(second.glob("only2-*")).name
    second.chmod(0o555)
    try:
        lab.wait_leader("only2", -1, int(name[-1]), timeout=PATIENCE)
    finally:
        second.chmod(0o755)
    answer = surveyor.ask(2, {})
    want(answer, Brokers=[2], OfflineDirs=[str(second)])
    want(answer["Partitions"][name], Leader=-1, Offline=[2])


def check_requests(lab: Cluster) -> None:
    """A partition may have an error, such as that it has no leader. A request as a whole may not."""
    succeeded = set()
    for node in lab.s["nodes"]:
        for logged in re.findall(r'Completed request:(\{.*"clientId":"kafsck-restore".*\}) \(', Path(lab.log_file(node)).read_text()):
            exchange = json.loads(logged)
            kind, response = exchange["requestHeader"]["requestApiKeyName"], exchange["response"]
            code = response.get("errorCode", 0)
            assert code == 0 or (kind, code) == ("API_VERSIONS", UNSUPPORTED_VERSION), exchange
            assert kind in REQUESTS, exchange
            if not re.search(r'"errorCode": -?[1-9]', json.dumps(response)):
                succeeded.add(kind)
    assert succeeded == REQUESTS, REQUESTS - succeeded


def main(program: str, libs: str, work: str, port: str) -> None:
    # Retention must not run.
    config = {"replica.high.watermark.checkpoint.interval.ms": 500, "broker.session.timeout.ms": 9000, "log.initial.task.delay.ms": 3_600_000}
    lab = LoggingCluster(work, libs, nodes=[1, 2], port=int(port), dirs=2, controller=9, dynamic=True, config=config, quiet=True)
    try:
        lab.up()
        for state in (stuck_follower, follower_in_sync, stopped_leader, no_leader, offline_directory):
            state(lab, Surveyor(program, lab))
    finally:
        lab.down()
    check_requests(lab)


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    main(*sys.argv[1:])
