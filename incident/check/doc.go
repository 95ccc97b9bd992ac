// Package check turns facts into findings. It decides which facts are damage, which are normal after a kill, and which
// are harmless.
//
// There is one table of codes ([Codes]): what each means, how it happens, what
// Kafka does, what to do. Every finding of any judging package has an entry in it.
// The rules are grouped by how much they must see:
//
//	scope      facts                               function
//	segment    replica.Log.Anomalies               Log        framing, CRC, tails, offsets, headers, producers, indexes,
//	                                                          snapshots, records, timestamps, the cleaner's way
//	replica    one partition directory             Directory  names, leftovers, partition.metadata, half renamed segments
//	           and the checkpoints' lines on it    Offsets    log start, high watermark, recovery point, cleaner position
//	           epoch.Compare                       Epochs     leader-epoch-checkpoint against the batches
//	log dir    files of a log directory            LogDir     meta.properties, the four checkpoints, foreign directories, quorum-state
//	broker     its log directories                 Broker     one partition on two disks, different clusters
//	case       all inputs                          Case       topic ids, cluster ids
//
// Package incident raises the findings that need a comparison of replicas, such as divergence, or a prediction of the
// next start, such as an interrupted swap. It uses codes of the same table. testdata/rules.md lists each fault of a
// single log with its code and its test.
//
// A rule makes one claim and names the Kafka behaviour that it follows. Many facts with one cause become one finding,
// with a count and the worst examples. A rule reports nothing if another finding already reports the cause. For
// example, an epoch entry above the log end is not reported if the high watermark is above the log end too.
//
// This package reads nothing itself and prints nothing; a failed read never
// reaches it.
package check
