package clients

import (
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict/narrate"
)

// partialLines lists the committed transactions that are visible only in part.
func (t *Txns) partialLines() (out page.Lines) {
	for i := range t.Partial {
		if i == openListed && !page.ShowsAll(t.Paths) {
			return append(out, "  … and "+words.Comma(len(t.Partial)-i)+" more (--full shows all)")
		}
		if proven := t.Partial[i].Proven; i == 0 || proven != t.Partial[i-1].Proven {
			out.Add("", words.If(proven, "Visible only in part:", "Perhaps visible only in part:"))
		}
		out.Wrap("  - ", narrate.PartialTransaction(&t.Partial[i]))
	}
	return out
}
