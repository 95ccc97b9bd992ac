#!/usr/bin/env bash
# Tests the HTML report in Chromium, which must be on the PATH or named by CHROMIUM.
set -euo pipefail
cd "$(dirname "$0")/../.."

venv=.build/page-venv
if [[ ! $venv/installed -nt conformance/page/requirements.txt ]]; then
	python3 -m venv $venv
	$venv/bin/pip install -q --no-compile -r conformance/page/requirements.txt
	touch $venv/installed
fi
[[ -n ${KAFSCK:-} ]] || make -s build buildflags=
KAFSCK=${KAFSCK:-$PWD/.build/kafsck} $venv/bin/python conformance/page/test_page.py "$@"
