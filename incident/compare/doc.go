// Package compare decides which replica leads and how the others differ from it: Prepare, FindLeader,
// then Replicas. It also decides which differences only come from copying a running broker.
//
// A run of one or two batches with its own leader epoch is either an election or a flipped bit. The other copies, the
// metadata and the checkpoint decide (epochs.go). Equal bytes under another epoch can also be a producer's retry (retries.go).
package compare
