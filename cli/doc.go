// Package cli is kafsck's command line: flags, help texts and wiring, one file for each verb.
// Standard output carries the result and standard error everything else.
//
// Exit codes are bits, as in fsck:
//
//	0    nothing at or above --fail-on; replicas agree or a follower is merely behind
//	1    findings, divergence or loss
//	2    incomplete: something could not be read or determined
//	4    refused for safety
//	64   bad usage
//	70   internal error (a panic, caught in Main)
//	130  interrupted; 143 by SIGTERM, 129 by SIGHUP
//
// The folder has these packages:
//
//	console      the state of the process, and the files that the user names
//	request      what a command asks for, merged with the answers in the incident's folder
//	statement    what the operator says about the inputs
//	place        what a PATH stands for
//	input        turns paths and filters into inputs
//	folder       the folder of an incident
//	earlier      which earlier evidence a run accounts for
//	shard        splits a run by partition, and joins the parts
//	metrics      results in the text format of Prometheus
//	collect      writes bundles
//	prestart     keeps the ends of logs before a broker starts
//	recovery     kafsck recover, which takes the steps itself
//	remote       runs kafsck on other machines
//	agent        the part of recover that runs on a node
//	restorer     starts kafsck-restore
//	repairrun    connects the planner with repair/apply
//	dump         kafsck dump
//	dumpcompat   dump in the format of kafka-dump-log
//	grep         kafsck grep and kafsck stats
//	exportrun    kafsck export
//	manifestrun  kafsck manifest
//	usage        kafsck usage
//	explain      what the codes in the output mean
//	demodata     the recordings of kafsck demo
//	payloads     tests of the laws of a loss on records that repeat
//	resident     runs many commands in one process, for the histories
package cli
