#!/usr/bin/env bash
# run.sh [FLAG...] SEED|FIRST-LAST|SCRIPT...: plays these histories, and checks kafsck on them. See README.md.
# Relative paths begin in this folder. KAFKA_LIBS may name the jars of Kafka 4.4.0.
set -euo pipefail
cd "$(dirname "$0")"

if [[ -z ${KAFKA_LIBS:-} && ../lab/pom.xml -nt ../target/.lab ]]; then
	mvn -q -B -Dstyle.color=never -f ../lab/pom.xml dependency:copy-dependencies -DoutputDirectory="$PWD/../target/lab"
	touch ../target/.lab
fi
exec go run . "$@"
