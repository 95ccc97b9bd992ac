#!/usr/bin/env bash
# Rewrites records/registry/testdata/java.jsonl. Needs JDK 17 and Maven.
set -euo pipefail
cd "$(dirname "$0")/../../.."
jars=$PWD/.build/schema-jars
for artifact in org.apache.avro:avro:1.12.1 org.apache.kafka:kafka-clients:4.3.1 org.slf4j:slf4j-api:1.7.36 \
	com.fasterxml.jackson.core:jackson-{core:2.21.2,databind:2.21.2,annotations:2.21} \
	software.amazon.glue:schema-registry-{serde,common}:1.1.23 software.amazon.awssdk:{glue,sdk-core,aws-core,utils}:2.22.12 \
	org.apache.commons:commons-{lang3:3.17.0,compress:1.27.1} \
	io.apicurio:apicurio-registry-{serde-common,schema-resolver,common}:2.6.8.Final; do
	name=${artifact#*:}
	[[ -e $jars/${name/:/-}.jar ]] || mvn -q -B dependency:copy -Dartifact="$artifact" -DoutputDirectory="$jars" >&2
done
java -cp "$jars/*" conformance/schemas/java/Cases.java >"$jars/java.jsonl"
mv "$jars/java.jsonl" records/registry/testdata/
