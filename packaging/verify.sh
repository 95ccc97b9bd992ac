#!/usr/bin/env bash
# Installs kafsck outside the checkout and checks that it finds the demo's 100 lost records.
#
#   packaging/verify.sh source     make install, from a clone of HEAD
#   packaging/verify.sh library    the examples of the Go packages, in another module
#   packaging/verify.sh release    this machine's .deb and tarball, after make release
set -euo pipefail
repo=$(cd "$(dirname "$0")/.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# try BINARY FILE...: the binary and the kafsck-restore beside it work, and the files were installed with them.
try() {
	local kafsck=$1 verdict code=0
	ls "$@"
	"$kafsck" --version | grep -E "^kafsck .+ \(commit $commit, date .+\)$"
	"$kafsck-restore" --version | grep -E "^kafsck-restore .+ \(commit $commit, date .+\)$"
	rm -rf incident
	"$kafsck" demo --extract incident >/dev/null
	verdict=$("$kafsck" incident) || code=$?
	if ((code != 1)) || ! grep -E '^LOST +at least 100 ' <<<"$verdict"; then
		printf 'exit code %d:\n%s\n' "$code" "$verdict" >&2
		exit 1
	fi
}

commit='[0-9a-f]{12}'
case ${1:-} in
source)
	if [[ -e $repo/.git ]]; then
		git -c advice.detachedHead=false clone -q --depth 1 "file://$repo" clone
		repo=$work/clone
	else
		commit=unknown # a source archive
	fi
	make -s -C "$repo" install PREFIX="$work/prefix"
	try prefix/bin/kafsck prefix/share/man/man1/kafsck-{epochs,repair-plan,restore}.1.gz prefix/share/{bash-completion/completions/kafsck,doc/kafsck/conformance/java/PutBack.java}
	make -s -C "$repo" uninstall PREFIX="$work/prefix"
	test -z "$(find prefix -type f)"
	;;
library)
	mkdir testdata
	cp -R "$repo/testdata/example" testdata/
	for package in segment batch epoch diff repair incident; do
		mkdir $package
		cp "$repo/$package/example_test.go" $package/
	done
	go mod init example.com/user
	go mod edit -require kafsck@v0.0.0 -replace kafsck="$repo"
	cp "$repo/go.sum" .
	go test -mod=mod -vet=off ./...
	;;
release)
	dist=$repo/.build/dist
	(cd "$dist" && sha256sum --check --quiet checksums.txt)
	mkdir -p tarball root/var/lib/dpkg
	tar -C tarball --strip-components=1 -xf "$dist"/*_linux_"$(go env GOARCH)".tar.gz
	try tarball/{kafsck,man/kafsck{,-restore}.1.gz,completions/_kafsck,THIRD-PARTY-NOTICES,conformance/java/PutBack.java,deploy/{prometheus/alerts.yml,systemd/kafsck-prestart.conf,container/entrypoint.sh}}
	dpkg --root="$work/root" --log=dpkg.log --force-not-root,bad-path --install "$dist"/*_"$(go env GOARCH)".deb
	try root/usr/bin/kafsck root/usr/share/{man/man1/kafsck{,-restore}.1.gz,bash-completion/completions/kafsck,doc/kafsck/{THIRD-PARTY-NOTICES,conformance/java/PutBack.java,deploy/{prometheus/alerts.yml,systemd/kafsck-prestart.conf,container/entrypoint.sh}}}
	;;
*)
	echo "usage: $0 source|library|release" >&2
	exit 64
	;;
esac
