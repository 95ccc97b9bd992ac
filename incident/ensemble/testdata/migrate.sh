#!/usr/bin/env bash
# migrate.sh LIBS OUT records a cluster of one broker at four stages of a migration to KRaft.
# LIBS holds the jars of Kafka 3.9. It uses ports 19450 to 19452.
set -euo pipefail
libs=$1 out=$2 work=$(mktemp -d)
mkdir -p "$out"
java=(java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$libs/*")
declare -A pid
trap 'kill -9 "${pid[@]}" 2>/dev/null; rm -rf "$work"' EXIT

start() { # NAME CLASS SETTING...
	printf '%s\n' "${@:3}" >"$work/$1.properties"
	"${java[@]}" "$2" "$work/$1.properties" >>"$work/$1.log" 2>&1 &
	pid[$1]=$!
}
stop() { for name; do kill "${pid[$name]}"; wait "${pid[$name]}" || true; unset "pid[$name]"; done; }
await() { for _ in $(seq 180); do "$@" && return; sleep 0.5; done; echo "timed out: $*" >&2; exit 1; }
copy() { mkdir "$out/$1"; cp -a --sparse=always "$work"/data/* "$out/$1"; find "$out/$1" -path '*__cluster_metadata*' -name '*index' -delete; }
create() { "${java[@]}" org.apache.kafka.tools.TopicCommand --bootstrap-server 127.0.0.1:19451 --create --topic "$1"; await test -f "$work/data/broker-1/$1-0/partition.metadata"; }

zk=zookeeper.connect=127.0.0.1:19450
small=(log.index.size.max.bytes=4096 log.cleaner.enable=false)
common=("${small[@]}" broker.id=1 listeners=PLAINTEXT://127.0.0.1:19451 "log.dirs=$work/data/broker-1")
quorum=(controller.quorum.voters=100@127.0.0.1:19452 controller.listener.names=CONTROLLER "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT")
migrating=("$zk" zookeeper.metadata.migration.enable=true inter.broker.protocol.version=3.9)
controller=("${quorum[@]}" process.roles=controller node.id=100 listeners=CONTROLLER://127.0.0.1:19452 inter.broker.listener.name=PLAINTEXT "log.dirs=$work/data/controller-100")
zookeeper() { start zk org.apache.zookeeper.server.ZooKeeperServerMain "dataDir=$work/data/zookeeper" clientPort=19450 clientPortAddress=127.0.0.1 admin.enableServer=false preAllocSize=64; }
export JAVA_TOOL_OPTIONS=-Dzookeeper.preAllocSize=64

zookeeper
start broker kafka.Kafka "${common[@]}" "$zk"
create before
printf '%s\n' "${controller[@]}" >"$work/format.properties"
"${java[@]}" kafka.tools.StorageTool format --config "$work/format.properties" --cluster-id="$(sed -n 's/^cluster.id=//p' "$work/data/broker-1/meta.properties")"
start controller kafka.Kafka "${controller[@]}" "$zk" zookeeper.metadata.migration.enable=true
await grep -rqs metadata.version "$work/data/controller-100/__cluster_metadata-0"
copy waiting

stop broker
start broker kafka.Kafka "${common[@]}" "${quorum[@]}" "${migrating[@]}"
await grep -rqs before "$work/data/broker-1/__cluster_metadata-0"
sleep 5
create during
sleep 2
copy dual-write
stop broker controller zk
cp -a "$work/data" "$work/saved"

start controller kafka.Kafka "${controller[@]}"
start broker kafka.Kafka "${common[@]}" "${quorum[@]}" process.roles=broker
create after
copy finished
stop broker controller

rm -r "$work/data" && mv "$work/saved" "$work/data"
zookeeper
await bash -c ': </dev/tcp/127.0.0.1/19450' 2>/dev/null
sleep 3
printf 'delete /controller\ndelete /migration\nquit\n' | "${java[@]}" org.apache.zookeeper.ZooKeeperMain -server 127.0.0.1:19450 >/dev/null
rm -r "$work/data/broker-1/__cluster_metadata-0"
start broker kafka.Kafka "${common[@]}" "$zk"
create after
copy reverted
