package narrate

import (
	"kafsck/internal/words"
	"kafsck/verdict"
)

// LostKeys says what the lost records of compacted topics have done to their keys, or returns "".
func LostKeys(t verdict.Totals) string {
	k := t.Keys.IfKnown()
	if k == nil {
		return ""
	}
	isPartial := t.Lost().AtLeast || t.MayHaveMore
	if !k.Any() {
		return "no key of a compacted topic has lost its latest value" + words.When(isPartial, " among the counted records")
	}
	var list words.Phrases
	add := func(n int64, one, many string) {
		if n > 0 {
			list.Add(words.Count(n, one, many))
		}
	}
	add(k.OlderValue, "key has an older value", "keys have an older value")
	add(k.NoValue, "key has no value", "keys have no value")
	add(k.DeletedKey, "deleted key is back", "deleted keys are back")
	return words.When(isPartial, "at least ") + words.List(list)
}
