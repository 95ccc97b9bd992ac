#!/usr/bin/env bash
# Tests the files in deploy/ against the real programs, all on loopback. Needs Debian or Ubuntu,
# Java 17, Maven and micromamba, and root for the containers; the rest is installed below .build/deploy.
#
#   deploy/tests/run.sh [test_ansible|test_containers|test_kubernetes|test_monitoring|test_prestart|test_spark|test_ssh]...
set -euo pipefail
cd "$(dirname "$0")/../.."
tools=$PWD/.build/deploy
mkdir -p "$tools"

if [[ ! -x $tools/conda/bin/kube-apiserver ]]; then
	if ! command -v micromamba >/dev/null; then
		echo "micromamba is missing: it installs Kubernetes, etcd and sshd from conda-forge" >&2
		exit 1
	fi
	micromamba create -y -q -p "$tools/conda" --override-channels -c conda-forge kubernetes-server=1.34 kubernetes-client=1.34 etcd openssh
fi
if [[ ! -x $tools/debian/usr/bin/promtool ]]; then
	# Unpacked, not installed: the package would start a server.
	((EUID != 0)) || apt-get update -qq
	(cd "$tools" && apt-get download -qq "$(apt-cache pkgnames promtool | grep -x promtool || echo prometheus)" && dpkg-deb -x prom*.deb debian && rm prom*.deb)
fi
command -v systemd-analyze >/dev/null || apt-get install -y -qq --no-install-recommends systemd
for tool in podman runc catatonit busybox qemu-aarch64; do
	command -v $tool >/dev/null || { apt-get update -qq && apt-get install -y -qq --no-install-recommends podman runc catatonit busybox-static qemu-user; }
done
[[ -d $tools/venv ]] || python3 -m venv "$tools/venv"
"$tools/venv/bin/pip" install -q --disable-pip-version-check --no-compile -r deploy/tests/requirements.txt
if ((EUID == 0)); then # sshd then needs an account and a directory for its unprivileged half
	id sshd &>/dev/null || useradd --system --no-create-home --shell /usr/sbin/nologin sshd
	mkdir -p /var/empty
fi

mvn -q -B -f conformance/lab/pom.xml dependency:copy-dependencies -DoutputDirectory="$PWD/conformance/target/lab"
export CGO_ENABLED=0
go build -o "$tools/bin/" . ./cmd/kafsck-restore
GOARCH=arm64 go build -o "$tools/bin/kafsck-arm64" .
export PATH=$tools/bin:$tools/venv/bin:$tools/conda/bin:$tools/debian/usr/bin:$PATH
cd deploy/tests
exec python -B -m unittest -v "$@"
