package dump

import (
	"encoding/hex"
	"slices"

	"kafsck/cli/console"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/readable"
)

// maxKeyNotes is the number of keys that get a note of each kind.
const maxKeyNotes = 3

// keySet is the values of --key in all their forms. It remembers which forms the shown records had.
type keySet struct {
	typed    []string
	searched []string
	isShown  map[string]bool // has an entry for each of searched
}

func newKeySet(typed []string) *keySet {
	k := &keySet{typed: typed, isShown: map[string]bool{}}
	for _, text := range typed {
		k.isShown[text] = false
		for _, form := range readable.KeyForms(text) {
			if !form.IsDoubtful {
				k.isShown[form.Key] = false
			}
		}
	}
	k.searched = lists.SortedKeys(k.isShown)
	return k
}

// Shown takes the stored key of a record in the output.
func (w *RecordFilter) Shown(key []byte) {
	if w == nil || key == nil {
		return
	}
	if isShown, isSearched := w.keys.isShown[string(key)]; isSearched && !isShown {
		w.keys.isShown[string(key)] = true
	}
}

// ReportKeys says which keys have matched in another form than their text, and which forms were not searched.
func (w *RecordFilter) ReportKeys(a *console.App) {
	if w == nil || a.Quiet {
		return
	}
	k := w.keys
	var matched, unsearched []string
	for _, text := range k.typed {
		flag := "--key " + visible.Word(text)
		forms := readable.KeyForms(text)
		isFound := k.isShown[text] || slices.ContainsFunc(forms, func(f readable.KeyForm) bool { return k.isShown[f.Key] })
		for _, f := range forms {
			switch {
			case f.IsDoubtful && !isFound:
				unsearched = append(unsearched, flag+" was not searched "+f.Name+", because those bytes are also the text "+visible.Quote(f.Key)+
					"; for that, give --key 0x"+hex.EncodeToString([]byte(f.Key)))
			case !f.IsDoubtful && k.isShown[f.Key] && !slices.Contains(k.typed, f.Key):
				matched = append(matched, flag+" matched "+f.Name+words.When(k.isShown[text], ", and also as text"))
			}
		}
	}
	noteSome(a, slices.Compact(matched), "matched in another form than their text")
	noteSome(a, unsearched, "were not searched in such a form")
	if slices.Contains(k.typed, "null") {
		a.Complain("note: --key null selects that text; for the records without a key, use --where 'key == nil'")
	}
}

func noteSome(a *console.App, notes []string, aboutTheRest string) {
	shown := lists.Head(notes, maxKeyNotes+1)
	if len(shown) < len(notes) {
		shown = shown[:maxKeyNotes]
	}
	for _, note := range shown {
		a.Complain("note: %s", note)
	}
	if more := len(notes) - len(shown); more > 0 {
		a.Complain("note: %s more keys %s", words.Comma(more), aboutTheRest)
	}
}
