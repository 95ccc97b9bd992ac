// Package input turns the paths and filters of a command line into inputs. Discover finds the log directories and
// Options selects partitions. The Read functions load acks files, server logs and properties. Locate and PlanUnpacking
// produce paths that a user can type.
package input
