package inspect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"kafsck/format/internaltopic"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
)

// maxCachedIndexes bounds how many files of remote-log-index-cache are read: a broker keeps 1 GiB of
// them by default.
const maxCachedIndexes = 100_000

// remoteIndexCache judges the cached indexes of remote segments of a log directory.
func remoteIndexCache(inc *model.Inputs, d *logdir.LogDir, name string) []finding.Finding {
	var list []check.CachedIndex
	for f := range d.AllFiles() {
		if f.Kind != logdir.KindRemoteIndexCache || !f.Mode.IsDir() {
			continue
		}
		fsys, dir := f.Source()
		entries, err := fsys.ReadDir(dir)
		if err != nil {
			inc.AddError(f.Path, err)
		}
		if limit := budget.Scale(maxCachedIndexes); len(entries) > limit {
			entries = entries[:limit]
			inc.Errors = append(inc.Errors, model.NotChecked(f.Path, fmt.Sprintf("only the first %d files were read", limit)))
		}
		for _, e := range entries {
			base, kind, ok, why := check.CachedName(e.Name())
			if !ok || !e.Type().IsRegular() {
				continue
			}
			x := check.CachedIndex{File: f.Path + "/" + e.Name(), Why: why}
			if why == "" {
				r, err := fsys.Open(dir + "/" + e.Name())
				if err == nil {
					var info fs.FileInfo
					if info, err = r.Stat(); err == nil {
						x.Why, err = cachedIndexFlaw(r, info.Size(), base, kind)
					}
					err = errors.Join(err, r.Close())
				}
				if err != nil {
					inc.AddError(x.File, err)
					continue
				}
			}
			list = append(list, x)
		}
	}
	return check.RemoteIndexCache(d, name, list)
}

// cachedIndexFlaw describes what is wrong with an index, or returns "" if it is intact. It checks the file's length,
// and that the entries ascend and are not below the segment. Kafka's sanityCheck methods check the same, but only for
// the last entry. The error is a failed read.
func cachedIndexFlaw(r io.ReaderAt, size, base int64, kind logdir.Kind) (string, error) {
	entry := map[logdir.Kind]int64{logdir.KindIndex: segment.IndexEntrySize, logdir.KindTimeIndex: segment.TimeEntrySize, logdir.KindTxnIndex: segment.TxnEntrySize}[kind]
	if size%entry != 0 {
		return fmt.Sprintf("the size, %s bytes, is not a multiple of the entry size, %d bytes", words.Comma(size), entry), nil
	}
	switch kind {
	case logdir.KindIndex:
		last := segment.OffsetEntry{Offset: -1, Position: -1}
		for e, err := range segment.ScanIndex(r, size, base) {
			switch {
			case err != nil:
				return "", err
			case e.Relative < 0 || e.RawPosition < 0:
				return fmt.Sprintf("entry %d has a negative offset or position", e.Number), nil
			case e.Number > 0 && (e.Offset <= last.Offset || e.Position <= last.Position):
				return fmt.Sprintf("entry %d (offset %d, position %d) is not higher than the previous entry (offset %d, position %d)", e.Number, e.Offset, e.Position, last.Offset, last.Position), nil
			}
			last = e
		}
	case logdir.KindTimeIndex:
		var last segment.TimeEntry
		for e, err := range segment.ScanTimeIndex(r, size, base) {
			switch {
			case err != nil:
				return "", err
			case e.Relative < 0:
				return fmt.Sprintf("entry %d has a negative offset", e.Number), nil
			case e.Number > 0 && (e.Timestamp < last.Timestamp || e.Offset < last.Offset):
				return fmt.Sprintf("entry %d (timestamp %d, offset %d) is lower than the previous entry (timestamp %d, offset %d)", e.Number, e.Timestamp, e.Offset, last.Timestamp, last.Offset), nil
			}
			last = e
		}
	case logdir.KindTxnIndex:
		for t, err := range segment.ScanTxnIndex(r, size) {
			switch {
			case err != nil:
				return "", err
			case t.Refused():
				return fmt.Sprintf("entry %d has version %d, which Kafka refuses", t.Number, t.Version), nil
			case t.LastOffset < base || t.FirstOffset > t.LastOffset:
				return fmt.Sprintf("entry %d has offsets %d to %d, which is invalid for a segment that starts at %d", t.Number, t.FirstOffset, t.LastOffset, base), nil
			}
		}
	}
	return "", nil
}

// CheckRemoteLineage checks that remote segments match the leader's epochs or, without a leader, those of
// some live copy. A tiered partition without a segment list is reported as not checked.
func CheckRemoteLineage(inc *model.Inputs, p *model.Partition) {
	if inc.Options.FilesOnly || strings.HasPrefix(p.Topic, "__") {
		return
	}
	var judges []*model.Copy
	end := int64(-1)
	for _, c := range p.ReadableLive() {
		if p.Ruling.LeaderCopy == c && !p.Ruling.Guess {
			judges, end = []*model.Copy{c}, c.Log.LogEndOffset
			break
		}
		judges = append(judges, c)
	}
	if len(judges) == 0 {
		return
	}
	if !p.Remote.Listed {
		if c, found := lists.Find(judges, func(c *model.Copy) bool { return c.Extent().Remote.IsProved() }); found {
			p.Findings = append(p.Findings, check.RemoteNotChecked(subjectOf(p, ""), c.Dir, c.Extent().Remote.Why)...)
		}
		return
	}
	// A damaged file has a finding of its own, and shows nothing about the segments.
	judges = lists.Without(judges, func(c *model.Copy) bool {
		return p.RemoteEpochsOf(c) != nil || c.Log.LogStartOffset > c.Log.LogEndOffset
	})
	var best []finding.Finding
	for i, c := range judges {
		s := subjectOf(p, c.Broker.Name)
		where := c.Dir + "/leader-epoch-checkpoint"
		if f := c.Log.Partition.EpochsFile; f != nil {
			where = f.Path
		}
		got := check.RemoteLineage(s, where, c.Log.Loaded, end, p.Remote.Held)
		if len(got) == 0 {
			return
		}
		if i == 0 || got[0].Count < best[0].Count {
			best = got
		}
	}
	p.Findings = append(p.Findings, best...)
}

// ListRemote sets Partition.Remote from the user's list, else from __remote_log_metadata, if the partition needs it.
func ListRemote(ctx context.Context, inc *model.Inputs, source *topics.Source, p *model.Partition) (isSet bool) {
	if given, ok := inc.Options.RemoteSegments[p.Name]; ok {
		p.Remote = model.RemoteList{Held: given, Listed: true}
		return true
	}
	if _, isInternal := internaltopic.TopicOf(p.Topic); isInternal || inc.Options.FilesOnly {
		return false
	}
	isTiered := slices.ContainsFunc(p.Copies, func(c *model.Copy) bool { return p.TierOf(c) != nil })
	isChecked := inc.Options.Files && (p.Tiered() || !source.Skips(internaltopic.RemoteLogMetadata, p))
	if isTiered || isChecked {
		p.Remote = source.RemoteSegments(ctx).ListOf(p)
	}
	return isTiered || isChecked
}

// askForRemoteEpochs marks the faults of leader-epoch-checkpoint that no repair of a copy can correct with these inputs.
func askForRemoteEpochs(p *model.Partition, c *model.Copy, list []finding.Finding) {
	for f := range lists.Pointers(list) {
		isOfFile := check.Has(f.Code, check.EpochFile) && f.Severity > finding.Note
		if !isOfFile || !c.State.Served() {
			continue
		}
		if why := p.RemoteEpochsOf(c).Refusal(); why != "" {
			f.Unrepairable = true
			f.Next = check.RemoteEpochSources(p.Name, p.Tiered())
			f.AddClaim("%s", why)
		}
	}
}
