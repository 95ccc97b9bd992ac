package state

import (
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/report/jsonline"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// Subject is the partition that a screen is about, with its analysis.
type Subject struct {
	Session *Session
	Index   int
	Result  *model.Partition // nil until analysed
	// Options, if set, adjusts the options of the case for this screen.
	Options func(*incident.Options)
	started bool
}

// headline is the verdict on one partition. The session keeps the latest, so that neither a redraw nor the next screen adds
// up all losses again.
type headline struct {
	of       *model.Partition
	level    narrate.Level
	sentence string
}

// Headline returns the verdict on the partition, which is worked out once.
func (a *Subject) Headline() (narrate.Level, string) {
	h := &a.Session.headline
	if h.of != a.Result {
		h.of = a.Result
		h.level, h.sentence = narrate.PartitionHeadline(a.Result)
		if h.level == narrate.LevelOK && UnreadBytes(a.Result) > 0 {
			h.sentence = "QUICK " + h.sentence
		}
	}
	return h.level, h.sentence
}

// Partition is the index in Session.Refs.
func (a *Subject) Partition() int { return a.Index }

func (a *Subject) Name() string { return a.Session.NameOf(a.Index) }

// Load analyses the partition and then calls show. The first call reuses the session's result, if there is one.
func (a *Subject) Load(show func(*model.Partition) ui.Task) ui.Task {
	again, options := a.started, a.Options
	a.started, a.Result = true, nil
	if p := a.Session.Cached(a.Index); p != nil && !again && options == nil {
		a.Result = p
		return show(p)
	}
	analyse := a.Session.Analyse(a.Index, func(o *incident.Options) {
		if again { // the user asked for it, perhaps to replace a quick reading
			InFull(o)
		}
		if options != nil {
			options(o)
		}
	})
	return ui.Then(analyse, func(p *model.Partition) ui.Task {
		if a.Result = p; options == nil {
			a.Session.Cache(a.Index, p)
		}
		return show(p)
	})
}

// Headed returns content with a headline and a notice about the parts of the partition that were not read.
func (a *Subject) Headed(l narrate.Level, headline string) ui.Content {
	c := ui.Content{Headlines: narrate.Lines{{Level: l, Text: headline}}, Unread: slices.Clip(a.Result.Errors)}
	if n := UnreadBytes(a.Result); n > 0 {
		remedy := words.If(slices.ContainsFunc(a.Result.Copies, fromBundle), "", " Press R to read them.")
		c.Notes.At(narrate.LevelWarning, "", "Quick read: "+ui.HumanBytes(n)+" are not checked for damage."+remedy)
	}
	return c
}

// PartitionList is a list about one partition.
type PartitionList struct {
	Subject
	*ui.List
}

// NewPartitionList returns an empty list about a partition.
func NewPartitionList(w *Session, index int) PartitionList {
	return PartitionList{Subject{Session: w, Index: index}, ui.NewList(1)}
}

// Load is Subject.Load, with the list hidden until it is shown again.
func (l *PartitionList) Load(show func(*model.Partition) ui.Task) ui.Task {
	l.Wait("Analysing " + l.Name())
	return l.Subject.Load(show)
}

// CommandFor returns a kafsck command limited to this partition. extra holds any subcommand and flags.
func (a *Subject) CommandFor(verb string, extra ...string) string {
	return a.Session.PartitionCommand(a.Name(), verb, extra...)
}

func fromBundle(c *model.Copy) bool { return c.Log != nil && c.Log.FromBundle() }

// CopyNamed finds a readable copy by the shown path of its first segment, or returns nil.
func CopyNamed(p *model.Partition, firstSegment string) *model.Copy {
	for _, c := range p.Copies {
		if c.Readable() && len(c.Log.Segments) > 0 && c.Log.Segments[0].Log.Path == firstSegment {
			return c
		}
	}
	return nil
}

// CopyOf finds the copy that a loss names, nil if it cannot be read.
func CopyOf(p *model.Partition, ref *model.CopyRef) *model.Copy {
	var same *model.Copy
	for _, c := range p.Copies {
		if c.Broker != ref.Broker || c.State != ref.State || !c.Readable() {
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
func (a *Subject) OpenBatch(c *model.Copy, offset int64, ctl ui.Control) {
	open(OffsetRoute{Partition: a.Result, Copy: c, Offset: offset}, ctl)
}

// OpenRecords is OpenBatch for the list of records. An offset of -1 means the start of the log.
func (a *Subject) OpenRecords(c *model.Copy, offset int64, ctl ui.Control) {
	open(OffsetRoute{Partition: a.Result, Copy: c, Offset: offset, Records: true}, ctl)
}

func open(r OffsetRoute, ctl ui.Control) {
	if CanOpen(r.Copy, ctl) {
		ctl.Open(r)
	}
}

// CanOpen reports whether a copy has a log, and tells the user if not.
func CanOpen(c *model.Copy, ctl ui.Control) bool {
	switch {
	case c == nil:
		ctl.Warn("no copy among the inputs has these records")
	case c.Err != nil:
		ctl.Warn("this copy could not be read: %v", c.Err)
	case c.Log == nil || len(c.Log.Segments) == 0:
		ctl.Warn("this copy has no segments")
	default:
		return true
	}
	return false
}

// OpenLeader opens the records of a partition's leader, or else of its first copy.
func (w *Session) OpenLeader(index int, offset int64, ctl ui.Control) {
	subject := &Subject{Session: w, Index: index}
	ctl.Run(subject.Load(func(p *model.Partition) ui.Task {
		subject.OpenRecords(ShownCopy(p), offset, ctl)
		return nil
	}))
}

// CopyIn returns the copy of a partition that a directory holds, or nil. It prefers the replica to renamed files.
func CopyIn(p *model.Partition, dir *logdir.Partition) (found *model.Copy) {
	for _, c := range p.Copies {
		if c.Log != nil && c.Log.Partition == dir && (found == nil || c.State == replica.Live) {
			found = c
		}
	}
	return found
}

// BrokerColumn returns a column of brokers that sorts by id.
func BrokerColumn(get func(row int) model.BrokerRef) ui.Column {
	return ui.TextColumn("broker", 0, func(i int) string { return get(i).Name }).Valued(func(i int) any { return jsonline.BrokerOf(get(i)) })
}

// BrokerNames joins the names of brokers for a cell.
func BrokerNames(list []model.BrokerRef) string {
	var names []string
	for _, b := range list {
		names = append(names, b.Name)
	}
	return strings.Join(names, ", ")
}
