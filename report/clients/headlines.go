package clients

import (
	"fmt"

	"kafsck/report/page"
	"kafsck/verdict/narrate"
)

func (t *Groups) result() *narrate.GroupResult {
	return &narrate.GroupResult{Groups: t.Groups, Views: t.Views, Gaps: t.Gaps, AsOf: t.AsOf, Unread: t.Scope.Errors > 0, Named: t.Chosen, DeletedMs: t.DeletedMs, Coverage: *page.Covered(t.Scope)}
}

// headlines says what is wrong with the groups, the worst first, or else that nothing is.
func (t *Groups) headlines() (out page.Lines) {
	for _, h := range t.result().Headlines() {
		out.Wrap(fmt.Sprintf("%-7s ", h.Word), h.Text)
	}
	return out
}
