package explain

// kafkaGroups are Kafka's own terms that the output uses.
var kafkaGroups = []group{
	{"a term of Kafka", "", []entry{
		{"isr", "The in-sync replicas: those that have every committed record. A clean election chooses among them."},
		{"elr", "The eligible leader replicas: those that left the ISR when it was too small to commit anything, and so still have every committed record. Kafka 4 may elect them."},
		{"high-watermark", "The offset below which all in-sync replicas have the records. These are committed, and consumers can read them."},
		{"leader-epoch", "A number that rises with each new leader of a partition. A follower uses it to find where to truncate its log."},
		{"log-start-offset", "The first offset that consumers can read. Retention and kafka-delete-records.sh raise it."},
		{"recovery-point", "The offset below which a log is known to be on the disk. After a crash, Kafka checks the log from there."},
	}},
}
