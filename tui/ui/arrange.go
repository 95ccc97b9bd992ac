package ui

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"
)

// maxSyncRows is the size above which a table is sorted and filtered in the background.
const maxSyncRows = 2000

// Rearrange applies a changed sort or filter, and abandons one in progress.
func (t *Table) Rearrange() Task {
	t.arrangement.Add(1)
	t.arranging, t.stale, t.cancelled = false, false, false
	return t.arrange()
}

// arrange sorts and filters the rows, in the background if there are many.
func (t *Table) arrange() Task {
	if t.Rows.Count == 0 || t.activeFilter == nil && !t.onlyFaults && t.sortCol < 0 {
		t.setOrder(nil)
		return nil
	}
	if t.arranging {
		t.stale = true
		return nil
	}
	a := arrangement{rows: t.Rows, filter: t.activeFilter, faults: t.onlyFaults, sortCol: t.sortCol, desc: t.desc}
	if t.Rows.Count <= maxSyncRows {
		t.setOrder(a.order(context.Background()))
		return nil
	}
	t.arranging = true
	number := t.arrangement.Load()
	a.superseded = func() bool { return t.arrangement.Load() != number }
	return func(ctx context.Context) any {
		order, stopped := a.order(ctx), ctx.Err() != nil
		return Callback(func() Task {
			if a.superseded() {
				return nil
			}
			stale := t.stale
			t.arranging, t.stale = false, false
			if stopped {
				t.activeFilter, t.onlyFaults, t.sortCol, t.cancelled, order = nil, false, -1, true, nil
			}
			if t.setOrder(order); stale {
				return t.arrange()
			}
			return nil
		})
	}
}

// setOrder shows rows in a new order, with the cursor on the same row if it is there.
func (t *Table) setOrder(order []int32) {
	row := t.Row()
	t.order = order
	if row >= 0 && (!t.stickToTop || t.Cursor > 0) && t.SelectRow(row) {
		return
	}
	t.MoveTo(t.Cursor)
}

// arrangement is what rows are sorted and filtered by.
type arrangement struct {
	rows       *Rows
	filter     *filter
	faults     bool
	sortCol    int
	desc       bool
	superseded func() bool // reports whether a newer arrangement is wanted; nil means never
}

func (a *arrangement) order(ctx context.Context) []int32 {
	order := []int32{}
	for i := range a.rows.Count {
		if i%1024 == 0 && a.ended(ctx) {
			return nil
		}
		if a.faults && !a.rows.LevelOf(i).Fault() {
			continue
		}
		if a.filter != nil && !a.filter.Matches(a.rows, i) {
			continue
		}
		order = append(order, int32(i))
	}
	if a.sortCol < 0 {
		return order
	}
	keys := a.keys(order)
	if a.ended(ctx) {
		return nil
	}
	slices.SortFunc(order, func(x, y int32) int {
		return cmp.Or(a.compare(keys[x], keys[y]), cmp.Compare(x, y))
	})
	return order
}

func (a *arrangement) ended(ctx context.Context) bool {
	return ctx.Err() != nil || a.superseded != nil && a.superseded()
}

// keys returns what the rows are sorted by, indexed by row.
func (a *arrangement) keys(order []int32) []any {
	keys, c := make([]any, a.rows.Count), a.rows.Columns[a.sortCol]
	if c.SortKey == nil {
		c.SortKey = c.value
	}
	for _, i := range order {
		keys[i] = c.SortKey(int(i))
	}
	return keys
}

// compare orders two keys. Unknown values come last in both directions.
func (a *arrangement) compare(x, y any) int {
	switch {
	case x == nil && y == nil:
		return 0
	case x == nil:
		return 1
	case y == nil:
		return -1
	case a.desc:
		return compareValues(y, x)
	}
	return compareValues(x, y)
}

// compareValues orders two values of a column.
func compareValues(a, b any) int {
	switch x := a.(type) {
	case int64:
		if y, ok := b.(int64); ok {
			return cmp.Compare(x, y)
		}
	case time.Time:
		if y, ok := b.(time.Time); ok {
			return x.Compare(y)
		}
	case string:
		if y, ok := b.(string); ok {
			return naturalCompare(x, y)
		}
	}
	x, xok := asNumber(a)
	y, yok := asNumber(b)
	switch {
	case xok && yok:
		return cmp.Compare(x, y)
	case xok:
		return -1
	case yok:
		return 1
	}
	return 0
}

// naturalCompare orders text, comparing embedded numbers by value: t-2 comes before t-10.
func naturalCompare(a, b string) int {
	x, y := a, b
	for x != "" && y != "" {
		dx, dy := digits(x), digits(y)
		if dx > 0 && dy > 0 {
			nx, ny := strings.TrimLeft(x[:dx], "0"), strings.TrimLeft(y[:dy], "0")
			if c := cmp.Or(cmp.Compare(len(nx), len(ny)), strings.Compare(nx, ny)); c != 0 {
				return c
			}
			x, y = x[dx:], y[dy:]
			continue
		}
		if x[0] != y[0] {
			return cmp.Compare(x[0], y[0])
		}
		x, y = x[1:], y[1:]
	}
	return cmp.Or(cmp.Compare(len(x), len(y)), strings.Compare(a, b))
}

func digits(s string) int { return len(s) - len(strings.TrimLeft(s, "0123456789")) }
