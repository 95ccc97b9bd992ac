#!/usr/bin/env python3
"""Drills for kafsck-restore on one real broker, with exports that are made up.

  once    records that are ten days old; an earlier run has sent the first few, a proxy drops answers, and
          the broker restarts after each of these
  login   restores over OAUTHBEARER, Kerberos and TLS, with files that Kafka's own tool accepts too

The proxy, the token server and the KDC listen on 127.0.0.1 only.
"""

import argparse
import base64
import json
import os
import random
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from kafkalab import Cluster
from restorecases import PASSWORD, Cases, lost
from zookeeper import ZooKeeperCluster

HOST = "127.0.0.1"
DAY_MS = 86_400_000


@contextmanager
def serving(server: socketserver.TCPServer) -> Iterator[None]:
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield
    finally:
        server.shutdown()
        server.server_close()


class Proxy(socketserver.ThreadingTCPServer):
    """Passes requests to the broker. For the Produce requests numbered in drops, it restarts the broker in place of the answer."""

    allow_reuse_address = daemon_threads = True
    block_on_close = False

    def __init__(self, lab: Cluster, port: int) -> None:
        super().__init__((HOST, port), Connection)
        self.lab, self.produced = lab, 0
        self.drops: set[int] = set()


class Connection(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        proxy = self.server
        assert isinstance(proxy, Proxy)
        with suppress(OSError), socket.create_connection((HOST, proxy.lab.ports(1)[0])) as broker, broker.makefile("rb") as answers:
            while size := self.rfile.read(4):
                request = self.rfile.read(int.from_bytes(size, "big"))
                broker.sendall(size + request)
                if not (size := answers.read(4)):
                    return
                answer = answers.read(int.from_bytes(size, "big"))
                if request.startswith(b"\0\0"):  # the key of Produce
                    proxy.produced += 1
                    if proxy.produced in proxy.drops:
                        proxy.lab.stop(1)
                        proxy.lab.start(1)
                        return
                self.wfile.write(size + answer)


def once(args: argparse.Namespace, root: str) -> None:
    proxy_port = args.port + 4
    config = {"advertised.listeners": f"PLAINTEXT://{HOST}:{proxy_port}", "controlled.shutdown.enable": "false"}
    config |= dict(setting.split("=", 1) for setting in args.config)
    kind, controller = (ZooKeeperCluster, 9) if args.zookeeper else (Cluster, None)
    lab = kind(root, args.libs, [1], args.port, config=config, controller=controller, quiet=True, client_libs=args.client_libs)
    proxy, cases = Proxy(lab, proxy_port), Cases(lab, args.bin, 0)
    with ExitStack() as stack:
        stack.enter_context(serving(proxy))
        stack.callback(lab.down)
        start(lab)
        for seed in args.seeds:
            chance, topic = random.Random(seed), f"old-{seed}"
            want = [f"{i:04} {chance.randbytes(17).hex()}" for i in range(chance.randint(4000, 8000))]
            lab.create(topic, {0: [1]}, retention_ms=-1)
            records = lost(topic, want, timestampMs=int(time.time() * 1000) - 10 * DAY_MS)
            proxy.drops = set()
            cases.save(records[:14])
            cases.run(cases.command())
            lab.stop(1)
            lab.start(1)
            lab.wait_leader(topic, 1, timeout=300)
            Path(f"{cases.export}.receipt").unlink()
            cases.save(records)
            proxy.produced, proxy.drops = 0, set(chance.sample(range(1, 4), 2))
            cases.run(cases.command("--timeout", "5m"))
            assert proxy.produced >= min(proxy.drops), "no answer was dropped"
            got = cases.values(topic)
            print(f"once {seed}: {len(want)} records, answers {sorted(proxy.drops)} of {proxy.produced} dropped, {len(got)} in the log", flush=True)
            assert got == want


def start(lab: Cluster) -> None:
    lab.format()
    for node in reversed(lab.all_ids()):
        lab.start(node)
    lab.ready(timeout=300)


def run(root: str, command: str, stdin: bytes = b"") -> bytes:
    return subprocess.run(command, shell=True, cwd=root, input=stdin, capture_output=True, check=True).stdout


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def token_server(root: str, port: int) -> HTTPServer:
    """Signs tokens for one client. The broker checks them with the key that it fetches from here."""
    run(root, "openssl genrsa -out signing.pem 2048")
    modulus = bytes.fromhex(run(root, "openssl rsa -in signing.pem -noout -modulus").decode().partition("=")[2])

    class Handler(BaseHTTPRequestHandler):
        def answer(self, status: int, content: object) -> None:
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(content).encode())

        def do_GET(self) -> None:
            self.answer(200, {"keys": [{"kty": "RSA", "kid": "1", "alg": "RS256", "use": "sig", "n": encode(modulus), "e": "AQAB"}]})

        def do_POST(self) -> None:
            form = self.rfile.read(int(self.headers["Content-Length"]))
            if self.headers["Authorization"] != "Basic " + base64.b64encode(f"restorer:{PASSWORD}".encode()).decode() or b"grant_type=client_credentials" not in form:
                return self.answer(401, {"error": "invalid_client"})
            claims = {"sub": "restorer", "aud": "kafka", "iss": "lab", "scope": "kafka", "iat": int(time.time()), "exp": int(time.time()) + 600}
            text = ".".join(encode(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": "1"}, claims))
            return self.answer(200, {"access_token": f"{text}.{encode(run(root, 'openssl dgst -sha256 -sign signing.pem', text.encode()))}", "expires_in": 600})

        def log_message(self, format: str, *args: object) -> None:
            pass

    return HTTPServer((HOST, port), Handler)


@contextmanager
def kdc(root: str, port: int) -> Iterator[None]:
    """Runs the realm LAB, with keytabs for the broker and the client and a ticket cache for the client."""
    Path(root, "krb5.conf.d").mkdir()
    Path(root, "krb5.conf.d", "lab.conf").write_text(f"[realms]\nLAB = {{\nkdc = {HOST}:{port}\n}}\n")
    Path(root, "krb5.conf").write_text(
        f"includedir {root}/krb5.conf.d\n[libdefaults]\ndefault_realm = LAB\ndns_canonicalize_hostname = fallback\n"
        "dns_lookup_kdc = false\ndns_lookup_realm = false\nrdns = false\nudp_preference_limit = 1\n"
    )
    Path(root, "kdc.conf").write_text(
        f"[kdcdefaults]\nkdc_listen = {HOST}:{port}\nkdc_tcp_listen = {HOST}:{port}\n"
        f"[realms]\nLAB = {{\ndatabase_name = {root}/principals\nkey_stash_file = {root}/stash\n}}\n"
    )
    os.environ.update(KRB5_CONFIG=f"{root}/krb5.conf", KRB5_KDC_PROFILE=f"{root}/kdc.conf", KRB5CCNAME=f"FILE:{root}/tickets", PATH=os.environ["PATH"] + ":/usr/sbin")
    run(root, f"kdb5_util create -s -r LAB -P {PASSWORD}")
    for principal, keytab in ("kafka/localhost", "broker"), ("restorer", "client"):
        run(root, f"kadmin.local addprinc -randkey +requires_preauth {principal} && kadmin.local ktadd -k {keytab}.keytab {principal}")
    # This keytab lacks the principal's strongest key.
    run(root, "ktutil", b"read_kt client.keytab\ndelete_entry 1\nwrite_kt partial.keytab\n")
    with subprocess.Popen(["krb5kdc", "-n"], stderr=subprocess.DEVNULL) as server:
        try:
            run(root, "for try in 1 2 3 4 5 6 7 8 9; do kinit -k -t client.keytab restorer && exit; sleep 1; done; false")
            yield
        finally:
            server.terminate()


def login(args: argparse.Namespace, root: str) -> None:
    oauth_port, kerberos_port, tls_port, token_port, kdc_port = range(args.port + 2, args.port + 7)
    url, oauth = f"http://{HOST}:{token_port}", "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
    kerberos = "com.sun.security.auth.module.Krb5LoginModule required"
    keytab = f'{kerberos} useKeyTab=true storeKey=true keyTab="{root}/%s.keytab" principal="%s@LAB";'
    run(root, "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout key.pem -out trust.pem")
    run(root, f"openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES -in key.pem -passout pass:{PASSWORD} | cat - trust.pem > identity.pem")
    Path(root, "secrets.properties").write_text(f"password={PASSWORD}\n")
    tls = {"ssl.keystore.type": "PEM", "ssl.keystore.location": f"{root}/identity.pem", "ssl.truststore.type": "PEM", "ssl.truststore.location": f"{root}/trust.pem"}
    secret = f"${{file:{root}/secrets.properties:password}}"
    common = {"session.timeout.ms": "45000", "group.id": "", "config.providers": "file"}
    common["config.providers.file.class"] = "org.apache.kafka.common.config.provider.FileConfigProvider"
    sasl = {"security.protocol": "SASL_PLAINTEXT", "sasl.kerberos.service.name": "kafka"}
    tokens = {"sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url": url, "sasl.login.callback.handler.class": oauth + "LoginCallbackHandler"}
    clients = {
        "oauth": (oauth_port, sasl | tokens | {"sasl.jaas.config": f'{oauth}LoginModule required clientId="restorer" clientSecret="{secret}" scope="kafka";'}),
        "keytab": (kerberos_port, sasl | {"sasl.jaas.config": keytab % ("client", "restorer")}),
        "partial-keytab": (kerberos_port, sasl | {"sasl.jaas.config": keytab % ("partial", "restorer")}),
        "ticket-cache": (kerberos_port, sasl | {"sasl.jaas.config": f"{kerberos} useTicketCache=true;"}),
        "tls": (tls_port, tls | {"security.protocol": "SSL", "ssl.key.password": secret}),
    }
    lab = Cluster(root, args.libs, [1], args.port, quiet=True)
    secured = f"OAUTH://%s:{oauth_port},KERBEROS://%s:{kerberos_port},SSL://%s:{tls_port},PLAINTEXT://{HOST}:{args.port}"
    lab.s["config"] = tls | {
        "listeners": secured.replace("%s", HOST) + f",CONTROLLER://{HOST}:{args.port + 1}",
        "advertised.listeners": secured.replace("%s", "localhost"),
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL,OAUTH:SASL_PLAINTEXT,KERBEROS:SASL_PLAINTEXT",
        "ssl.client.auth": "required",
        "ssl.key.password": PASSWORD,
        "sasl.kerberos.service.name": "kafka",
        "sasl.oauthbearer.jwks.endpoint.url": url,
        "sasl.oauthbearer.expected.audience": "kafka",
        "sasl.oauthbearer.expected.issuer": "lab",
        "listener.name.oauth.sasl.enabled.mechanisms": "OAUTHBEARER",
        "listener.name.oauth.oauthbearer.sasl.jaas.config": oauth + "LoginModule required;",
        "listener.name.oauth.oauthbearer.sasl.server.callback.handler.class": oauth + "ValidatorCallbackHandler",
        "listener.name.kerberos.gssapi.sasl.jaas.config": keytab % ("broker", "kafka/localhost"),
    }
    os.environ["JAVA_TOOL_OPTIONS"] = f"-Djava.security.krb5.conf={root}/krb5.conf -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={url}"
    cases, file = Cases(lab, args.bin, tls_port), Path(root, "client.properties")
    with serving(token_server(root, token_port)), kdc(root, kdc_port), ExitStack() as stack:
        stack.callback(lab.down)
        start(lab)
        for name, (port, settings) in clients.items():
            file.write_text("".join(f"{key}={value}\n" for key, value in (common | settings).items()))
            connection = ["--bootstrap-server", f"localhost:{port}", "--command-config", str(file)]
            cases.run([*lab.java(), "org.apache.kafka.tools.TopicCommand", *connection, "--list"])
            for seed in args.seeds:
                topic = f"{name}-{seed}"
                want = [str(i) for i in range(random.Random(seed).randint(100, 1000))]
                lab.create(topic, {0: [1]})
                cases.save(lost(topic, want))
                cases.run([args.bin + "/kafsck-restore", str(cases.export), *connection, "--execute"])
                assert cases.values(topic) == want
                print(f"login {seed}: {len(want)} records restored with {name}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("drill", choices=["once", "login"])
    parser.add_argument("seeds", type=int, nargs="+")
    parser.add_argument("--bin", type=os.path.abspath, required=True, help="the directory with kafsck-restore")
    parser.add_argument("--libs", required=True, help="the directory with Kafka's jars")
    parser.add_argument("--client-libs", help="jars of Kafka 3.9 or later, if those of --libs are older")
    parser.add_argument("--zookeeper", action="store_true")
    parser.add_argument("--config", action="append", default=[], metavar="NAME=VALUE", help="a setting of the broker, for the drill once")
    parser.add_argument("--port", type=int, default=19760)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as root:
        try:
            {"once": once, "login": login}[args.drill](args, root)
        except Exception:
            for log in Path(root).glob("server-1.log"):
                print(log.read_text(errors="replace")[-3000:], file=sys.stderr)
            raise


if __name__ == "__main__":
    main()
