#!/usr/bin/env bash
# Compiles both programs for macOS and Windows. For Linux on arm64, it also runs the demo and a repair under qemu-user.
set -euo pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export CGO_ENABLED=0

go build -o "$work/native" .
for platform in darwin/arm64 windows/amd64 linux/arm64; do
	GOOS=${platform%/*} GOARCH=${platform#*/} go build -o "$work/$platform/" . ./cmd/kafsck-restore
	echo "compiled for $platform"
done

cd "$work"
arm64() { qemu-aarch64 linux/arm64/kafsck "$@"; }

./native demo >native.txt
arm64 demo >arm64.txt
diff native.txt arm64.txt
grep -E '^LOST +at least 100 ' arm64.txt

arm64 demo --extract healthy >/dev/null
checkpoint=healthy/broker-1/orders-0/leader-epoch-checkpoint
cp $checkpoint written-by-kafka
printf junk >$checkpoint
arm64 repair healthy/broker-1 --yes | grep '^REPAIRED'
cmp $checkpoint written-by-kafka
arm64 healthy | grep '^OK'
arm64 repair undo healthy/broker-1 | grep '^UNDONE'
test "$(cat $checkpoint)" = junk
