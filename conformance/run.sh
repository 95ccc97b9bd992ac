#!/usr/bin/env bash
# Fetches Kafka's jars, compiles java/ and oracle/, unpacks the recordings and runs
# the conformance tests. Everything that is built lands in target/.
#
#   run.sh [--brokers] [GO-TEST-FLAG...]
#   run.sh --part PART/PARTS
#
# Four tests always start brokers: on forks, repairs, the drill and the survey. --brokers adds
# the long ones and brokers of older releases, and --part runs only a part of those.
set -euo pipefail
cd "$(dirname "$0")"

for tool in java javac mvn go tmux python3 zstd; do
	if ! command -v "$tool" >/dev/null; then
		echo "conformance: $tool is missing (JDK 17 or later, Maven, Go, tmux, Python 3 and zstd are needed)" >&2
		exit 1
	fi
done

# newer_than STAMP FILE...: is any of the files newer than the stamp?
newer_than() {
	local stamp=$1
	shift
	[[ ! -e $stamp ]] || [[ -n $(find "$@" -newer "$stamp" -print -quit) ]]
}

start=$SECONDS
if newer_than target/.jars pom.xml java resources; then
	mvn -q -B -Dstyle.color=never package
	touch target/.jars
fi
echo "conformance: jars after $((SECONDS - start))s"

oracle=oracle/Oracle.java
if newer_than target/.oracle "$oracle" pom.xml; then
	mkdir -p target/oracle
	javac -XDsuppressNotes -d target/oracle -cp 'target/lib/*' "$oracle"
	touch target/.oracle
fi
echo "conformance: classes after $((SECONDS - start))s"

lab=lab/pom.xml
if newer_than target/.lab "$lab"; then
	mvn -q -B -Dstyle.color=never -f "$lab" dependency:copy-dependencies -DoutputDirectory="$PWD/target/lab"
	touch target/.lab
fi

if newer_than target/.fixtures ../testdata/fixtures run.sh; then
	rm -rf target/fixtures target/preallocated
	mkdir -p target/fixtures
	for name in base below-hw-clean cleaner-swap codecs compaction divergence epoch-history hard-crash \
		hw-truncation-loss hw-truncation-none hw-truncation-oldformat internal-topics kip279-silent-fork \
		kraft39-unclean-election metadata old-formats reassigned-dirs replica-rebuild tiered transactions \
		unclean-election unclean-three-replicas zk-unclean-election kafka-dumps; do
		zstd -dc "../testdata/fixtures/$name.tar.zst" | tar -C target/fixtures -xf -
		chmod -R u+w target/fixtures
	done
	for parent in hard-crash metadata/kafka-4.3.1; do
		mkdir -p "target/preallocated/$parent"
		mv "target/fixtures/$parent/stage1-killed" "target/preallocated/$parent"
	done
	touch target/.fixtures
fi

export PYTHONDONTWRITEBYTECODE=1
flags=()
if [[ ${1:-} == --brokers || ${1:-} == --part ]]; then
	for version in 4.3.1 3.9.1 3.7.2 3.5.2 2.8.2 2.4.1; do
		if newer_than "target/.lab-$version" "$lab"; then
			mvn -q -B -Dstyle.color=never -f "$lab" -Dkafka.version="$version" dependency:copy-dependencies -DoutputDirectory="$PWD/target/lab-$version"
			touch "target/.lab-$version"
		fi
	done
	if newer_than target/.lab-tiered "$lab"; then
		mvn -q -B -Dstyle.color=never -f "$lab" -Ptiered dependency:copy-dependencies -DoutputDirectory="$PWD/target/lab-tiered"
		touch target/.lab-tiered
	fi
	if newer_than target/.lab-streams "$lab" lab/requirements.txt; then
		mvn -q -B -Dstyle.color=never -f "$lab" -Pstreams dependency:copy-dependencies -DoutputDirectory="$PWD/target/lab-streams"
		python3 -m venv target/venv
		target/venv/bin/pip install -q -r lab/requirements.txt
		touch target/.lab-streams
	fi
	PATH=$PWD/target/venv/bin:$PATH # librdkafka
	if [[ $1 == --part ]]; then
		make -s -C .. .build/checks
		cd .. && exec .build/checks live "${2:-}"
	fi
	shift
	flags=(-tags broker -timeout 3h -p 1) # packages side by side would starve their brokers
fi

go test -count=1 -timeout 25m ${flags[@]+"${flags[@]}"} "$@" ./...
