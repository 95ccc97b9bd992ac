// Package txnindex reads a .txnindex entry by entry, in step with a walk over its segment.
package txnindex
