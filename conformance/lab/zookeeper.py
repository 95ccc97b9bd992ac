"""Runs a lab cluster with ZooKeeper, for Kafka 2.8 to 3.9. The cluster's controller node is the ZooKeeper server."""

import subprocess
from pathlib import Path

from kafkalab import Cluster
from launcher import HERE

KRAFT_ONLY = ("process.roles", "node.id", "controller.", "broker.heartbeat.", "broker.session.", "initial.broker.registration.")


class ZooKeeperCluster(Cluster):
    """The lab freezes, copies and kills ZooKeeper like any other node. Its copy is called zookeeper."""

    chroot = ""
    separate_log = False  # the transaction logs go to a dataLogDir
    compression = ""  # of snapshots: gz or snappy, since ZooKeeper 3.6
    session_ms = 9000

    @property
    def zookeeper(self) -> int:
        return int(self.s["controller"])

    def zookeeper_address(self) -> str:
        return f"127.0.0.1:{self.ports(self.zookeeper)[0]}"

    def config(self, n: int) -> dict[str, object]:
        if n == self.zookeeper:
            return self.zookeeper_config()
        config = {key: value for key, value in super().config(n).items() if not key.startswith(KRAFT_ONLY)}
        return config | {
            "broker.id": n,
            "zookeeper.connect": self.zookeeper_address() + self.chroot,
            "zookeeper.session.timeout.ms": self.session_ms,
            "zookeeper.connection.timeout.ms": 120000,
        }

    def zookeeper_config(self) -> dict[str, object]:
        folder = self.node_dir(self.zookeeper)
        return {
            **({"dataDir": f"{folder}/data", "dataLogDir": f"{folder}/datalog"} if self.separate_log else {"dataDir": folder}),
            "clientPort": self.ports(self.zookeeper)[0],
            "clientPortAddress": "127.0.0.1",
            "admin.enableServer": "false",
            "tickTime": 1000,
            "maxSessionTimeout": 60000,
            "snapCount": 100,  # a short run then writes several snapshots and logs
            "preAllocSize": 64,  # KiB
        }

    def program(self, n: int) -> list[str]:
        logging = f"-Dlog4j.configuration=file:{HERE}/../live/log4j.properties"  # these releases also come with Log4j 1
        if n != self.zookeeper:
            return [logging, *super().program(n)]
        return [logging, f"-Dzookeeper.snapshot.compression.method={self.compression}", "org.apache.zookeeper.server.ZooKeeperServerMain"]

    def format_node(self, n: int, *args: str) -> None:
        """A broker formats its own directories when it first connects to ZooKeeper."""

    def copy_name(self, n: int) -> str:
        return "zookeeper" if n == self.zookeeper else super().copy_name(n)

    def shell(self, *commands: str) -> str:
        """Run commands in ZooKeeper's own client, and return its output."""
        client = [*self.java(), "org.apache.zookeeper.ZooKeeperMain", "-server", self.zookeeper_address()]
        script = "".join(f"{command}\n" for command in (*commands, "quit"))
        return subprocess.run(client, input=script, capture_output=True, text=True, timeout=120, check=False).stdout

    def add_scram_user(self, name: str, password: str) -> None:
        alter = ["--alter", "--entity-type", "users", "--entity-name", name, "--add-config", f"SCRAM-SHA-512=[password={password}]"]
        tool = [*self.java(), "kafka.admin.ConfigCommand", "--bootstrap-server", self.bootstrap()]
        subprocess.run([*tool, *alter], capture_output=True, timeout=120, check=True)

    def expired_sessions(self) -> int:
        return Path(self.log_file(self.zookeeper)).read_text().count("Expiring session")

    def restart_zookeeper(self, sessions: int) -> None:
        """Start ZooKeeper and wait for its old sessions to expire. A broker exits if its id is still registered."""
        before = self.expired_sessions()
        self.start(self.zookeeper)
        self.until("the end of the old sessions", lambda: self.expired_sessions() >= before + sessions, 150)
