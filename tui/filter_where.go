package tui

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"kafsck/query"
)

// A filter that begins with "=" is a condition in the language of --where (package query).

// whereFilter is a condition that rows are asked, on several goroutines.
type whereFilter struct {
	cond *query.Condition
	row  *query.Kind // of rows that are no lines of dump
	pool sync.Pool
}

// whereOf is the expression of a filter in the language of --where; "" if it is of another kind.
func whereOf(text string) string {
	e, ok := strings.CutPrefix(strings.TrimLeft(text, " "), "=")
	if !ok {
		return ""
	}
	return strings.TrimSpace(e)
}

// isWhere tells filters that are, or are about to be, an expression.
func isWhere(text string) bool { return strings.HasPrefix(strings.TrimLeft(text, " "), "=") }

// parseWhere reads a filter behind its "=".
func parseWhere(text string, r *rows) (*filter, error) {
	f := &filter{text: text}
	e := whereOf(text)
	if e == "" {
		return f, nil // about to be typed
	}
	w, kinds := &whereFilter{}, r.kinds
	if kinds == nil {
		w.row = query.TableKind(r.names())
		kinds = []*query.Kind{w.row}
	}
	c, err := query.Compile(e, kinds)
	if err != nil {
		return nil, whereProblem(err)
	}
	w.cond = c
	f.where = w
	return f, nil
}

// whereProblem is what is wrong with an expression, on one line.
func whereProblem(err error) error {
	e, ok := errors.AsType[*query.Error](err)
	if !ok || len(e.Names) == 0 {
		return err
	}
	return fmt.Errorf("%w; there is %s", e, strings.Join(e.Names[:min(len(e.Names), 4)], ", "))
}

// matches asks of a row.
func (w *whereFilter) matches(r *rows, row int) bool {
	l := query.Line{Kind: w.row}
	if r.describe == nil {
		l.Cell = func(c int) (any, string) {
			cell := r.columns[c].text(row)
			if r.untyped {
				if n, ok := numberOf(cell); ok {
					return n, cell
				}
			}
			return r.columns[c].value(row), cell
		}
	} else if !r.describe(row, &l) {
		return false
	}
	m, _ := w.pool.Get().(*query.Matcher)
	if m == nil {
		m = w.cond.Matcher()
	}
	defer w.pool.Put(m)
	return m.Match(&l)
}
