#!/usr/bin/env bash
# Times "kafsck loss" on two brokers as directories and in each kind of archive. It fails if a plain
# tar takes more than 1.2 times as long as the directories, or any kind needs 256 MiB of memory.
#
#   bench/archives.sh [BYTES]    size of both logs together, default 2 GiB
#
#   KINDS="tar stored.zip tar.zst tar.gz zip"   what to measure, default all
#   RUNS=5                                      runs of what is read in place; the best one counts
#
# Needs Go, tar, gzip, zstd, zip, three times BYTES below $TMPDIR, and twice BYTES of page cache.
set -euo pipefail
cd "$(dirname "$0")"

bytes=${1:-$((2 << 30))}
work=$(mktemp -d "${TMPDIR:-/tmp}/kafsck-bench.XXXXXX")
trap 'rm -rf "$work"' EXIT

go -C .. build -o "$work/kafsck" .
go build -o "$work/" ./gen ./timed
cd "$work"
./gen -out copies -bytes $((bytes / 8)) -segments 4

measure() { ./timed -table table -runs 1 -label "$1" -bytes "$bytes" ./kafsck loss --quiet --tmp-dir . "$2"; }

for kind in ${KINDS:-tar stored.zip tar.zst tar.gz zip}; do
	echo "measuring $kind" >&2
	runs=1
	case $kind in
	tar | stored.zip) runs=${RUNS:-5} ;;
	esac
	case $kind in
	# Written 1 MiB at a time like the logs: a file cached from smaller writes is slower to read.
	tar) tar -b 2048 -cf a.tar copies ;;
	stored.zip) zip -qr0 a.stored.zip copies ;;
	tar.zst) tar -c copies | zstd -q -o a.tar.zst ;;
	tar.gz) tar -c copies | gzip -1 >a.tar.gz ;;
	zip) zip -qr1 a.zip copies ;;
	esac
	for _ in $(seq "$runs"); do # in turns, so that other load hits both alike
		measure "directory/$kind" copies
		measure "$kind" "a.$kind"
	done
	rm "a.$kind"
done

awk -F'\t' '
	!($1 in wall) { order[n++] = $1; wall[$1] = $3; cpu[$1] = $4 }
	$3 < wall[$1] { wall[$1] = $3 }
	$4 < cpu[$1] { cpu[$1] = $4 }
	$5 > memory[$1] { memory[$1] = $5 }
	END {
		printf "%-11s %7s %6s %7s %6s %5s\n", "input", "wall s", "ratio", "CPU s", "ratio", "MiB"
		for (i = 0; i < n; i++) {
			k = order[i]
			if (k ~ /^directory/) continue
			ratio = wall[k] / wall["directory/" k]
			miss = memory[k] >= 256 * 1024 || k == "tar" && ratio > 1.2
			failed += miss
			printf "%-11s %7.2f %6.2f %7.2f %6.2f %5d%s\n", k, wall[k], ratio, cpu[k], cpu[k] / cpu["directory/" k], memory[k] / 1024, miss ? "  MISS" : ""
		}
		exit (failed > 0)
	}' table
