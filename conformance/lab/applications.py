# mypy: disable-error-code="import-not-found,import-untyped"
"""The applications of streamsdrill.py, and what they have seen.

librdkafka writes "clicks" and the compacted "profiles", and reads the clicks as the group "billing". Kafka Streams counts
them as "alo" and "eos". Connect copies them to a file as "connect-sink", and copies another file to "lines".
"""

import http.client
import json
import random
import subprocess
import threading
import time
from collections import Counter
from pathlib import Path
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition
from launcher import HERE, compiled, java_command
from loadlab import TIMEOUT, LoadCluster
from secured import Security

STREAMS = ("alo", "eos")
BILLING = "billing"
SINK = "connect-sink"
READERS = (*STREAMS, BILLING, SINK)
PARTITIONS = {"clicks": 2, "profiles": 1, "lines": 1, "alo-out": 1, "eos-out": 1}
CONVERTER = "org.apache.kafka.connect.storage.StringConverter"
QUIET = {"log_level": 2, "reconnect.backoff.max.ms": 1000, "topic.metadata.refresh.interval.ms": 5000}


class Applications:
    def __init__(self, lab: LoadCluster, security: Security, root: Path, seed: int) -> None:
        self.lab = lab
        self.security = security
        self.root = root
        self.chance = random.Random(seed)
        self.rest_port = lab.s["port"] + 19
        self.jvm: subprocess.Popen[bytes] | None = None
        self.threads: dict[str, threading.Thread] = {}
        self.wanted: set[str] = set()
        self.sent = 0
        self.clicked_ms: list[float] = []
        self.acknowledged: list[str] = []  # the clicks
        self.profiles: dict[str, str] = {}  # the last acknowledged value of each key
        self.billed: list[str] = []
        self.billed_at: set[tuple[int, int]] = set()  # partitions and offsets
        self.written_at: dict[str, tuple[int, int]] = {}  # where each acknowledged click was written
        root.mkdir()
        for name in "source.txt", "sink.txt":
            (root / name).touch()
        security.write_properties(root / "client.properties", "app")
        worker = {"group.id": "connect", "listeners": f"http://127.0.0.1:{self.rest_port}", "plugin.discovery": "service_load"}
        worker |= {"key.converter": CONVERTER, "value.converter": CONVERTER, "offset.flush.interval.ms": "5000"}
        worker |= {"scheduled.rebalance.max.delay.ms": "0", "consumer.session.timeout.ms": "12000"}
        for kind in "config", "offset", "status":
            worker |= {f"{kind}.storage.topic": f"connect-{kind}", f"{kind}.storage.replication.factor": "-1"}
        worker |= {"offset.storage.partitions": "1", "status.storage.partitions": "1"}
        (root / "worker.properties").write_text("".join(f"{name}={value}\n" for name, value in worker.items()))

    def connection(self) -> dict[str, Any]:
        return self.security.librdkafka() | QUIET

    def create(self) -> None:
        for topic, count in PARTITIONS.items():
            configs = {"cleanup.policy": "compact"} if topic == "profiles" else {"retention.ms": "86400000"}
            assignment = {str(p): self.chance.sample(self.lab.brokers, len(self.lab.brokers)) for p in range(count)}
            self.lab.call("create", topic=topic, assignment=assignment, configs=configs, timeoutMs=60000)
        self.start("producer", *STREAMS, BILLING)
        for name, config in {"source": {"topic": "lines"}, "sink": {"topics": "clicks"}}.items():
            self.rest(f"{name}/config", config | {"connector.class": f"FileStream{name.title()}", "file": f"{self.root}/{name}.txt"})

    def rest(self, path: str, body: object = None, method: str = "PUT") -> None:
        def accepted() -> bool:
            connection = http.client.HTTPConnection("127.0.0.1", self.rest_port, timeout=30)
            try:
                connection.request(method, f"/connectors/{path}", body=json.dumps(body), headers={"Content-Type": "application/json"})
                return connection.getresponse().status < 300
            except OSError:
                return False
            finally:
                connection.close()

        self.lab.until(f"Connect to accept {path}", accepted, TIMEOUT, 1)

    def start(self, *names: str) -> None:
        self.lab.say("start", *names)
        if self.jvm is None:
            classes = compiled(self.lab.s["libs"], Path(HERE, "StreamsLoad.java"), Path(HERE, "load/AppInfoParser.java"))
            command = [*java_command(self.lab.s["libs"], classes), "-Xmx512m", "StreamsLoad", self.security.bootstrap(), str(self.root), "0"]
            with open(self.root / "jvm.log", "a") as log:
                self.jvm = subprocess.Popen(command, stdout=log, stderr=log)
        for name in names:
            if name in STREAMS:
                (self.root / f"run-{name}").touch()
            elif name == SINK:
                self.rest("sink/resume")
            elif name not in self.wanted:
                self.wanted.add(name)
                self.threads[name] = threading.Thread(target=self.bill if name == BILLING else self.produce, daemon=True)
                self.threads[name].start()

    def stop(self, *names: str) -> None:
        self.lab.say("stop", *names)
        self.wanted -= set(names)
        streams = [name for name in names if name in STREAMS and self.jvm]
        for name in streams:
            (self.root / f"run-{name}").unlink(missing_ok=True)
            (self.root / f"idle-{name}").unlink(missing_ok=True)
        if SINK in names and self.jvm:
            self.rest("sink/stop")
        for name in self.threads.keys() & names:
            self.threads.pop(name).join(TIMEOUT)
        self.lab.until("Kafka Streams to stop", lambda: all((self.root / f"idle-{name}").exists() for name in streams), TIMEOUT)

    def kill(self) -> None:
        """End all applications without waiting for the brokers."""
        self.wanted.clear()
        if self.jvm:
            self.jvm.kill()
            self.jvm.wait()
            self.jvm = None

    def click(self, producer: Any, page: str, **where: int) -> None:
        self.sent += 1
        self.clicked_ms.append(time.time() * 1000)
        value = f"{self.sent} {page}"

        def note_click(error: object, message: Any) -> None:
            if not error:
                self.acknowledged.append(value)
                self.written_at[value] = (message.partition(), message.offset())

        producer.produce("clicks", value, f"user{self.chance.randrange(200)}", **where, on_delivery=note_click)

    def note_profile(self, error: object, message: Any) -> None:
        if not error:
            self.profiles[message.key().decode()] = message.value().decode()

    def produce(self) -> None:
        producer = Producer(self.connection() | {"enable.idempotence": True, "message.timeout.ms": 10000})
        while "producer" in self.wanted:
            try:
                # A rare page has no newer count after the incident.
                self.click(producer, f"page{self.chance.randrange(1000 if self.chance.random() < 0.1 else 12)}")
                producer.produce("profiles", str(self.sent), f"user{self.chance.randrange(300)}", on_delivery=self.note_profile)
                with open(self.root / "source.txt", "a") as source:
                    source.write(f"{self.sent}\n")
                producer.poll(0)
            except Exception as error:  # noqa: BLE001 (an application whose producer has failed makes a new one)
                self.lab.say("producer:", error)
                producer = Producer(self.connection() | {"enable.idempotence": True, "message.timeout.ms": 10000})
            time.sleep(0.1)
        producer.flush(15)

    def bill(self) -> None:
        consumer = Consumer(self.connection() | {"group.id": BILLING, "auto.offset.reset": "earliest", "session.timeout.ms": 12000})
        consumer.subscribe(["clicks"])
        while BILLING in self.wanted:
            if (message := consumer.poll(0.3)) is not None and not message.error():
                self.billed.append(message.value().decode())
                self.billed_at.add((message.partition(), message.offset()))
        consumer.close()

    def read(self, *topics: str) -> dict[str, list[tuple[str, str]]]:
        """Return the keys and values that a new read_committed consumer gets."""
        settings = {"group.id": "judge", "enable.auto.commit": False, "enable.partition.eof": True, "fetch.wait.max.ms": 50}
        consumer = Consumer(self.connection() | settings)
        left = {(topic, p) for topic in topics for p in range(PARTITIONS[topic])}
        consumer.assign([TopicPartition(topic, p, OFFSET_BEGINNING) for topic, p in left])
        records: dict[str, list[tuple[str, str]]] = {topic: [] for topic in topics}
        deadline = time.time() + 30
        while left and time.time() < deadline:
            for message in consumer.consume(5000, 0.1):
                if not message.error():
                    records[message.topic()].append(((message.key() or b"").decode(), message.value().decode()))
                elif message.error().code() == KafkaError._PARTITION_EOF:
                    left.discard((message.topic(), message.partition()))
        consumer.close()
        if left:
            raise RuntimeError(f"{left} cannot be read to the end")
        return records

    def clicks_seen(self) -> dict[str, Counter[str]]:
        """Return how often the groups without state have processed each click."""
        return {BILLING: Counter(self.billed), SINK: Counter((self.root / "sink.txt").read_text().splitlines())}

    def unbilled_at_unread_offsets(self, readable: Counter[str]) -> int:
        """Count the clicks that "billing" has missed, apart from those at offsets where it had read an earlier record."""
        return sum(self.written_at.get(click) not in self.billed_at for click in set(readable) - set(self.billed))

    def counts(self) -> dict[str, Counter[str]]:
        """Return how many clicks of each page each application has processed."""
        results = self.read(*(f"{name}-out" for name in STREAMS))
        counts = {name: Counter({page: int(value.split()[1]) for page, value in results[f"{name}-out"]}) for name in STREAMS}
        return counts | {name: pages(clicks) for name, clicks in self.clicks_seen().items()}

    def catch_up(self, *names: str) -> None:
        """Write a last click to each partition, and wait until the applications have processed it and committed."""
        producer = Producer(self.connection() | {"enable.idempotence": True})
        last = [f"last{self.sent}-{p}" for p in range(PARTITIONS["clicks"])]
        for partition, page in enumerate(last):
            self.click(producer, page, partition=partition)
        producer.flush(TIMEOUT)
        waiting = list(names)

        def done() -> bool:
            counts = self.counts()
            waiting[:] = [name for name in names if not all(counts[name][page] for page in last)]
            if waiting:
                time.sleep(2)
            return not waiting

        if not self.lab.within(TIMEOUT, done):
            raise RuntimeError(f"{waiting} do not process new clicks")
        time.sleep(6)


def pages(clicks: Counter[str]) -> Counter[str]:
    return Counter(click.split()[1] for click in clicks.elements())
