package prestart

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/format/archive"
	"kafsck/format/bundle"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/outfile"
	"kafsck/logdir"
	"kafsck/replica/keptend"
	"kafsck/segment"
)

// removeFiles removes the files of earlier runs that are proved needless, and shrinks the others.
func (r *Result) removeFiles(ctx context.Context, n *node, opt Options) {
	var files []earlierFile
	for _, done := range inParallel(ctx, n.folders(opt.Out), readFolder) {
		if done.err == nil {
			files = append(files, done.value.earlier...)
		}
	}
	var c *logdir.Case
	if slices.ContainsFunc(files, n.mayHaveStartedSince) {
		opener := &logdir.Opener{Context: ctx}
		// Without a listing, every file stays.
		c, _ = await(ctx, func() (*logdir.Case, error) {
			return logdir.Discover(lists.AppendNew(n.paths(), n.folders(opt.Out)...), logdir.Options{Opener: opener, AsBroker: true})
		})
		if c != nil {
			defer opener.Close()
			defer c.Close()
		}
	}
	for _, f := range files {
		var done fate
		var err error
		if c != nil && n.mayHaveStartedSince(f) {
			done, err = await(ctx, func() (fate, error) { return n.reviewFile(ctx, c, f.path, opt) })
		}
		if err != nil && ctx.Err() == nil {
			r.fail(f.path, err)
		}
		if done.spare != nil && err == nil {
			r.spare = append(r.spare, *done.spare)
		}
		if done.change == shrunk {
			r.Shrunk = append(r.Shrunk, f.path)
		}
		if done.change == removed {
			r.Removed = append(r.Removed, f.path)
		} else {
			r.Earlier = append(r.Earlier, f.path)
		}
	}
	r.evict(ctx, n, opt, 0)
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

// fate is the result of the review of an earlier file.
type fate struct {
	change change
	spare  *spareFile // nil unless the file may be removed to make room
}

// change is what a run has done to an earlier file.
type change int

const (
	stays change = iota
	shrunk
	removed
)

func (n *node) reviewFile(ctx context.Context, c *logdir.Case, path string, opt Options) (fate, error) {
	f := ownFile(c, path)
	if f == nil {
		return fate{}, nil
	}
	v := &review{file: f, history: keptend.NewHistory(n.metadata, c.Brokers[0].ID)}
	v.history.Properties = opt.Properties
	if s := clusterstate.NewTopicConfig(nil, opt.Properties, "").Get(clusterstate.MinISR); s.Origin == clusterstate.ServerProperties {
		v.history.MinISR = int(s.Int())
	}
	v.earliestMs, v.latestMs = n.boundsOfTime(c, opt.now)
	v.compare(ctx)
	v.grade(ctx, c, opt.grade)
	if err := saveLostList(path, v); err != nil {
		return fate{}, fmt.Errorf("it has lost records, but their list could not be written beside it: %w", segment.PlainCause(err))
	}
	if v.onlyWaits() {
		return fate{}, nil
	}
	logs, unread := v.decide(ctx)
	change, err := v.apply(ctx, path, logs)
	done := fate{change: change}
	if gradedMs, isSpare := v.isSpare(); isSpare && change != removed {
		done.spare = &spareFile{readEarlier(path), gradedMs}
	}
	return done, cmp.Or(err, unread)
}

// apply leaves only some entries in the file.
func (v *review) apply(ctx context.Context, path string, logs []*bundle.LogEnd) (change, error) {
	if ctx.Err() != nil {
		return stays, errTimeout
	}
	if len(logs) == 0 {
		if err := outfile.Remove(path); err != nil {
			return stays, fmt.Errorf("it is no longer needed, but could not be removed: %w", segment.PlainCause(err))
		}
		return removed, nil
	}
	if !v.isWorthWriting(logs) {
		return stays, nil
	}
	if err := rewrite(ctx, path, v.file, logs); err != nil {
		return stays, fmt.Errorf("it could not be shrunk: %w", segment.PlainCause(err))
	}
	if bytesOf(logs) == bytesOf(v.file.Ends.Logs) {
		return stays, nil
	}
	return shrunk, nil
}

// boundsOfTime compares the clock with the last time at which the broker ran. Before a start the machine may have just
// booted, with a clock that is years off in either direction.
func (n *node) boundsOfTime(c *logdir.Case, clock time.Time) (earliestMs, latestMs int64) {
	ranMs := n.metadataMs()
	for _, d := range c.LogDirs() {
		if d.HighWatermarks != nil {
			ranMs = max(ranMs, d.HighWatermarks.File.ModTime.UnixMilli())
		}
	}
	earliestMs = clock.UnixMilli()
	if !slices.ContainsFunc(n.dirs, func(d *logDir) bool { return d.running }) {
		earliestMs = min(earliestMs, ranMs)
	}
	return earliestMs, max(clock.UnixMilli(), ranMs)
}

// saveLostList writes the list beside a file, if it has a new entry.
func saveLostList(path string, v *review) error {
	if !slices.ContainsFunc(v.ends, func(e *reviewedEnd) bool { return e.kept.Lost == nil && e.next.Lost != nil }) {
		return nil
	}
	lost := map[string]*bundle.LostRange{}
	for _, e := range v.ends {
		if e.next.Lost != nil {
			lost[e.next.Partition] = e.next.Lost
		}
	}
	out, err := createBeside(path, v.file.Owner)
	if err != nil {
		return err
	}
	defer out.Discard()
	if err := json.NewEncoder(out).Encode(lost); err != nil {
		return err
	}
	return out.Replace(filepath.Join(filepath.Dir(path), bundle.LostListName(filepath.Base(path))))
}
