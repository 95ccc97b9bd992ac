#!/usr/bin/env python3
"""Tries kafsck-restore and PutBack.java on one real broker, with exports that are made up for each case.

usage: restorecases.py BIN-DIRECTORY LIBS PORT
"""

import base64
import json
import os
import random
import shlex
import subprocess
import sys
import tempfile
import time
import zipfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from kafkalab import Cluster
from launcher import java_bin

JAVA = Path(__file__).resolve().parent.parent / "java"
PASSWORD = "store-secret"
Record = dict[str, Any]


def lost(topic: str, values: Sequence[str], **fields: object) -> list[Record]:
    """Returns records of partition 0, with offsets from 0."""
    common = {"type": "record", "partition": topic + "-0", "leaderEpoch": 0, "timestampMs": int(time.time() * 1000), "key": "aw=="}
    common |= {"timestampType": "CreateTime", "transactionState": "none", "codec": "none", "mark": "absent", **fields}
    return [{**common, "offset": i, "value": base64.b64encode(v.encode()).decode()} for i, v in enumerate(values)]


class Cases:
    def __init__(self, lab: Cluster, binaries: str, tls_port: int) -> None:
        self.lab, self.binaries, self.tls_port = lab, binaries, tls_port
        self.export = Path(lab.root, "lost.jsonl")

    def save(self, records: Sequence[Record]) -> None:
        lines = [{"type": "kafsck", "schema": 1, "command": "export"}, *records, {"type": "summary"}]
        self.export.write_text("".join(json.dumps(line) + "\n" for line in lines))

    def command(self, *flags: str) -> list[str]:
        return [self.binaries + "/kafsck-restore", str(self.export), "--bootstrap-server", self.lab.bootstrap(), "--execute", *flags]

    def run(self, command: Sequence[str], want: int = 0) -> str:
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        assert done.returncode == want and PASSWORD not in done.stdout, f"exit code {done.returncode}: {done.stdout}"
        return done.stdout

    def put_back(self, want: int = 0) -> str:
        return self.run([*self.lab.java(), str(JAVA / "PutBack.java"), str(self.export), "--bootstrap-server", self.lab.bootstrap()], want)

    def config_command(self) -> str:
        """Kafka 4.4 moved the class."""
        with zipfile.ZipFile(next(Path(self.lab.s["libs"]).glob("kafka-tools-[0-9]*.jar"))) as jar:
            moved = "org/apache/kafka/tools/ConfigCommand.class" in jar.namelist()
        return "org.apache.kafka.tools.ConfigCommand" if moved else "kafka.admin.ConfigCommand"

    def values(self, topic: str) -> list[str]:
        out = Path(self.lab.root, "read.jsonl")
        self.lab.consume(topic, out=str(out), isolation="read_committed", timeoutMs=120000)
        return [json.loads(line)["value"] for line in out.read_text().splitlines()]

    def killed_under_append_time(self) -> None:
        """PutBack sends a part. Pairs of restores are then killed at random, while another producer writes."""
        self.lab.create("ticks", {0: [1]}, message_timestamp_type="LogAppendTime")
        want = ["tick" if i % 3 else f"lost-{i}" for i in range(3000)]
        self.save(lost("ticks", want[:100]))
        self.put_back()
        self.save(lost("ticks", want))
        for _ in range(12):
            runs = [subprocess.Popen(self.command("--rate", rate), stdout=subprocess.DEVNULL) for rate in ("300", "170")]
            time.sleep(random.uniform(0.1, 0.7))
            self.lab.produce("ticks", "other-", 2)
            for run in runs:
                run.kill()
                run.wait()
            Path(f"{self.export}.receipt").unlink(missing_ok=True)
        assert len(self.values("ticks")) > 124, "no run lived long enough to send anything"
        self.run(self.command())
        assert [v for v in self.values("ticks") if not v.startswith("other-")] == want

    def limits(self) -> None:
        """PutBack stops at a record that is too large. The commands that the restore prints lift that limit and another."""
        self.lab.create("small", {0: [1]}, max_message_bytes=2000)
        want = [f"v{i}" for i in range(10)]
        want[3] = random.randbytes(4000).hex()
        self.save(lost("small", want, codec="gzip", leaderEpoch=-1, timestampMs=int(time.time() * 1000) - 7_200_000))
        said = self.put_back(want=1)
        assert self.values("small") == want[:3] and "3 of 10 records were written" in said, said
        self.lab.call("alterTopic", topic="small", configs={"message.timestamp.before.max.ms": "3600000"})
        self.lab.until("the new limit", lambda: self.run(self.command(), want=4).count("kafka-configs.sh") == 2)
        for line in self.run(self.command(), want=4).splitlines():
            if "kafka-configs.sh" in line:
                self.run([*self.lab.java(), self.config_command(), *shlex.split(line)[1:]])
        self.run(self.command())
        assert self.values("small") == [v[:40] for v in want]

    def transactions(self) -> None:
        """The first records of a transaction are in the log and a third is lost. The restore waits for its end."""
        for ending, want in ("commit", ["first", "second", "plain-1", "third"]), ("abort", ["plain-1", "first", "second", "third"]):
            self.lab.create(ending, {0: [1]})
            hold = [*self.lab.java(), str(JAVA / "HoldTransaction.java"), self.lab.bootstrap(), ending]
            with subprocess.Popen(hold, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as producer:
                assert producer.stdout is not None and "open\n" in producer.stdout
                self.lab.produce(ending, "plain-", 1)
                log = subprocess.run([self.binaries + "/kafsck", "export", f"{self.lab.log_dirs(1)[0]}/{ending}-0"], capture_output=True, check=False)
                head = [r for r in map(json.loads, log.stdout.splitlines()) if r.get("transactional")]
                third = {**head[1], "offset": 2, "sequence": 2, "value": base64.b64encode(b"third").decode()}
                self.save([{**r, "transactionState": "committed"} for r in (*head, third)])
                assert "kafka-transactions.sh" not in self.run(self.command("--timeout", "1s"), want=1)
                producer.communicate(ending)
            self.run(self.command())
            assert self.values(ending) == want, self.values(ending)

    def mutual_tls(self) -> None:
        """The stores are those that Java's keytool wrote."""
        self.lab.create("secure", {0: [1]})
        for kind in "jks", "p12":
            self.save(lost("secure", [kind]))
            config = Path(self.lab.root, "client.properties")
            config.write_text("security.protocol=SSL\n" + "".join(f"{k}={v}\n" for k, v in stores(self.lab.root, kind).items()))
            command = self.command("--command-config", str(config))
            command[3] = f"127.0.0.1:{self.tls_port}"
            self.run(command)
        assert self.values("secure") == ["jks", "p12"]


def stores(root: str, kind: str) -> dict[str, str]:
    return {
        "ssl.keystore.location": f"{root}/key.{kind}",
        "ssl.keystore.password": PASSWORD,
        "ssl.truststore.location": f"{root}/trust.{kind}",
        "ssl.truststore.password": PASSWORD,
    }


def make_stores(root: str) -> None:
    def keytool(arguments: str) -> None:
        subprocess.run([java_bin().removesuffix("java") + "keytool", *arguments.split(), "-noprompt"], cwd=root, check=True, capture_output=True)

    keytool(f"-genkeypair -keyalg EC -alias me -dname CN=me -ext san=ip:127.0.0.1 -keystore key.p12 -storepass {PASSWORD}")
    keytool(f"-exportcert -alias me -file me.der -keystore key.p12 -storepass {PASSWORD}")
    keytool(f"-importkeystore -srckeystore key.p12 -srcstorepass {PASSWORD} -destkeystore key.jks -deststoretype JKS -deststorepass {PASSWORD}")
    for name, kind in ("trust.p12", "PKCS12"), ("trust.jks", "JKS"):
        keytool(f"-importcert -alias me -file me.der -keystore {name} -storetype {kind} -storepass {PASSWORD}")


def main() -> None:
    binaries, libs, port = os.path.abspath(sys.argv[1]), sys.argv[2], int(sys.argv[3])
    with tempfile.TemporaryDirectory() as root:
        make_stores(root)
        lab = Cluster(root, libs, nodes=[1], port=port, quiet=True)
        client_port, controller_port = lab.ports(1)
        tls_port = max(client_port, controller_port) + 1
        listeners = f"PLAINTEXT://127.0.0.1:{client_port},SSL://127.0.0.1:{tls_port}"
        lab.s["config"] = {
            "listeners": f"{listeners},CONTROLLER://127.0.0.1:{controller_port}",
            "advertised.listeners": listeners,
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL",
            "ssl.client.auth": "required",
            "transaction.state.log.num.partitions": 1,
            "transaction.state.log.replication.factor": 1,
            "transaction.state.log.min.isr": 1,
            **stores(root, "jks"),
        }
        try:
            lab.format()
            lab.start(1)
            lab.ready(timeout=300)
            cases = Cases(lab, binaries, tls_port)
            for case in cases.mutual_tls, cases.killed_under_append_time, cases.transactions, cases.limits:
                case()
                print("passed:", case.__name__, flush=True)
        finally:
            lab.down()


if __name__ == "__main__":
    main()
