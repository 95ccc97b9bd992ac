package search

import (
	"bytes"
	"cmp"
	"slices"

	"kafsck/batch"
	"kafsck/records/dumprecord"
	"kafsck/records/jsonpath"
	"kafsck/records/query"
	"kafsck/records/readable"
	"kafsck/records/registry"
	"kafsck/segment"
)

// causeFailed is the cause for a record on which the condition ended with an error.
const causeFailed registry.Cause = "a value for which the condition cannot be evaluated"

// Record reports whether one record matches, whatever the ranges of the log. If the answer is unreliable, it counts the
// record in doubts.
func (m *Matcher) Record(log *Log, r *segment.Record, doubts *Doubts) bool {
	return m.test(log, r, true, doubts)
}

// Decode returns a record of the log, with what its schemas give if withSchemas is set. What kafsck concludes from the content
// alone is only for people, because programs rely on the fields that a file's name gives.
func (l *Log) Decode(r *segment.Record, withSchemas, forPeople bool) (rec dumprecord.Record) {
	if l.Recognised && !forPeople {
		l = &Log{Topic: l.Topic, Schemas: l.Schemas}
	}
	l.decode(r, withSchemas, &rec)
	if forPeople {
		rec.MakeReadable(l.Topic)
		rec.Schema = rec.NeededSchemas()
	}
	return rec
}

// noSchemas decodes nothing, but recognises the records that have a schema.
var noSchemas = registry.New()

func (l *Log) decode(r *segment.Record, withSchemas bool, rec *dumprecord.Record) {
	*rec = dumprecord.Of(r)
	dumprecord.Decode(rec, l.Metadata, l.Internal)
	// Kafka's own records start with a version number, which only looks like a schema's framing.
	if withSchemas && !l.isOwn() && !isControl(r) {
		rec.Schema = cmp.Or(l.Schemas, noSchemas).Decode(l.Topic, rec.Record)
	}
}

func isControl(r *segment.Record) bool { return r.Legacy == nil && r.Frame.Batch.Attributes.Control() }

// test is Record. hasLiterals is false if the stored bytes are known to lack the literal texts.
func (m *Matcher) test(log *Log, r *segment.Record, hasLiterals bool, doubts *Doubts) bool {
	if m.where == nil && !m.query.readsText() {
		return true
	}
	rec := &m.decoded
	log.decode(r, m.usesSchemas(log), rec)
	if m.searchesValue || m.needsSchemas {
		rec.MakeReadable(log.Topic)
	} else if m.searchesKey && !log.isOwn() {
		rec.Readable.Key = readable.Key(log.Topic, rec.Key, rec.Value)
	}
	isDecoded := rec.Schema != registry.Record{} || rec.Readable != readable.Record{}
	matches := hasLiterals || isDecoded || m.readsOwnText(log)
	var cause registry.Cause
	lacksText := false // It may be in a text that was not decoded.
	if m.query.readsText() {
		lacksText = !matches || !m.hasText(log, r)
		matches = !isControl(r) && lacksText == m.query.Invert
		if lacksText && log.ShowsDecoded {
			cause = m.undecodedText().Cause()
		}
	}
	if m.where != nil {
		m.describe(log)
		m.line.KeyEffect = log.KeyEffect
		cause = cmp.Or(cause, registry.Cause(m.query.Where.UndecodableCause(&m.line)))
		failedBefore := m.where.Failed
		asksTransaction := matches && m.needsTransactions
		if asksTransaction {
			m.line.Transaction = string(m.transactionOf(log, r))
		}
		matches = matches && m.where.Match(&m.line)
		if matches && cause != "" && isWholeJSON(rec.Readable.Value, cause) {
			cause = ""
		}
		if asksTransaction && !matches && m.dependsOnOutcome() {
			cause = causeNoOutcome
		}
		lacksText = lacksText || (m.whereSearches && !matches)
		if m.where.Failed > failedBefore {
			cause = causeFailed
		}
	}
	if lacksText && m.searchesValue {
		cause = cmp.Or(rec.Readable.Value.Cause(), cause)
	}
	lacksTime := m.comparesTime && r.Timestamp < 0 && !log.Times.Given // A range has counted the record already.
	if lacksTime && !matches {
		doubts.NoTime++
	}
	if cause != "" {
		doubts.Untested.Add(cause, log.At, r.Offset, rec.Schema)
	} else if lacksText {
		doubts.countUndecoded(m.undecodedText())
	}
	return matches
}

// isWholeJSON reports whether the cause is only the end of a compressed value, before which its JSON is complete.
func isWholeJSON(value *readable.Form, cause registry.Cause) bool {
	return value.Cause() == cause && jsonpath.Valid(value.Content())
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
	l.Readable = rec.Readable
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
func (m *Matcher) hasText(log *Log, r *segment.Record) bool {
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
	if isWanted(m.decoded.Key) || isWanted(decodedKey) || isWanted(m.decoded.Readable.Key.Content()) {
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
	case has(rec.Readable.Key.Content()) || has(rec.Readable.Value.Content()):
		return true
	case rec.Decoded != nil && rec.Decoded.Type != "" && has([]byte(rec.Decoded.Type)):
		return true
	}
	return slices.ContainsFunc(rec.Headers, func(h batch.RecordHeader) bool { return has(h.Value) || has([]byte(h.Key)) })
}

// undecodedText returns the schema of a key or value in which the query had to look, if that could not be applied.
func (m *Matcher) undecodedText() *registry.Value {
	switch needed := m.decoded.NeededSchemas(); {
	case m.searchesValue && needed.Value.Failed():
		return needed.Value
	case m.searchesKey && needed.Key.Failed():
		return needed.Key
	}
	return nil
}
