// Package metrics writes the result of a run in Prometheus' text format.
//
// A value that the run did not determine is left out, never written as 0. docs/reference/outputs.md lists
// the metrics.
package metrics
