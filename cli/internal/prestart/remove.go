package prestart

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/base/lists"
	"kafsck/internal/files/bundle"
	"kafsck/internal/files/outfile"
	"kafsck/kraft"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/segment"
)

// removeFiles removes the files of earlier runs that are no longer needed. In doubt, a file stays.
func (r *Result) removeFiles(ctx context.Context, n *node, folders []*folder) {
	var files []earlierFile
	for _, done := range inParallel(ctx, folders, (*folder).files) {
		files = append(files, done.value...)
	}
	if len(files) == 0 {
		return
	}
	needless, _ := await(ctx, func() ([]string, error) { return n.needless(ctx, files), nil })
	for _, f := range files {
		if !slices.Contains(needless, f.path) {
			r.Earlier = append(r.Earlier, f.path)
			continue
		}
		_, err := await(ctx, func() (struct{}, error) { return struct{}{}, outfile.Remove(f.path) })
		if err != nil {
			r.fail(f.path, fmt.Errorf("it is no longer needed, but could not be removed: %w", segment.PlainCause(err)))
		} else {
			r.Removed = append(r.Removed, f.path)
		}
	}
}

// comparison is what the search for losses says about one file.
type comparison struct {
	// harmless counts the logs that have caught up, and have lost nothing of the file that may be committed.
	harmless int
	grown    bool // some log has new records
}

// needless returns the files of which the node has truncated nothing that may be committed, and never will.
func (n *node) needless(ctx context.Context, files []earlierFile) (paths []string) {
	files = lists.Filter(files, func(f earlierFile) bool { return f.ends != nil && n.hasStartedSince(f.ends) })
	if len(files) == 0 {
		return nil
	}
	// With the node as their leader, the losses are what its own logs lack.
	inputs := n.paths()
	leaders := map[string]int32{}
	byName := map[string]*bundle.Ends{}
	for _, f := range files {
		inputs = append(inputs, f.path)
		byName[filepath.Base(f.path)] = f.ends
		for _, l := range f.ends.Logs {
			leaders[l.Partition] = n.dirs[0].id
		}
	}
	opener := &logdir.Opener{Context: ctx}
	defer opener.Close()
	c, _ := logdir.Discover(inputs, logdir.Options{Opener: opener, AsBroker: true}) // after an error it has no broker
	defer c.Close()
	if len(c.Brokers) != 1 {
		return nil
	}
	isKept := func(topic string, partition int32) bool {
		_, kept := leaders[fmt.Sprint(topic, "-", partition)]
		return kept
	}
	found := map[*bundle.Ends]comparison{}
	for p := range incident.Open(c, incident.Options{Leaders: leaders, Match: isKept, Compare: true, Quick: true, QuickIgnoresOpenTransactions: true}).Partitions(ctx) {
		own := p.Ruling.LeaderCopy
		if own == nil || !p.Ruling.Judged || len(p.Errors)+len(p.Undetermined) > 0 {
			continue
		}
		for _, end := range own.Log.Partition.Prestart {
			ends := byName[end.Origin.File]
			if ends == nil || !n.hasCaughtUp(ends, p, end.Origin) || hasLoss(p, end.Origin) {
				continue
			}
			x := found[ends]
			x.harmless++
			x.grown = x.grown || own.Log.LogEndOffset > end.Origin.Last.End
			found[ends] = x
		}
	}
	for _, f := range files {
		x := found[f.ends]
		hasServed := n.canTell(f.ends) || x.grown
		isOwn := f.ends.Node == c.Brokers[0].PrestartName()
		if isOwn && hasServed && x.harmless == len(lists.Without(f.ends.Logs, n.isDeleted)) {
			paths = append(paths, f.path)
		}
	}
	return paths
}

func hasLoss(p *incident.Partition, origin *logdir.PrestartOrigin) bool {
	isInFile := func(c incident.CopyRef) bool {
		return c.State == replica.Prestart && strings.HasPrefix(c.File, origin.Path+"/")
	}
	return slices.ContainsFunc(p.Losses, func(l incident.Loss) bool { return l.Counts() && slices.ContainsFunc(l.Copies, isInFile) })
}

// canTell reports whether the metadata show what the node has done since a file was written.
func (n *node) canTell(ends *bundle.Ends) bool { return n.metadata != nil && ends.MetadataOffset >= 0 }

// isDeleted reports whether the topic of a log no longer exists.
func (n *node) isDeleted(l *bundle.LogEnd) bool {
	name, _ := logdir.ParseDirName(l.Partition)
	t := n.topics[name.Topic]
	return n.metadata != nil && l.TopicID != "" && (t == nil || t.ID.String() != l.TopicID)
}

// hasStartedSince spares a crash loop the comparison of the logs.
func (n *node) hasStartedSince(ends *bundle.Ends) bool {
	if len(n.dirs) == 0 || n.dirs[0].id < 0 {
		return false
	}
	if n.metadata == nil {
		return !slices.ContainsFunc(n.dirs, func(d *logDir) bool { return d.metadata }) // with ZooKeeper, only the logs can tell
	}
	return !n.canTell(ends) || n.unfencedAt(ends) >= 0
}

// unfencedAt returns the metadata offset at which a process that began after a file was written first served, or -1.
// A broker's epoch is the offset of its registration.
func (n *node) unfencedAt(ends *bundle.Ends) int64 {
	if b := n.metadata.Brokers[n.dirs[0].id]; b != nil {
		if e, found := lists.Find(b.Events, func(e kraft.BrokerEvent) bool { return !e.Fenced && e.BrokerEpoch >= ends.MetadataOffset }); found {
			return e.Offset
		}
	}
	return -1
}

// hasCaughtUp reports whether the node has been in sync with a leader since a file was written. Until then, it may still
// truncate its log.
func (n *node) hasCaughtUp(ends *bundle.Ends, p *incident.Partition, origin *logdir.PrestartOrigin) bool {
	if n.isDeleted(origin.LogEnd) {
		return false // it is not counted
	}
	if !n.canTell(ends) {
		l := p.Ruling.LeaderCopy.Log
		return l.HighWatermark != nil && *l.HighWatermark >= min(origin.Last.End, l.LogEndOffset)
	}
	unfenced := n.unfencedAt(ends)
	for _, c := range slices.Backward(n.changesOf(p.Topic, p.Number)) {
		if c.Leader >= 0 && slices.Contains(c.ISR, n.dirs[0].id) {
			return true
		}
		if c.Offset <= unfenced {
			break
		}
	}
	return false
}
