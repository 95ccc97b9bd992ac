// Package broker says what Kafka itself would do with a replica's files and with
// its followers: load them at its start, become leader, truncate, fetch. It is a
// model, written down as functions over facts, and tested against Kafka's own
// code up to Kafka 4.4, never against itself.
//
//	files --- Load ----> State --- BecomeLeader ---> State of the leader
//	                       |                            |
//	                       '------- Truncate <----------'   the follower's act
//
// It opens files to read them and changes nothing; every deletion or truncation is
// an Action that it describes. It does not grade what is lost: incident does.
//
// The folder has these packages:
//
//	clusterstate  what the controller knew: topics, leaders, brokers and settings
//	zkstate       builds that state from ZooKeeper's nodes
//	processes     how each process of a broker has ended
//	fetched       a leader's responses to Fetch requests
//	groupreset    whether a group's offset must be reset after a loss
//	kafkacmd      the command lines of Kafka's own tools
package broker
