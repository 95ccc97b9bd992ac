#!/usr/bin/env bash
# Starts job.yaml for one Strimzi pod.
set -euo pipefail
if [[ ! ${1:-} =~ ^[a-z0-9.-]+-[0-9]+$ || ! ${2:-} =~ ^[A-Za-z0-9][A-Za-z0-9._:/@-]*$ ]]; then
	echo "usage: $0 POD IMAGE [KUBECTL FLAG...]; POD ends in the node id, as in my-cluster-kafka-0" >&2
	exit 64
fi
pod=$1 image=$2
shift 2
sed "s|my-cluster-kafka-0|$pod|; s|kafka-log0|kafka-log${pod##*-}|; s|kafsck:latest|$image|" "$(dirname "$0")/job.yaml" | kubectl create -f - "$@"
