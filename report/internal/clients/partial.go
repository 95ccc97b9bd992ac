package clients

import (
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// partialLines lists the committed transactions that are visible only in part.
func (t *Txns) partialLines() (out []string) {
	for i := range t.Partial {
		if i == 0 {
			out = []string{"", "Visible only in part:"}
		} else if i == openListed && !page.ShowsAll(t.Paths) {
			return append(out, "  … and "+words.Comma(len(t.Partial)-i)+" more (--full shows all)")
		}
		out = append(out, page.Wrap("  - ", visible.Escape(narrate.PartialTransaction(&t.Partial[i])))...)
	}
	return out
}
