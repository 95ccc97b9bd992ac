package export

import (
	"encoding/csv"
	"errors"
	"slices"
	"strings"
	"testing"

	"kafsck/batch"
)

func TestCSVCellsStayText(t *testing.T) {
	for value, want := range map[string][2]string{
		"order-17": {"order-17", "text"}, "Grüße,\n\"x\"": {"Grüße,\n\"x\"", "text"}, "": {"", "text"}, "42": {"42", "text"}, "-42": {"-42", "text"},
		"=1+1": {"'=1+1", "text"}, " @SUM(A1)": {"' @SUM(A1)", "text"}, "'x": {"''x", "text"},
		"007": {"'007", "text"}, "1234567890123456789": {"'1234567890123456789", "text"}, "-1.50": {"'-1.50", "text"}, "12e3": {"'12e3", "text"},
		"1-2": {"'1-2", "text"}, "MARCH1": {"'MARCH1", "text"}, "true": {"'true", "text"},
		"a;b": {"a;b", "text"}, "a;=1": {"YTs9MQ==", "base64"}, "a\n=1": {"YQo9MQ==", "base64"}, "\t@1": {"CUAx", "base64"},
		"\x1b[2J": {"G1sySg==", "base64"}, "\xf8\x00": {"'+AA=", "base64"},
	} {
		row := csvRow(t, CSVOptions{}, &Record{Key: []byte(value), Value: []byte(value)})
		if got := [2]string{row["value"], row["valueFormat"]}; got != want || row["key"] != want[0] {
			t.Errorf("%q: got %q, want %q", value, got, want)
		}
	}
}

func TestCSVHasNoFormulaAtOtherSeparators(t *testing.T) {
	for _, text := range []string{";=1+1;", `a;"=1`, "a; @x", "a\r\n+1", "a\t-1", "';=1", "=1"} {
		var out strings.Builder
		c := NewCSV(&out, CSVOptions{})
		header := batch.RecordHeader{Key: text, Value: []byte(text)}
		r := &Record{Place: Place{Partition: text}, Key: []byte(text), Value: []byte(text), Headers: []batch.RecordHeader{header, header}}
		if err := errors.Join(c.Write(r), c.Close()); err != nil {
			t.Fatal(err)
		}
		for _, cell := range strings.FieldsFunc(out.String(), func(c rune) bool { return strings.ContainsRune(";\t\r\n", c) }) {
			if strings.IndexAny(strings.TrimLeft(cell, ` "`), "=+-@") == 0 {
				t.Errorf("%q gives the cell %q", text, cell)
			}
		}
	}
}

func TestCSVRedacted(t *testing.T) {
	secret := []byte("secret")
	row := csvRow(t, CSVOptions{Redact: true}, &Record{Value: secret, Headers: []batch.RecordHeader{{Key: "=h", Value: secret}}})
	got := []string{row["keyFormat"], row["value"], row["headers"]}
	if want := []string{"null", hashOf(secret), "'=h: (sha256) " + hashOf(secret)}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// csvRow writes one record and returns its cells by column.
func csvRow(t *testing.T, options CSVOptions, r *Record) map[string]string {
	t.Helper()
	var out strings.Builder
	c := NewCSV(&out, options)
	if err := c.Write(r); err != nil {
		t.Fatal(err)
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
	if err != nil || len(rows) != 2 {
		t.Fatalf("%d rows: %v", len(rows), err)
	}
	row := map[string]string{}
	for i, name := range rows[0] {
		row[name] = rows[1][i]
	}
	return row
}
