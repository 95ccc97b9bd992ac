package ui

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"kafsck/internal/lists"
	"kafsck/records/query"
)

// A filter that begins with "=" is a condition in the language of --where (package query).

// whereFilter tests rows against a condition. It is safe for concurrent use.
type whereFilter struct {
	cond *query.Condition
	row  *query.Kind // the kind of rows that dump does not print
	pool sync.Pool
}

// WhereOf returns the --where expression of a filter, or "" for another kind of filter.
func WhereOf(text string) string {
	e, ok := strings.CutPrefix(strings.TrimLeft(text, " "), "=")
	if !ok {
		return ""
	}
	return strings.TrimSpace(e)
}

// isWhere reports whether a filter is a condition, possibly an unfinished one.
func isWhere(text string) bool { return strings.HasPrefix(strings.TrimLeft(text, " "), "=") }

// parseWhere reads a filter after its "=".
func parseWhere(text string, r *Rows) (*filter, error) {
	f := &filter{text: text}
	e := WhereOf(text)
	if e == "" {
		return f, nil // the user is still typing
	}
	w, kinds := &whereFilter{}, r.Kinds
	if kinds == nil {
		w.row = query.TableKind(r.names())
		kinds = []*query.Kind{w.row}
	}
	c, err := query.Compile(e, kinds)
	if err != nil {
		return nil, WhereProblem(err)
	}
	w.cond = c
	f.where = w
	return f, nil
}

// WhereProblem is what is wrong with an expression, on one line.
func WhereProblem(err error) error {
	e, ok := errors.AsType[*query.Error](err)
	if !ok || len(e.Names) == 0 {
		return err
	}
	return fmt.Errorf("%w; there is %s", e, strings.Join(lists.Head(e.Names, 4), ", "))
}

// matches reports whether a row satisfies the condition.
func (w *whereFilter) matches(r *Rows, row int) bool {
	l := query.Line{Kind: w.row}
	if r.Describe == nil {
		l.Cell = func(c int) (any, string) {
			cell := r.Columns[c].text(row)
			if r.Untyped {
				if n, ok := numberOf(cell); ok {
					return n, cell
				}
			}
			return r.Columns[c].value(row), cell
		}
	} else if !r.Describe(row, &l) {
		return false
	}
	m, _ := w.pool.Get().(*query.Matcher)
	if m == nil {
		m = w.cond.Matcher()
	}
	defer w.pool.Put(m)
	return m.Match(&l)
}
