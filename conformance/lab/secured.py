"""Secures a lab cluster with SASL, TLS and ACLs.

    security = Security(lab)    # before the nodes start
    lab.up()
    security.grant()            # and again once the metadata have been rebuilt

The brokers and the lab itself keep the open listener. The users "operator" and "app" have only their ACLs.
"""

import subprocess
from pathlib import Path

from kafkalab import Cluster

LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
PASSWORD = "lab-secret"
RESOURCES = {"app": ["TOPIC", "GROUP", "TRANSACTIONAL_ID"], "operator": ["TOPIC", "GROUP", "TRANSACTIONAL_ID", "CLUSTER"]}


class Security:
    """Each broker listens on one more port, from the cluster's first port + 10 on."""

    def __init__(self, lab: Cluster) -> None:
        self.lab = lab
        self.certificate = Path(lab.root, "certificate.pem")
        self.identity = Path(lab.root, "identity.pem")
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=lab -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*request.split(), "-keyout", self.identity, "-out", self.certificate], check=True, capture_output=True)
        self.identity.write_text(self.identity.read_text() + self.certificate.read_text())
        lab.amendments.append(self.amend)

    def address(self, n: int) -> str:
        return f"127.0.0.1:{self.lab.s['port'] + 10 + self.lab.s['nodes'].index(n)}"

    def bootstrap(self) -> str:
        """Return the addresses of all brokers, those that are up first."""
        return ",".join(map(self.address, sorted(self.lab.s["nodes"], key=lambda n: not self.lab.alive(n))))

    def amend(self, n: int, config: dict[str, object]) -> None:
        if "log.dirs" not in config:  # a ZooKeeper server
            return
        authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
        config["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer" if "zookeeper.connect" in config else authorizer
        config["super.users"] = "User:ANONYMOUS"
        if "advertised.listeners" not in config:  # only a controller
            return
        for name in "listeners", "advertised.listeners":
            config[name] = f"{config[name]},SASL_SSL://{self.address(n)}"
        users = " ".join(f'user_{user}="{PASSWORD}"' for user in RESOURCES)
        config |= {
            "listener.security.protocol.map": f"{config['listener.security.protocol.map']},SASL_SSL:SASL_SSL",
            "listener.name.sasl_ssl.plain.sasl.jaas.config": f"{LOGIN} {users};",
            "sasl.enabled.mechanisms": "PLAIN",
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": self.identity,
        }

    def grant(self) -> None:
        for user, resources in RESOURCES.items():
            self.lab.call("grant", principal=f"User:{user}", resources=resources, timeoutMs=60000)

    def write_properties(self, path: Path, user: str = "operator") -> None:
        """Write the file for --command-config, or for a Java client."""
        properties = {
            "security.protocol": "SASL_SSL",
            "sasl.mechanism": "PLAIN",
            "sasl.jaas.config": f'{LOGIN} username="{user}" password="{PASSWORD}";',
            "ssl.truststore.type": "PEM",
            "ssl.truststore.location": self.certificate,
        }
        path.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))

    def librdkafka(self, user: str = "app") -> dict[str, object]:
        return {
            "bootstrap.servers": self.bootstrap(),
            "security.protocol": "SASL_SSL",
            "sasl.mechanism": "PLAIN",
            "sasl.username": user,
            "sasl.password": PASSWORD,
            "ssl.ca.location": str(self.certificate),
        }
