// Package model holds the types that the stages of a run pass to each other: clusters, partitions, copies, losses
// and predictions. Partition.Epochs and Partition.Catchups are implemented here too, because a method must be
// declared in the package of its type.
package model
