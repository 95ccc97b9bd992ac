package check

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// SpaceSign is a trace of a write that failed because the disk was full.
type SpaceSign struct {
	Partition string // name
	File      string // shown path
	Kind      string // "torn batch at the log end", …
	At        time.Time
	LogDir    *logdir.LogDir
}

// The kinds of signs. Different code writes these files at different moments, so a single crash rarely leaves several
// kinds in several partitions.
const (
	signTorn     = "a partly written batch at the log end"
	signSnapshot = "an empty producer snapshot"
	signTmp      = "an unfinished write of a checkpoint"
	signSegment  = "an empty new segment without indexes"
)

// SpaceSigns are the signs in one copy of a partition. Only directories that a broker writes to
// are looked at.
func SpaceSigns(l *replica.Log) (out []SpaceSign) {
	if !l.State.Served() {
		return nil
	}
	p := l.Partition
	add := func(kind string, f *logdir.File) {
		out = append(out, SpaceSign{Partition: p.Name(), File: f.Path, Kind: kind, At: f.ModTime, LogDir: p.LogDir})
	}
	if n := len(l.Segments); n > 0 {
		for _, a := range l.Anomalies.Kept {
			if a.Kind == anomaly.TornTail && (a.Segment == n-1 || a.Segment == n-2 && l.Segments[n-1].Log.Size == 0) {
				add(signTorn, l.Segments[a.Segment].Log)
			}
		}
	}
	for i, seg := range p.Segments {
		if seg.Snapshot != nil && seg.Snapshot.Suffix == logdir.NoSuffix && seg.Snapshot.Size == 0 {
			add(signSnapshot, seg.Snapshot)
		}
		if i > 0 && seg.HasCurrentLog() && seg.Log.Size == 0 && seg.Index == nil && seg.TimeIndex == nil {
			add(signSegment, seg.Log)
		}
	}
	for _, f := range p.Unknown {
		if f.Kind == logdir.KindTemporary {
			add(signTmp, f)
		}
	}
	return out
}

// ampleSpace is ten segments of the default size.
const ampleSpace = 10 << 30

// hasAmpleSpace reports whether a broker's own disk has much room now. A power cut leaves the same signs as a full disk.
func hasAmpleSpace(d *logdir.LogDir) bool {
	isOwn := d.InPlaceSinceMs() > 0 && d.Space != nil && !d.Space.Shared
	return isOwn && d.Space.Free > ampleSpace && !d.Space.NoInodes
}

// OutOfSpace reports a full disk from the signs in one log directory. It requires signs in several partitions,
// including a torn batch and one other kind. One kind is not enough: a kill leaves torn batches too, and an empty
// segment or an unfinished checkpoint may be old.
func OutOfSpace(d *logdir.LogDir, name string, signs []SpaceSign) []finding.Finding {
	if hasAmpleSpace(d) {
		return nil
	}
	partitions, kinds := map[string]bool{}, map[string]int{}
	var first, last time.Time
	for _, x := range signs {
		partitions[x.Partition] = true
		kinds[x.Kind]++
		if first.IsZero() || x.At.Before(first) {
			first = x.At
		}
		if x.At.After(last) {
			last = x.At
		}
	}
	if len(partitions) < 2 || kinds[signTorn] == 0 || len(kinds) < 2 || kinds[signSnapshot]+kinds[signTmp] == 0 {
		return nil
	}
	when := ""
	if !first.IsZero() && last.Sub(first) <= time.Hour {
		when = " at about " + first.UTC().Format("2006-01-02 15:04") + " UTC"
	}
	f := raisef(finding.OutOfSpacePattern, warning, onBroker(name, d.Path), "%s on one disk show signs that the disk was full%s", words.Partitions(len(partitions)), when)
	f.Count = len(signs)
	for _, kind := range []string{signTorn, signSnapshot, signTmp, signSegment} {
		var files []string
		for _, x := range signs {
			if x.Kind == kind {
				files = append(files, x.File)
			}
		}
		if len(files) == 0 {
			continue
		}
		slices.Sort(files)
		more := ""
		if n := len(files) - maxExamples; n > 0 {
			more = fmt.Sprintf(" and %d more", n)
		}
		f.Evidence = append(f.Evidence, finding.Evidence{Place: finding.InFile(files[0]), Claim: kind + ": " + strings.Join(firstExamples(files), ", ") + more})
	}
	return only(f)
}
