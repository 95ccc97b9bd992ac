package serverlog

import (
	"bytes"

	"kafsck/internal/lazy"
)

var refusedFirst = lazy.Regexp(`Out of order sequence number for producer(?:Id)? \d+ at offset \d+ in partition (\S+): 0 \(incoming`)

// RefusedFirstBatch returns an error in which the leader of a partition refuses sequence 0 of a producer, or nil.
func (f *File) RefusedFirstBatch(partition string) *Entry {
	for i, e := range f.entries.list {
		for _, line := range e.Lines {
			if m := refusedFirst().FindStringSubmatch(line); m != nil && m[1] == partition {
				return &f.entries.list[i]
			}
		}
	}
	return nil
}

var refusedLater = lazy.Regexp(`OutOfOrderSequenceException: (Out of order sequence number for producer(?:Id)? (\d+) at offset (\d{1,18}) in partition (\S+): ` +
	`(\d{1,10}) \(incoming seq\. number\), (\d{1,10}) \(current end sequence number\))`)

// skippedSequence returns the event of an exception in which a producer is ahead of the log. message is the one that the
// exception belongs to.
func skippedSequence(message *head, line []byte) (e Event, ok bool) {
	if !bytes.Contains(line, []byte("Out of order sequence number")) {
		return e, false
	}
	m := refusedLater().FindStringSubmatch(string(line))
	if m == nil {
		return e, false
	}
	e = newEvent(SequenceRefused)
	e.Broker = parseContext(message.context).broker
	e.Text = m[1][:min(len(m[1]), MaxText)]
	e.ProducerID = number64(m[2])
	e.Offset = number64(m[3])
	e.End = number64(m[5])
	e.From = number64(m[6])
	e.Topic, e.Partition, ok = ParsePartition(m[4])
	return e, ok && e.End > e.From+1
}
