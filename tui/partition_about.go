package tui

import (
	"fmt"
	"strings"

	"kafsck/incident"
	"kafsck/internal/verdict"
)

// about is what the screens of one partition share: which one, and its judged story.
type about struct {
	w     *world
	index int
	p     *incident.Partition // nil until judged
	// change is what this screen asks beyond the options of the case, nil nothing.
	change func(*incident.Options)
	begun  bool
	err    error // why there is no story

	// sentence is the verdict of toldOf: a frame must not add up all findings again.
	toldOf    *incident.Partition
	toldLevel level
	sentence  string
}

// verdict is storyVerdict of the partition, worked out once.
func (a *about) verdict() (level, string) {
	if a.toldOf != a.p {
		a.toldOf = a.p
		a.toldLevel, a.sentence = storyVerdict(a.p)
	}
	return a.toldLevel, a.sentence
}

// partition is the index in world.refs.
func (a *about) partition() int { return a.index }

func (a *about) name() string { return a.w.refs[a.index].Name }

// begin is the first work: the kept story if it tells all that is asked for, else
// judging. Asked again, it judges in any case.
func (a *about) begin() work {
	again := a.begun
	a.begun, a.p, a.err = true, nil, nil
	if !again && a.change == nil {
		if p := a.w.story(a.index); p != nil {
			a.p = p
			return nil
		}
	}
	return a.w.judge(a.index, a.change)
}

// take takes the story; false: v is none. What failed is kept for the view.
func (a *about) take(v any) bool {
	if err, ok := v.(error); ok && a.p == nil {
		a.err = err
	}
	p, ok := v.(*incident.Partition)
	if !ok {
		return false
	}
	a.p = p
	if a.change == nil {
		a.w.keep(a.index, p)
	}
	return true
}

// twin is the command of a verb, with its second word and flags, for this partition alone.
func (a *about) twin(verb string, extra ...string) string {
	return a.w.partitionCommand(a.name(), verb, extra...)
}

// waiting is the view until the partition has been analysed.
func (a *about) waiting(w int, st *styles) string { return st.loading(a.err, "Judging "+a.name(), w) }

// head returns the lines above a table: a headline and the partition's failed reads.
func (a *about) head(l level, text string, w, h int, st *styles) []string {
	return append(st.headline(l, text, w, h/3), st.unreadPaths(a.p.Errors, w)...)
}

// copyOf finds the copy that a loss names, nil if it cannot be read.
func copyOf(p *incident.Partition, ref *incident.CopyRef) *incident.Copy {
	var same *incident.Copy
	for _, c := range p.Copies {
		if c.Broker != ref.Broker || c.State != ref.State || c.Err != nil || c.Log == nil {
			continue
		}
		if c.Dir == ref.File || strings.HasPrefix(ref.File, c.Dir+"/") {
			return c
		}
		if same == nil {
			same = c
		}
	}
	return same
}

// openIn opens an offset in a copy, or says why it cannot.
func (a *about) openIn(c *incident.Copy, offset int64, ctl control) {
	switch {
	case c == nil:
		ctl.warn("no copy among these inputs holds it")
	case c.Err != nil:
		ctl.warn("this copy could not be read: %v", c.Err)
	case c.Log == nil || len(c.Log.Segments) == 0:
		ctl.warn("this copy has no segments")
	default:
		ctl.open(offsetRoute{partition: a.p, copy: c, offset: offset})
	}
}

// storyVerdict is a partition in one sentence: lost or not, who leads and why; raw.
func storyVerdict(p *incident.Partition) (level, string) {
	l, text := lossVerdict(p)
	switch {
	case p.Ruling.Leader == nil:
		text += " No leader: " + p.Ruling.Why + "."
	case p.Ruling.Guess:
		text += fmt.Sprintf(" Broker %s is guessed to lead%s.", p.Ruling.Leader.Name, afterGuess(p.Ruling.Why))
	default:
		text += fmt.Sprintf(" Broker %s leads: %s.", p.Ruling.Leader.Name, p.Ruling.Why)
	}
	return l, text
}

// afterGuess is a reason behind the word guess, which it mostly begins with itself:
// "guess: …" or "guess (no cluster metadata): …".
func afterGuess(why string) string {
	if rest, ok := strings.CutPrefix(why, "guess"); ok {
		return rest
	}
	return ": " + why
}

func lossVerdict(p *incident.Partition) (level, string) {
	var v verdict.Case
	class := v.Add(p).Class
	text := class.Word() + ": "
	switch {
	case class >= verdict.Repairable:
		var parts []string
		for _, part := range verdict.Parts(p) {
			parts = append(parts, part.Class.Word()+": "+part.Totals.Phrase()+": "+lostWhere(part.Losses)+heldAndApart(part.Totals))
		}
		text = strings.Join(parts, ". ")
	case class == verdict.NotRead:
		text += p.Errors[0].Path + "; what follows is not complete"
	case class == verdict.Undetermined && (!p.Ruling.Judged || len(p.Undetermined) == 0):
		text = class.Word() + " whether anything is lost: " + verdict.WhyUndetermined(p)
	case class == verdict.Undetermined:
		u := p.Undetermined[0]
		text = fmt.Sprintf("%s whether broker %s lost offsets %s: %s", class.Word(), u.Broker.Name, span(u.From, u.To), u.Why)
	case class == verdict.NoLeader || class == verdict.LosesAnyway:
		text += "nothing is lost yet"
		for _, c := range p.Candidates {
			text += fmt.Sprintf("; if broker %s leads: %s", c.Leader.Name, candidateLoses(p.Topic, c.Losses))
		}
	case class == verdict.Differs:
		text += "the replicas are not the same, but no committed record is lost"
	case class != verdict.OK:
		text += v.Headline(class)
	case len(p.Live()) < 2:
		text += "nothing points to a loss; only one live replica is here, so there is nothing to compare it with"
	case len(p.Divergences) > 0:
		text += "nothing is lost; the replicas differ only as healthy ones do"
	default:
		text += "nothing is lost; the replicas agree"
	}
	if class < verdict.Repairable && v.Uncommitted.Ranges > 0 {
		text += "; the leader's log lacks " + v.Uncommitted.Phrase("uncommitted ")
	}
	return classLevel(class), text + "."
}

func candidateLoses(topic string, list []incident.Loss) string {
	if t := verdict.Total(topic, list); t.Partitions > 0 {
		return t.Phrase() + " lost"
	}
	return "nothing lost"
}

// lostWhere is the offsets of the losses that count, at most three ranges.
func lostWhere(list []incident.Loss) (where string) {
	var words []string
	more := 0
	for i := range list {
		l := &list[i]
		if !l.Counts() {
			continue
		}
		r := lossRange(l)
		switch {
		case len(words) > 0 && words[len(words)-1] == r:
		case len(words) == 3:
			more++
		default:
			words = append(words, r)
		}
	}
	where = "offsets " + strings.Join(words, ", ")
	if len(words) == 1 && !strings.Contains(words[0], "–") && !strings.Contains(words[0], " ") {
		where = "offset " + words[0]
	}
	if more > 0 {
		where += fmt.Sprintf(" and %d more ranges", more)
	}
	return where
}

// lossRange is the offsets of a loss as people read them.
func lossRange(l *incident.Loss) string {
	switch {
	case l.From == nil && l.To == nil:
		return "not recorded"
	case l.From == nil:
		return "up to " + itoa(*l.To-1)
	case l.To == nil:
		return "from " + itoa(*l.From) + " on"
	case !l.ToExact && l.Basis == "trace":
		return span(*l.From, *l.To) + " at least"
	}
	return span(*l.From, *l.To)
}

// brokerColumn returns a column of brokers that sorts by id.
func brokerColumn(get func(row int) incident.BrokerRef) column {
	return textColumn("broker", 0, func(i int) string { return get(i).Name }).valued(func(i int) any { return brokerJSON(get(i)) })
}

// brokerJSON is a broker in JSON: its number, else its name.
func brokerJSON(b incident.BrokerRef) any {
	if b.Known {
		return b.ID
	}
	return b.Name
}
