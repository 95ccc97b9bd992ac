#!/bin/sh
# Runs kafsck prestart, and then Kafka, in the images of Apache, Confluent, Bitnami and Strimzi; see docs/prestart.md.
# Its arguments are the command that starts Kafka. Without any, it uses that of the image.
#
# Most images write their properties only later, so the log directories come from the environment.
# KAFSCK_LOG_DIRS replaces them with other directories, or with a mounted server.properties.

# Process 1 ignores a signal that it does not handle, and Kafka would then start only to be killed.
stopping='' child=''
trap 'stopping=yes; [ -z "$child" ] || kill "$child" 2>/dev/null' TERM INT

# Prints the name of a properties file if it sets the log directories, and otherwise their default.
properties_or() {
	if grep -Eqs '^[[:space:]]*log\.dirs?[[:space:]=:]' "$1"; then echo "$1"; else echo "$2"; fi
}

bitnami=/opt/bitnami/scripts/kafka
dirs=${KAFKA_LOG_DIRS:-$KAFKA_LOG_DIR}
metadata=$KAFKA_METADATA_LOG_DIR
if [ -x /opt/kafka/kafka_run.sh ]; then
	[ $# -gt 0 ] || set -- /opt/kafka/kafka_run.sh
	# Strimzi runs Connect and other programs from the same image.
	[ "$1" = /opt/kafka/kafka_run.sh ] || exec "$@"
	dirs=/opt/kafka/custom-config/server.config
elif [ -x $bitnami/run.sh ]; then
	[ $# -gt 0 ] || set -- $bitnami/run.sh
	[ "$1" = $bitnami/entrypoint.sh ] || set -- $bitnami/entrypoint.sh "$@"
	# The Helm chart mounts its properties in place of the image's sample, whose log.dirs the image never uses.
	dirs=/bitnami/kafka/data
	chart=/opt/bitnami/kafka/config/server.properties
	grep -Eqs '^log\.dirs=/tmp/(kafka|kraft-combined)-logs$' $chart || dirs=$(properties_or $chart $dirs)
	dirs=${KAFKA_CFG_LOG_DIRS:-$(properties_or "${KAFKA_MOUNTED_CONF_DIR:-/bitnami/kafka/config}/server.properties" "$dirs")}
	metadata=$KAFKA_CFG_METADATA_LOG_DIR
elif [ -x /etc/confluent/docker/run ]; then
	[ $# -gt 0 ] || set -- /etc/confluent/docker/run
	dirs=${KAFKA_LOG_DIRS:-/var/lib/kafka/data}
else
	[ $# -gt 0 ] || set -- /etc/kafka/docker/run
	# The image drops its own properties once it is given any setting, and the roles must then be among those.
	properties=/mnt/shared/config/server.properties
	[ -s $properties ] || [ -n "$KAFKA_PROCESS_ROLES" ] || properties=/etc/kafka/docker/server.properties
	dirs=${dirs:-$(properties_or $properties /tmp/kafka-logs)}
	# This script replaces the entrypoint of Temurin's base image, which implements USE_SYSTEM_CA_CERTS.
	temurin=/__cacert_entrypoint.sh
	[ ! -x $temurin ] || [ "$1" = $temurin ] || set -- $temurin "$@"
fi
paths=${KAFSCK_LOG_DIRS:-$dirs${metadata:+,$metadata}}

(
	set -f
	IFS=', '
	# shellcheck disable=SC2086 # both are lists
	exec "${KAFSCK:-kafsck}" prestart ${KAFSCK_PRESTART_FLAGS---repair} $paths
) &
child=$!
wait "$child"
status=$?
if [ -n "$stopping" ]; then
	until wait; do :; done # it finishes its file, and any repair that it has begun
	exit 143
fi
trap 'exit 143' TERM INT
[ $status -eq 0 ] || echo "kafsck prestart failed with exit code $status; Kafka starts anyway" >&2

exec "$@"
