#!/usr/bin/env bash
# Prints the licence notices of Go and of every module that is linked into kafsck or
# kafsck-restore on any released platform. Fails if a module has none.
set -euo pipefail
cd "$(dirname "$0")/.."

notice() { printf '\n======== %s\n\n' "$1"; cat "$2"; }

echo "kafsck and kafsck-restore contain the following third-party software."
root=$(go env GOROOT)
[[ -e $root/LICENSE ]] || root=$root/.. # where Homebrew keeps it
notice "The Go standard library" "$root/LICENSE"

for os in linux darwin windows; do
	GOOS=$os CGO_ENABLED=0 go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}' . ./cmd/kafsck-restore
done | sort -u | while read -r module version dir; do
	files=$(find "$dir" -type f \( -iname 'licen[sc]e*' -o -name 'COPYING*' -o -name 'NOTICE*' -o -name PATENTS \) ! -name '*.go' | sort)
	# A module without a licence file may state its licence in its README.
	if [[ -z $files ]] && ! files=$(grep -il '^#* *licen[sc]e' "$dir"/README*); then
		echo "$module has no licence notice" >&2
		exit 1
	fi
	while read -r file; do notice "$module $version: ${file#"$dir"/}" "$file"; done <<<"$files"
done
