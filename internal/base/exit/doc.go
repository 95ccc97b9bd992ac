// Package exit defines kafsck's exit codes and the errors that carry them. The codes below 8 are
// bits, as in fsck, and add up.
package exit
