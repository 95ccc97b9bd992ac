package tui

import (
	"strings"

	"kafsck/incident"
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
