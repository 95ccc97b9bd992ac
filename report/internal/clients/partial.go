package clients

import (
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// PartialLines lists the committed transactions that are visible only in part, under their headline.
func PartialLines(paths *page.Paths, list []incident.PartialTransaction) []string {
	if len(list) == 0 {
		return nil
	}
	out := page.Wrap("PARTIAL ", narrate.PartialHeadline(list))
	for i := range list {
		if i == openListed && !page.ShowsAll(paths) {
			return append(out, "  … and "+words.Comma(len(list)-i)+" more (--full shows all)", "")
		}
		out = append(out, page.Wrap("  - ", visible.Escape(narrate.PartialTransaction(&list[i])))...)
	}
	return append(out, "")
}
