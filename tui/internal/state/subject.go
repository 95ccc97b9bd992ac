package state

import (
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/tui/internal/ui"
)

// Subject is the partition that a screen is about, with its analysis.
type Subject struct {
	Session *Session
	Index   int
	Result  *incident.Partition // nil until analysed
	// Options, if set, adjusts the options of the case for this screen.
	Options func(*incident.Options)
	started bool
	Err     error // why there is no result

	// sentence is the verdict of toldOf: a frame must not add up all findings again.
	headlineOf *incident.Partition
	level      narrate.Level
	sentence   string
}

// Headline is storyVerdict of the partition, worked out once.
func (a *Subject) Headline() (narrate.Level, string) {
	if a.headlineOf != a.Result {
		a.headlineOf = a.Result
		a.level, a.sentence = narrate.PartitionHeadline(a.Result)
	}
	return a.level, a.sentence
}

// Partition is the index in Session.Refs.
func (a *Subject) Partition() int { return a.Index }

func (a *Subject) Name() string { return a.Session.Refs[a.Index].Name }

// Load returns the task that analyses the partition, or nil if the first call finds it cached.
func (a *Subject) Load() ui.Task {
	again := a.started
	a.started, a.Result, a.Err = true, nil, nil
	if !again && a.Options == nil {
		if p := a.Session.Cached(a.Index); p != nil {
			a.Result = p
			return nil
		}
	}
	return a.Session.Analyse(a.Index, a.Options)
}

// Accept stores a delivered partition or error, and reports whether it was a partition.
func (a *Subject) Accept(v any) bool {
	if err, ok := v.(error); ok && a.Result == nil {
		a.Err = err
	}
	p, ok := v.(*incident.Partition)
	if !ok {
		return false
	}
	a.Result = p
	if a.Options == nil {
		a.Session.Cache(a.Index, p)
	}
	return true
}

// CommandFor is the command of a verb, with its second word and flags, for this partition alone.
func (a *Subject) CommandFor(verb string, extra ...string) string {
	return a.Session.PartitionCommand(a.Name(), verb, extra...)
}

// Waiting is the view until the partition has been analysed.
func (a *Subject) Waiting(w int, st *ui.Theme) string {
	return st.Loading(a.Err, "Analysing "+a.Name(), w)
}

// Head returns the lines above a table: a headline and the partition's failed reads.
func (a *Subject) Head(l narrate.Level, text string, w, h int, st *ui.Theme) []string {
	return append(st.Headline(l, text, w, h/3), st.UnreadPaths(a.Result.Errors, w)...)
}

// CopyOf finds the copy that a loss names, nil if it cannot be read.
func CopyOf(p *incident.Partition, ref *incident.CopyRef) *incident.Copy {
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

// OpenOffset opens an offset in a copy, or says why it cannot.
func (a *Subject) OpenOffset(c *incident.Copy, offset int64, ctl ui.Control) {
	switch {
	case c == nil:
		ctl.Warn("no copy among these inputs holds it")
	case c.Err != nil:
		ctl.Warn("this copy could not be read: %v", c.Err)
	case c.Log == nil || len(c.Log.Segments) == 0:
		ctl.Warn("this copy has no segments")
	default:
		ctl.Open(OffsetRoute{Partition: a.Result, Copy: c, Offset: offset})
	}
}

// BrokerColumn returns a column of brokers that sorts by id.
func BrokerColumn(get func(row int) incident.BrokerRef) ui.Column {
	return ui.TextColumn("broker", 0, func(i int) string { return get(i).Name }).Valued(func(i int) any { return BrokerJSON(get(i)) })
}

// BrokerJSON is a broker in JSON: its number, else its name.
func BrokerJSON(b incident.BrokerRef) any {
	if b.Known {
		return b.ID
	}
	return b.Name
}
