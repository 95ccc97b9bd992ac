#!/usr/bin/env bash
# Plays the scripts in testdata/mended, and packs their disks and truths for the test that needs no Java.
set -euo pipefail
cd "$(dirname "$0")"
archive=$PWD/../../internal/historytest/testdata/mended.tar.zst
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

./run.sh -jobs 1 -shapes complete -out "$work" testdata/mended/*.txt
cd "$work"
# The format pax keeps the fractions of a second in the file times.
tar --format=pax --pax-option=delete=atime,delete=ctime --sort=name --owner=0 --group=0 --numeric-owner -cf - -- */disks */truth.json |
	zstd -19 -q -f -o "$archive"
