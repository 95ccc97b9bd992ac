package record

import (
	"bytes"
	"encoding/hex"
	"strings"

	"kafsck/batch"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/recordtext"
)

// The number of bytes that a cell shows of text and of binary data.
const (
	MaxCellText   = 160
	maxCellBinary = 32
)

// KeyCell returns the start of the key on one line, as raw text.
func (d *Decoder) KeyCell(r *Record) string {
	if r.IsControl() {
		return ""
	}
	if decoded, window := d.keyAndWindow(r); decoded != nil {
		return Cell(decoded) + words.When(window != "", " ("+window+")")
	}
	return Cell(r.Key)
}

// ValueCell returns the start of the value on one line, as raw text.
func (d *Decoder) ValueCell(r *Record) string { return d.valueUpTo(r, MaxCellText) }

// LongCell is ValueCell, or Line for Kafka's own records, with up to limit bytes.
func (d *Decoder) LongCell(r *Record, limit int) string {
	if own := d.Own(r); own != nil {
		return visible.Clip(own.String(), limit)
	}
	if d.IsOwn() {
		return d.Line(r)
	}
	return d.valueUpTo(r, limit)
}

func (d *Decoder) valueUpTo(r *Record, limit int) string {
	if r.IsControl() {
		return ControlLine(&r.Record)
	}
	if decoded := d.DecodedValue(r); decoded != nil {
		return cellUpTo(decoded, limit)
	}
	if d.IsSecret(&r.Record) {
		return Hidden(r.Value)
	}
	return cellUpTo(r.Value, limit)
}

// FullValue is ValueCell without a limit and without quotes. Unlike a cell it is escaped, apart from its line ends and tabs.
func (d *Decoder) FullValue(r *Record) string {
	value := d.DecodedValue(r)
	if value == nil && !r.IsControl() && !d.IsSecret(&r.Record) {
		value = r.Value
	}
	switch {
	case value == nil:
		return visible.Escape(d.ValueCell(r))
	case !visible.IsText(value):
		return "0x" + hex.EncodeToString(value)
	}
	return withinLine().ReplaceAllStringFunc(strings.ReplaceAll(string(value), "\r\n", "\n"), visible.Escape)
}

var withinLine = lazy.Regexp(`[^\t\n]+`)

// Line returns the start of the entire record on one line, as raw text.
func (d *Decoder) Line(r *Record) string {
	if own := d.Own(r); own != nil {
		return visible.Clip(own.String(), 2*MaxCellText)
	}
	if r.IsControl() || d.metadata {
		return d.ValueCell(r)
	}
	return d.KeyCell(r) + " → " + d.ValueCell(r)
}

// Cell is like Quoted, but quotes only text that could be mistaken for null, binary data or an empty value.
func Cell(b []byte) string { return cellUpTo(b, MaxCellText) }

func cellUpTo(b []byte, limit int) string {
	ambiguous := len(b) == 0 || string(b) == "null" || bytes.HasPrefix(b, []byte("0x")) || b[0] == ' ' || b[len(b)-1] == ' '
	return shorten(b, limit, ambiguous)
}

// Quoted returns the start of some bytes: text in quotes, JSON as it is, and binary data in hex.
func Quoted(b []byte) string {
	return shorten(b, MaxCellText, len(b) == 0 || b[0] != '{' && b[0] != '[')
}

func shorten(b []byte, limit int, quote bool) string {
	if b == nil {
		return "null"
	}
	var text string
	switch start := visible.WholeRunes(lists.Head(b, limit)); {
	case !visible.IsText(visible.WholeRunes(lists.Head(b, 1024))):
		limit = limit * maxCellBinary / MaxCellText
		text = "0x" + hex.EncodeToString(lists.Head(b, limit))
	case quote || visible.IsAmbiguous(string(start)):
		text = visible.Quote(string(start))
	default:
		text = string(start)
	}
	if len(b) > limit {
		text += "… (" + words.ExactBytes(len(b)) + ")"
	}
	return text
}

// Hidden is shown in place of a secret.
func Hidden(value []byte) string {
	return words.ExactBytes(len(value)) + ", not shown: it holds a secret"
}

// ControlLine returns a control record on one line.
func ControlLine(r *batch.Record) string {
	c, err := batch.ParseControl(r.Key, r.Value)
	if err != nil {
		return err.Error()
	}
	return recordtext.Control(&c)
}
