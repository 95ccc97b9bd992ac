#!/bin/sh
# Runs kafsck prestart, and then Kafka, in the apache/kafka and Confluent images; see docs/prestart.md.
# Its arguments are the command that starts Kafka. Without any, it uses that of the image.
#
# The images write their properties only later, so the log directories come from the environment.
# KAFSCK_LOG_DIRS replaces them with other directories, or with a mounted server.properties.

if [ $# -eq 0 ] && [ -x /etc/confluent/docker/run ]; then
	set -- /etc/confluent/docker/run
elif [ $# -eq 0 ]; then
	set -- /etc/kafka/docker/run
fi

if [ -x /etc/confluent/docker/run ]; then
	default=/var/lib/kafka/data
elif [ -f /mnt/shared/config/server.properties ]; then
	default=/mnt/shared/config/server.properties
else
	default=/etc/kafka/docker/server.properties
fi
paths=${KAFSCK_LOG_DIRS:-${KAFKA_LOG_DIRS:-${KAFKA_LOG_DIR:-$default}}${KAFKA_METADATA_LOG_DIR:+,$KAFKA_METADATA_LOG_DIR}}

(
	set -f
	IFS=', '
	# shellcheck disable=SC2086 # both are lists
	exec "${KAFSCK:-kafsck}" prestart ${KAFSCK_PRESTART_FLAGS---repair} $paths
) || echo "kafsck prestart failed with exit code $?; Kafka starts anyway" >&2

exec "$@"
