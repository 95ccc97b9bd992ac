// Package rebuild plans new cluster metadata from the partition directories of all brokers. It is for a cluster that
// has lost every copy of its metadata log, or its ZooKeeper data.
//
// The metadata become a snapshot that every controller gets. It has no broker registrations; the brokers register
// when they start. Three choices keep that start from deleting anything:
//
//   - The best copy of a partition is its only in-sync replica and so its next leader, and unclean elections are off where
//     the replicas differ. The start order then does not matter, and shorter replicas catch up by themselves.
//   - Eligible leader replicas (KIP-966) are off. With them, a broker's first registration counts as an unclean
//     shutdown and empties the ISR.
//   - Leader epochs and producer ids continue far above the highest on disk. Clients that kept running may have seen
//     higher ones than any log shows.
package rebuild
