"""kafsck recover over real sshd servers with their default limits, all on loopback."""

import json
import os
import pty
import shutil
import subprocess
import termios
from pathlib import Path

from harness import LOOPBACK, TIMEOUT, Case, free_port, program

VIA = "ssh -F ssh_config {}"


class Ssh(Case):
    def setUp(self) -> None:
        super().setUp()
        for key in ("host", "user"):
            self.call("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
        self.jump = self.start_sshd("jump", f"PermitOpen {LOOPBACK}:*")
        self.node = self.start_sshd("node", "DisableForwarding yes\nMaxStartups 100")  # it stands for all nodes
        self.trust(self.jump, self.node)
        self.write("ssh_config", f"""
            Host jump
                Port {self.jump}
            Host kafka-*
                Port {self.node}
                ProxyJump jump
            Host *
                HostName {LOOPBACK}
                IdentityFile {self.dir}/user
                IdentitiesOnly yes
                UserKnownHostsFile {self.dir}/known_hosts
        """)
        self.cluster = self.recording("busy/healthy-frozen")
        self.write_nodes(sorted(self.cluster.glob("broker-*")))

    def start_sshd(self, name: str, settings: str) -> int:
        port = free_port()
        (self.dir / name).mkdir()
        config = self.write(f"{name}_config", f"""
            ListenAddress {LOOPBACK}:{port}
            HostKey {self.dir}/host
            AuthorizedKeysFile {self.dir}/user.pub
            AuthenticationMethods publickey
            StrictModes no
            PidFile none
            SetEnv HOME={self.dir / name}
            {settings}
        """)
        self.start(name, program("sshd"), "-D", "-e", "-f", config)
        self.wait_until(lambda: "Server listening" in self.log(name))
        return port

    def trust(self, *ports: int) -> None:
        self.write("known_hosts", "".join(f"[{LOOPBACK}]:{port} {(self.dir / 'host.pub').read_text()}" for port in ports))

    def write_nodes(self, nodes: list[Path]) -> None:
        lines = [" ".join([f"kafka-{i}", *(str(m.parent) for m in sorted(node.rglob("meta.properties")))]) for i, node in enumerate(nodes)]
        self.write("nodes.txt", "\n".join(lines) + "\n")

    def recover(self, *flags: str, desk: tuple[str, ...] = ("kafsck",)) -> subprocess.CompletedProcess[str]:
        command = [*desk, "recover", "incident-1", "--nodes", "nodes.txt", "--via", VIA, "--yes", *flags]
        return subprocess.run(command, cwd=self.dir, env=self.env, stdin=subprocess.DEVNULL, text=True, capture_output=True,
                              timeout=TIMEOUT, check=False)

    def recover_on_a_terminal(self) -> str:
        """Returns the output, after checking that the terminal's settings are as before."""
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        before = termios.tcgetattr(theirs)
        command = ["setsid", "--ctty", "--wait", "kafsck", "recover", "incident-1", "--nodes", "nodes.txt", "--via", VIA]
        done = subprocess.run(command, cwd=self.dir, env=self.env, stdin=theirs, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=TIMEOUT, check=False)
        self.assertEqual(done.returncode, 2, done.stdout)
        self.assertEqual(termios.tcgetattr(theirs), before)
        return " ".join(done.stdout.split())

    def test_24_nodes_behind_one_jump_host(self) -> None:
        nodes = sorted(self.cluster.glob("broker-*"))
        model = next(nodes[0].rglob("meta.properties")).read_text().splitlines()
        shared = [line for line in model if not line.startswith(("node.id", "directory.id"))]
        for node_id in range(100, 124 - len(nodes)):  # brokers that have no partition yet
            nodes.append(self.dir / f"spare-{node_id}")
            nodes[-1].mkdir()
            self.write(f"spare-{node_id}/meta.properties", "\n".join([*shared, f"node.id={node_id}", ""]))
        self.write_nodes(nodes)
        for _ in range(10):
            done = self.recover("--json")
            lines = [json.loads(line) for line in done.stdout.splitlines()]
            self.assertEqual([x for x in lines if x["type"] == "error"], [], done.stderr)
            self.assertIn("kafka-3 and 20 more.\nThere is nothing to recover", done.stderr)
            shutil.rmtree(self.dir / "incident-1", ignore_errors=True)

    def test_unknown_host_key(self) -> None:
        for known in ((self.jump,), (self.node,)):
            self.trust(*known)
            self.assertIn("connect once by hand", self.recover_on_a_terminal())

    def test_key_with_a_passphrase(self) -> None:
        self.call("ssh-keygen", "-q", "-p", "-N", "open sesame", "-f", "user")
        self.assertIn("ssh-add", self.recover_on_a_terminal())

        agent = self.dir / "agent"
        self.start("agent", program("ssh-agent"), "-D", "-a", agent)
        self.wait_until(agent.exists)
        self.env["SSH_AUTH_SOCK"] = str(agent)
        self.write("askpass", "#!/bin/sh\necho open sesame\n").chmod(0o700)
        self.call("env", "SSH_ASKPASS_REQUIRE=force", "SSH_ASKPASS=./askpass", "ssh-add", "user")
        # Since OpenSSH 9.8, sshd turns an address away for some seconds after failed logins (PerSourcePenalties).
        login = ["ssh", "-q", "-F", "ssh_config", "jump", "true"]
        self.wait_until(lambda: subprocess.run(login, cwd=self.dir, env=self.env, timeout=TIMEOUT, check=False).returncode == 0)
        done = self.recover()
        self.assertIn("nothing to recover", done.stdout, done.stderr)

    def test_desk_of_another_platform(self) -> None:
        desk = (program("qemu-aarch64"), program("kafsck-arm64"))
        self.assertIn("GOOS=linux GOARCH=amd64", self.recover(desk=desk).stderr)
        done = self.recover("--node-binary", program("kafsck"), desk=desk)
        self.assertIn("nothing to recover", done.stdout, done.stderr)
        self.assertIn(f"{self.dir}/node/.kafsck/kafsck", done.stdout.replace("\n", ""))
