package diagnosis

import (
	"fmt"
	"io"
	"strings"

	"kafsck/incident/check"
	"kafsck/internal/words"
	"kafsck/report/page"
)

// Explain prints the full description of a finding code.
func Explain(w io.Writer, c check.Code) error {
	lines := page.Lines{string(c.Code), ""}
	row := func(label, prose string) { lines.Row(0, label, prose) }
	row("severity", words.Join(c.Severities, " or ")+words.Prefixed(": ", c.When))
	row("scope", string(c.Scope))
	lines.Add("")
	row("meaning", c.Meaning)
	row("how", c.How)
	row("Kafka", c.Kafka)
	row("do", c.Do)
	return page.Write(w, lines)
}

// ListCodes writes every code with its severities and the first sentence of its meaning.
func ListCodes(w io.Writer, codes []check.Code) error {
	t := page.Table{Header: []string{"code", "severity", "scope"}}
	for _, c := range codes {
		severity := c.Severities[0].String()
		if n := len(c.Severities); n > 1 {
			severity += " … " + c.Severities[n-1].String()
		}
		t.Add(string(c.Code), severity, string(c.Scope))
		t.Note(firstSentence(c.Meaning))
	}
	lines := append(t.Lines(""), "", fmt.Sprintf("%d codes; kafsck explain CODE describes one.", len(codes)))
	return page.Write(w, lines)
}

func firstSentence(s string) string {
	if i := strings.Index(s, ". "); i >= 0 {
		return s[:i+1]
	}
	return s
}
