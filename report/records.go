package report

import (
	"kafsck/incident/model"
	"kafsck/records/recordjson"
	"kafsck/report/dumptext"
	"kafsck/report/jsonline"
)

// Record writes the line of a record in a file. ValueRedacted replaces keys and values with sizes and hashes, and
// ValueText and ValueSchema add them as text. brokers are those that have the record, or nil.
func (j *JSON) Record(f *dumptext.DumpFile, r *dumptext.DumpRecord, values dumptext.ValueFormat, brokers []model.BrokerRef) {
	redact := values == dumptext.ValueRedacted
	withText := values == dumptext.ValueText || values == dumptext.ValueSchema
	if isOrdinaryRecord(r) {
		line := ordinaryRecordLine(f, r)
		line.Redact = redact
		line.Text = withText
		b := appendBrokers(line.AppendStart(j.recordLine[:0]), brokers)
		if state := r.Visibility.Transaction; state != "" {
			b = recordjson.AppendString(append(b, `,"transactionState":`...), string(state))
		}
		j.recordLine = line.AppendEnd(recordjson.AppendPlacement(b, r.Visibility.BelowLogStart, r.Visibility.NotOnLeader))
		j.write(j.recordLine)
		return
	}
	l := jsonline.RecordOf(placeOfFile(f), r, redact, j.long.value)
	l.Brokers = jsonline.BrokersOf(brokers)
	if withText {
		l.AddText(r)
	}
	if redact {
		l.Decoded = dumptext.Redact(l.Decoded)
		if r.Metadata != nil {
			l.Metadata = dumptext.RedactMetadata(r.Metadata.Type(), l.Metadata)
		}
	}
	j.Line(l)
}

// isOrdinaryRecord reports whether a record has only the fields of a recordjson.Line, and its line fits in a buffer.
func isOrdinaryRecord(r *dumptext.DumpRecord) bool {
	isOwn := r.Decoded != nil || r.Why != "" || r.Secret
	isOwn = isOwn || r.Visibility.MayBeBelowLogStart
	isIntact := r.Legacy == nil && r.Frame.Damage == nil
	return !isOwn && isIntact && max(r.Len, int64(len(r.Key)+len(r.Value))) < longValue
}

func ordinaryRecordLine(f *dumptext.DumpFile, r *dumptext.DumpRecord) recordjson.Line {
	h := &r.Frame.Batch.Header
	line := recordjson.Line{
		Partition: f.Partition, TopicID: f.TopicID, Broker: -1, File: f.Path,
		Offset: r.Offset, LeaderEpoch: h.PartitionLeaderEpoch, Timestamp: r.Timestamp, TimestampType: r.TimestampType,
		Key: r.Key, Value: r.Value, Headers: r.Headers,
		ProducerID: h.ProducerID, ProducerEpoch: h.ProducerEpoch, Sequence: r.Sequence,
		Transactional: h.Attributes.Transactional(), Control: h.Attributes.Control(), Position: r.Frame.Pos,
		Schema: r.Schema,
	}
	if f.Broker != nil {
		line.Broker = idOfBroker(*f.Broker)
		line.BrokerName = f.Broker.Name
	}
	return line
}

// idOfBroker returns -1 if the id is unknown.
func idOfBroker(b model.BrokerRef) int32 {
	if !b.Known {
		return -1
	}
	return b.ID
}

func appendBrokers(b []byte, brokers []model.BrokerRef) []byte {
	if len(brokers) == 0 {
		return b
	}
	b = append(b, `,"brokers":[`...)
	for i, broker := range brokers {
		if i > 0 {
			b = append(b, ',')
		}
		b = recordjson.AppendBroker(b, idOfBroker(broker), broker.Name)
	}
	return append(b, ']')
}
