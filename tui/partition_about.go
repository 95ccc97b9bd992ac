package tui

import (
	"strings"

	"kafsck/incident"
)

// subject is what the screens of one partition share: which one, and its judged story.
type subject struct {
	session *session
	index   int
	result  *incident.Partition // nil until judged
	// options is what this screen asks beyond the options of the case, nil nothing.
	options func(*incident.Options)
	started bool
	err     error // why there is no story

	// sentence is the verdict of toldOf: a frame must not add up all findings again.
	headlineOf *incident.Partition
	level      level
	sentence   string
}

// headline is storyVerdict of the partition, worked out once.
func (a *subject) headline() (level, string) {
	if a.headlineOf != a.result {
		a.headlineOf = a.result
		a.level, a.sentence = partitionHeadline(a.result)
	}
	return a.level, a.sentence
}

// partition is the index in world.refs.
func (a *subject) partition() int { return a.index }

func (a *subject) name() string { return a.session.refs[a.index].Name }

// load is the first work: the kept story if it tells all that is asked for, else
// judging. Asked again, it judges in any case.
func (a *subject) load() task {
	again := a.started
	a.started, a.result, a.err = true, nil, nil
	if !again && a.options == nil {
		if p := a.session.cached(a.index); p != nil {
			a.result = p
			return nil
		}
	}
	return a.session.analyse(a.index, a.options)
}

// accept takes the story; false: v is none. What failed is kept for the view.
func (a *subject) accept(v any) bool {
	if err, ok := v.(error); ok && a.result == nil {
		a.err = err
	}
	p, ok := v.(*incident.Partition)
	if !ok {
		return false
	}
	a.result = p
	if a.options == nil {
		a.session.cache(a.index, p)
	}
	return true
}

// commandFor is the command of a verb, with its second word and flags, for this partition alone.
func (a *subject) commandFor(verb string, extra ...string) string {
	return a.session.partitionCommand(a.name(), verb, extra...)
}

// waiting is the view until the partition has been analysed.
func (a *subject) waiting(w int, st *theme) string { return st.loading(a.err, "Judging "+a.name(), w) }

// head returns the lines above a table: a headline and the partition's failed reads.
func (a *subject) head(l level, text string, w, h int, st *theme) []string {
	return append(st.headline(l, text, w, h/3), st.unreadPaths(a.result.Errors, w)...)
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

// openOffset opens an offset in a copy, or says why it cannot.
func (a *subject) openOffset(c *incident.Copy, offset int64, ctl control) {
	switch {
	case c == nil:
		ctl.warn("no copy among these inputs holds it")
	case c.Err != nil:
		ctl.warn("this copy could not be read: %v", c.Err)
	case c.Log == nil || len(c.Log.Segments) == 0:
		ctl.warn("this copy has no segments")
	default:
		ctl.open(offsetRoute{partition: a.result, copy: c, offset: offset})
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
