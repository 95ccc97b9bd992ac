// Package zkstate turns the nodes that Kafka keeps in ZooKeeper into a [clusterstate.State].
//
// [Open] checks the files of each ZooKeeper server and finds the Kafka clusters in them, under any
// chroot. [Server.Read] then replays the history of one cluster. The nodes of other clusters and
// applications pass by without being stored. The layout of the nodes follows Kafka's ZkData.
package zkstate
