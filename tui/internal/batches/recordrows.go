package batches

import (
	"slices"
	"time"

	"kafsck/batch"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
	"kafsck/internaltopic"
	"kafsck/kraft"
	"kafsck/query"
	"kafsck/tui/internal/ui"
)

// describeRecord fills in a record for a condition, as dump does.
func (d *batchData) describeRecord(row int, l *query.Line) bool {
	rec, ok := d.record(row)
	if !ok {
		return false
	}
	describeFrame(&d.frame, d.file, l)
	l.Kind, l.Record = query.Record, &rec
	if d.legacy != nil {
		old, _ := d.legacyRecord(row)
		l.Kind, l.Record, l.Legacy = query.LegacyRecord, &old.Record, &old
		l.BadCRC = batch.CheckLegacyCRC(old.Raw) != nil
	}
	switch {
	case d.frame.Batch.Attributes.Control():
		if c, err := batch.ParseControl(rec.Key, rec.Value); err == nil {
			l.Control = &c
		} else {
			l.Why = err.Error()
		}
	case d.log != nil && d.log.metadata:
		if m, err := kraft.DecodeRecord(rec.Value); err == nil {
			l.Metadata = m
		} else {
			l.Why = err.Error()
		}
	default:
		l.Schema, l.ShowsDecoded = d.withSchemas(&rec), true
		decoded, err := d.topicRecord(&rec)
		if decoded != nil {
			l.Decoded = decoded
		}
		if err != nil {
			l.Why = err.Error()
		}
	}
	return true
}

// topicRecord decodes a record of one of Kafka's own topics; nil in all other topics. why:
// it could not be decoded.
func (d *batchData) topicRecord(r *batch.Record) (out *internaltopic.Decoded, why error) {
	if d.log == nil || d.log.metadata {
		return nil, nil
	}
	topic, ok := internaltopic.TopicOf(d.log.part.Topic)
	if !ok {
		return nil, nil
	}
	rec := topic.Decode(r.Key, r.Value)
	return rec.Decoded(), rec.Err
}

// recordJSON returns the line of dump --records --json. Nil bytes become null.
func (d *batchData) recordJSON(row int) any {
	rec, ok := d.record(row)
	if !ok {
		return nil
	}
	h := d.frame.Batch.Header
	if d.legacy != nil { // it has none
		h = batch.Header{PartitionLeaderEpoch: -1, ProducerID: -1, ProducerEpoch: -1}
	}
	headers := []any{}
	for _, x := range rec.Headers {
		headers = append(headers, map[string]any{"key": x.Key, "value": x.Value})
	}
	out := map[string]any{
		"type": "record", "file": d.file, "offset": rec.Offset, "leaderEpoch": h.PartitionLeaderEpoch,
		"timestamp": time.UnixMilli(rec.Timestamp).UTC(), "timestampMs": rec.Timestamp, "timestampType": d.timestampType(row).String(),
		"key": rec.Key, "value": rec.Value, "headers": headers,
		"producerId": h.ProducerID, "producerEpoch": h.ProducerEpoch, "sequence": rec.Sequence,
		"transactional": h.Attributes.Transactional(), "control": h.Attributes.Control(), "batchPosition": d.frame.Pos,
	}
	addSchemaFields(out, d.withSchemas(&rec))
	if d.secret(&rec) {
		sizeAndHash(out, rec.Value)
	}
	if d.legacy != nil {
		out["magic"] = d.frame.Legacy.Magic
		if old, ok := d.legacyRecord(row); ok {
			out["magic"] = old.Magic
		}
	}
	if !h.Attributes.Control() {
		if decoded, _ := d.topicRecord(&rec); decoded != nil {
			out["decoded"] = decoded
		}
	}
	return out
}

// recordRows lists the records of a batch.
func recordRows(d *batchData, typedPath string) *ui.Rows {
	at := func(i int) *batch.Record { r, _ := d.record(i); return &r }
	malformed := func(i int) bool { _, ok := d.record(i); return !ok }
	isControl := d.frame.Batch.Attributes.Control()
	columns := ui.AllUnless(malformed, "",
		ui.NumberColumn("offset", ui.Itoa, func(i int) int64 { return at(i).Offset }),
		ui.TimeColumn("time", ui.Timestamp, func(i int) int64 { return at(i).Timestamp }),
		ui.TextColumn("key", 40, func(i int) string { return words.If(isControl, "control", d.keyCell(at(i))) }),
		ui.NumberColumn("headers", ui.Itoa, func(i int) int { return len(at(i).Headers) }),
		ui.OptionalColumn("sequence", ui.Itoa, "-", func(i int) int64 { return int64(at(i).Sequence) }),
		ui.NumberColumn("size", ui.Itoa, func(i int) int64 { return at(i).Len }),
	)
	value := ui.TextColumn("value", 100, func(i int) string { return d.valueCell(at(i)) })
	return &ui.Rows{
		Count:    len(d.records),
		Columns:  slices.Insert(columns, 3, value.Unless(malformed, "malformed").Growing()),
		Severity: func(i int) narrate.Level { return narrate.LevelDamage.When(malformed(i)) },
		Path:     func(int) string { return typedPath },
		JSON:     d.recordJSON,
		Kinds:    []*query.Kind{query.Record, query.LegacyRecord},
		Describe: d.describeRecord,
	}
}
