package search

import (
	"bytes"
	"cmp"
	"slices"

	"kafsck/batch"
	"kafsck/internal/answer/dumprecord"
	"kafsck/internal/formats/jsonpath"
	"kafsck/internal/formats/registry"
	"kafsck/internal/logs/records"
	"kafsck/query"
)

// causeFailed is the cause for a record on which the condition ended with an error.
const causeFailed registry.Cause = "a value for which the condition cannot be evaluated"

// Record reports whether one record matches, whatever the ranges of the log. If the answer is unreliable, it counts the
// record in doubts.
func (m *Matcher) Record(log *Log, r *records.Record, doubts *Doubts) bool {
	return m.test(log, r, true, doubts)
}

// Decode returns a record of the log, with what its schemas give if withSchemas is set.
func (l *Log) Decode(r *records.Record, withSchemas bool) (rec dumprecord.Record) {
	l.decode(r, withSchemas, &rec)
	return rec
}

// noSchemas decodes nothing, but recognises the records that have a schema.
var noSchemas = registry.New()

func (l *Log) decode(r *records.Record, withSchemas bool, rec *dumprecord.Record) {
	*rec = dumprecord.Of(r)
	dumprecord.Decode(rec, l.Metadata, l.Internal)
	// Kafka's own records start with a version number, which only looks like a schema's framing.
	if withSchemas && !l.isOwn() && !isControl(r) {
		rec.Schema = cmp.Or(l.Schemas, noSchemas).Decode(l.Topic, rec.Record)
	}
}

func isControl(r *records.Record) bool { return r.Legacy == nil && r.Frame.Batch.Attributes.Control() }

// test is Record. hasLiterals is false if the stored bytes are known to lack the literal texts.
func (m *Matcher) test(log *Log, r *records.Record, hasLiterals bool, doubts *Doubts) bool {
	if m.where == nil && !m.query.readsText() {
		return true
	}
	rec := &m.decoded
	log.decode(r, m.usesSchemas(log), rec)
	matches := hasLiterals || rec.Schema != registry.Record{} || m.readsOwnText(log)
	var cause registry.Cause
	lacksText := false // It may be in a text that was not decoded.
	if m.query.readsText() {
		lacksText = !matches || !m.hasText(log, r)
		matches = !isControl(r) && lacksText == m.query.Invert
		if lacksText && log.ShowsDecoded {
			cause = m.undecodedText()
		}
	}
	if m.where != nil {
		m.describe(log)
		cause = cmp.Or(cause, registry.Cause(m.query.Where.UndecodableCause(&m.line)))
		failedBefore := m.where.Failed
		matches = matches && m.where.Match(&m.line)
		lacksText = lacksText || (m.whereSearches && !matches)
		if m.where.Failed > failedBefore {
			cause = causeFailed
		}
	}
	if cause != "" {
		doubts.Untested.Add(cause, log.At, r.Offset, rec.Schema)
	} else if lacksText && m.undecodedText() != "" {
		doubts.Undecoded++
	}
	return matches
}

// describe makes m.line stand for the decoded record. It sets the fields in place, because a Line is large.
func (m *Matcher) describe(log *Log) {
	rec := &m.decoded
	l := &m.line
	l.Kind = query.Record
	if rec.Legacy != nil {
		l.Kind = query.LegacyRecord
	}
	l.At = log.At
	l.Frame = rec.Frame
	l.Record = rec.Record
	l.Legacy = rec.Legacy
	l.BadCRC = rec.BadCRC
	l.Control = rec.Control
	l.Why = rec.Why
	l.Schema = rec.Schema
	l.ShowsDecoded = log.ShowsDecoded
	l.Metadata = nil
	if rec.Metadata != nil {
		l.Metadata = rec.Metadata
	}
	l.Decoded = nil
	l.OwnKey = nil
	l.OwnValue = nil
	if rec.Decoded != nil && rec.Control == nil {
		l.OwnKey = rec.Decoded.Key
		l.OwnValue = rec.Decoded.Value
	}
	if rec.Decoded != nil {
		l.Decoded = rec.Decoded
	}
}

// hasText reports whether the decoded record satisfies the pattern and the keys of the query.
func (m *Matcher) hasText(log *Log, r *records.Record) bool {
	key := m.decoded.Schema.Key.JSON()
	value := m.decoded.Schema.Value.JSON()
	if own := m.decoded.Decoded; own != nil {
		key = own.Key
		value = own.Value
	}
	if m.hasKey(key) && m.hasPattern(key, value) {
		return true
	}
	return log.isOwn() && log.Describes != nil && log.Describes(r)
}

func (m *Matcher) hasKey(decodedKey []byte) bool {
	if m.query.Keys == nil {
		return true
	}
	isWanted := func(key []byte) bool {
		return key != nil && slices.ContainsFunc(m.query.Keys, func(wanted []byte) bool { return bytes.Equal(key, wanted) })
	}
	if isWanted(m.decoded.Key) || isWanted(decodedKey) {
		return true
	}
	return bytes.HasPrefix(decodedKey, []byte(`"`)) && isWanted([]byte(jsonpath.Unquote(decodedKey)))
}

func (m *Matcher) hasPattern(decodedKey, decodedValue []byte) bool {
	p := m.query.Pattern
	rec := &m.decoded
	has := func(b []byte) bool { return b != nil && p.Match(b) }
	switch {
	case p == nil || p.IsEmpty(): // The empty pattern also matches a record in which everything is null.
		return true
	case has(rec.Key) || (!rec.Secret && has(rec.Value)):
		return true
	case has(decodedKey) || has(decodedValue):
		return true
	case rec.Decoded != nil && rec.Decoded.Type != "" && has([]byte(rec.Decoded.Type)):
		return true
	}
	return slices.ContainsFunc(rec.Headers, func(h batch.RecordHeader) bool { return has(h.Value) || has([]byte(h.Key)) })
}

// undecodedText says why a decoded text is missing in which the query had to look, or returns "".
func (m *Matcher) undecodedText() (cause registry.Cause) {
	if m.searchesValue {
		cause = m.decoded.Schema.Value.Cause()
	}
	if m.searchesKey {
		cause = cmp.Or(cause, m.decoded.Schema.Key.Cause())
	}
	return cause
}
