// Package clients prints the state that Kafka's clients depend on: Groups for consumer groups, and
// Txns for transactions.
package clients
