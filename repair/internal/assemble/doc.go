// Package assemble has what the planners share. A [Planner] tracks input directories and hashes the files
// that a plan depends on, [NewLog] lays out a new partition directory, and [FollowTxns] determines how
// transactions end in a log that is not written yet.
package assemble
