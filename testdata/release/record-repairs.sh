#!/usr/bin/env bash
# Records each kind of plan that a released binary writes, and what it makes of it: ../fixtures/release-COMMIT-repairs.tar.zst.
# It needs strace and jq.
#
#   testdata/release/record-repairs.sh COMMIT /path/to/released/kafsck
set -euo pipefail
name=release-$1-repairs
binary=$(realpath "$2")
fixtures=$(cd "$(dirname "$0")/../fixtures" && pwd)
work=$(realpath "$(mktemp -d)")
trap 'chmod -R u+rwX "$work"; rm -rf "$work"' EXIT

# Exit code 1 means findings, which these inputs have.
kafsck() { "$binary" "$@" || (($? == 1)); }

# begin KIND RECORDING/STAGE enters an empty directory, with that stage as disk/.
begin() {
	kind=$1
	mkdir -p "$work/$name/$kind" "$work/now"
	cd "$work/now"
	[[ -d $work/$2 ]] || tar -C "$work" -xf "$fixtures/${2%%/*}.tar.zst"
	cp -a "$work/$2" disk
	chmod -R u+w disk
	find disk -path '*/__cluster_metadata-0/*' -name '*index' -size +1M -delete # preallocated
}

# keep STATE saves the directory, and returns it to the state "planned". Plans and journals hold absolute
# paths, so the tests put their own directory back in.
keep() {
	cp -a "$work/now" "$work/$name/$kind/$1"
	find . -mindepth 1 -delete
	cp -a "$work/$name/$kind/planned/." .
}

# record applies plan.json to a new directory, in place, and in place until it is killed before its last move.
# Two kinds are also written as patches, the first of which is applied in those last two ways.
record() {
	local apply=(repair apply plan.json --confirm "$(jq -r '[.actions[].id] | join(",")' plan.json)") last node patch
	keep planned
	kafsck "${apply[@]}" --out repaired
	find . -mindepth 1 -maxdepth 1 ! -name repaired -exec rm -r {} +
	keep written
	[[ $kind != salvage ]] || return 0
	kafsck "${apply[@]}" --in-place
	last=$(jq -rs 'last | .all[-1] + "/new/" + ([.moves[] | select(.new)] | last.file)' disk/*.kafsck-*/journal.json)
	keep finished
	strace -f -o /dev/null -P "$last" -e inject=renameat,renameat2:signal=KILL "$binary" "${apply[@]}" --in-place || (($? == 137))
	keep interrupted
	[[ $kind == repair || $kind == extend ]] || return 0
	kafsck "${apply[@]}" --patches patches
	node=$(ls patches | sed -n 's/\.patch$//p; q')
	keep patches
	patch=(repair apply "$work/$name/$kind/patches/patches/$node.patch" "disk/$node")
	kafsck "${patch[@]}"
	last=$(jq -rs 'last | .all[-1] + "/new/" + ([.moves[] | select(.new)] | last.file)' disk/*.kafsck-*/journal.json)
	keep patched
	strace -f -o /dev/null -P "$last" -e inject=renameat,renameat2:signal=KILL "$binary" "${patch[@]}" || (($? == 137))
	keep patch-interrupted
}

finish() {
	record
	cd "$work"
	rm -r now
}

begin repair epoch-history/stage-c
segment=$(find disk/broker-1 -name '*.log' ! -path '*/__*' -size +4k | sort | sed -n 1p)
printf damage | dd of="$segment" bs=1 seek=100 conv=notrunc status=none
echo damage >"$(dirname "$segment")/leader-epoch-checkpoint"
cp -a disk "$work/damaged"
kafsck repair plan disk --out plan.json
finish

begin salvage epoch-history/stage-c
cp -a "$work/damaged/." disk
kafsck salvage disk --partition "$(basename "$(dirname "$segment")")" --plan plan.json
finish

begin extend short-power-cut/copies
kafsck repair plan disk --out plan.json
finish

begin extend-from-bundles short-power-cut/copies
mkdir bundles
for broker in broker-{3,4,5}; do
	kafsck collect disk/$broker --out bundles/$broker.kafsck
done
for broker in broker-{3,4,5}; do
	kafsck collect disk/$broker --tails bundles --out bundles/$broker.tails.kafsck
done
rm -r disk/broker-{4,5}
kafsck repair plan disk/broker-3 bundles --out plan.json
finish

begin adopt way-back/deleted/recreated
cp -a "$work/way-back/deleted/deleted" earlier
kafsck repair plan disk --adopt orders --with earlier --out plan.json
finish

begin rebuild-metadata way-back/separate/stopped
rm -r disk/*/__cluster_metadata-0 disk/broker-9
kafsck repair plan disk --rebuild-metadata --controller 9 --out plan.json
finish

begin restore-metadata way-back/separate/stopped
rm -r disk/broker-9/__cluster_metadata-0
kafsck repair plan disk --out plan.json
finish

find "$name" -name '*.json' -exec sed -i "s|$work/now|@ROOT@|g" {} +
tar --format=posix --sort=name --owner=0 --group=0 --numeric-owner -cf - "$name" | zstd -19 --long=25 -q -f -o "$fixtures/$name.tar.zst"
