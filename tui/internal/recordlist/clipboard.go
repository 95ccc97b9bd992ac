package recordlist

import (
	"strings"

	"kafsck/tui/internal/ui"
)

// CopyValue copies the values of the marked records, or else that of the selected one, in full and as they are shown.
func (t *table) CopyValue() (string, error) {
	rows := t.markedRows()
	if len(rows) == 0 && t.selected() != nil {
		rows = []*row{t.selected()}
	}
	var values []string
	for _, r := range rows {
		rec := t.recordOf(r)
		if rec == nil {
			return "", ui.ErrNothingToCopy
		}
		values = append(values, r.source.decoder.FullValue(rec))
	}
	return strings.Join(values, "\n"), nil
}
