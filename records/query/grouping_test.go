package query_test

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/records/query"
)

func TestGroups(t *testing.T) {
	line := aRecord()
	line.Record.Timestamp = 1796003529419 // 2026-11-30T01:52:09.419Z
	line.Record.Value = []byte(`{"country":"Z\u00fcrich","total":9.5,"n":7,"tags":["a"],"none":null,"paid":true}`)
	for _, c := range []struct {
		expression   string
		form         query.Form
		want         string
		showsContent bool
	}{
		{"key", query.AsBytes, "order-17", true},
		{"upper(key)", query.AsBytes, "ORDER-17", true},
		{"producerId", query.AsScalar, "4000", false},
		{"producerId % 7", query.AsScalar, "3", false},
		{"keySize", query.AsScalar, "8", false},
		{"codec", query.AsBytes, "zstd", false},
		{"transactional", query.AsScalar, "true", false},
		{`header("trace")`, query.AsBytes, "b", true},
		{`header("missing")`, query.NoValue, "", true},
		{`lower(header("missing"))`, query.NoValue, "", true},
		{"value.country", query.AsBytes, "Zürich", true},
		{"value.total", query.AsScalar, "9.5", true},
		{"value.total * 2 + value.n", query.AsScalar, "26", true},
		{"value.total > 9", query.AsScalar, "true", false},
		{"value.paid", query.AsScalar, "true", true},
		{"value.tags", query.AsJSON, `["a"]`, true},
		{"len(value.tags)", query.AsScalar, "1", true},
		{"value.none", query.NoValue, "", true},
		{"value.missing + 1", query.NoValue, "", true},
		{"decoded", query.NoValue, "", true},
		{"time", query.AsTime, "1796003529419", false},
		{" minute ", query.AsTime, "1796003520000", false},
		{"hour", query.AsTime, "1796000400000", false},
		{"day", query.AsTime, "1795996800000", false},
	} {
		by, err := query.CompileGrouping(c.expression)
		if err != nil {
			t.Fatalf("%s: %v", c.expression, err)
		}
		b, ok := by.Grouper().Append(nil, line)
		group := query.Group(b)
		got := string(group.Content())
		if group.Form() == query.AsTime {
			got = fmt.Sprint(group.Millis())
		}
		if !ok || group.Form() != c.form || got != c.want || by.ShowsContent() != c.showsContent {
			t.Errorf("%s gives %q in form %d, and shows content: %t; want %+v", c.expression, got, group.Form(), by.ShowsContent(), c)
		}
	}
}

func TestEveryFieldCanGroup(t *testing.T) {
	for _, name := range query.Record.Names() {
		by, err := query.CompileGrouping(name)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if _, ok := by.Grouper().Append(nil, aRecord()); !ok {
			t.Errorf("%s cannot be evaluated", name)
		}
	}
}

func TestBadGroupings(t *testing.T) {
	for expression, want := range map[string]string{"kye": "no name kye", `"key"`: "without quotes", "nil": "same value", " ": "empty", "key +": "too early"} {
		if _, err := query.CompileGrouping(expression); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %v, want %q", expression, err, want)
		}
	}
}
