// Package framing determines how far Kafka reads a .log. Unlike segment.Scan it trusts every length
// field and never searches past damage. The model of a broker's start and the emulation of
// kafka-dump-log both read through it.
package framing
