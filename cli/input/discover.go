package input

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/format/archive"
	"kafsck/internal/exit"
	"kafsck/internal/wire"
	"kafsck/logdir"
)

// DiscoveryOptions returns the options for logdir.Discover, which all verbs and the browser share.
func DiscoveryOptions(a *console.App, brokers []logdir.BrokerID) logdir.Options {
	verb := strings.Join(a.Verb, " ")
	asBroker := a.NeedsDisk || verb == "salvage" || verb == "predict start"
	takesFiles := slices.Contains([]string{"dump", "grep", "stats"}, verb)
	showsRecords := takesFiles || verb == "tui" || (verb == "export" && !a.Compares)
	return logdir.Options{BrokerIDs: brokers, Opener: a.Opener, AsBroker: asBroker, PreferUnpacked: a.NeedsDisk, IgnorePrestart: asBroker,
		PairCopies: a.Compares, BareCheckpoints: verb == "epochs", PrestartAlone: showsRecords,
		CompareLeftovers: verb == "diff" || verb == "epochs", DeletedSegments: !takesFiles}
}

// Compares reports whether a verb may assume that logs are copies of one partition. The others would take records
// from one copy for another, or show only one. An export of lost records needs the assumption to refuse it.
func Compares(verb []string, hasFlag func(name string) bool) bool {
	switch strings.Join(verb, " ") {
	case "", "verdict", "check", "diff", "epochs", "loss", "ls", "report", "tui", "txns":
		return true
	case "export":
		return hasFlag("lost")
	}
	return false
}

// Discover lists the log directories below paths. A failed read is added to the case's Errors and
// sets exit.Incomplete in the exit code. A returned error means that no input is usable.
func Discover(a *console.App, paths []string, brokers []logdir.BrokerID) (*logdir.Case, error) {
	return DiscoverSelected(a, paths, &Options{Brokers: brokers})
}

// SelectedDiscovery is DiscoveryOptions for a verb that answers only for the selected partitions. The others are listed
// if the answer turns out to depend on them.
func (o *Options) SelectedDiscovery(a *console.App) logdir.Options {
	opt := DiscoveryOptions(a, o.Brokers)
	opt.WithEvidence = o.withEvidence
	opt.SegmentIndexes = o.ReadsEnds
	if o.IsFiltered() && !o.ListsAll {
		opt.Wanted = o.Selects
	}
	for _, p := range o.parts {
		opt.Around = append(opt.Around, p.LogDir)
	}
	return opt
}

// DiscoverSelected is Discover for such a verb.
func DiscoverSelected(a *console.App, paths []string, in *Options) (*logdir.Case, error) {
	if a.NeedsDisk {
		if err := RefuseArchives(paths); err != nil {
			return nil, err
		}
	}
	opt := in.SelectedDiscovery(a)
	if opt.AsBroker && slices.ContainsFunc(paths, IsPipe) {
		return nil, exit.Usagef("standard input or a pipe cannot be a PATH of this command").Hint("give the log directory")
	}
	bar := a.NewCount("listing directories")
	logDirs, entries := 0, 0
	opt.Progress = func(found, listed int) {
		if found > 0 { // the total is not known yet, so each log directory gets its own bar
			logDirs++
			entries += found
			allowForListings(entries)
			bar.Finish()
			bar = a.NewCount(fmt.Sprintf("listing log dir %d:", logDirs))
		}
		bar.Adjust(int64(listed), int64(found))
	}
	c, err := logdir.Discover(paths, opt)
	bar.Finish()
	if err != nil {
		return nil, err
	}
	if err := RefuseLoneFiles(c); err != nil {
		c.Close()
		return nil, err
	}
	if err := RefuseBundlesForVerb(a, c); err != nil {
		c.Close()
		return nil, err
	}
	packed := slices.DeleteFunc(ArchivesOf(c), func(x *archive.Archive) bool { return x.Bundle != nil })
	if len(packed) > 0 && a.NeedsDisk {
		c.Close()
		return nil, unpackFirst(packed, TypedPaths(c.Inputs))
	}
	WarnOfUnfinishedRepairs(a, c)
	in.excuseEvidence(c)
	if a.Unread = c.Errors; len(a.Unread) > 0 {
		a.Fail(exit.Incomplete)
	}
	return c, nil
}

// RefuseLoneFiles returns an error if all inputs are files of Kafka's that are no log. Kafka's exceptions name a
// checkpoint file, and people paste that path.
func RefuseLoneFiles(c *logdir.Case) error {
	hasOnlyFiles := len(c.Brokers) == 0 && len(c.Unknown) == len(c.Inputs) && len(c.Inputs) > 0
	if !hasOnlyFiles || c.Unknown[0].Kind == logdir.KindOther {
		return nil
	}
	return fmt.Errorf("%s: %s, %s", c.Inputs[0], c.Unknown[0].Why, filepath.Dir(c.Inputs[0]))
}

// allowForListings raises Go's soft memory limit to fit the listings of n replicas. In a very large
// cluster the garbage collector would otherwise run without pause.
func allowForListings(n int) {
	const bytesPerReplica = 8 << 10
	debug.SetMemoryLimit(max(int64(n)*bytesPerReplica, debug.SetMemoryLimit(-1)))
}

// OpenArchivesEarly decompresses the archives that paths name or directly contain, while a progress
// bar can still be drawn. It ignores failures, because discovery reports them later.
func OpenArchivesEarly(a *console.App, paths []string) {
	if a.Opener == nil {
		return
	}
	for _, p := range paths {
		if logdir.IsSegmentPipe(a.Opener, p) { // its command may need the terminal to ask for a password
			continue
		}
		a.Opener.Stat(p)
		entries, _ := os.ReadDir(p)
		for _, e := range entries {
			if e.Type().IsRegular() {
				a.Opener.Stat(filepath.Join(p, e.Name()))
			}
		}
	}
	a.Opener.Progress = nil
}

// AllPartitions returns every partition directory of c, including those of the metadata log.
func AllPartitions(c *logdir.Case) (list []*logdir.Partition) {
	for _, d := range c.LogDirs() {
		list = append(list, PartitionsOf(d)...)
	}
	return list
}

// PartitionsOf is AllPartitions for one log directory.
func PartitionsOf(ld *logdir.LogDir) []*logdir.Partition {
	if ld.Metadata == nil {
		return ld.Partitions
	}
	return append([]*logdir.Partition{ld.Metadata}, ld.Partitions...)
}

// LogBytes returns the size of the .log files of the selected partitions.
func LogBytes(c *logdir.Case, selects func(topic string, partition int32) bool) (n int64) {
	for p := range c.AllPartitions() {
		if !selects(p.Topic, p.Partition) {
			continue
		}
		for _, seg := range p.Segments {
			if seg.Log != nil {
				n += max(seg.Log.Size, 0)
			}
		}
	}
	return n
}

// AmbiguousNames finds partition names that exist under several topic ids or
// clusters.
func AmbiguousNames(c *logdir.Case, in *Options) map[string]bool {
	type identity struct {
		id      wire.UUID
		cluster string
	}
	first, out := map[string]identity{}, map[string]bool{}
	for p := range c.AllPartitions() {
		if !in.Selects(p.Topic, p.Partition) || !p.HasTopicID && p.LogDir.Broker.ClusterID == "" {
			continue
		}
		me := identity{p.TopicID, p.LogDir.Broker.ClusterID}
		known, ok := first[p.Name()]
		switch {
		case !ok:
			first[p.Name()] = me
		case !known.id.IsZero() && !me.id.IsZero() && known.id != me.id, known.cluster != "" && me.cluster != "" && known.cluster != me.cluster:
			out[p.Name()] = true
		}
	}
	return out
}
