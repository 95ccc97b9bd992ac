// Package scenario lets a test state a rule as a short history of one partition, t-0, and the result that kafsck
// must reach. It builds real files from the history, and judges them as a run of kafsck does.
//
//	create 1,2
//	fence 1 ; leader 2 isr=2
//	replica 1 e0:0..10 ; hw 8
//	replica 2 e0:0..5 e1:5..7
//
// Each line happens one minute after the line before it. Facts between " ; " happen at the same moment.
// "e1:5..7" means the records at offsets 5 and 6, written in leader epoch 1. Each is a batch of its own, and has a key
// that depends on its offset and a value that also depends on its epoch.
//
// The controller records these facts. A scenario without "create" has no cluster metadata.
//
//	create 1,2,3 [elr] [SETTING=VALUE …]   The first broker leads in epoch 0, and all are in sync. elr turns on ELR.
//	leader N|none [isr=…] [elr=…] [last=…] The next epoch begins. It is unclean unless N was in the ISR or ELR.
//	change [isr=…] [elr=…] [last=…]        The members change within the epoch. last is the last known leader.
//	change replicas=… [isr=…] [adding=…]   A reassignment changes the replicas.
//	fence N, unfence N                     The broker's session ends, or the same process comes back.
//	stop N, start N                        The broker shuts down in a controlled way, or a new process starts.
//	delete                                 The topic is deleted. "create" can then create it again, with a new id.
//	producers N                            The producer ids below N are handed out.
//	gap                                    Zeros cover a record of the metadata log here.
//	wait                                   Ten minutes pass.
//
// These facts describe the disks. Any fact of [logtest.Parse] may follow "replica".
//
//	replica N [RECORDS …]                  The broker's directory of t-0, with a matching leader-epoch-checkpoint.
//	records RECORDS … [OPTION …]           More records, with the options of logtest's "batch". With "resent", they
//	                                       have the bytes of epoch 0's records at those offsets.
//	before, after                          The replicas that follow are in a copy from that moment.
//	metadata                               The broker has its own copy of the metadata log, which ends now.
//	commits                                The broker has the groups' commits so far, instead of a node of their own.
//
// These facts are other evidence, and flags.
//
//	write RECORDS …                        The records are written now, instead of at the start of their epoch.
//	acked RECORDS … [acks=1]               A producer logged acknowledgements for them, by default with acks=all.
//	commit GROUP OFFSET EPOCH              A group commits an offset. EPOCH is -1 for a client that sends none.
//	log N TEXT                             A line in the broker's server.log.
//	--leader N, --dead N, --stopped, --acks-complete
package scenario
