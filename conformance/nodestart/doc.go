// Package nodestart damages the metadata and identity files of recorded KRaft nodes, or gives them a
// wrong release or configuration. It starts real Kafka on them and compares the result with what kafsck
// predicted. Its tests need conformance/run.sh --brokers.
package nodestart
