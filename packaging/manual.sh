#!/usr/bin/env bash
# Writes the man pages of kafsck, and of the kafsck-restore beside it, to OUT/man, and kafsck's
# shell completions to OUT/completions.
#
#   packaging/manual.sh KAFSCK OUT
set -euo pipefail
kafsck=$1 out=$2
rm -rf "$out/man" "$out/completions"
mkdir -p "$out/man" "$out/completions"

"$kafsck" completion bash >"$out/completions/kafsck.bash"
"$kafsck" completion zsh >"$out/completions/_kafsck"
"$kafsck" completion fish >"$out/completions/kafsck.fish"
"$kafsck" completion powershell >"$out/completions/kafsck.ps1"

# roff NAME turns a help text into a man page. Prose and lists are filled to the reader's
# width; other indented lines keep their layout.
roff() {
	sed 's/\\/\\e/g; s/-/\\-/g' | awk -v name="$1" '
		NR == 1 { printf ".\\\" -*- coding: utf-8 -*-\n.TH %s 1 \"\" kafsck\n.ad l\n.nh\n.SH NAME\n%s \\- %s\n", toupper(name), name, $0; next }
		/^([A-Z][a-z]+|[A-Z][a-z]+ (commands|flags|codes)):$/ {
			sub(/:$/, ""); print ".SH " toupper($0); list = /[Ff]lags|[Cc]ommands/; next
		}
		/^$/ { print ".PP"; next }
		list && /^(  |      )[^ ]/ { sub(/^ +/, ""); sub(/  +/, "\n\\\\\\&"); print ".TP\n.B " $0; next }
		list { sub(/^ +/, "") }
		/^ / { print ".nf\n" $0 "\n.fi"; next }
		{ print "\\&" $0 }'
}

# pages NAME VERB... writes the page of a command and of those below it.
pages() {
	local name=$1 help sub
	shift
	help=$("$kafsck" "$@" --help-all)
	roff "$name" <<<"$help" | gzip -9n >"$out/man/$name.1.gz"
	for sub in $(sed -nE '/[Cc]ommands:$/,/^$/ s/^  ([a-z]+) .*/\1/p' <<<"$help"); do
		pages "$name-$sub" "$@" "$sub"
	done
}
pages kafsck
"$kafsck-restore" --help | roff kafsck-restore | gzip -9n >"$out/man/kafsck-restore.1.gz"
