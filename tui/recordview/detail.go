package recordview

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/dumprecord"
	"kafsck/records/pattern"
	"kafsck/records/readable"
	"kafsck/records/registry"
	"kafsck/report/record"
	"kafsck/report/recordtext"
	"kafsck/segment"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// Limits on how much of one record is laid out.
const (
	maxShownBytes   = 64 << 10
	maxShownHeaders = 1000
	maxOwnLines     = 4
)

// layout collects the styled lines of a record.
type layout struct {
	width int
	theme *ui.Theme
	lines []string
	// pattern is what a search looks for, or nil. matchLine is the first line with a match, or -1.
	pattern   *pattern.Pattern
	matchLine int
}

// Detail is a record in full, in styled lines.
type Detail struct {
	Lines []string
	// Brief is how many lines are enough for a preview. That is all of them, except in Kafka's own topics, where the JSON
	// only repeats the first lines.
	Brief int
	// MatchLine is the index of the first line with a match, or -1.
	MatchLine int
}

// Of lays out a record in lines of at most width cells. It marks the matches of pattern, which may be nil.
func Of(d *record.Decoder, r *record.Record, width int, theme *ui.Theme, pattern *pattern.Pattern) Detail {
	t := &layout{width: max(width, 10), theme: theme, pattern: pattern, matchLine: -1}
	brief := 0
	if own := d.Own(r); own != nil { // a small window has no room for the JSON below
		for _, line := range ui.WrapTo(visible.Escape(visible.Clip(own.String(), maxOwnLines*t.width)), t.width, maxOwnLines) {
			t.addMarked("", t.search([]byte(line)))
		}
		if !d.IsMetadata() {
			t.origin(r)
			brief = len(t.lines)
		}
	}
	if r.IsControl() {
		t.control(&r.Record, r.Header())
	} else {
		t.keyAndValue(d, r)
	}
	for n, header := range r.Headers {
		if n == maxShownHeaders {
			t.add(theme.Dim, words.Comma(len(r.Headers)-n)+" more headers. Save the record to see all of them.")
			break
		}
		nameStyle := theme.Key
		if t.search([]byte(header.Key)).hasMatch() {
			nameStyle = theme.Found()
			t.noteMatch()
		}
		t.field(nameStyle, `header "`+header.Key+`"`, header.Value)
	}
	if brief == 0 {
		t.origin(r)
		brief = len(t.lines)
	}
	return Detail{Lines: t.lines, Brief: brief, MatchLine: t.matchLine}
}

func (t *layout) add(style ui.Style, raw string) {
	for _, line := range ui.Wrap(visible.Escape(raw), t.width) {
		t.lines = append(t.lines, style.Render(line))
	}
}

func (t *layout) problem(raw string) { t.add(t.theme.Level(narrate.LevelDamage), raw) }

// origin says when and by whom the record was written.
func (t *layout) origin(r *record.Record) {
	h := r.Header()
	facts := []string{"no timestamp"}
	if r.Timestamp != -1 {
		facts[0] = fmt.Sprintf("%s %s", dumprecord.Of((*segment.Record)(r)).TimestampType, ui.Timestamp(r.Timestamp))
	}
	if r.Legacy != nil {
		facts = append(facts, fmt.Sprintf("message format %d", r.Legacy.Magic))
	} else {
		facts = append(facts, fmt.Sprintf("leader epoch %d", h.PartitionLeaderEpoch))
	}
	t.add(t.theme.Dim, strings.Join(append(facts, words.ExactBytes(r.Len)), ", "))
	if h.HasProducer() {
		t.add(t.theme.Dim, fmt.Sprintf("producer %d, producer epoch %d", h.ProducerID, h.ProducerEpoch)+
			words.If(r.Sequence >= 0, fmt.Sprintf(", sequence %d", r.Sequence), "")+words.If(r.InTransaction(), ", in a transaction", ""))
	}
}

// keyAndValue shows key and value decoded where that is possible, and otherwise as they are stored.
func (t *layout) keyAndValue(d *record.Decoder, r *record.Record) {
	rec := d.Decode(r)
	rec.MakeReadable(d.Topic())
	schemas := rec.NeededSchemas()
	if rec.Why != "" {
		t.problem("This is not a valid record of " + d.Topic() + ": " + rec.Why)
	}
	show := func(name string, stored, asJSON []byte, schema *registry.Value, form *readable.Form) {
		if form != nil && schema.JSON() == nil {
			name += words.When(form.Label != "", " ("+form.Label+")")
			stored = form.Or(stored)
		}
		switch {
		case schema.Failed():
			t.problem(name + " not decoded: " + schema.Label())
			t.bytes(name, stored)
		case schema != nil:
			t.bytes("decoded "+name+" ("+schema.Label()+")", asJSON)
		case asJSON != nil && rec.Decoded != nil:
			t.bytes("decoded "+name+" ("+rec.Decoded.Type+")", asJSON)
		case name == "value" && rec.Secret:
			t.add(t.theme.Key, "value: "+record.Hidden(stored))
		default:
			t.bytes(name, stored)
		}
	}
	if !d.IsMetadata() || r.Key != nil {
		show("key", r.Key, d.DecodedKey(r), schemas.Key, rec.Readable.Key)
	}
	show("value", r.Value, d.DecodedValue(r), schemas.Value, rec.Readable.Value)
}

func (t *layout) bytes(name string, b []byte) { t.field(t.theme.Key, name, b) }

// field lays out JSON indented, text as lines, and anything else in hex.
func (t *layout) field(nameStyle ui.Style, name string, b []byte) {
	size := words.ExactBytes(len(b))
	label := visible.Escape(name) + ": "
	short := visible.Escape(record.Cell(b))
	var indented bytes.Buffer
	switch {
	case len(b) > 0 && !visible.IsText(visible.WholeRunes(lists.Head(b, maxShownBytes))):
		t.add(nameStyle, name+": "+size+asInteger(b))
		t.hex(b)
	case len(b) <= maxShownBytes && looksLikeJSON(b) && json.Indent(&indented, b, "", "  ") == nil:
		t.add(nameStyle, name+": JSON, "+size)
		t.text(t.search(b).indentedAs(indented.String()))
	case len(b) <= record.MaxCellText && ui.Width(label+short) <= t.width && !bytes.ContainsRune(b, '\n'):
		t.addMarked(nameStyle.Render(label), t.search(b).within(record.Cell(b)).escaped())
	case len(b) == 0:
		t.add(nameStyle, name+": "+short)
	default:
		t.add(nameStyle, name+": text, "+size)
		from := t.windowStart(b, maxShownBytes)
		shown := visible.WholeRunes(lists.Head(b[from:], maxShownBytes))
		t.omitted(from)
		t.text(t.search(shown))
		t.omitted(len(b) - from - len(shown))
	}
}

func (t *layout) hex(b []byte) {
	perLine := 16
	switch {
	case t.width < 42:
		perLine = 4
	case t.width < 76:
		perLine = 8
	}
	const maxHexBytes = maxShownBytes / 16
	from := t.windowStart(b, maxHexBytes) / perLine * perLine
	shown := t.search(lists.Head(b[from:], maxHexBytes))
	t.omitted(from)
	for at := 0; at < len(shown.text); at += perLine {
		part := shown.slice(at, min(at+perLine, len(shown.text)))
		if part.hasMatch() {
			t.noteMatch()
		}
		row := ui.HexRow([]byte(part.text), perLine, func(i int) ui.Style { return t.styleOf(part.roles[i]) })
		t.lines = append(t.lines, ui.Cut(fmt.Sprintf("  %6d  ", from+at)+row, t.width))
	}
	t.omitted(len(b) - from - len(shown.text))
}

func (t *layout) omitted(n int) {
	if n > 0 {
		t.add(t.theme.Dim, "… "+ui.HumanBytes(int64(n))+" more. Save the record to see all of it.")
	}
}

// text lays out text line by line. A line feed ends a line; other control characters are escaped.
func (t *layout) text(m marked) {
	at := 0
	for line := range strings.Lines(m.text) {
		content := strings.TrimSuffix(strings.TrimSuffix(line, "\n"), "\r")
		for _, part := range m.slice(at, at+len(content)).escaped().wrap(t.width - 2) {
			t.addMarked("  ", part)
		}
		at += len(line)
	}
}

// asInteger shows 4 or 8 bytes as an integer, because keys and counters often are integers.
func asInteger(b []byte) string {
	switch len(b) {
	case 4:
		return ", as a big-endian integer " + ui.Itoa(int32(binary.BigEndian.Uint32(b)))
	case 8:
		return ", as a big-endian integer " + ui.Itoa(int64(binary.BigEndian.Uint64(b)))
	}
	return ""
}

func looksLikeJSON(b []byte) bool {
	trimmed := bytes.TrimSpace(b)
	return len(trimmed) > 1 && (trimmed[0] == '{' || trimmed[0] == '[') && json.Valid(b)
}

// control explains a control record.
//
// Sources: ControlRecordType, EndTransactionMarker, KIP-98; KRaft's in KIP-595, KIP-630, KIP-853.
func (t *layout) control(r *batch.Record, h *batch.Header) {
	c, err := batch.ParseControl(r.Key, r.Value)
	if err != nil {
		t.problem("This control record cannot be decoded: " + err.Error())
		t.bytes("key", r.Key)
		t.bytes("value", r.Value)
		return
	}
	t.add(t.theme.Key, "control record: "+record.ControlLine(r))
	say := func(format string, args ...any) { t.add(t.theme.Text, fmt.Sprintf(format, args...)) }
	switch c.Type {
	case batch.ControlAbort:
		say("This marker aborts the transaction of producer %d. Consumers with isolation.level=read_committed do not get the records of that transaction.", h.ProducerID)
	case batch.ControlCommit:
		say("This marker commits the transaction of producer %d. Consumers with isolation.level=read_committed get the records of that transaction.", h.ProducerID)
	case batch.ControlLeaderChange:
		say("Node %d became leader of the metadata quorum in epoch %d. The voters were %s, and %s voted for it.", c.LeaderID, h.PartitionLeaderEpoch, recordtext.Voters(c.Voters), recordtext.Voters(c.GrantingVoters))
	case batch.ControlSnapshotHeader:
		say("This record starts a metadata snapshot. The snapshot covers the metadata up to %s.", ui.Timestamp(c.LastContainedLogTimestamp))
	case batch.ControlSnapshotFooter:
		say("This record ends a metadata snapshot, so the snapshot is complete.")
	case batch.ControlKRaftVersion:
		say("kraft.version is %d from here on.", c.KRaftVersion)
	case batch.ControlKRaftVoters:
		say("The voters of the metadata quorum are %s from here on.", recordtext.Voters(c.Voters))
	default:
		say("Kafka skips control records of types that it does not know.")
	}
}
