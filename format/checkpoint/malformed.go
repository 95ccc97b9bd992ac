package checkpoint

import (
	"bytes"
	"fmt"

	"kafsck/internal/lazy"
)

// maxText bounds Malformed.Text, in bytes: a line may be as long as the file.
const maxText = 256

// Malformed says why Kafka refuses a file, at the first place where it does.
type Malformed struct {
	Line      int    // 1-based; the last line of the file when what is wrong is the file as a whole
	Text      string // that line as it stands, without its terminator, at most 256 bytes; may be invalid UTF-8
	Reason    string // for people
	Unchecked bool   // Kafka throws an unchecked exception or an error, which most callers do not catch, instead of an IOException
}

// String gives the number of the line and the reason. It leaves out Text.
func (m *Malformed) String() string {
	return fmt.Sprintf("line %d: %s", m.Line, m.Reason)
}

func malformed(line int, text []byte, reason string) *Malformed {
	return &Malformed{Line: line, Text: clip(text), Reason: reason}
}

func unchecked(line int, text []byte, reason string) *Malformed {
	return &Malformed{Line: line, Text: clip(text), Reason: reason, Unchecked: true}
}

func clip(b []byte) string {
	return string(b[:min(len(b), maxText)])
}

// notANumber is the fault of a line that should be a number. It names the spaces that an editor does not show.
func notANumber(line int, text []byte, what string) *Malformed {
	if _, ok := parseInt(bytes.TrimSpace(text)); ok {
		return malformed(line, text, fmt.Sprintf("malformed line: %s, %q, has white space around the number", what, clip(text)))
	}
	return malformed(line, text, "malformed line: "+what+" is not a number")
}

// otherEncoding completes "the file …" if an editor has saved it in a form that Kafka does not decode, and is otherwise "".
func otherEncoding(b []byte) string {
	switch {
	case bytes.HasPrefix(b, []byte("\ufeff")):
		return "begins with a byte order mark"
	case utf16Start().Match(bytes.TrimLeft(b[:min(len(b), 16)], "\xff\xfe")):
		return "is in UTF-16"
	}
	return ""
}

// utf16Start matches two characters of ASCII in UTF-16.
var utf16Start = lazy.Regexp(`^(([ -~\r\n]\x00){2}|(\x00[ -~\r\n]){2})`)

// withEncoding adds the encoding of a file to its fault, if it has one and that is unusual.
func (m *Malformed) withEncoding(b []byte) *Malformed {
	if encoding := otherEncoding(b); m != nil && encoding != "" {
		m.Reason += "; the file " + encoding
	}
	return m
}
