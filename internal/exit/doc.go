// Package exit defines kafsck's exit codes and the errors that carry them. As in fsck, the codes
// below 8 are bits that can be combined.
package exit
