"""Judges the conditions of the steps by the output of Kafka's own tools, as their texts ask."""

import json
import re
import shutil
import subprocess
from typing import Any

from onebroker.scene import SICK, Scene

TOOLS = {
    "kafka-configs.sh": "ConfigCommand",
    "kafka-topics.sh": "TopicCommand",
    "kafka-metadata-quorum.sh": "MetadataQuorumCommand",
    "kafka-log-dirs.sh": "LogDirsCommand",
    "kafka-cluster.sh": "ClusterTool",
}
MAX_LAG = 10


def output(scene: Scene, tool: str, words: list[str]) -> str:
    done = subprocess.run([*scene.lab.java(), "org.apache.kafka.tools." + TOOLS[tool], *words], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(done.stdout + done.stderr)
    return re.sub(r"(?m)^\[\d{4}-.*\n", "", done.stdout)  # the lab's tools log to the same stream


def partitions(shown: str) -> dict[str, dict[str, str]]:
    rows = (dict(re.findall(r"(\w+): (\S*)", line)) for line in shown.splitlines() if "Partition:" in line)
    return {row["Topic"] + "-" + row["Partition"]: row for row in rows}


def following(shown: str) -> set[int]:
    """Return the voters without lag, or none if there is no leader."""
    rows = [row for row in map(str.split, shown.splitlines()) if row and row[0].isdigit()]
    if not any(row[-1] == "Leader" for row in rows):
        return set()
    return {int(row[0]) for row in rows if row[-1] != "Observer" and int(row[3]) <= MAX_LAG}


def size_on_others(shown: str, names: list[str]) -> int:
    brokers = next(json.loads(line) for line in shown.splitlines() if line.startswith("{"))["brokers"]
    logs = [log for broker in brokers for directory in broker["logDirs"] for log in directory["partitions"]]
    return sum(max(log["size"] for log in logs if log["partition"] == name) for name in names)


def holds(scene: Scene, condition: dict[str, Any], shown: str) -> bool:
    names = condition.get("partitions", [])
    nodes = set(condition.get("nodes", []))
    rows = partitions(shown)
    match condition["kind"]:
        case "partitions-led":
            column = {"only-replica": "Replicas", "only-in-sync": "Isr"}.get(condition.get("except", ""))
            return all(name in names or (column and row[column] == str(SICK)) for name, row in rows.items())
        case "back-in-sync":
            return all(rows[name]["Leader"].isdigit() and str(SICK) in rows[name]["Isr"].split(",") for name in names)
        case "others-in-sync":
            return all(set(row["Isr"].split(",")) - {str(SICK), ""} for row in rows.values())
        case "another-leads":
            columns = ["Isr", "Elr"] if condition.get("outsideElr") else ["Isr"]
            is_member = any(str(SICK) in rows[name].get(column, "").split(",") for name in names for column in columns)
            return all(rows[name]["Leader"].isdigit() for name in names) and not is_member
        case "last-copy-safe":
            return not any(rows[name]["Leader"].isdigit() for name in names)
        case "voters-follow":
            return bool(following(shown)) and nodes <= following(shown)
        case "quorum-stands":
            return len(nodes & following(shown)) > (len(nodes) + 1) // 2
        case "space-free":
            return size_on_others(shown, names) <= shutil.disk_usage(scene.data).free
    raise AssertionError(condition)
