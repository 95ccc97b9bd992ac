"""python3 -m onebroker KAFSCK LIBS WORK PORT [--zookeeper | --single | --dynamic | --controller] [--ask [--secured | --two-disks]] [INCIDENT...]

Plays the incidents one after another on a cluster under traffic. After each, the broker leads, and must serve every
acknowledged record that an intact batch held. With --ask, kafsck asks the cluster through the kafsck-restore beside it."""

import sys
import time
from pathlib import Path

from kafkalab import Cluster
from secured import Security
from zookeeper import ZooKeeperCluster

from onebroker import asked_incidents, incidents, moved, patched
from onebroker.asking import AskingOperator
from onebroker.operator import Operator
from onebroker.scene import SICK, Scene

MAX_COMMANDS = 3


def play(kafsck: str, scene: Scene, incident: incidents.Incident) -> str:
    """Return the incident's row of the table."""
    print("===", incident.__name__, flush=True)
    scene.reset()
    incident(scene)
    if isinstance(scene.lab, ZooKeeperCluster):  # a start fails until the old session has expired
        time.sleep(ZooKeeperCluster.session_ms / 1000 + 2)
    operator = Operator(kafsck, scene, Path(scene.lab.root, incident.__name__))
    lines = operator.recover()
    print(operator.after_start, flush=True)
    assert operator.commands <= MAX_COMMANDS, operator.commands
    assert not scene.remedies, "no step has checked these conditions"
    assert scene.expected_advice in " ".join(operator.texts)
    assert operator.has_started != (incident in incidents.HELD_BACK)
    if not operator.has_started:
        incidents.HELD_BACK[incident](scene)
    unread = scene.unread()
    if incident in incidents.TRAPS:
        assert unread, "the trap has truncated nothing"
        assert unread <= operator.kept(), unread
        assert "truncated" in operator.after_start
        assert "truncated none" not in operator.after_start
        for file in scene.data.glob("prestart-*.kafsck"):  # this incident is over
            file.rename(operator.desk / file.name)
        scene.destroyed += " ".join(unread).encode()
    else:
        assert not unread, unread
    return f"| {incident.__name__} | {operator.commands} | {lines} | {len(unread)} |"


def play_asking(kafsck: str, scene: Scene, incident: incidents.Incident) -> str:
    """Return the incident's row of the table. What a start truncates is restored, so every record has to be readable."""
    print("===", incident.__name__, flush=True)
    scene.reset()
    incident(scene)
    if incident is incidents.unclean_election:
        scene.all_disks = Path(scene.lab.root, "all-disks")
        scene.lab.snapshot(str(scene.all_disks))
    operator = AskingOperator(kafsck, scene, Path(scene.lab.root, incident.__name__))
    operator.recover()
    assert not scene.remedies, "no step has checked these conditions"
    assert scene.expected_advice in " ".join(operator.texts)
    held_back = incidents.HELD_BACK | asked_incidents.HELD_BACK
    assert operator.has_started != (incident in held_back)
    if incident in incidents.ORDINARY + asked_incidents.ONE_COMMAND:
        assert (operator.commands, operator.checks) == (1, 0), (operator.commands, operator.checks)
    if not operator.has_started:
        held_back[incident](scene)
    elif incident in (incidents.flipped_bit, incidents.power_cut) and len(scene.nodes) == 1:  # no other replica had those batches
        assert operator.result == "LOST", operator.result
        known = operator.desk / "known.jsonl"
        known.write_text(operator.run("loss", "--json", str(scene.data)))
        scene.receipts.append(known)
    elif incident is incidents.hidden_topic:
        assert operator.result == "NOT COMPARED", operator.result
    else:
        assert operator.result == "DONE", operator.result
    assert not scene.unread()
    if incident in incidents.TRAPS:  # only the receipt of this incident accounts for those records
        for file in scene.data.glob("prestart-*.kafsck"):
            file.rename(operator.desk / file.name)
    scene.receipts += operator.desk.glob("*.receipt")
    if scene.all_disks:
        operator.check_losses()
        operator.check_read_once("pair")
    for cleanup in reversed(scene.cleanups):
        cleanup()
    row = f"| {incident.__name__} | {operator.commands} | {operator.checks} | {operator.result or 'held back'} |"
    print(row, flush=True)
    return row


def main(kafsck: str, libs: str, work: str, port: str, *words: str) -> None:
    nodes = [SICK] if "--single" in words else [1, 2, 3]
    config = {
        "auto.leader.rebalance.enable": "false",
        "transaction.state.log.num.partitions": 1,
        "transaction.state.log.replication.factor": len(nodes),
        "transaction.state.log.min.isr": 1,
    }
    lab: Cluster
    if "--zookeeper" in words:
        lab = ZooKeeperCluster(work, libs, port=int(port), controller=9, config=config, quiet=True)
        chosen = incidents.WITH_ZOOKEEPER
    else:
        has_two_disks = "--two-disks" in words
        controller = 9 if "--controller" in words or has_two_disks else None
        dirs = 2 if has_two_disks else 1
        lab = Cluster(work, libs, nodes, int(port), dirs, config, quiet=True, controller=controller, dynamic="--dynamic" in words)
        chosen = next((incidents.BY_FLAG[word] for word in words if word in incidents.BY_FLAG), incidents.WITH_KRAFT)
    security = Security(lab) if "--secured" in words else None
    if security:
        chosen = incidents.SECURED
    elif "--two-disks" in words:
        chosen = asked_incidents.WITH_TWO_DISKS
    elif "--ask" in words and "--controller" in words:
        chosen = [*asked_incidents.WITH_CONTROLLER, *moved.WITH_CONTROLLER, *chosen]
    elif "--ask" in words and chosen is incidents.WITH_KRAFT:
        chosen = [*incidents.ONLY_ASKED, *chosen]
    faults = [fault for word in words if "--ask" in words for fault in patched.BY_FLAG.get(word, [])]
    if any(x.__name__ in words for x in (*chosen, *faults)):
        chosen = [incident for incident in chosen if incident.__name__ in words]
        faults = [fault for fault in faults if fault.__name__ in words]
    scene = None
    try:
        lab.up()
        if security:
            security.grant()
        scene = Scene(lab, {"segment.bytes" if "--zookeeper" in words else "internal.segment.bytes": 8192}, security)
        assert not scene.unread()
        rows = [patched.play(str(Path(kafsck).resolve()), scene, fault) for fault in faults]
        rows += [(play_asking if "--ask" in words else play)(str(Path(kafsck).resolve()), scene, incident) for incident in chosen]
        scene.ended.set()
        scene.traffic.join()
        columns = "Checks by eye | Afterwards" if "--ask" in words else "Lines | Records only in a kept file"
        print(f"| Incident | Commands | {columns} |", *rows, "PASSED", sep="\n")
    finally:
        lab.down()
        if scene:
            scene.unmount()


if len(sys.argv) < 5:
    sys.exit(__doc__)
main(*sys.argv[1:])
