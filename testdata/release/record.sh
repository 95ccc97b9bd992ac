#!/usr/bin/env bash
# Records what a released binary accepts and writes: COMMIT/flags.txt and ../fixtures/release-COMMIT.tar.zst.
# If entries are named, the archive holds only those.
#
#   testdata/release/record.sh COMMIT /path/to/released/kafsck [ENTRY...]
set -euo pipefail
commit=$1
binary=$(realpath "$2")
entries=("${@:3}")
here=$(cd "$(dirname "$0")" && pwd)
work=$(realpath "$(mktemp -d)")
trap 'chmod -R u+rwX "$work"; rm -rf "$work"' EXIT

# Exit code 1 means findings, which these inputs have.
kafsck() { "$binary" "$@" || (($? == 1)); }

# flags VERB... prints "VERB: FLAG" for a command and those below it; "=" marks a flag with a value.
flags() {
	local help sub
	help=$(kafsck "$@" --help-all)
	sed -nE '/Flags:$/,/^Exit codes:$/ s/^  (-., |    )(--[a-z-]+)( [^ ])?.*/\1\2\3/p' <<<"$help" |
		sed -E "s/^ +//; s/,//; s/ .\$/=/; s/^/$*: /"
	for sub in $(sed -nE '/[Cc]ommands:$/,/^$/ s/^  ([a-z]+) .*/\1/p' <<<"$help"); do
		flags "$@" "$sub"
	done
}
mkdir -p "$here/$commit"
flags >"$here/$commit/flags.txt"

tar -C "$work" -xf "$here/../fixtures/cases.tar.zst"
mkdir -p "$work/release-$commit"/{copies,disk}
cd "$work/release-$commit"
# A torn tail below the high watermark, and an epoch checkpoint that does not parse.
cp -a ../cases/BR-33a copies/broker-1
cp -a ../cases/BR-01a/orders-0/leader-epoch-checkpoint copies/broker-1/orders-0/
cp -a copies/broker-1 disk/
kafsck manifest copies --out copies.sha256
kafsck repair plan copies --manifest copies.sha256 --out plan.json
kafsck repair apply plan.json --out repaired
kafsck repair plan disk --out disk.json
kafsck repair apply disk.json --in-place
kafsck demo --extract incident
kafsck export --lost incident --out lost.jsonl
kafsck export --lost incident --out lost.parquet
kafsck loss --json incident >loss.jsonl

# The folder of recover, with its nodes and checksums, when the records are kept and broker 1 may start.
for node in 1 2 3; do echo "kafka-$node incident/broker-$node"; done >nodes.txt
HOME=$work PATH=$(dirname "$binary"):$PATH kafsck recover recovering --nodes nodes.txt --via 'sh -c' --running 2 </dev/null

mkdir bundles bundles-with-records
for broker in broker-{1,2,3}; do
	kafsck collect "incident/$broker" --out "bundles/$broker.kafsck"
	kafsck collect "incident/$broker" --with-records --out "bundles-with-records/$broker.kafsck"
done

# A bundle has the lowest format version that can describe it: 1 above, 2 if it is quick, and 3 with ZooKeeper's data.
tar -C "$work" -xf "$here/../fixtures/zookeeper-clusters.tar.zst"
mkdir bundles-quick bundles-zookeeper
for broker in broker-{1,2,3}; do
	kafsck collect "incident/$broker" --quick --out "bundles-quick/$broker.kafsck"
done
for node in ../zookeeper-clusters/2.8.2/incident/*; do
	kafsck collect "$node" --out "bundles-zookeeper/${node##*/}.kafsck"
done
for bundles in bundles-quick bundles-zookeeper; do
	"$binary" loss --json $bundles >$bundles.jsonl || (($? <= 3))
done

# Shards, and what the release merged them into. The inputs are not kept, since a merge needs none.
# shards NAME ARG... records one command; it may exit with any of the codes that are results.
shards() {
	local name=$1 k
	shift
	mkdir -p "shards/$name"
	for k in 1 2; do
		"$binary" "$@" --shard $k/2 --json >"shards/$name/$k.jsonl" || (($? <= 3))
	done
	"$binary" merge --json "shards/$name" >"shards/$name.merged" || (($? <= 3))
}
for recording in unclean-election divergence transactions hw-truncation-loss recovery-power-loss; do
	tar -C "$work" -xf "$here/../fixtures/$recording.tar.zst"
done
shards verdict incident --acks incident/acks.jsonl
shards check check copies
shards diff diff ../divergence/stage-a
shards loss loss ../unclean-election/stage-b
shards transactions ../transactions/stage1-killed
shards truncation ../hw-truncation-loss/stage-d --acks ../hw-truncation-loss/acks.jsonl
shards power-cut ../recovery-power-loss/power-restarted
# For the disk of one broker, shards also store the plan that they have tried.
tar -C "$work" -xf "$here/../fixtures/one-broker.tar.zst"
chmod -R u+w ../one-broker
segments=(../one-broker/killed/broker-2/orders-1/*.log)
printf damage | dd of="${segments[1]}" bs=1 seek=100 conv=notrunc status=none
shards one-broker ../one-broker/killed/broker-2

# A file of prestart, which is a bundle too, beside the logs after the start has truncated them.
chmod -R u+w ../unclean-election
kafsck prestart ../unclean-election/stage-b/broker-1
cp -a ../unclean-election/stage-c prestart
cp -a ../unclean-election/stage-b/broker-1/prestart-* prestart/broker-1
kafsck export --lost prestart --out prestart.jsonl

# A folder with an export of unproved records. Its second bundle lists the transaction that a later marker has ended.
tar -C "$work" -xf "$here/../fixtures/lost-commit.tar.zst"
"$binary" --stopped --keep unproved ../lost-commit/crashed || (($? <= 3))
mkdir unproved/evidence-2
kafsck collect ../lost-commit/restarted/broker-1 --out unproved/evidence-2/broker-1.kafsck
kafsck export --lost --grade unproved --out unproved/unproved.jsonl unproved

# An export with ranges whose leader epochs are uncertain.
tar -C "$work" -xf "$here/../fixtures/recovery-unclean-election.tar.zst"
kafsck export --lost ../recovery-unclean-election/option-b --out uncertain.jsonl

# An export that lists which of the leader's records stand for those of the fork.
tar -C "$work" -xf "$here/../fixtures/payloads.tar.zst"
kafsck export --stopped --lost ../payloads/running --out taken.jsonl

# Files of prestart with a segment that a truncation has renamed, and with a tiered log that has lost its epochs.
tar -C "$work" -xf "$here/../fixtures/topic-kinds.tar.zst"
chmod -R u+w ../topic-kinds
mkdir ends
segment=unclean-demo-0/00000000000000000000.log
cp -a ../unclean-election/stage-b/broker-1/$segment ../unclean-election/stage-c/broker-1/$segment.deleted
rm ../topic-kinds/broker-1/{offloaded-0/leader-epoch-checkpoint,__remote_log_metadata-0/*.log}
for dir in ../unclean-election/stage-c/broker-1 ../topic-kinds/broker-1; do
	"$binary" prestart --repair $dir || (($? <= 3))
	cp -a $dir/prestart-* ends
done

# Plans and journals hold absolute paths. The tests put their own directory back in.
# A folder has a checksum of source.json, so that keeps its path.
find . -name '*.json' ! -name source.json -exec sed -i "s|$PWD|@ROOT@|g" {} +
members=("release-$commit")
((${#entries[@]} == 0)) || members=("${entries[@]/#/release-$commit/}")
tar -C "$work" --format=posix --sort=name --owner=0 --group=0 --numeric-owner -cf - "${members[@]}" |
	zstd -19 -q -f -o "$here/../fixtures/release-$commit.tar.zst"
