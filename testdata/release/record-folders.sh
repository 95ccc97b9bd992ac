#!/usr/bin/env bash
# Takes a release through an incident on a real cluster, once from copies and once from quick bundles.
# ../fixtures/release-COMMIT-folders.tar.zst gets the incident's folder after each step, and the later evidence.
# KAFKA_LIBS names Kafka's jars; see conformance/lab/README.md.
#
#   testdata/release/record-folders.sh COMMIT /folder/with/released/kafsck/and/kafsck-restore
set -euo pipefail
name=release-$1-folders
programs=$(realpath "$2")
root=$(cd "$(dirname "$0")/../.." && pwd)
work=$(realpath "$(mktemp -d)")
lab() { python3 -B "$root/conformance/lab/kafkalab.py" --root "$work/lab" "$@"; }
trap 'lab down; rm -rf "$work"' EXIT
mkdir "$work/$name"
cd "$work/$name"

# Exit code 1 means findings, which these inputs have.
kafsck() { "$programs/kafsck" "$@" || (($? == 1)); }

collect() {
	mkdir "$1"
	for node in 1 2 9; do
		kafsck collect --quick "$work/lab/node$node" --out "$1/broker-$node.kafsck"
	done
}

# save STATE copies both folders.
save() {
	cp -a from-copies "from-copies-$1"
	cp -a from-bundles "from-bundles-$1"
}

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
collect bundles
kafsck --keep from-copies --running 2 copies
kafsck --keep from-bundles bundles
kafsck collect "$work/lab/node1" --tails from-bundles --out from-bundles/evidence-1/broker-1.tails.kafsck
save kept

for folder in from-copies from-bundles; do
	kafsck export --lost --out $folder/lost.jsonl $folder
done
save exported

lab start 1
lab wait-isr orders 1,2
collect before-restore
for folder in from-copies from-bundles; do
	"$programs/kafsck-restore" $folder --bootstrap-server 127.0.0.1:19000 --execute
done
save restored

sleep 6 # until the high watermarks are in their checkpoints
collect after-restore
for folder in from-copies from-bundles; do
	cp -a after-restore $folder/evidence-2
	"$programs/kafsck" --close $folder
	mv $folder $folder-closed
done

rm -r copies bundles
# The folder has a checksum of source.json, so that keeps its path.
find . -name '*.json' ! -name source.json -exec sed -i "s|$PWD|@ROOT@|g" {} +
tar -C "$work" --format=posix --sort=name --owner=0 --group=0 --numeric-owner -cf - "$name" |
	zstd -19 -q -f -o "$root/testdata/fixtures/$name.tar.zst"
