// This file has the names of the KRaft metadata log.

package logdir

const (
	// MetadataTopic is its name in requests and in server logs.
	MetadataTopic = "__cluster_metadata"
	// MetadataDir is the directory of its only partition.
	MetadataDir = MetadataTopic + "-0"
)
