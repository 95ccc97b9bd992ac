// Package compare decides which replica leads and how the others differ from it: Prepare, FindLeader,
// then Replicas. It also decides which differences only come from copying a running broker.
package compare
