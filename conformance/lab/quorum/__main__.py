"""Strike a KRaft quorum with each disaster, take the steps that kafsck prints, and check what clients see afterwards."""

import argparse
import shutil
import sys
from pathlib import Path

from jvm import Jvm

from .cluster import BROKER, FURTHER_VOTER, NODES, PATIENCE, VOTERS, QuorumCluster
from .disasters import DISASTERS, applies
from .operator import EVIDENCE, Operator


def judge(lab: QuorumCluster, operator: Operator) -> None:
    assert all(map(lab.alive, NODES)), "the steps leave a node stopped"
    lab.wait_for_leaders(in_sync=True)
    differences = set(lab.content()) ^ set(lab.s["expected"])
    assert not differences, f"{len(differences)} differences, such as {sorted(differences)[:5]}"
    assert not list(Path(lab.root).glob("disks/*/*-stray")), "a partition was renamed to -stray"
    # Only a login shows that the credentials, which a bundle masks, are the true ones.
    login = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="late" password="late";'
    scram = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-256", "sasl.jaas.config": login}
    lab.create("new", {0: lab.brokers})
    lab.produce("new", "new-", 5, bootstrap=lab.scram_address(BROKER), props=scram)
    assert lab.consume("new")["records"] == 5, "the newest user cannot write"
    voters = set(VOTERS)
    if lab.s["dynamic"]:
        lab.format_node(FURTHER_VOTER, "--no-initial-controllers")
        lab.start_all([FURTHER_VOTER])
        operator.run_on(FURTHER_VOTER, "kafka-metadata-quorum.sh --bootstrap-server HOST:9092 --command-config server.properties add-controller")
        voters.add(FURTHER_VOTER)
    lab.until(f"voters {voters}", lambda: set(lab.call("health")["voters"]) == voters, PATIENCE, 1)


def survives(lab: QuorumCluster, programs: Path, disaster: str, evidence: str) -> bool:
    desk = Path(lab.root, f"{disaster}-{evidence}")
    shutil.rmtree(desk, ignore_errors=True)
    lab.reset()
    operator = Operator(lab, programs, desk, evidence)
    name = f"{Path(lab.root).name} {disaster} from {evidence}"
    try:
        operator.follow(DISASTERS[disaster](lab))
        judge(lab, operator)
    except (AssertionError, RuntimeError) as error:
        print(f"FAIL {name}: {error}; see {desk}", flush=True)
        return False
    finally:
        lab.kill_all()
        for log in Path(lab.root).glob("server-*.log"):
            log.rename(desk / log.name)
    print(f"PASS {name}: {operator.taken} steps", flush=True)
    return True


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m quorum", description=__doc__)
    parser.add_argument("--programs", type=Path, required=True, help="the folder with kafsck and kafsck-restore")
    parser.add_argument("--libs", type=Path, required=True, help="the jars of Kafka 3.9 or later")
    parser.add_argument("--work", type=Path, required=True, help="a cluster that an earlier run has built there is used again")
    parser.add_argument("--port", type=int, default=23000)
    parser.add_argument("--layout", choices=("separate", "combined"), default="separate")
    parser.add_argument("--static", action="store_true", help="use controller.quorum.voters")
    parser.add_argument("--disaster", choices=DISASTERS, action="append", help="default: all that apply")
    parser.add_argument("--evidence", choices=EVIDENCE, help="default: each in turn")
    args = parser.parse_args()
    args.work.mkdir(parents=True, exist_ok=True)
    jvm = Jvm(args.libs, args.work.resolve())
    combined = args.layout == "combined"
    work = args.work.resolve() / f"{jvm.release}-{args.layout}-{'static' if args.static else 'dynamic'}"
    if not (work / "saved").exists():
        shutil.rmtree(work, ignore_errors=True)
    lab = QuorumCluster(work, args.libs, jvm, args.port, combined, not args.static)
    results = []
    try:
        if not lab.saved.exists():
            lab.build()
        for turn, disaster in enumerate(DISASTERS, combined + 2 * jvm.before_4 + args.static):
            if applies(disaster, lab) and disaster in (args.disaster or DISASTERS):
                results.append(survives(lab, args.programs.resolve(), disaster, args.evidence or EVIDENCE[turn % len(EVIDENCE)]))
    finally:
        lab.down()
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
