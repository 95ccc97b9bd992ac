// Package assemble holds the code that the planners share. A [Planner] tracks input directories and hashes the files
// that a plan depends on. A [Layout] has the segments of a log that is not written yet, [NewLog] adds the other files
// of a new partition directory, and [FollowTxns] determines how transactions end in such a log. [Describe] writes the
// description of an action.
package assemble
