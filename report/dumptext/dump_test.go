package dumptext

import "testing"

func TestValueFormats(t *testing.T) {
	binary := []byte{0, 0, 0, 0, 0, 0, 0, 7}
	for _, c := range []struct {
		format ValueFormat
		value  []byte
		max    int
		want   string
	}{
		{ValueAuto, nil, 9, "null"},
		{ValueAuto, []byte{}, 9, `""`},
		{ValueAuto, []byte("null"), 9, `"null"`},
		{ValueAuto, []byte("hi \"you\""), 0, `"hi \"you\""`},
		{ValueAuto, []byte(`C:\new`), 0, `"C:\\new"`},
		{ValueAuto, []byte(`["\n"]`), 0, `["\n"]`},
		{ValueAuto, []byte("[\"\\n\"\n]"), 0, `"[\"\\n\"\n]"`},
		{ValueAuto, []byte(`{"a": [1]}`), 0, `{"a": [1]}`},
		{ValueAuto, []byte("[1,\n2]"), 0, `[1,\n2]`},
		{ValueAuto, []byte(`{"a": `), 0, `"{\"a\": "`},
		{ValueAuto, []byte("12"), 0, `"12"`},
		{ValueAuto, binary, 0, "0x0000000000000007 (8 bytes)"},
		{ValueAuto, binary, 4, "0x00000000… (8 bytes)"},
		{ValueAuto, []byte{0xff}, 0, "0xff (1 byte)"},
		{ValueAuto, []byte("a line\nand a\ttab"), 0, `"a line\nand a\ttab"`},
		{ValueAuto, []byte("a colour \x1b[31m among much text"), 0, `"a colour \x1b[31m among much text"`},
		{ValueAuto, []byte("grün grün"), 0, `"grün grün"`},
		{ValueAuto, []byte("grün"), 3, `"gr"… (5 bytes)`},
		{ValueAuto, []byte(`{"a":"xxxxxxxxxxx"}`), 6, `{"a":"… (19 bytes)`},
		{ValueText, binary, 0, `"\x00\x00\x00\x00\x00\x00\x00\x07"`},
		{ValueText, []byte("\xff\u202e"), 0, `"\xff\u202e"`},
		{ValueHex, []byte("hi"), 0, "0x6869 (2 bytes)"},
		{ValueBase64, []byte("hi"), 0, "aGk="},
		{ValueBase64, []byte("hello, hello"), 5, "aGVs… (12 bytes)"},
		{ValueRedacted, []byte("hi"), 1, "(2 bytes, sha256 8f434346648f6b96…)"},
		{ValueRedacted, nil, 1, "null"},
	} {
		if got := c.format.Show(c.value, c.max); got != c.want {
			t.Errorf("%s of %q, at most %d: got %s, want %s", c.format, c.value, c.max, got, c.want)
		}
	}
}

func TestOffsetColumnsHaveNames(t *testing.T) {
	for kind := range offsetMeaning {
		if _, ok := Consequences[kind]; !ok {
			t.Errorf("%s", kind)
		}
	}
}
