"""The playbooks over a real sshd, also with a host that is down or misconfigured."""

import getpass
import socket
import sys
from pathlib import Path

from harness import DEPLOY, LOOPBACK, Case, free_port, program


def playbook(name: str) -> list[str]:
    return ["ansible-playbook", "-i", "hosts.ini", "--forks", "50", str(DEPLOY / f"ansible/{name}.yml")]


def logs(cluster: Path) -> dict[Path, bytes]:
    return {log.relative_to(cluster): log.read_bytes() for log in cluster.glob("broker-?/d?/*/*.log")}


class Ansible(Case):
    outlines = False  # the bundles describe the small recorded logs only in outline, as they do long ones

    def start_sshd(self) -> int:
        port = free_port()
        for key in ("host", "user"):
            self.call("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
        self.write("known_hosts", f"[{LOOPBACK}]:{port} {(self.dir / 'host.pub').read_text()}")
        config = self.write("sshd_config", f"""
            ListenAddress {LOOPBACK}:{port}
            HostKey {self.dir}/host
            AuthorizedKeysFile {self.dir}/user.pub
            AuthenticationMethods publickey
            DisableForwarding yes
            StrictModes no
            PidFile none
            SetEnv HOME={self.dir} KAFSCK_TINY_THRESHOLDS={"1" * self.outlines}
            Subsystem sftp internal-sftp
        """)
        self.start("sshd", program("sshd"), "-D", "-e", "-f", config)
        self.wait_until(lambda: "Server listening" in self.log("sshd"))
        return port

    def closed_port(self) -> int:
        closed = self.enterContext(socket.socket())
        closed.bind((LOOPBACK, 0))  # ours, and never listening
        return int(closed.getsockname()[1])

    def inventory(self, *hosts: str) -> None:
        (self.dir / "work").mkdir()
        (self.dir / "kafsck").symlink_to(program("kafsck"))
        lines = "\n".join(hosts)
        self.write("hosts.ini", f"""
            [kafka]
            {lines}
            [kafka:vars]
            ansible_host={LOOPBACK}
            ansible_port={self.start_sshd()}
            ansible_user={getpass.getuser()}
            ansible_python_interpreter={sys.executable}
            ansible_remote_tmp={self.dir}/remote
            ansible_pipelining=true
            ansible_ssh_args=-F none -i {self.dir}/user -o IdentitiesOnly=yes -o UserKnownHostsFile={self.dir}/known_hosts
            kafsck_work_dir={self.dir}/work
            kafsck_flags=--rate 1GiB
        """)

    def test_extend(self) -> None:
        stage = self.recording("recovery-power-loss/power")
        self.call("kafsck", "repair", "plan", "--out", "plan.json", stage, code=1)
        self.call("kafsck", "repair", "apply", "plan.json", "--out", "repaired")
        self.inventory(*(f"{b.name} kafsck_log_dirs={b}/d0,{b}/d1" for b in sorted(stage.iterdir())))
        self.assertIn("Run collect.yml first", self.call(*playbook("extend"), code=2))
        self.call(*playbook("collect"))

        before = logs(stage)
        self.write("down.ini", f"[kafka]\nbroker-2 ansible_port={self.closed_port()}\n")
        self.call(*playbook("extend"), "-i", "down.ini", code=4)
        self.assertEqual(logs(stage), before)
        for left in (self.dir / "work").iterdir():  # an unreachable host ends the play at once
            left.rmdir()

        output = self.call(*playbook("extend"))
        self.assertNotEqual(logs(stage), before)
        self.assertEqual(logs(stage), logs(self.dir / "repaired"))
        self.assertRegex(output, r"kafsck --applied \S+/plan.json --stopped NEW-COPIES")
        self.assertEqual(list((self.dir / "work").iterdir()), [])

    def test_extend_on_bundles_of_long_logs(self) -> None:
        self.outlines = True
        self.test_extend()

    def test_a_refused_plan_leaves_no_work_directory(self) -> None:
        stage = self.recording("busy/healthy-frozen")
        self.inventory(*(f"{b.name} kafsck_log_dirs={b}" for b in sorted(stage.iterdir())))
        self.call(*playbook("collect"))
        self.assertIn("No crash of all in-sync replicas", self.call(*playbook("extend"), code=2))
        self.assertEqual(list((self.dir / "work").iterdir()), [])

    def test_become_streams_the_bundle(self) -> None:
        """Under become, Ansible's fetch runs the module slurp, which holds the whole file in memory."""
        stage = self.recording("busy/incident")
        brokers = sorted(stage.iterdir())
        # An inventory variable outranks a task's "become: false", so it is the harder case.
        self.inventory(*(f"{b.name} kafsck_log_dirs={b} ansible_become=true" for b in brokers))
        output = self.call(*playbook("collect"), "--become", "-vvv")
        self.assertIn("modules/stat.py", output)
        self.assertNotIn("modules/slurp.py", output)
        self.assertEqual(self.losses("bundles"), self.losses(stage))

    def test_one_host_down(self) -> None:
        stage = self.recording("busy/incident")
        brokers = sorted(stage.iterdir())
        self.inventory(f"down ansible_port={self.closed_port()} kafsck_log_dirs={brokers[0]}", f"typo kafsck_log_dirs={self.dir}/nowhere",
                       *(f"{b.name} kafsck_log_dirs={b}" for b in brokers))
        command = playbook("collect")

        output = self.call(*command, code=4)
        self.assertRegex(output, r"down +:.*unreachable=1")
        self.assertRegex(output, r"\[typo\]: FAILED.*nowhere")
        self.assertEqual(sorted(p.stem for p in (self.dir / "bundles").iterdir()), [b.name for b in brokers], output)
        self.assertEqual(list((self.dir / "work").iterdir()), [])
        self.assertEqual(self.losses("bundles"), self.losses(stage))

        self.assertIn("Set kafsck_out to a new folder", self.call(*command, "--limit", brokers[0].name, code=2))
