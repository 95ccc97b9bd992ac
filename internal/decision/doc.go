// Package decision defines the answer to the question whether a node may start. It is plain data: package starts computes
// it, the steps carry it, and every output only shows it.
package decision
