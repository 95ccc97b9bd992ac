// Package incident judges a set of copied log directories. For each partition it finds the leader,
// how the replicas differ, which records the leader lacks, whether they were committed, and who
// still holds them.
//
// Open reads the cluster metadata. Incident.Partitions then takes each partition through the stages
// in pipeline.go. Its logs are released when it has been yielded, so memory does not grow with the
// number of partitions.
//
// If the leader's disk is absent, the result is "cannot determine", never "nothing lost". Stale
// metadata are not taken for the present state. The package writes no files.
//
// The folder has these packages:
//
//	model        the types that the stages pass to each other
//	reader       reads the copies
//	activity     whether a node ran when its files were read
//	current      which log directories a broker uses, and which are earlier copies
//	logstart     where each copy starts, and which deletions its files show
//	past         which offsets a copy once had
//	compare      which replica leads, and how the others differ
//	asked        relates one replica to the leader of the running cluster
//	finding      what a finding is
//	check        turns the facts of one copy into findings
//	inspect      adds the findings that need several replicas or the metadata
//	needs        what a finding needs before its broker may start
//	txns         hanging transactions and missing markers
//	missed       replicas that never got a tombstone or a marker
//	cleaning     whether the cleaner explains a missing record, and what fills a hole of a compacted log
//	loss         the records that the leader lacks
//	change       what has happened between two copies of a broker
//	commitment   whether records were committed
//	guarantee    the doubts that Kafka's settings rule out
//	crash        whether all in-sync replicas crashed
//	controller   who is elected after a crash
//	tails        what each replica lacks after a crash, and who has it
//	rejoin       what one broker's disk shows by itself
//	predict      the effect of starts, elections and catch-ups
//	known        sets aside the losses that --known lists
//	knownfile    reads those lists
//	quorum       the copies of the KRaft metadata log
//	ensemble     the data of ZooKeeper
//	agreement    compares those data with the disks
//	topics       Kafka's own topics, read on demand
//	history      timelines
//	scenario     states a rule as a short history, for tests
//	fakecluster  starts and stops recorded brokers, for tests
package incident
