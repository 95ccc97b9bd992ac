#!/usr/bin/env bash
# Starts job.yaml for one Strimzi pod, with all of the pod's volumes.
set -euo pipefail
if [[ ! ${1:-} =~ ^[a-z0-9.-]+-[0-9]+$ || ! ${2:-} =~ ^[A-Za-z0-9][A-Za-z0-9._:/@-]*$ ]]; then
	echo "usage: $0 POD IMAGE [KUBECTL FLAG...]; POD ends in the node id, as in my-cluster-kafka-0" >&2
	exit 64
fi
pod=$1 image=$2
shift 2

# The look-ups need the flags that select the cluster and namespace, but not those of "create".
get=(kubectl get)
previous=
for flag; do
	[[ $flag =~ ^(-o|--(output|validate|dry-run|save-config)) || $previous =~ ^(-o|--output)$ ]] || get+=("$flag")
	previous=$flag
done

# Strimzi names a claim data-POD, or data-ID-POD for each JBOD volume.
volumes=$("${get[@]}" persistentvolumeclaims -o name </dev/null | sed -nE "s|^[^/]*/(data(-[0-9]+)?)-${pod//./\\.}\$|\1|p") || true
edits="s|my-cluster-kafka-0|$pod|; s|kafka-log0|kafka-log${pod##*-}|; s|kafsck:latest|$image|"
if [[ -z $volumes ]]; then
	echo "$0: found no volume claim of $pod. The Job stays Pending unless data-0-$pod exists; check the name and the namespace." >&2
	volumes=data-0
elif node=$("${get[@]}" pod "$pod" --ignore-not-found -o 'jsonpath={.spec.nodeName}') && [[ -z $node ]]; then
	echo "$0: $pod is not on any node, so the Job may run wherever its volumes can be attached." >&2
	edits+="; /^      affinity:/,/pod-name:/d"
fi

sed "$edits" "$(dirname "$0")/job.yaml" | while IFS= read -r line; do
	if [[ $line == *"# each volume" ]]; then
		for volume in $volumes; do
			sed -E "s#(: |/)data-0#\1$volume#g" <<<"$line"
		done
	else
		printf '%s\n' "$line"
	fi
done | kubectl create -f - "$@"
