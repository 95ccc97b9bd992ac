#!/usr/bin/env bash
# Records the fixture zookeeper-ensemble: three members that take over the data of a standalone server, and then
# lose their leader once. The member that is killed first stays one epoch behind.
#
#   ensemble.sh LIBS VERSION-2 OUT     LIBS has the jars of Kafka 3.9.1
set -euo pipefail
libs=$1 out=$3
java=(java -Xmx96m -XX:TieredStopAtLevel=1 -cp "$libs/*" -Dzookeeper.preAllocSize=16 -Dzookeeper.admin.enableServer=false '-Dzookeeper.4lw.commands.whitelist=srvr')
pids=()
trap 'kill -9 "${pids[@]}" 2>/dev/null || true' EXIT

mode() { (exec 3<>"/dev/tcp/127.0.0.1/1962$1" && echo srvr >&3 && sed -n 's/^Mode: //p' <&3) 2>/dev/null || true; }
await() { for _ in {1..120}; do [[ -z $(mode "$1") ]] || return 0; sleep 0.5; done; return 1; }
configure() { "${java[@]}" org.apache.zookeeper.ZooKeeperMain -server "127.0.0.1:1962$1" set /config/topics/safe \
	"{\"version\":1,\"config\":{\"min.insync.replicas\":\"2\",\"retention.ms\":\"$2\"}}" >/dev/null 2>&1; }

for i in 1 2 3; do
	mkdir -p "$out/zookeeper-$i"
	cp -a "$2" "$out/zookeeper-$i/version-2"
	echo "$i" >"$out/zookeeper-$i/myid"
	printf '%s\n' tickTime=1000 initLimit=20 syncLimit=10 "dataDir=$out/zookeeper-$i" clientPortAddress=127.0.0.1 "clientPort=1962$i" \
		server.1=127.0.0.1:19631:19641 server.2=127.0.0.1:19632:19642 server.3=127.0.0.1:19633:19643 >"$out/$i.cfg"
	"${java[@]}" -Dzookeeper.snapCount=4 org.apache.zookeeper.server.quorum.QuorumPeerMain "$out/$i.cfg" >/dev/null 2>&1 &
	pids[i]=$!
done
for i in 1 2 3; do await "$i"; done
configure 1 604800001
configure 2 604800002
for i in 1 2 3; do
	if [[ $(mode "$i") == leader ]]; then leader=$i; else other=$i; fi
done
kill -9 "${pids[leader]}"
sleep 3
await "$other"
configure "$other" 604800003
rm "$out"/?.cfg
