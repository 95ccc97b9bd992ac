package query

// TableKind returns the kind for the rows of a table. Its field names are the column headings, ignoring spaces and
// case. A Line of this kind must set Cell.
func TableKind(columns []string) *Kind {
	k := &Kind{Name: "row", names: map[string]int{}, fold: true}
	for i, c := range columns {
		name := folded(c)
		if _, twice := k.names[name]; twice || name == "" {
			continue
		}
		k.names[name] = len(k.Fields)
		k.Fields = append(k.Fields, Field{Name: shortName(c), Type: Open, Maybe: true, open: func(l *Line, as Type) value {
			v, shown := l.Cell(i)
			return of(v, shown, as)
		}})
	}
	return k
}

// shortName converts a column heading to a field name, such as "max time" to maxTime.
func shortName(head string) string {
	out := make([]rune, 0, len(head))
	up := false
	for _, r := range head {
		if r == ' ' || r == '_' || r == '-' {
			up = len(out) > 0
			continue
		}
		if up && 'a' <= r && r <= 'z' {
			r -= 'a' - 'A'
		}
		up = false
		out = append(out, r)
	}
	return string(out)
}
