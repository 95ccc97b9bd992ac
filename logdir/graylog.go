package logdir

// IsGraylogJournal reports whether Graylog keeps its input in the directory. Graylog uses the log classes of Kafka 0.9
// without a broker, so it never writes an identity, a high watermark or a topic id.
func (d *LogDir) IsGraylogJournal() bool {
	ofBroker := d.MetaFile != nil || d.HighWatermarks != nil || len(d.Partitions) != 1
	return !ofBroker && d.Partitions[0].Name() == "messagejournal-0" && d.Partitions[0].MetaFile == nil
}
