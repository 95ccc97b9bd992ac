package commitment

// Alias makes the acknowledgements of a partition below an offset those of a log with another name too.
func (l *AckLog) Alias(partition, name string, to int64) {
	for _, log := range append([]*AckLog{l}, l.files...) {
		if acks := log.Of(partition, 0, to); len(acks) > 0 {
			log.acks[name] = acks
		}
	}
}
