#!/usr/bin/env bash
# Measures collect and the verdict on bundles, and fails where they miss their goals.
#
#   bench/fleet.sh [large] [many]    default both
#
#   large   size of a bundle and speed of collect for 1 and 10 GiB; a flipped bit in 10 GiB
#   many    time and memory of the verdict on 25 and 100 brokers with 1,000 replicas each
#
# Needs Go, 12 GiB below $TMPDIR, and as much page cache. KEEP=DIR keeps the bundles of "many" there.
set -euo pipefail
cd "$(dirname "$0")"

work=$(mktemp -d "${TMPDIR:-/tmp}/kafsck-bench.XXXXXX")
trap 'rm -rf "$work"' EXIT
go -C .. build -o "$work/kafsck" .
go build -o "$work/" ./gen ./scale ./timed
cd "$work"

status=0
require() { awk "BEGIN { exit !($2) }" || { echo "FAILED: $1: $2"; status=1; }; }

# measure RUNS LABEL ARGUMENT... sets wall and cpu, in seconds, and mib.
measure() {
	./timed -table table -runs "$1" -label "$2" ./kafsck --quiet "${@:3}" >/dev/null
	read -r wall cpu mib < <(awk -F'\t' 'END { print $3, $4, int($5 / 1024) }' table)
	echo "$2: $wall s, CPU $cpu s, $mib MiB"
}

large() {
	for gib in 1 10; do
		rm -rf logs bundles && mkdir bundles
		./gen -out logs -brokers 1 -segments "$gib"
		measure 5 "check, $gib GiB" check logs/broker-1
		check=$cpu
		measure 5 "collect, $gib GiB" collect logs/broker-1 --out -
		require "speed and memory" "$check / $cpu >= 0.8 && $mib < 256"
		./kafsck collect logs/broker-1 --out bundles/1.kafsck | sed 1!d
		require "size" "$(wc -c <bundles/1.kafsck) < 2 ^ 30 / 1000"
	done

	cp -al logs/broker-1 logs/broker-2
	sed -i 's/^node.id=1$/node.id=2/; s/^broker.id=1$/broker.id=2/; /^directory.id/d' logs/broker-2/meta.properties
	segments=(logs/broker-2/t-0/*.log)
	cp "${segments[4]}" copy && mv copy "${segments[4]}"
	byte=$(od -An -tu1 -j500000000 -N1 "${segments[4]}")
	printf '%b' "\\0$(printf %o $((byte ^ 1)))" | dd of="${segments[4]}" bs=1 seek=500000000 conv=notrunc status=none
	./kafsck -q collect logs/broker-2 --out bundles/2.kafsck
	for leader in 1 2; do
		verdict() { ./kafsck --json --leader t-0="$leader" "$1" | sed 's/\([12]\)\.kafsck/broker-\1/g' || true; }
		verdict bundles >first.jsonl
		require "the flipped bit in round 1" "$(grep -c 'one flipped bit' first.jsonl) > 0"
		for id in 1 2; do
			./kafsck collect logs/broker-$id --missing first.jsonl --out bundles/$id.detail.kafsck | sed 1!d
		done
		conclusions='^{"type":"\(loss\|divergence\|undetermined\)"'
		diff <(verdict logs | grep "$conclusions") <(verdict bundles | grep "$conclusions") || require "the same answer in round 2" 0
		rm bundles/*.detail.kafsck
	done
	rm -r logs
}

many() {
	for brokers in 25 100; do
		folder=${KEEP:-.}/brokers-$brokers
		mkdir -p "$folder"
		for id in $(seq "$brokers"); do
			[ ! -e "$folder/$id.kafsck" ] || continue
			./scale -shape fleet -brokers "$brokers" -n $(((brokers * 1000 + 2) / 3)) -only "$id" -out logs
			./kafsck -q collect "logs/broker-$id" --out "$folder/$id.kafsck"
			rm -r logs
		done
		quarter=${cpu:-}
		sync "$folder"/*
		for bundle in "$folder"/*; do dd if="$bundle" iflag=nocache count=0 status=none; done # a cold cache
		measure 1 "verdict, $brokers brokers, $(du -sm "$folder" | cut -f1) MiB of bundles" "$folder"
	done
	awk "BEGIN { print \"100 brokers take\", $cpu / $quarter, \"times the CPU of 25\" }"
	require "memory and growth" "$mib < 1024 && $cpu / $quarter <= 4.2"
}

for part in ${*:-large many}; do "$part"; done
exit "$status"
