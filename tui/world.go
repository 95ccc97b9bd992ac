package tui

import (
	"context"
	"errors"
	"slices"

	"kafsck/broker"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/visible"
	"kafsck/logdir"
)

// session is what all screens share. It belongs to the goroutine of Update and View;
// works get what they need by value.
type session struct {
	open        func(context.Context) (*Source, error)
	commandLine func(verb string, extra ...string) string
	source      *Source // nil until opened
	err         error   // why the inputs could not be opened

	brokers []incident.BrokerRef
	refs    []incident.Ref // all selected partitions, in order
	// summaries are the judged partitions, by index of refs; nil: not yet.
	summaries []*summary
	analysed  int
	// complete: all are judged. stopped: the user ended it before.
	complete, stopped bool
	round             int // how often all of it was begun
	totals            totals
	overall           verdict.Case
	findings          []*findingRef  // in the order of judging
	keptBytes         int            // of whole ones
	kafka             broker.Version // release to predict for, zero: not named
	unread            []string       // failed reads, each once, at most maxUnread

	// recent are the newest whole stories, at most maxRecent: what is not among them is
	// judged again when its screen opens.
	recent []cachedPartition
}

// maxUnread bounds the failed reads that are kept.
const maxUnread = 1000

// addUnread keeps failed reads.
func (w *session) addUnread(list []logdir.PathError) {
	for i := range list {
		if len(w.unread) >= maxUnread {
			return
		}
		if text := list[i].Error(); !slices.Contains(w.unread, text) {
			w.unread = append(w.unread, text)
		}
	}
}

// maxRecent bounds the whole stories that are kept: a story with its logs can take
// megabytes.
const maxRecent = 8

type cachedPartition struct {
	index     int
	partition *incident.Partition
}

// newSession returns the state before anything is read. The arguments are those of tui.Options.
func newSession(open func(context.Context) (*Source, error), command func(string, ...string) string, kafka broker.Version) *session {
	return &session{open: open, commandLine: command, kafka: kafka}
}

// command is a kafsck command over the same inputs.
func (w *session) command(verb string, extra ...string) string {
	if w.source == nil {
		return ""
	}
	if w.commandLine == nil {
		return visible.Command(append([]string{"kafsck", verb}, extra...)...)
	}
	return w.commandLine(verb, extra...)
}

// typed is a shown path as the user would type it.
func (w *session) typed(shown string) string {
	if w.source == nil || w.source.Typed == nil {
		return shown
	}
	return w.source.Typed(shown)
}

func (w *session) cache(index int, p *incident.Partition) {
	if p != nil {
		w.recent = slices.DeleteFunc(w.recent, func(r cachedPartition) bool { return r.index == index })
		w.recent = append(slices.Delete(w.recent, 0, max(len(w.recent)+1-maxRecent, 0)), cachedPartition{index, p})
	}
}

// cached is the whole story of a partition if it is kept; else nil: use judge.
func (w *session) cached(index int) *incident.Partition {
	for _, r := range w.recent {
		if r.index == index {
			return r.partition
		}
	}
	return nil
}

// indexOf finds a partition by name ("t-0"), -1 if there is none; of several topic ids
// the first.
func (w *session) indexOf(name string) int {
	return slices.IndexFunc(w.refs, func(r incident.Ref) bool { return r.Name == name })
}

// dirsOf returns the directories of a partition. Tasks may call it: discovery's result is fixed.
func (w *session) dirsOf(ref incident.Ref) (dirs []*logdir.Partition) {
	for p := range w.source.Incident.Case.AllPartitions() {
		if p.Topic == ref.Topic && p.Partition == ref.Number {
			dirs = append(dirs, p)
		}
	}
	return dirs
}

// logBytes returns the size of the .log files in some directories.
func logBytes(dirs ...*logdir.Partition) (n int64) {
	for _, p := range dirs {
		for _, s := range p.Segments {
			if s.Log != nil {
				n += max(s.Log.Size, 0)
			}
		}
	}
	return n
}

var errNoPartition = errors.New("the partition is not there any more")

// analyse is work that judges one partition, as judging the case does but for change
// (nil: the same options). It delivers *incident.Partition or an error. The file bytes
// read are its progress.
func (w *session) analyse(index int, change func(*incident.Options)) task {
	ref, inc := w.refs[index], w.source.Incident
	return func(ctx context.Context) any {
		add := progress(ctx, "judging "+ref.Name, logBytes(w.dirsOf(ref)...), true)
		one := inc.With(func(o *incident.Options) {
			o.Progress = add
			if change != nil {
				change(o)
			}
		})
		p := one.One(ctx, ref)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case p == nil:
			return errNoPartition
		}
		return p
	}
}

// close ends access to the inputs.
func (w *session) close() {
	if w.source != nil && w.source.Close != nil {
		w.source.Close()
	}
}

// release is the release of Kafka that predictions are for. given: somebody named it; else
// it is an assumption, and the files may know better.
func (w *session) release() (v broker.Version, given bool) {
	if w.kafka == (broker.Version{}) {
		return broker.Latest, false
	}
	return w.kafka, true
}

// releaseFlag are the words that give a command the release that was named.
func (w *session) releaseFlag(items ...string) []string {
	if v, given := w.release(); given {
		items = append(items, "--kafka", v.String())
	}
	return items
}

// releaseCrumb is the release for the breadcrumbs, "" where nobody named one.
func (w *session) releaseCrumb() string {
	if v, given := w.release(); given {
		return " (Kafka " + v.String() + ")"
	}
	return ""
}

// nameOf returns the name of a partition, or "" for the index -1.
func (w *session) nameOf(index int) string {
	if index < 0 {
		return ""
	}
	return w.refs[index].Name
}

// partitionCommand is command for one partition, or for all if partition is "".
func (w *session) partitionCommand(partition, verb string, extra ...string) string {
	if partition != "" {
		extra = append(extra, "--partition", partition)
	}
	return w.command(verb, extra...)
}

// Source is opened inputs.
type Source struct {
	Incident *incident.Incident
	// Findings belong to no partition: log directories, brokers.
	Findings []finding.Finding
	// Bytes is the size of all .log files that judging reads.
	Bytes int64
	// Typed gives a shown path as the user would type it.
	Typed func(shown string) string
	Close func()
}
