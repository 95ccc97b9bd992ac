"""The playbook over a real sshd, with one host down and one misconfigured."""

import getpass
import socket
import sys

from harness import DEPLOY, LOOPBACK, Case, free_port, program


class Ansible(Case):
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
            SetEnv HOME={self.dir}
            Subsystem sftp internal-sftp
        """)
        self.start("sshd", program("sshd"), "-D", "-e", "-f", config)
        self.wait_until(lambda: "Server listening" in self.log("sshd"))
        return port

    def test_one_host_down(self) -> None:
        stage = self.recording("busy/incident")
        brokers = sorted(stage.iterdir())
        closed = self.enterContext(socket.socket())
        closed.bind((LOOPBACK, 0))  # ours, and never listening
        (self.dir / "work").mkdir()
        (self.dir / "kafsck").symlink_to(program("kafsck"))
        hosts = "\n".join(f"{b.name} kafsck_log_dirs={b}" for b in brokers)
        self.write("hosts.ini", f"""
            [kafka]
            down ansible_port={closed.getsockname()[1]} kafsck_log_dirs={brokers[0]}
            typo kafsck_log_dirs={self.dir}/nowhere
            {hosts}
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
        command = ["ansible-playbook", "-i", "hosts.ini", "--forks", "50", str(DEPLOY / "ansible/collect.yml")]

        output = self.call(*command, code=4)
        self.assertRegex(output, r"down +:.*unreachable=1")
        self.assertRegex(output, r"\[typo\]: FAILED.*nowhere")
        self.assertEqual(sorted(p.stem for p in (self.dir / "bundles").iterdir()), [b.name for b in brokers], output)
        self.assertEqual(list((self.dir / "work").iterdir()), [])
        self.assertEqual(self.losses("bundles"), self.losses(stage))

        self.assertIn("Set kafsck_out to a new folder", self.call(*command, "--limit", brokers[0].name, code=2))
