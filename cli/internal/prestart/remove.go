package prestart

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/commitment"
	"kafsck/incident"
	"kafsck/internal/base/lists"
	"kafsck/internal/files/archive"
	"kafsck/internal/files/bundle"
	"kafsck/internal/files/outfile"
	"kafsck/internal/logs/keptend"
	"kafsck/kraft"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/segment"
)

// removeFiles removes the files of earlier runs that are proved needless.
func (r *Result) removeFiles(ctx context.Context, n *node, out string) {
	var files []earlierFile
	for _, done := range inParallel(ctx, n.folders(out), readFolder) {
		if done.err == nil {
			files = append(files, done.value.earlier...)
		}
	}
	var c *logdir.Case
	if slices.ContainsFunc(files, n.mayHaveStartedSince) {
		opener := &logdir.Opener{Context: ctx}
		// Without a listing, every file stays.
		c, _ = await(ctx, func() (*logdir.Case, error) {
			return logdir.Discover(lists.AppendNew(n.paths(), n.folders(out)...), logdir.Options{Opener: opener, AsBroker: true})
		})
		if c != nil {
			defer opener.Close()
			defer c.Close()
		}
	}
	for _, f := range files {
		removed := false
		var err error
		if c != nil && n.mayHaveStartedSince(f) {
			removed, err = await(ctx, func() (bool, error) { return n.removeIfNeedless(ctx, c, f.path) })
		}
		if err != nil && ctx.Err() == nil {
			r.fail(f.path, err)
		}
		if removed {
			r.Removed = append(r.Removed, f.path)
		} else {
			r.Earlier = append(r.Earlier, f.path)
		}
	}
}

// mayHaveStartedSince spares a crash loop the comparison of the logs.
func (n *node) mayHaveStartedSince(f earlierFile) bool {
	if f.ends == nil || len(n.dirs) == 0 {
		return false
	}
	if n.metadata == nil || f.ends.MetadataOffset < 0 {
		return true
	}
	return slices.ContainsFunc(n.dirs, func(d *logDir) bool {
		b := n.metadata.Brokers[d.id]
		return b != nil && slices.ContainsFunc(b.Events, func(e kraft.BrokerEvent) bool { return e.BrokerEpoch >= f.ends.MetadataOffset })
	})
}

// ownFile returns a file among the inputs, unless it is damaged or is not that of their only node.
func ownFile(c *logdir.Case, path string) *logdir.PrestartFile {
	host, err := archive.RealPath(path)
	if err != nil || len(c.Brokers) != 1 || !c.Brokers[0].IDKnown {
		return nil
	}
	for _, d := range c.LogDirs() {
		for _, f := range d.PrestartFiles {
			isOwn := !f.Ends.Damaged && f.Ends.Node == d.Broker.PrestartName()
			if isOwn && f.Bundle != nil && f.Bundle.Path == host {
				return f
			}
		}
	}
	return nil
}

func (n *node) removeIfNeedless(ctx context.Context, c *logdir.Case, path string) (removed bool, err error) {
	f := ownFile(c, path)
	if f == nil {
		return false, nil
	}
	history := keptend.NewHistory(n.metadata, c.Brokers[0].ID)
	unproved := len(f.Logs)
	forks := map[string]fork{}
	lost := map[string]*bundle.LostRange{}
	var untruncated []*logdir.PrestartLog
	for _, l := range f.Logs {
		now := keptend.Compare(ctx, l)
		switch state := history.Judge(f.Ends, l.LogEnd, now); {
		case state == keptend.Needless:
			unproved--
			if now != nil && now.SameLast {
				untruncated = append(untruncated, l)
			}
		case state == keptend.Lost || l.Lost != nil:
			lost[l.Partition] = keptend.LossOf(l.LogEnd, now)
		case state == keptend.Truncated:
			forks[l.Partition] = fork{*now.Fork, history.HadTakeover(f.Ends, l.LogEnd)}
		}
	}
	for partition, gone := range gradeTruncations(ctx, c, f, forks) {
		if gone == nil {
			unproved--
		} else {
			lost[partition] = gone
		}
	}
	if unproved > 0 {
		return false, saveLostList(path, f, lost)
	}
	for _, l := range untruncated {
		if has, err := keptend.HasEveryBatch(ctx, l); !has {
			return false, err // the log is damaged, which the check reports
		}
	}
	if ctx.Err() != nil {
		return false, errTimeout
	}
	if err := outfile.Remove(path); err != nil {
		return false, fmt.Errorf("it is no longer needed, but could not be removed: %w", segment.PlainCause(err))
	}
	return true, nil
}

// fork is where a log has truncated a kept end.
type fork struct {
	offset        int64
	afterTakeover bool
}

// gradeTruncations searches the logs that have truncated a file's records from some offsets on. The result has nil for a
// log that has lost nothing that may be committed, and no entry for one that could not be judged.
func gradeTruncations(ctx context.Context, c *logdir.Case, f *logdir.PrestartFile, forks map[string]fork) map[string]*bundle.LostRange {
	if len(forks) == 0 {
		return nil
	}
	// With the node as their leader, the losses are what its own logs lack.
	opt := incident.Options{Leaders: map[string]int32{}, Compare: true, Quick: true, QuickIgnoresOpenTransactions: true}
	for partition := range forks {
		opt.Leaders[partition] = c.Brokers[0].ID
	}
	opt.Match = func(topic string, partition int32) bool {
		_, isTruncated := forks[fmt.Sprint(topic, "-", partition)]
		return isTruncated
	}
	isInFile := func(c incident.CopyRef) bool {
		return c.State == replica.Prestart && strings.HasPrefix(c.File, f.Path+"/")
	}
	graded := map[string]*bundle.LostRange{}
	for p := range incident.Open(c, opt).Partitions(ctx) {
		own := p.Ruling.LeaderCopy
		isJudged := own != nil && p.Ruling.Judged && len(p.Errors)+len(p.Undetermined) == 0
		// The search ignores the logs of a deleted topic, and offsets that retention has passed meanwhile.
		isSearched := isJudged && !p.Metadata.Foreign && own.Log.LogStartOffset <= forks[p.Name].offset
		hasFile := slices.ContainsFunc(p.Copies, func(c *incident.Copy) bool { return c.Readable() && isInFile(c.Ref()) })
		if !isSearched || !hasFile || ctx.Err() != nil {
			continue
		}
		var gone *bundle.LostRange
		for _, l := range p.Losses {
			mayBeCommitted := l.Counts() || forks[p.Name].afterTakeover
			if !mayBeCommitted || !slices.ContainsFunc(l.Copies, isInFile) {
				continue
			}
			if gone == nil {
				gone = &bundle.LostRange{From: *l.From, Doubted: true}
			}
			gone.Doubted = gone.Doubted && !l.Counts()
			gone.To = max(gone.To, *l.To)
			gone.Committed = gone.Committed || l.Committed == commitment.Yes
		}
		graded[p.Name] = gone
	}
	return graded
}

// saveLostList writes the list beside a file, if it has a new entry.
func saveLostList(path string, f *logdir.PrestartFile, lost map[string]*bundle.LostRange) error {
	if !slices.ContainsFunc(f.Logs, func(l *logdir.PrestartLog) bool { return l.Lost == nil && lost[l.Partition] != nil }) {
		return nil
	}
	uid := -1
	gid := -1
	if f.Owner.Known {
		uid = int(f.Owner.UID)
		gid = int(f.Owner.GID)
	}
	text, err := json.Marshal(lost)
	if err == nil {
		err = outfile.ReplacePrivate(filepath.Join(filepath.Dir(path), bundle.LostListName(filepath.Base(path))), text, uid, gid)
	}
	if err != nil {
		return fmt.Errorf("it has lost records, but their list could not be written beside it: %w", err)
	}
	return nil
}
