// Package inventory prints lists of what was found or written: Listing for kafsck ls, Verified for a
// manifest and Export for exported records. Demo frames the output of other verbs.
package inventory
