package checkpoint

import "fmt"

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
