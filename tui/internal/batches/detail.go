package batches

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"kafsck/batch"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/internaltopic"
	"kafsck/kraft"
	"kafsck/tui/internal/ui"
)

// detailLine is a line of a record in full; text is escaped.
type detailLine struct {
	text string
	kind lineStyle
}

type lineStyle uint8

const (
	linePlain lineStyle = iota
	lineHead
	lineDim
	lineBad
)

// maxShownBytes bounds how much of a key or value is displayed.
const maxShownBytes = 64 << 10

// recordText collects the lines of a record.
type recordText struct {
	w     int
	lines []detailLine
}

func (t *recordText) add(kind lineStyle, raw string) {
	for _, l := range ui.Wrap(visible.Escape(raw), t.w) {
		t.lines = append(t.lines, detailLine{l, kind})
	}
}

// recordDetail is a record in full: what it is, key, value, headers.
func (d *batchData) recordDetail(i, w int) []detailLine {
	t := &recordText{w: max(w, 10)}
	r, ok := d.record(i)
	if !ok {
		t.add(lineBad, "This record is malformed.")
		return t.lines
	}
	h := &d.frame.Batch.Header
	when := "no timestamp"
	if r.Timestamp != -1 {
		when = fmt.Sprintf("%s %s", d.timestampType(i), ui.Timestamp(r.Timestamp))
	}
	t.add(lineDim, fmt.Sprintf("offset %d, %s, %s", r.Offset, words.Count(r.Len, "byte", "bytes"), when))
	if d.legacy == nil && h.HasProducer() {
		text := fmt.Sprintf("producer %d epoch %d", h.ProducerID, h.ProducerEpoch)
		if r.Sequence >= 0 {
			text += fmt.Sprintf(" sequence %d", r.Sequence)
		}
		if h.Attributes.Transactional() {
			text += ", in a transaction"
		}
		t.add(lineDim, text)
	}
	if h.Attributes.Control() {
		t.control(&r, h)
	} else {
		t.decoded(d, &r)
	}
	decoded := d.withSchemas(&r)
	t.schemaValue("key", decoded.Key)
	t.schemaValue("value", decoded.Value)
	t.bytes("key", r.Key)
	if d.secret(&r) {
		t.add(lineHead, "value: "+notShown(r.Value))
	} else {
		t.bytes("value", r.Value)
	}
	for n, x := range r.Headers {
		if n == 1000 {
			t.add(lineDim, words.Comma(len(r.Headers)-n)+" more headers; x shows the command that prints all")
			break
		}
		t.bytes("header "+inQuotes(x.Key), x.Value)
	}
	if len(r.Headers) == 0 && d.legacy == nil {
		t.add(lineDim, "no headers")
	}
	return t.lines
}

// bytes lays out bytes: JSON indented, text as lines, anything else in hex.
func (t *recordText) bytes(name string, b []byte) {
	if b == nil {
		t.add(lineHead, name+": null")
		return
	}
	size := words.Count(len(b), "byte", "bytes")
	if len(b) == 0 {
		t.add(lineHead, name+": empty")
		return
	}
	shown := b[:min(len(b), maxShownBytes)]
	switch {
	case len(b) <= maxShownBytes && visible.IsText(b) && looksJSON(b):
		var out bytes.Buffer
		if json.Indent(&out, b, "", "  ") == nil {
			t.add(lineHead, name+": JSON, "+size)
			t.text(out.String())
			return
		}
	case visible.IsText(visible.WholeRunes(shown)):
		t.add(lineHead, name+": text, "+size)
		t.text(string(visible.WholeRunes(shown)))
		t.rest(len(b) - len(shown))
		return
	}
	t.add(lineHead, name+": "+size+asInteger(b))
	shown = b[:min(len(b), maxShownBytes/16)]
	per := 16
	if t.w < 76 {
		per = 8
	}
	if t.w < 42 {
		per = 4
	}
	for at := 0; at < len(shown); at += per {
		text := fmt.Sprintf("  %6d  ", at) + ui.HexRow(shown[at:min(at+per, len(shown))], per, func(int) ui.Style { return ui.Style{} })
		t.lines = append(t.lines, detailLine{text, linePlain})
	}
	t.rest(len(b) - len(shown))
}

// rest notes that n bytes are not shown.
func (t *recordText) rest(n int) {
	if n > 0 {
		t.add(lineDim, "… "+ui.HumanBytes(int64(n))+" more; x shows the command that prints all")
	}
}

// text lays out text line by line; a line feed ends a line, all else is escaped.
func (t *recordText) text(s string) {
	s = strings.TrimSuffix(s, "\n")
	for _, l := range strings.Split(s, "\n") {
		for _, part := range ui.Wrap(visible.Escape(strings.TrimSuffix(l, "\r")), max(t.w-2, 8)) {
			t.lines = append(t.lines, detailLine{"  " + part, linePlain})
		}
	}
}

// asInteger says which number 4 or 8 bytes are: keys and counters are often one.
func asInteger(b []byte) string {
	var n int64
	switch len(b) {
	case 4:
		n = int64(int32(binary.BigEndian.Uint32(b)))
	case 8:
		n = int64(binary.BigEndian.Uint64(b))
	default:
		return ""
	}
	return ", as a big-endian integer " + strconv.FormatInt(n, 10)
}

func looksJSON(b []byte) bool {
	trimmed := bytes.TrimSpace(b)
	return len(trimmed) > 1 && (trimmed[0] == '{' || trimmed[0] == '[') && json.Valid(b)
}

// controlLine is a control record on one line.
func controlLine(r *batch.Record) string {
	c, err := batch.ParseControl(r.Key, r.Value)
	if err != nil {
		return err.Error()
	}
	switch c.Type {
	case batch.ControlAbort, batch.ControlCommit:
		return c.Type.String() + ", coordinator epoch " + ui.Itoa(c.CoordinatorEpoch)
	case batch.ControlLeaderChange:
		return c.Type.String() + ", leader " + ui.Itoa(c.LeaderID)
	}
	return c.Type.String()
}

// control explains a control record.
//
// Sources: ControlRecordType, EndTransactionMarker, KIP-98; KRaft's in KIP-595, KIP-630,
// KIP-853.
func (t *recordText) control(r *batch.Record, h *batch.Header) {
	c, err := batch.ParseControl(r.Key, r.Value)
	if err != nil {
		t.add(lineBad, "A control record that cannot be decoded: "+err.Error())
		return
	}
	t.add(lineHead, "control record: "+controlLine(r))
	switch c.Type {
	case batch.ControlAbort:
		t.add(linePlain, fmt.Sprintf("It ends the transaction of producer %d: all its records of epoch %d since its last marker are aborted. A consumer with isolation.level=read_committed does not get them.", h.ProducerID, h.ProducerEpoch))
		t.add(linePlain, fmt.Sprintf("Written by the transaction coordinator under its epoch %d.", c.CoordinatorEpoch))
	case batch.ControlCommit:
		t.add(linePlain, fmt.Sprintf("It ends the transaction of producer %d: all its records of epoch %d since its last marker are committed, and read_committed consumers get them.", h.ProducerID, h.ProducerEpoch))
		t.add(linePlain, fmt.Sprintf("Written by the transaction coordinator under its epoch %d.", c.CoordinatorEpoch))
	case batch.ControlLeaderChange:
		t.add(linePlain, fmt.Sprintf("Node %d became leader of the metadata quorum with epoch %d; voters %s, votes from %s.", c.LeaderID, h.PartitionLeaderEpoch, voterIDs(c.Voters), voterIDs(c.GrantingVoters)))
	case batch.ControlSnapshotHeader:
		t.add(linePlain, "The first record of a metadata snapshot; the newest record that it covers is from "+ui.Timestamp(c.LastContainedLogTimestamp)+".")
	case batch.ControlSnapshotFooter:
		t.add(linePlain, "The last record of a metadata snapshot: it is complete.")
	case batch.ControlKRaftVersion:
		t.add(linePlain, fmt.Sprintf("kraft.version is %d from here on.", c.KRaftVersion))
	case batch.ControlKRaftVoters:
		t.add(linePlain, "The voters of the metadata quorum are "+voterIDs(c.Voters)+" from here on.")
	default:
		t.add(linePlain, "Kafka skips control records of types that it does not know.")
	}
}

func voterIDs(list []batch.Voter) string {
	ids := make([]string, 0, len(list))
	for i, v := range list {
		if i == 20 {
			ids = append(ids, "… ("+ui.Itoa(len(list))+")")
			break
		}
		ids = append(ids, ui.Itoa(v.ID))
	}
	return "[" + strings.Join(ids, ", ") + "]"
}

// decodedLine is what Kafka's own record says, on one line; "" for all others.
func (d *batchData) decodedLine(r *batch.Record) string {
	if d.frame.Batch.Attributes.Control() {
		return controlLine(r)
	}
	if d.log.metadata {
		if m, err := kraft.DecodeRecord(r.Value); err == nil {
			text, _ := m.MarshalJSON() // never fails
			return string(text)
		}
		return ""
	}
	topic, ok := internaltopic.TopicOf(d.log.part.Topic)
	if !ok {
		return ""
	}
	rec := topic.Decode(r.Key, r.Value)
	switch {
	case rec.Name == "":
		return ""
	case rec.Tombstone:
		return rec.Name + " " + string(rec.AppendKeyJSON(nil)) + " → deleted"
	case rec.Err != nil:
		return ""
	}
	return rec.Name + " " + string(rec.AppendKeyJSON(nil)) + " → " + string(rec.AppendValueJSON(nil))
}

// decoded adds the decoded form of a record of Kafka's own topics.
func (t *recordText) decoded(d *batchData, r *batch.Record) {
	addJSON := func(what string, text []byte) {
		var out bytes.Buffer
		if len(text) == 0 || len(text) > maxShownBytes || json.Indent(&out, text, "", "  ") != nil {
			return
		}
		t.add(lineHead, what)
		t.text(out.String())
	}
	if d.log.metadata {
		m, err := kraft.DecodeRecord(r.Value)
		if err != nil {
			t.add(lineBad, "not decoded as a metadata record: "+err.Error())
			return
		}
		text, _ := m.MarshalJSON() // never fails
		addJSON("metadata record: "+m.Type(), text)
		return
	}
	topic, ok := internaltopic.TopicOf(d.log.part.Topic)
	if !ok {
		return
	}
	rec := topic.Decode(r.Key, r.Value)
	if rec.Err != nil {
		t.add(lineBad, "not decoded as a record of "+topic.String()+": "+rec.Err.Error())
	}
	if rec.Name == "" {
		return
	}
	if rec.KeyDecoded {
		addJSON(rec.Name+", key decoded", rec.AppendKeyJSON(nil))
	}
	switch {
	case rec.Tombstone:
		t.add(lineHead, rec.Name+": deleted (no value)")
	case rec.Err == nil:
		addJSON(rec.Name+", value decoded", rec.AppendValueJSON(nil))
	}
}
