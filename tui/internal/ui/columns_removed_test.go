package ui

import "testing"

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
