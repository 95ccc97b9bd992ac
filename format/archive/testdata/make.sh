#!/usr/bin/env bash
# Packs one small tree with each tool and format. Needs GNU tar, bsdtar, zip, zstd, xz and Python.
set -euo pipefail
out=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
long=top/$(printf 'n%.0s' {1..120})
mkdir -p "$long"
echo hello >top/plain
ln top/plain top/hard
ln -s plain top/soft
truncate -s 2M "$long/sparse" top/hole
for i in {1..30}; do
	printf 'block %d' "$i" | dd of="$long/sparse" bs=64K seek="$i" conv=notrunc status=none
done
find top -exec touch -h -d @1796003528 {} +
tar -czSf "$out/gnu.tgz" top
tar -czSf "$out/gnu-incremental.tgz" -g snapshot -V label top
for v in 0.0 0.1 1.0; do
	tar -czf "$out/pax-$v.tgz" --format=pax --pax-option=comment=global --sparse-version=$v ./top
done
tar --zstd -cf "$out/gnu.tar.zst" top
tar -cjf "$out/gnu.tar.bz2" top
tar -cJf "$out/gnu.tar.xz" top
tar -cf - top | xz -T2 --block-size=1MiB --check=sha256 >"$out/blocks.tar.xz"
# On standard output, bsdtar pads the compressed data with zeros.
for format in gzip:gz bzip2:bz2 zstd:zst xz:xz; do
	bsdtar "--${format%:*}" -cf - top >"$out/bsdtar-padded.tar.${format#*:}"
done
bsdtar --format zip -cf - top >"$out/bsdtar-padded.zip"
rm -f "$out/stored.zip"
zip -q0 "$out/stored.zip" top/plain
bsdtar --format zip --options zip:compression=store -cf - top/plain >"$out/stored-streamed.zip"
bsdtar -czf "$out/bsdtar.tgz" top
bsdtar -acf "$out/bsdtar.zip" top
python3 -m tarfile -c "$out/python.tgz" top
rm -f "$out/zip64.zip"
zip -qry -fz "$out/zip64.zip" top
