package state

import (
	"context"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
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

	// sentence is the verdict on headlineOf, kept because a frame must not add up all findings again.
	headlineOf *incident.Partition
	level      narrate.Level
	sentence   string
}

// Headline returns the verdict on the partition, which is worked out once.
func (a *Subject) Headline() (narrate.Level, string) {
	if a.headlineOf != a.Result {
		a.headlineOf = a.Result
		a.level, a.sentence = narrate.PartitionHeadline(a.Result)
		if a.level == narrate.LevelOK && UnreadBytes(a.Result) > 0 {
			a.sentence = "QUICK " + a.sentence
		}
	}
	return a.level, a.sentence
}

// Partition is the index in Session.Refs.
func (a *Subject) Partition() int { return a.Index }

func (a *Subject) Name() string { return a.Session.NameOf(a.Index) }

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
	options := a.Options
	return a.Session.Analyse(a.Index, func(o *incident.Options) {
		if again { // the user asked for it, perhaps to replace a quick reading
			InFull(o)
		}
		if options != nil {
			options(o)
		}
	})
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
	return append(st.Headline(l, text, w, h/3), a.Caveats(w, st)...)
}

// Caveats returns the lines about what was not read of the partition.
func (a *Subject) Caveats(w int, st *ui.Theme) []string {
	lines := st.UnreadPaths(a.Result.Errors, w)
	if n := UnreadBytes(a.Result); n > 0 {
		remedy := words.If(slices.ContainsFunc(a.Result.Copies, fromBundle), "", " Press R to read them.")
		lines = append(lines, st.Headline(narrate.LevelWarning, "Quick read: "+ui.HumanBytes(n)+" are not checked for damage."+remedy, w, 1)...)
	}
	return lines
}

func fromBundle(c *incident.Copy) bool { return c.Log != nil && c.Log.FromBundle() }

// CopyNamed finds a readable copy by the shown path of its first segment, or returns nil.
func CopyNamed(p *incident.Partition, firstSegment string) *incident.Copy {
	for _, c := range p.Copies {
		if c.Err == nil && c.Log != nil && len(c.Log.Segments) > 0 && c.Log.Segments[0].Log.Path == firstSegment {
			return c
		}
	}
	return nil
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

// OpenBatch opens the batch that holds an offset in a copy, or says why it cannot.
func (a *Subject) OpenBatch(c *incident.Copy, offset int64, ctl ui.Control) {
	open(OffsetRoute{Partition: a.Result, Copy: c, Offset: offset}, ctl)
}

// OpenRecords is OpenBatch for the list of records. An offset of -1 means the start of the log.
func (a *Subject) OpenRecords(c *incident.Copy, offset int64, ctl ui.Control) {
	open(OffsetRoute{Partition: a.Result, Copy: c, Offset: offset, Records: true}, ctl)
}

func open(r OffsetRoute, ctl ui.Control) {
	switch c := r.Copy; {
	case c == nil:
		ctl.Warn("no copy among the inputs has these records")
	case c.Err != nil:
		ctl.Warn("this copy could not be read: %v", c.Err)
	case c.Log == nil || len(c.Log.Segments) == 0:
		ctl.Warn("this copy has no segments")
	default:
		ctl.Open(r)
	}
}

// OpenLeader opens the records of a partition's leader, or else of its first copy. It returns the
// task that has to analyse the partition first, if any.
func (w *Session) OpenLeader(index int, offset int64, ctl ui.Control) ui.Task {
	subject := &Subject{Session: w, Index: index}
	show := func() ui.Task {
		c := subject.Result.Ruling.LeaderCopy
		if c == nil && len(subject.Result.Copies) > 0 {
			c = subject.Result.Copies[0]
		}
		subject.OpenRecords(c, offset, ctl)
		return nil
	}
	analyse := subject.Load()
	if analyse == nil {
		return show()
	}
	return func(ctx context.Context) any {
		result := analyse(ctx)
		return ui.Callback(func() ui.Task {
			if !subject.Accept(result) {
				ctl.Warn("%v", subject.Err)
				return nil
			}
			return show()
		})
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
