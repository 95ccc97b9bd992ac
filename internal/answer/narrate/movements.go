package narrate

import (
	"fmt"

	"kafsck/incident"
	"kafsck/internal/base/words"
)

// moved returns the groups with a movement of a kind, and the number of such positions.
func (t *GroupResult) moved(kind incident.MovementKind) (groups []string, positions int) {
	for _, v := range t.Views {
		if n := v.Moved(kind); n > 0 {
			groups = append(groups, v.Group)
			positions += n
		}
	}
	return groups, positions
}

// jumps returns the headlines about groups that have passed deleted offsets.
func (t *GroupResult) jumps() (out []GroupHeadline) {
	add := func(kind incident.MovementKind, word, verb string) {
		if groups, n := t.moved(kind); n > 0 {
			out = append(out, GroupHeadline{word, fmt.Sprintf("%s %s deleted records in %s", words.Some(groups, 3), verb, words.Partitions(n))})
		}
	}
	add(incident.Jumped, "SKIPPED", "skipped")
	add(incident.MayHaveJumped, "SKIPPED?", "may have skipped")
	return out
}

// wentBack is the remark on groups that have gone back, which is usually intended.
func (t *GroupResult) wentBack() string {
	groups, n := t.moved(incident.WentBack)
	return words.When(n > 0, "; "+words.Some(groups, 3)+" went back earlier in "+words.Partitions(n))
}

// explainMovements returns a sentence or two for each movement.
func explainMovements(moved incident.Movements) (out []string) {
	if moved.Earlier > 0 {
		out = append(out, words.Count(moved.Earlier, "earlier move is", "earlier moves are")+" not shown.")
	}
	for _, m := range moved.List {
		when := words.Prefixed(" at ", words.TimeOr(m.ToMs, ""))
		if m.Kind == incident.WentBack {
			out = append(out, fmt.Sprintf("The group went back from offset %d to %d%s, and gets %s again.", m.From, m.To, when, words.Offsets(m.To, m.From)))
			continue
		}
		text := fmt.Sprintf("The group jumped from offset %d to %d%s. ", m.From, m.To, when)
		passed := words.Offsets(m.From, m.DeletedTo) + " (" + words.Comma(m.DeletedTo-m.From) + ")"
		how := ""
		if d := m.Deletion; d != nil {
			how = " " + d.Why() + words.Prefixed(" at ", words.TimeOr(d.LastMs, ""))
		}
		if m.Kind == incident.Jumped {
			text += "It never committed " + passed + ", which Kafka deleted" + how + " before the group came back."
		} else {
			text += "That is an unusually large step, and Kafka has deleted " + passed + how + ". The group skipped them unless it had fetched them before."
		}
		out = append(out, text)
	}
	return out
}
