// Package zookeeper reads the snapshots and transaction logs of ZooKeeper 3.4 to 3.9. It knows nothing of Kafka.
//
// [ReadSnapshot] and [ReadLog] stream one file in constant memory. [Members] groups version-2
// directories by server. [Open] checks the files of one server and decides which of them to use.
// Its [Store] then replays the history to a [Visitor], or loads the [Tree] that ZooKeeper would load.
// [Store.NextStart] says whether ZooKeeper would start.
//
// Damaged bytes are returned as [Damage]. An error always means that a read failed.
package zookeeper
