package recordlist

import (
	"errors"
	"strings"

	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// CopyValue copies the values of the marked records, or else that of the selected one, in full and as they are shown.
func (t *table) CopyValue() (string, error) {
	var values []string
	for _, r := range t.chosenRows() {
		rec := t.recordOf(r)
		if rec == nil {
			return "", ui.ErrNothingToCopy
		}
		values = append(values, r.source.decoder.FullValue(rec))
	}
	return strings.Join(values, "\n"), nil
}

// StoredValue returns those values as dump --format value writes them.
func (t *table) StoredValue() (content []byte, fileName string, err error) {
	rows := t.chosenRows()
	for _, r := range rows {
		switch rec := t.recordOf(r); {
		case rec == nil || rec.IsControl():
			return nil, "", errors.New("this row has no value to save")
		case r.source.decoder.IsSecret(&rec.Record):
			return nil, "", errors.New("secrets of the metadata are never shown")
		case rec.Value == nil && len(rows) == 1:
			return nil, "", errors.New("this value is null, so it has no bytes")
		case len(rows) == 1:
			name := state.FileName(r.source.at.Partition, "offset", ui.Itoa(rec.Offset))
			return rec.Value, strings.TrimSuffix(name, ".jsonl") + ".bin", nil
		default:
			content = append(append(content, rec.Value...), '\n')
		}
	}
	if len(rows) == 0 {
		return nil, "", errors.New("there is no value to save")
	}
	return content, "values.bin", nil
}

// chosenRows returns the marked rows, or else the selected one.
func (t *table) chosenRows() []*row {
	rows := t.markedRows()
	if len(rows) == 0 && t.selected() != nil {
		return []*row{t.selected()}
	}
	return rows
}
