package export

import (
	"cmp"
	"encoding/base64"
	"encoding/csv"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"kafsck/internal/visible"
	"kafsck/records/recordjson"
	"kafsck/records/registry"
)

// CSV writes records as a table for people, with readable keys and values. No cell can be mistaken for a formula by a
// spreadsheet, whether it splits the rows at commas, semicolons or tabs. Records cannot be restored from the table.
type CSV struct {
	options CSVOptions
	rows    *csv.Writer
	row     []string
	err     error // the error from writing the header row
}

// CSVOptions choose the columns and the form of a CSV file.
type CSVOptions struct {
	// Lost adds the columns that describe a lost record.
	Lost bool
	// Redact writes the SHA-256 in place of keys, values and header values.
	Redact bool
	// ByteOrderMark begins the file with a byte order mark. Without it, Excel does not read the file as UTF-8.
	ByteOrderMark bool
}

// NewCSV returns a CSV and writes the header row to w. If that write fails, Close returns the error.
func NewCSV(w io.Writer, options CSVOptions) *CSV {
	c := &CSV{options: options, rows: csv.NewWriter(w)}
	columns := []string{"partition", "offset", "timestamp", "key", "value", "headers", "keyFormat", "valueFormat", "transactionState", "controlType", "leaderEpoch"}
	if options.Lost {
		columns = append(columns, "committed", "acknowledged", "cause", "mark")
	}
	if options.ByteOrderMark {
		columns[0] = "\ufeff" + columns[0]
	}
	c.err = c.rows.Write(columns)
	return c
}

// Write writes one record as a row.
func (c *CSV) Write(r *Record) error {
	key, keyFormat := c.readable(r.Key, r.Schema.Key)
	value, valueFormat := c.readable(r.Value, r.Schema.Value)
	timestamp := ""
	if t := time.UnixMilli(r.Timestamp).UTC(); r.Timestamp >= 0 && t.Year() <= 9999 {
		timestamp = t.Format("2006-01-02T15:04:05.000Z")
	}
	c.row = append(c.row[:0], visible.TextCell(r.Partition), strconv.FormatInt(r.Offset, 10), timestamp,
		visible.TextCell(key), visible.TextCell(value), visible.TextCell(c.headers(r)), keyFormat, valueFormat,
		string(r.State), r.ControlType, strconv.Itoa(int(r.LeaderEpoch)))
	if c.options.Lost {
		var l Lost
		if r.Lost != nil {
			l = *r.Lost
		}
		c.row = append(c.row, l.Committed, l.Acknowledged, l.Cause, string(l.Mark.Kind))
	}
	return c.rows.Write(c.row)
}

// Close writes the rows that are still buffered.
func (c *CSV) Close() error {
	c.rows.Flush()
	return cmp.Or(c.err, c.rows.Error())
}

// readable returns the most readable form of a key or value, and the name of that form.
func (c *CSV) readable(b []byte, decoded *registry.Value) (text, format string) {
	switch {
	case b == nil:
		return "", "null"
	case c.options.Redact:
		return hashOf(b), "sha256"
	case decoded != nil && !decoded.Failed() && decoded.Window == nil: // The decoded key would lack its window.
		text = string(recordjson.Printable(decoded.JSON()))
		if visible.HasInnerFormula(text) {
			text = strings.ReplaceAll(text, ";", `\u003b`) // Compact JSON has no other separator, and this one only in strings.
		}
		return text, "decoded"
	case isPlainText(b) && !visible.HasInnerFormula(string(b)):
		return string(b), "text"
	}
	return base64.StdEncoding.EncodeToString(b), "base64"
}

// headers formats the record's headers, one per line. A value that is not text is labelled with its format.
func (c *CSV) headers(r *Record) string {
	lines := make([]string, len(r.Headers))
	for i, h := range r.Headers {
		value, format := c.readable(h.Value, nil)
		if format != "text" {
			value = strings.TrimSpace("(" + format + ") " + value)
		}
		lines[i] = visible.Escape(h.Key) + ": " + value
	}
	return strings.Join(lines, "\n")
}

// isPlainText reports whether b is UTF-8 without control characters other than tabs and line ends. Other control
// characters could be interpreted by a terminal, and spreadsheets drop them.
func isPlainText(b []byte) bool {
	for _, r := range string(b) {
		if unicode.IsControl(r) && r != '\t' && r != '\n' && r != '\r' {
			return false
		}
	}
	return utf8.Valid(b)
}
