#!/usr/bin/env bash
# Records what a released binary accepts and writes: flags.txt and ../fixtures/release.tar.zst.
#
#   testdata/release/record.sh /path/to/released/kafsck
set -euo pipefail
binary=$(realpath "$1")
here=$(cd "$(dirname "$0")" && pwd)
work=$(realpath "$(mktemp -d)")
trap 'chmod -R u+rwX "$work"; rm -rf "$work"' EXIT

# Exit code 1 means findings, which these inputs have.
kafsck() { "$binary" "$@" || (($? == 1)); }

# flags VERB... prints "VERB: FLAG" for a command and those below it; "=" marks a flag with a value.
flags() {
	local help sub
	help=$(kafsck "$@" --help)
	sed -nE '/Flags:$/,$ s/^  (-., |    )(--[a-z-]+)( [^ ])?.*/\1\2\3/p' <<<"$help" |
		sed -E "s/^ +//; s/,//; s/ .\$/=/; s/^/$*: /"
	for sub in $(sed -nE '/[Cc]ommands:$/,/^$/ s/^  ([a-z]+) .*/\1/p' <<<"$help"); do
		flags "$@" "$sub"
	done
}
flags >"$here/flags.txt"

tar -C "$work" -xf "$here/../fixtures/cases.tar.zst"
mkdir -p "$work"/release/{copies,disk}
cd "$work/release"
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

# Plans and journals hold absolute paths. The tests put their own directory back in.
find . -name '*.json' -exec sed -i "s|$PWD|@ROOT@|g" {} +
tar -C "$work" --format=posix --sort=name --owner=0 --group=0 --numeric-owner -cf - release |
	zstd -19 -q -f -o "$here/../fixtures/release.tar.zst"
