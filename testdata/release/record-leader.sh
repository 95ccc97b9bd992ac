#!/usr/bin/env bash
# Records a repair with the leader's batches: ../fixtures/release-COMMIT-leader.tar.zst. It has the states "planned", "finished"
# and "interrupted". Prepared answers stand for the running cluster. The leader sends orders-1 and refuses users-0,
# so that the plan patches one log and moves the other aside. It needs jq and strace.
#
#   testdata/release/record-leader.sh COMMIT /path/to/released/kafsck
set -euo pipefail
name=release-$1-leader
here=$(cd "$(dirname "$0")" && pwd)
work=$(realpath "$(mktemp -d)")
trap 'chmod -R u+rwX "$work"; rm -rf "$work"' EXIT
mkdir -p "$work"/{bin,now/disk,"$name"/leader}
cp "$2" "$work/bin/kafsck"
PATH=$work/bin:$PATH
tar -C "$work" -xf "$here/../fixtures/one-broker.tar.zst"
chmod -R u+w "$work/one-broker"
cd "$work/now"
mv ../one-broker/killed/broker-2 disk/

# Broker 1 has taken over every log at its end.
answer=$work/answer.json
kafsck ls --json disk/broker-2 | jq -c 'select(.type == "replica")' | while read -r replica; do
	epochs=disk/broker-2/$(jq -r .partition <<<"$replica")/leader-epoch-checkpoint
	tail -n +3 "$epochs" | jq -s --argjson r "$replica" '[range(0; length; 2) as $i | {Epoch: .[$i], Start: .[$i + 1]}] as $epochs | {($r.partition):
		{TopicID: $r.topicId, Leader: 1, LeaderEpoch: 9, Replicas: [1, 2, 3], ISR: [1, 3],
		Settings: {CleanupPolicy: (if $r.partition | test("^(users|_)") then "compact" else "delete" end), AllowsUnclean: false},
		Log: {Start: $r.logStartOffset, End: $r.logEndOffset, Bytes: $r.bytes, Epochs: ($epochs + [{Epoch: 9, Start: $r.logEndOffset}])}}}'
done | jq -cs --arg id "$(sed -n 's/^cluster.id=//p' disk/broker-2/meta.properties)" \
	'{ClusterID: $id, Broker: 2, Brokers: [1, 3], Quorum: {Voters: [1, 2, 3], Following: [1, 3]}, Partitions: add}' >"$answer"
cat disk/broker-2/orders-1/*.log >"$work/batches"
cat >"$work/bin/kafsck-restore" <<EOF
#!/bin/sh
case "\$*" in *--version*) kafsck --version | sed 's/^kafsck/kafsck-restore/'; exit;; esac
read -r question
case "\$* \$question" in
*batches*'"orders"'*)
	echo '{"Bytes":$(wc -c <"$work/batches")}'
	cat "$work/batches"
	echo '{"Ending":{"Outcome":"complete"}}' ;;
*batches*) echo '{"Ending":{"Outcome":"denied"}}' ;;
*) cat "$answer" ;;
esac
EOF
chmod +x "$work/bin/kafsck-restore"

segment=$(find disk/broker-2/orders-1 -name '*.log' | sort | sed -n 2p)
for file in "$segment" "$(find disk/broker-2/users-0 -name '*.log' | sort | sed -n 2p)"; do
	printf damage | dd of="$file" bs=1 seek=100 conv=notrunc status=none
done
touch disk/broker-2/.lock
cp -a disk "$work/damaged"

# keep STATE stores the disk, and puts the damaged one back. A checkpoint that is newer than the lock marks it as the broker's own.
keep() {
	mkdir "$work/$name/leader/$1"
	mv disk "$work/$name/leader/$1/"
	cp -a "$work/damaged" disk
	touch disk/broker-2/.lock
	sleep 1
	touch disk/broker-2/replication-offset-checkpoint
}
repair=(kafsck repair disk/broker-2 --bootstrap-server kafka-1:9092 --yes --confirm refetch)
keep planned
"${repair[@]}"
keep finished
status=0
strace -f -o /dev/null -P "$PWD/$segment" -e inject=write,pwrite64,copy_file_range:signal=KILL "${repair[@]}" || status=$?
((status == 137))
keep interrupted

find "$work/$name" -name '*.json' -exec sed -i "s|$PWD|@ROOT@|g" {} +
tar -C "$work" --format=posix --sort=name --owner=0 --group=0 --numeric-owner -cf - "$name" | zstd -19 -q -f -o "$here/../fixtures/$name.tar.zst"
