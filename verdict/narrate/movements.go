package narrate

import (
	"fmt"

	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/words"
	"kafsck/verdict/closing"
)

// moved returns the groups with a movement of a kind, and the number of such positions.
func (t *GroupResult) moved(kind topics.MovementKind) (groups []string, positions int) {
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
	add := func(kind topics.MovementKind, word, verb string) {
		if groups, n := t.moved(kind); n > 0 {
			out = append(out, GroupHeadline{word, fmt.Sprintf("%s %s deleted records in %s", words.Some(groups, 3), verb, words.Partitions(n))})
		}
	}
	add(topics.Jumped, "SKIPPED", "skipped")
	add(topics.MayHaveJumped, "SKIPPED?", "may have skipped")
	var groups []string
	positions := 0
	for _, v := range t.Views {
		if n := v.MayHaveSkippedAtExpiry(); n > 0 {
			groups, positions = append(groups, v.Group), positions+n
		}
	}
	if positions > 0 {
		out = append(out, GroupHeadline{"SKIPPED?", fmt.Sprintf("%s may have skipped or repeated records in %s, after %s offsets had expired or were deleted",
			words.Some(groups, 3), words.Partitions(positions), words.Plural(len(groups), "its", "their"))})
	}
	return out
}

// wentBack is the remark on groups that have gone back, which is usually intended.
func (t *GroupResult) wentBack() string {
	groups, n := t.moved(topics.WentBack)
	return words.When(n > 0, "; "+words.Some(groups, 3)+" went back earlier in "+words.Partitions(n))
}

// expiries is the remark on the groups that have lost their offsets, as far as no headline names them.
func (t *GroupResult) expiries() string {
	var gone, back []string
	for _, v := range t.Views {
		if v.Moved(topics.Expired) > 0 && v.MayHaveSkippedAtExpiry() == 0 {
			back = append(back, v.Group)
		}
		if !t.Named && hasExpiredPosition(v) {
			gone = append(gone, v.Group)
		}
	}
	return words.When(len(gone) > 0, "; the offsets of "+words.Count(len(gone), "group", "groups")+" have expired or were deleted ("+words.Some(gone, 3)+")") +
		words.When(len(back) > 0, "; "+words.Some(back, 3)+" came back after an expiry, and may have skipped or repeated records")
}

func hasExpiredPosition(v *topics.GroupView) bool {
	if all, _ := v.Len(); all == v.Live() {
		return false
	}
	for p := range v.Positions() {
		if p.Deleted && closing.HasTopic([]*model.Cluster{v.Cluster}, p.Topic) {
			return true
		}
	}
	return false
}

// explainMovements returns a sentence or two for each movement.
func explainMovements(moved topics.Movements) (out []string) {
	if moved.Earlier > 0 {
		out = append(out, words.Count(moved.Earlier, "earlier move is", "earlier moves are")+" not shown.")
	}
	for _, m := range moved.List {
		when := words.Prefixed(" at ", words.TimeOr(m.ToMs, ""))
		if m.Kind == topics.WentBack {
			out = append(out, fmt.Sprintf("The group went back from offset %d to %d%s", m.From, m.To, when)+repeated(m))
			continue
		}
		if m.Kind == topics.Expired {
			out = append(out, fmt.Sprintf("The group's offset %d expired or was deleted%s, and its next commit was %d%s. ", m.From, words.Prefixed(" at ", words.TimeOr(m.ExpiredMs, "")), m.To, when)+
				"auto.offset.reset decided where it began, which no file shows. It may have "+words.When(m.To > m.From, "skipped "+words.Offsets(m.From, m.To)+", or ")+"read earlier records again.")
			continue
		}
		text := fmt.Sprintf("The group jumped from offset %d to %d%s. ", m.From, m.To, when)
		passed := words.Offsets(m.From, m.DeletedTo) + " (" + words.Comma(m.DeletedTo-m.From) + ")"
		how := ""
		if d := m.Deletion; d != nil {
			how = " " + d.Why() + words.Prefixed(" at ", words.TimeOr(d.LastMs, ""))
		}
		switch {
		case m.MayBeMarkers:
			text += "Kafka has deleted " + passed + how + ", which may have held only transaction markers."
		case m.Kind == topics.Jumped:
			text += "It never committed " + passed + ", which Kafka deleted" + how + " before the group came back."
		default:
			text += "That is an unusually large step, and Kafka has deleted " + passed + how + ". The group skipped them unless it had fetched them before."
		}
		if m.Readable > 0 {
			text += " If auto.offset.reset is latest, the default, it may also have skipped " + words.Offsets(m.To-m.Readable, m.To) + " (" + words.Comma(m.Readable) + "), which can still be read."
		}
		out = append(out, text)
	}
	return out
}

// repeated ends the sentence on a move back. A commit comes only after some reading, so it does not show where the
// consumer began.
func repeated(m topics.Movement) string {
	shared := m.From - m.Lost
	text := words.When(m.To < shared, ", and gets "+words.Offsets(m.To, shared)+" again") + "."
	if m.Lost > 0 {
		text += " What it had read at " + words.Offsets(shared, m.From) + " was lost, so any records there now are new to it."
	}
	if m.Lost > 0 && min(m.To, shared) > 0 {
		text += fmt.Sprintf(" Its reset may have gone below offset %d, which is only its next commit.", m.To)
	}
	return text
}
