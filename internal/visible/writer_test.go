package visible

import (
	"bytes"
	"strings"
	"testing"
)

// TestTerminalText: however the bytes are cut into writes, the text is that of its lines.
func TestTerminalText(t *testing.T) {
	in := "a\x1bé\n\n" + strings.Repeat("é", maxTerminalLine) + "\x00\u202e\nend\x9b"
	want := "a\\x1bé\n\n" + strings.Repeat("é", maxTerminalLine) + "\\x00\\u202e\nend\\x9b"
	for _, size := range []int{1, 2, 3, 1000, len(in)} {
		var out bytes.Buffer
		w := &Writer{Out: &out}
		for b := []byte(in); len(b) > 0; {
			n, err := w.Write(b[:min(size, len(b))])
			if err != nil || n != min(size, len(b)) {
				t.Fatal(n, err)
			}
			b = b[n:]
		}
		if err := w.Flush(); err != nil || out.String() != want || !w.Escaped {
			t.Errorf("%d bytes at a time: %v, %d bytes, want %d", size, err, out.Len(), len(want))
		}
	}
}
