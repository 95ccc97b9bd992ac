// Package topics reads __consumer_offsets, __transaction_state and __remote_log_metadata, each at
// most once and only when a stage asks.
package topics
