// Package logmap draws the shape of one log in two lines: its volume by time or offset, and below that its events.
//
// A [Survey] collects what is read of the log: the headers of a few hundred batches, which it finds through the indexes,
// and every frame that a list of records has passed. [New] joins that with the checkpoints and, if there is one, the
// analysis of the partition. The events of the resulting [Map] never change, and drawing it reads nothing.
//
// A header that was only sampled places its batch on the axis, but proves nothing. A part counts as checked only if its CRCs
// were computed.
package logmap
