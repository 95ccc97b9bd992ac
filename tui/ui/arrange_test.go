package ui

import (
	"testing"
	"time"
)

func TestCompareValues(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		a, b any
	}{
		{int64(1<<62 + 1), int64(1<<62 + 2)}, {9.5, int64(10)}, {now, now.Add(1)},
		{"t-2", "t-10"}, {"a", "b"}, {"file-009", "file-10"}, {"t", "t-0"}, {int32(3), "text"},
	} {
		if compareValues(c.a, c.b) >= 0 || compareValues(c.b, c.a) <= 0 {
			t.Errorf("%v is not below %v", c.a, c.b)
		}
	}
}

// A new analysis starts without the columns of lost records.
func TestSortAfterColumnsWereRemoved(t *testing.T) {
	name := TextColumn("name", 10, func(i int) string { return []string{"b", "a"}[i] })
	table := NewTable(&Rows{Count: 2, Columns: []Column{name, name, name}}, 1)
	table.Col = 2
	table.sort()
	table.SetRows(&Rows{Count: 2, Columns: []Column{name}})
	table.sort()
	if table.At(0) != 1 {
		t.Error("the rows are not sorted by the remaining column")
	}
}
