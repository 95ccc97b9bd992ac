package state

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/records/registry"
	"kafsck/report/record"
	"kafsck/tui/ui"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// Session is what all screens share. It belongs to the goroutine of Update and View;
// tasks get what they need by value.
type Session struct {
	open        func(context.Context) (*Source, error)
	commandLine func(verb string, extra ...string) string
	Source      *Source // nil until opened
	Err         error   // why the inputs could not be opened

	Decoders record.Decoders
	Brokers  []model.BrokerRef
	Refs     []reader.Ref // all selected partitions, in order
	results
	// verifying collects the full results while those of the quick reading are shown; else nil.
	verifying *results
	// Complete means that all partitions are analysed. stopped means that the user cancelled a pass.
	Complete, stopped bool
	preliminary       bool           // the results are those of the quick reading
	Round             int            // changes whenever the results are replaced
	Kafka             broker.Version // the release to predict for; zero if the user named none

	// decided is kept until the results change, since choosing a name for a new file looks at the disk.
	decided *runbook.Answer
	// recent holds the newest full results, at most maxRecent. Any other partition is analysed again when its screen
	// opens.
	recent []cachedPartition

	headline headline
}

// maxUnread bounds the failed reads that are kept.
const maxUnread = 1000

// addUnread keeps failed reads.
func (w *results) addUnread(list []logdir.PathError) {
	for i := range list {
		if len(w.unread) < maxUnread {
			w.unread = lists.AppendNew(w.unread, list[i].Error())
		}
	}
}

// maxRecent limits how many full results are kept, because a result with its logs can take megabytes.
const maxRecent = 8

type cachedPartition struct {
	index     int
	partition *model.Partition
}

// NewSession returns the state before anything is read. The arguments are those of tui.Options.
func NewSession(open func(context.Context) (*Source, error), command func(string, ...string) string, kafka broker.Version) *Session {
	return &Session{open: open, commandLine: command, Kafka: kafka}
}

// Command is a kafsck command over the same inputs.
func (w *Session) Command(verb string, extra ...string) string {
	if w.Source == nil {
		return ""
	}
	if w.commandLine == nil {
		return visible.Command(append([]string{"kafsck", verb}, extra...)...)
	}
	return w.commandLine(verb, extra...)
}

// SchemaFlags returns Source.SchemaFlags, or nil until the inputs are open.
func (w *Session) SchemaFlags() []string {
	if w.Source == nil {
		return nil
	}
	return w.Source.SchemaFlags
}

// Typed is a shown path as the user would type it. Standard input remains "-".
func (w *Session) Typed(shown string) string {
	if w.Source == nil || w.Source.Typed == nil || shown == "-" {
		return shown
	}
	return w.Source.Typed(shown)
}

// Quoted returns shown paths as the user would type them in a shell. It leaves out empty ones.
func (w *Session) Quoted(shown ...string) string {
	var typed []string
	for _, path := range shown {
		if path != "" {
			typed = append(typed, w.Typed(path))
		}
	}
	return visible.Command(typed...)
}

// Cache keeps the result of a partition, unless a verified one has made it obsolete.
func (w *Session) Cache(index int, p *model.Partition) {
	if p != nil && (!w.isVerified(index) || w.Summaries[index] == nil || UnreadBytes(p) <= w.Summaries[index].Unread) {
		w.uncache(index)
		w.recent = append(slices.Delete(w.recent, 0, max(len(w.recent)+1-maxRecent, 0)), cachedPartition{index, p})
	}
}

func (w *Session) uncache(index int) {
	w.recent = slices.DeleteFunc(w.recent, func(r cachedPartition) bool { return r.index == index })
}

// Cached returns the full result of a partition, or nil if it needs Analyse.
func (w *Session) Cached(index int) *model.Partition {
	for _, r := range w.recent {
		if r.index == index {
			return r.partition
		}
	}
	return nil
}

// IndexOf returns the index of the partition with a name such as "t-0", or -1. If several topic ids share the name, it
// returns the first.
func (w *Session) IndexOf(name string) int {
	return slices.IndexFunc(w.Refs, func(r reader.Ref) bool { return r.Name == name })
}

// Owns reports whether a directory is a copy of a partition.
func Owns(ref reader.Ref, dir *logdir.Partition) bool {
	_, inCluster := ref.Cluster.BrokerRefs[dir.LogDir.Broker]
	sameID := !dir.HasTopicID || ref.TopicID == "" || dir.TopicID.String() == ref.TopicID
	return dir.Topic == ref.Topic && dir.Partition == ref.Number && inCluster && sameID
}

// IndexOfDir returns the partition that a directory is a copy of, or -1.
func (w *Session) IndexOfDir(dir *logdir.Partition) int {
	return slices.IndexFunc(w.Refs, func(ref reader.Ref) bool { return ref.Topic == dir.Topic && Owns(ref, dir) })
}

// DirsOf returns the directories of a partition. Tasks may call it: discovery's result is fixed.
func (w *Session) DirsOf(ref reader.Ref) (dirs []*logdir.Partition) {
	for p := range w.Source.Incident.Case.AllPartitions() {
		if p.Topic == ref.Topic && p.Partition == ref.Number {
			dirs = append(dirs, p)
		}
	}
	return dirs
}

// LogBytes returns the size of the .log files in some directories.
func LogBytes(dirs ...*logdir.Partition) (n int64) {
	for _, p := range dirs {
		n += p.LogBytes()
	}
	return n
}

var errNoPartition = errors.New("the partition no longer exists")

// Analyse returns a function that analyses one partition, for use in a task. change,
// if set, adjusts the options. A partition that is not verified yet gets the quick reading.
func (w *Session) Analyse(index int, change func(*incident.Options)) func(context.Context) (*model.Partition, error) {
	ref, inc, quick := w.Refs[index], w.Source.Incident, !w.isVerified(index)
	return func(ctx context.Context) (*model.Partition, error) {
		add := ui.Progress(ctx, "analysing "+ref.Name, LogBytes(w.DirsOf(ref)...), true)
		one := inc.With(func(o *incident.Options) {
			o.Progress, o.Quick = add, quick
			if change != nil {
				change(o)
			}
		})
		if p := one.One(ctx, ref); p != nil && ctx.Err() == nil {
			p.Facts = verdict.FactsOf(p) // This reads the logs, which a screen must not do when it judges the partition.
			return p, nil
		}
		return nil, cmp.Or(ctx.Err(), errNoPartition)
	}
}

// InFull is the change for Analyse that reads every byte.
func InFull(o *incident.Options) { o.Quick = false }

// Close ends access to the inputs.
func (w *Session) Close() {
	if w.Source != nil && w.Source.Close != nil {
		w.Source.Close()
	}
}

// Release returns the Kafka release that predictions are for. given reports whether the user named it. Otherwise the
// release is an assumption, and the files may indicate another.
func (w *Session) Release() (v broker.Version, given bool) {
	return cmp.Or(w.Kafka, broker.Latest), w.Kafka != broker.Version{}
}

// ReleaseFlag appends the --kafka flag to items if the user named a release.
func (w *Session) ReleaseFlag(items ...string) []string {
	if v, given := w.Release(); given {
		items = append(items, "--kafka", v.String())
	}
	return items
}

// ReleaseCrumb returns the chosen release for a title, or "".
func (w *Session) ReleaseCrumb() string {
	if v, given := w.Release(); given {
		return " (Kafka " + v.String() + ")"
	}
	return ""
}

// NameOf returns the name of a partition, or "" for the index -1.
func (w *Session) NameOf(index int) string {
	if index < 0 {
		return ""
	}
	return w.Refs[index].Name
}

// PartitionCommand is like Command, but limited to one partition unless partition is "".
func (w *Session) PartitionCommand(partition, verb string, extra ...string) string {
	if partition != "" {
		extra = append(extra, "--partition", partition)
	}
	return w.Command(verb, extra...)
}

// Source is opened inputs.
type Source struct {
	Incident *incident.Incident
	// Findings are those that belong to no partition, such as findings about log directories and brokers.
	Findings []finding.Finding
	// Bytes is the size of all .log files that analysis reads.
	Bytes int64
	// Typed gives a shown path as the user would type it.
	Typed func(shown string) string
	Close func()
	// Schemas decodes keys and values; nil shows them as stored. SchemaFlags make dump do the same.
	Schemas     *registry.Registry
	SchemaFlags []string
	// Quick shows the verdict of a quick reading first, and verifies it in the background.
	Quick bool
	// Commands makes the steps the same as those of the text verdict. It also lists the interrupted repairs.
	Commands runbook.Commands
	// Closing is as in the verdict.
	Closing *verdict.Closing
	// BeforeRepair is as in the verdict.
	BeforeRepair []verdict.LostTail
	// Named is the partition directory that is the only PATH, or nil. The inputs then include its log directory.
	Named *logdir.Partition
	// DirectoryOf, if set, lists the partition directory in which some named segments lie, or returns nil. It reads files.
	DirectoryOf func(named *logdir.Partition) *logdir.Partition
	// Place is where the first list of records opens.
	Place Place
	// Selects is the filter of --topic and --partition; nil selects all.
	Selects func(topic string, partition int32) bool
}

// SingleDirectory returns the directory if the user named just one partition, metadata log or segment, and else nil.
func (w *Session) SingleDirectory() *logdir.Partition {
	if w.Source.Named != nil {
		return w.Source.Named
	}
	var dirs []*logdir.Partition
	for _, d := range w.Source.Incident.Case.LogDirs() {
		if !d.Bare && !d.Partial || d.Collected != nil {
			return nil
		}
		if dirs = append(dirs, d.Partitions...); d.Metadata != nil {
			dirs = append(dirs, d.Metadata)
		}
	}
	if len(dirs) != 1 {
		return nil
	}
	return dirs[0]
}

// MetadataDirectory returns the largest copy of the metadata log, or nil.
func (w *Session) MetadataDirectory() (dir *logdir.Partition) {
	for _, d := range w.Source.Incident.Case.LogDirs() {
		if d.Metadata != nil && (dir == nil || d.Metadata.LogBytes() > dir.LogBytes()) {
			dir = d.Metadata
		}
	}
	return dir
}
