// Package dumprecord decodes a record for those who show it: dump, as text and as JSON, and the browser.
package dumprecord

import (
	"errors"
	"fmt"

	"kafsck/batch"
	"kafsck/format/internaltopic"
	"kafsck/format/kraft"
	"kafsck/records/readable"
	"kafsck/records/registry"
	"kafsck/replica/visibility"
	"kafsck/segment"
)

// MetadataKind is the Kind of a Decoded from the metadata log.
const MetadataKind = "metadata-log"

// Record is a record together with the batch or message that contains it.
type Record struct {
	Frame *segment.Frame
	*batch.Record
	TimestampType batch.TimestampType
	Legacy        *batch.LegacyRecord // the same record if it has message format 0 or 1; otherwise nil
	BadCRC        bool                // the CRC of the Legacy message itself does not match

	Control  *batch.Control // set for a control record that could be decoded
	Metadata *kraft.Record  // set for a record of __cluster_metadata that could be decoded
	Decoded  *Decoded       // the decoded part of a control record or of a record of any internal topic
	Why      string         // the reason why decoding failed; empty if it succeeded
	Unknown  bool           // decoding failed on an unknown type or version, perhaps from a newer Kafka
	Secret   bool           // the value holds a password or a key, so only its size and hash are shown

	Schema registry.Record // the key and value, decoded with their schemas
	// Readable is for people and filters. A key or value that Schema has decoded does not need it.
	Readable readable.Record

	Visibility visibility.Facts // zero unless the record is a match of grep, or dump marks it
}

// Of returns a stored record, of which nothing is decoded yet.
func Of(r *segment.Record) Record {
	rec := Record{Frame: r.Frame, Record: &r.Record, TimestampType: r.Frame.Batch.Attributes.TimestampType(), Legacy: r.Legacy, BadCRC: r.BadCRC}
	if r.Legacy != nil {
		rec.TimestampType = r.Legacy.TimestampType
	}
	return rec
}

// Mark sets the facts as dump shows them: only if consumers may not get the record, and with a hanging transaction as open.
func (r *Record) Mark(facts visibility.Facts) {
	if facts.Transaction == visibility.Hanging {
		facts.Transaction = visibility.Open
	}
	if len(facts.Marks()) > 0 {
		r.Visibility = facts
	}
}

// MakeReadable sets Readable, unless Decode has found one of Kafka's own records.
func (r *Record) MakeReadable(topic string) {
	if r.Decoded == nil && r.Why == "" {
		r.Readable = readable.Of(topic, r.Key, r.Value)
	}
}

// NeededSchemas returns Schema without the failures that Readable makes up for.
func (r *Record) NeededSchemas() registry.Record {
	return registry.Record{Key: r.Readable.Key.Needs(r.Schema.Key), Value: r.Readable.Value.Needs(r.Schema.Value)}
}

// decodeControl decodes a control record.
func decodeControl(rec *Record) {
	c, err := batch.ParseControl(rec.Key, rec.Value)
	if err != nil {
		rec.Why = err.Error()
		return
	}
	rec.Control, rec.Decoded = &c, DecodedControl(&c)
	if rec.Decoded.Type == "" {
		rec.Why, rec.Unknown = fmt.Sprintf("unknown type of control record: %d", c.TypeID), true
	}
}

// Decode decodes a control record or a record of an internal topic. An unknown type or
// version is not damage, because a newer Kafka may have written it. Bytes that do not fit a known
// schema are damage. topic is 0 for the metadata log and for the topics of users.
func Decode(rec *Record, metadata bool, topic internaltopic.Topic) {
	if rec.Legacy == nil && rec.Frame.Batch.Attributes.Control() {
		decodeControl(rec)
		return
	}
	if metadata {
		m, err := kraft.DecodeRecord(rec.Value)
		rec.Secret = kraft.HoldsSecret(rec.Value)
		if err == nil {
			rec.Metadata = &m
		} else {
			rec.Why = err.Error()
			rec.Unknown = errors.Is(err, kraft.ErrUnknownType) || errors.Is(err, kraft.ErrFrameVersion) || errors.Is(err, kraft.ErrVersion)
		}
		if err == nil || rec.Unknown && !errors.Is(err, kraft.ErrFrameVersion) {
			rec.Decoded = DecodedMetadata(MetadataKind, &m, err != nil)
		}
		return
	}
	if topic == 0 {
		return
	}
	r := topic.Decode(rec.Key, rec.Value)
	rec.Decoded = r.Decoded()
	if err := r.Err; err != nil {
		rec.Why = err.Error()
		rec.Unknown = errors.Is(err, internaltopic.ErrUnknownType) || errors.Is(err, internaltopic.ErrFrameVersion) || errors.Is(err, internaltopic.ErrVersion)
	}
}
