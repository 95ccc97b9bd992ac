// Package model holds the types that the stages pass to each other: clusters, partitions, copies,
// losses and predictions. It also has their released methods, Partition.Epochs and Partition.Catchups.
package model
