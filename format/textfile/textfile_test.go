package textfile

import (
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
)

func inUTF16(text string, order binary.ByteOrder) string {
	data, _ := binary.Append(nil, order, utf16.Encode([]rune(text)))
	return string(data)
}

func readAll(open func(io.Reader) (io.Reader, error), r io.Reader) (string, error) {
	text, err := open(r)
	if err != nil {
		return "", err
	}
	data, err := io.ReadAll(text)
	return string(data), err
}

// sources gives the data at once and byte by byte, so that every sequence also lies across two reads.
func sources(data string) []io.Reader {
	return []io.Reader{strings.NewReader(data), iotest.OneByteReader(strings.NewReader(data))}
}

func TestAcceptedForms(t *testing.T) {
	for _, text := range []string{"", "a", "ü 大\n", "a\r\nb\r\r\nc\r", "a \ufeff in a value\n", strings.Repeat("a line\r\n", 3000)} {
		marked := "\ufeff" + text
		for _, data := range []string{text, marked, inUTF16(marked, binary.LittleEndian), inUTF16(marked, binary.BigEndian)} {
			for _, source := range sources(data) {
				if got, err := readAll(NewReader, source); got != text || err != nil {
					t.Errorf("%.40q gives %.40q, %v", data, got, err)
				}
			}
		}
	}
}

func TestOtherFormsAreRefusedWithTheirLine(t *testing.T) {
	long := strings.Repeat("a line\n", 3000)
	for _, c := range []struct {
		data string
		line int
		has  string
	}{
		{inUTF16("a\nb\n", binary.LittleEndian), 1, "zero byte"},
		{inUTF16("a\nb\n", binary.BigEndian), 1, "zero byte"},
		{"\xff\xfe\x00\x00a\x00\x00\x00", 1, "zero byte"},
		{"a\rb\r", 1, "carriage return"},
		{"a\n\ufeffb\n", 2, "byte order mark"},
		{long + "\ufeffb\n", 3001, "byte order mark"},
		{long + inUTF16("b\n", binary.LittleEndian), 3001, "zero byte"},
	} {
		for _, source := range sources(c.data) {
			_, err := readAll(NewReader, source)
			form, ok := errors.AsType[*FormError](err)
			if !ok || form.Line != c.line || !strings.Contains(form.Has, c.has) {
				t.Errorf("%.40q gives %v, want %s in line %d", c.data, err, c.has, c.line)
			}
		}
	}
}

func TestMarkOverridesLatin1(t *testing.T) {
	for _, data := range []string{"p\xe4ss", "\ufeffpäss", inUTF16("\ufeffpäss", binary.LittleEndian)} {
		if got, err := readAll(NewLatin1Reader, strings.NewReader(data)); got != "päss" || err != nil {
			t.Errorf("%q gives %q, %v", data, got, err)
		}
	}
}
