#!/usr/bin/env bash
# Loses records on a real cluster and restores them with a release. ../fixtures/release-COMMIT-receipt.tar.zst gets
# the copies, the export and the receipt. KAFKA_LIBS names Kafka's jars; see conformance/lab/README.md.
#
#   testdata/release/record-receipt.sh COMMIT /folder/with/released/kafsck/and/kafsck-restore
set -euo pipefail
name=release-$1-receipt
programs=$(realpath "$2")
root=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d)
lab() { python3 -B "$root/conformance/lab/kafkalab.py" --root "$work/lab" "$@"; }
trap 'lab down; rm -rf "$work"' EXIT
mkdir "$work/$name"
cd "$work/$name"

lab up --nodes 1,2 --controller 9 --port 19000
lab call create topic=orders 'assignment={"0":[1,2]}' 'configs={"min.insync.replicas":"1","unclean.leader.election.enable":"true"}'
lab call produce topic=orders prefix=kept- count=20 acks=all
lab stop 2
lab call produce topic=orders prefix=lost- count=30 acks=all
lab stop 1
lab start 2
lab wait-isr orders 2
lab call produce topic=orders prefix=later- count=10 acks=all
lab snapshot copies
"$programs/kafsck" export --lost --out lost.jsonl copies
lab start 1
lab wait-isr orders 1,2
"$programs/kafsck-restore" lost.jsonl --bootstrap-server 127.0.0.1:19000 --execute

find copies -path '*/__cluster_metadata-0/*' -name '*index' -size +1M -delete # preallocated
tar -C "$work" --format=posix --sort=name --owner=0 --group=0 --numeric-owner -cf - "$name" |
	zstd -19 -q -f -o "$root/testdata/fixtures/$name.tar.zst"
