package narrate

import (
	"strconv"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// KeysOf names the keys of a finding, or returns "".
func KeysOf(f *finding.Finding) string {
	var quoted []string
	for _, key := range f.Keys {
		quoted = append(quoted, strconv.Quote(key))
	}
	return words.Few(quoted, 3)
}

// DropKeys removes all keys of records from a judged partition, for an output that promises none.
func DropKeys(p *model.Partition) {
	for d := range lists.Pointers(p.Divergences) {
		d.Key = ""
		if d.Missed != nil {
			d.Missed.Keys = nil
		}
	}
	for _, m := range p.Missed {
		m.Keys = nil
	}
	for f := range lists.Pointers(p.Findings) {
		f.Keys = nil
	}
	if p.Leadership != nil {
		for c := range lists.Pointers(p.Leadership.Candidates) {
			c.HoleKeys = nil
		}
	}
}
