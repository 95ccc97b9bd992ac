package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"

	"kafsck/internal/steps"
	"kafsck/records/recordjson"
)

// Schema is the version of the JSON Lines format. Within one version, fields are only ever added.
const Schema = 1

// JSON writes JSON Lines. A failed write is kept and returned by Err.
type JSON struct {
	// TakeSteps gets the steps in place of the output, unless it is nil.
	TakeSteps func(steps.List)

	w   io.Writer
	buf bytes.Buffer
	enc *json.Encoder
	err error
	// long holds the values for the placeholders in the next line, in the order in which they appear.
	long longValues
	// recordLine is reused for each record.
	recordLine []byte
}

type headerLine struct {
	Type    string `json:"type"`
	Schema  int    `json:"schema"`
	Command string `json:"command"`
	Version string `json:"version"`
}

// NewJSON begins the output with an object that gives the command and the version.
func NewJSON(w io.Writer, command, version string) *JSON {
	j := &JSON{w: w}
	j.enc = json.NewEncoder(&j.buf)
	j.enc.SetEscapeHTML(false)
	j.Line(headerLine{"kafsck", Schema, command, version})
	return j
}

// Line writes one object. It panics if v cannot be encoded.
func (j *JSON) Line(v any) {
	j.buf.Reset()
	if err := j.enc.Encode(v); err != nil {
		panic(fmt.Sprintf("report: encoding %T: %v", v, err))
	}
	object := bytes.TrimSuffix(addTextTwins(j.buf.Bytes()), []byte("\n"))
	line := append(recordjson.Printable(object), '\n')
	if len(j.long.list) > 0 {
		j.long.write(line, j.write)
		return
	}
	j.write(line)
}

func (j *JSON) write(b []byte) {
	if j.err == nil {
		_, j.err = j.w.Write(b)
	}
}

// Err returns the first failed write.
func (j *JSON) Err() error { return j.err }

// addTextTwins adds a string copy after every integer field beyond 2^53, since JSON readers may round it. For example,
// "from":9223372036854775807 gets "fromText":"9223372036854775807". Numbers in arrays get no copy.
func addTextTwins(line []byte) []byte {
	var out []byte
	copied := 0
	key := [2]int{-1, -1} // the last string, without its quotes
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '"':
			start := i + 1
			for i = start; line[i] != '"'; i++ {
				if line[i] == '\\' {
					i++
				}
			}
			key = [2]int{start, i}
			if name := string(line[start : i+2]); name == `decodedKey":` || name == `decodedValue":` {
				i = len(line) // the rest is a producer's data, which must not gain fields
			}
		case c == '-' || '0' <= c && c <= '9':
			start := i
			for i+1 < len(line) && isNumeric(line[i+1]) {
				i++
			}
			named := start > 0 && line[start-1] == ':' && key[1] == start-2
			if end := i + 1; named && end-start >= 16 && isBig(line[start:end]) {
				out = append(out, line[copied:end]...)
				out = fmt.Appendf(out, `,"%sText":"%s"`, line[key[0]:key[1]], line[start:end])
				copied = end
			}
		}
	}
	if out == nil {
		return line
	}
	return append(out, line[copied:]...)
}

func isNumeric(c byte) bool {
	return '0' <= c && c <= '9' || c == '.' || c == '-' || c == '+' || c == 'e' || c == 'E'
}

// bigNumber is the first integer that a JSON reader may round if it uses floating point numbers.
const bigNumber = 1 << 53

// isBig reports whether a decimal integer needs a string copy. See addTextTwins.
func isBig(digits []byte) bool {
	n, err := strconv.ParseInt(string(digits), 10, 64)
	return err == nil && (n > bigNumber || n < -bigNumber)
}
