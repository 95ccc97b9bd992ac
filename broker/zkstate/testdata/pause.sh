#!/usr/bin/env bash
# pause.sh LIBS OUT records one broker that is paused until its session expires, then stopped and started,
# then killed and started. It uses ports 19450 and 19451.
set -euo pipefail
libs=$1 out=$2 work=$(mktemp -d)
java=(java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dzookeeper.preAllocSize=64 -cp "$libs/*")
trap 'kill -9 $(jobs -p); rm -rf "$work"' EXIT
printf '%s\n' "dataDir=$out/zookeeper" clientPort=19450 clientPortAddress=127.0.0.1 admin.enableServer=false tickTime=1000 >"$work/zk"
printf '%s\n' broker.id=1 listeners=PLAINTEXT://127.0.0.1:19451 "log.dirs=$work/logs" log.cleaner.enable=false \
	zookeeper.connect=127.0.0.1:19450 zookeeper.session.timeout.ms=6000 zookeeper.connection.timeout.ms=60000 >"$work/broker"

elected() { # waits for the Nth election of a controller, which follows each registration
	for _ in $(seq 180); do
		[ "$(cat "$out"/zookeeper/version-2/log.* | grep -ao '"brokerid"' | wc -l)" -ge "$1" ] && sleep 2 && return
		sleep 0.5
	done
	exit 1
}
start() { "${java[@]}" kafka.Kafka "$work/broker" & broker=$!; }

"${java[@]}" org.apache.zookeeper.server.ZooKeeperServerMain "$work/zk" &
start && elected 1
kill -STOP "$broker" && sleep 9 && kill -CONT "$broker" && elected 2
kill "$broker" && { wait "$broker" || true; } && start && elected 3
kill -9 "$broker" && sleep 9 && start && elected 4
