// Package format is the folder for all file formats other than segments and their batches. Its packages state facts, and
// judge nothing.
//
// The folder has these packages:
//
//	checkpoint     Kafka's checkpoints and other small text files
//	kraft          the KRaft metadata log
//	zookeeper      ZooKeeper's snapshots and transaction logs
//	internaltopic  the records of Kafka's own topics
//	schema         Kafka's generated messages
//	serverlog      the text logs of brokers
//	serverprops    server.properties
//	properties     the syntax of Java's properties files
//	javatext       text as Java writes it
//	textfile       the encodings of text inputs
//	archive        tar and zip archives, as read-only directories
//	bundle         the file of kafsck collect
//	mounts         where kafsck prestart has found a log directory at each start
//	manifest       lists of SHA-256 sums
//	incidentdir    the files in the folder of an incident
//	restorecall    what kafsck-restore answers when kafsck calls it
package format
