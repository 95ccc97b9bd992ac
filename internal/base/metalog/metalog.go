// Package metalog has the names of the KRaft metadata log.
package metalog

const (
	// Topic is its name in requests and in server logs.
	Topic = "__cluster_metadata"
	// Dir is the directory of its only partition.
	Dir = Topic + "-0"
)
