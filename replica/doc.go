// Package replica reads one copy of a partition and describes its contents.
//
// [View] divides a partition directory into sources. The first is the log that a broker would load. The
// others are files that were set aside, such as .deleted segments.
//
//	directory             View                          Read
//	t-0/ 0.log       -->  live:    0.log 100.log   -->  Log: offsets, leader epochs,
//	     100.log          deleted: 40.log.deleted            anomalies, fingerprint
//	     40.log.deleted
//
// [Read] makes one sequential pass over a source and verifies every CRC. Its memory does not grow with the
// log: of the content it keeps only checksums of offset ranges and, on request, a table of the newest
// batch headers. [Log.Blocks] answers from that table, or reads the requested range again. A [Collector]
// saves a log to a bundle, from which Read restores it.
//
// [ReadQuick] makes the same pass over all copies of a partition, but skips the ranges in which probes show
// them to be regular and equal. [Log.Unread] lists those ranges. Blocks still reads them when it is asked to.
//
// This package reports facts and does not grade them. A bad CRC or a gap is an [Anomaly], and the check
// package decides how serious it is. A failed read is an error, never an anomaly.
//
// The folder has these packages:
//
//	readfile      reads files, with errors that name the file and the position
//	walk          reads segments and turns their bytes into blocks
//	block         describes one batch without its records
//	blocktable    caches those descriptions
//	headers       corrects base offsets and leader epochs, which no CRC covers
//	placement     whether a batch belongs at its offset
//	probe         chooses what a quick read skips
//	watch         the interface of the checks that run during a walk
//	anomaly       the problems that a walk can find
//	indexes       checks .index and .timeindex files
//	producers     checks sequence numbers, .snapshot and .txnindex files
//	txnindex      reads a .txnindex in step with a walk
//	transactions  tracks transactions
//	records       decodes every record
//	visibility    whether a consumer gets a record
//	counterpart   when one log has the record of another
//	logread       reads logs for code that makes many passes
//	copywindow    whether a broker was running while its files were copied
//	keptend       compares a log with the end that prestart has kept
//	stored        what retention and the cleaner know of a log
//	unnamed       the logs in lost+found, and their names
package replica
