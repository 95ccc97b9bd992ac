// Package reader is the first stage. Open sorts the inputs into clusters, List groups directories into
// partitions, and Read reads every copy of one partition.
package reader
