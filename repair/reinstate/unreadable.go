package reinstate

import (
	"fmt"
	"path"
	"slices"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/logread"
)

// unreadable wraps a failed read. No plan is made without that input, because it may be the best copy.
func unreadable(err error) error {
	return fmt.Errorf("%w; no plan was made, because this input may have the newest records. Make it readable, or leave it out", err)
}

// failedRead returns the first failed read of inc, which may be nil. It ignores bad sectors in a partition directory,
// because they matter only if that partition is needed. Readable checks those.
func failedRead(inc *incident.Incident) error {
	if inc == nil {
		return nil
	}
	inPartition := map[string]bool{}
	for _, d := range inc.Case.FailingDirs() {
		for _, file := range d.Files {
			// partition.metadata is essential: without the topic id, a directory cannot be matched to a partition.
			inPartition[path.Join(d.Dir.Path, file)] = path.Dir(file) != "." && path.Dir(file) != logdir.MetadataDir && path.Base(file) != "partition.metadata"
		}
	}
	for _, e := range slices.Concat(inc.Case.Errors, inc.Errors) {
		if !inPartition[e.Path] {
			return unreadable(e)
		}
	}
	return nil
}

// Readable returns an error if a read of a partition has failed, except for bad sectors that cannot hide the newest
// records. The function Intact prevents a copy with bad sectors from being chosen.
func Readable(r *logread.Reader, p *model.Partition) error {
	for _, e := range p.Errors {
		if !rofs.IsBadSectors(e) {
			return unreadable(e)
		}
	}
	for _, c := range p.Copies {
		if !c.Readable() {
			continue
		}
		if f := c.Log.Partition.EpochsFile; f.Unreadable() != nil { // the epochs decide which copy is the newest
			return badSectorsOf(f)
		}
		if f := unreadableEnd(r, c.Log); f != nil && !slices.ContainsFunc(p.Copies, func(o *model.Copy) bool { return reachesEndOf(o, c) }) {
			return badSectorsOf(f)
		}
	}
	return nil
}

func badSectorsOf(f *logdir.File) error {
	return unreadable(logdir.PathError{Path: f.Path, Err: &rofs.BadSectors{Ranges: f.Unreadable()}})
}

func hasBadSectors(l *replica.Log) bool {
	return slices.ContainsFunc(l.Segments, func(s *logdir.Segment) bool { return s.Log.Unreadable() != nil })
}

// unreadableEnd returns a segment with bad sectors that no intact batch follows, or nil. Those sectors were read as
// zeros, so the log looks shorter than it is.
func unreadableEnd(r *logread.Reader, l *replica.Log) *logdir.File {
	if !hasBadSectors(l) {
		return nil
	}
	var last block.Block
	for b := range outline(r, l) {
		if b.Flaws == 0 {
			last = b
		}
	}
	for i, s := range l.Segments[last.Segment:] {
		if bad := s.Log.Unreadable(); bad != nil && (i > 0 || lists.Last(bad).To > last.Position+last.Length) {
			return s.Log
		}
	}
	return nil
}

// reachesEndOf reports whether the copy o has the same history as c, and a readable last segment that is at least as
// long. Replicas store the same bytes, so o then has whatever is unreadable at the end of c.
func reachesEndOf(o, c *model.Copy) bool {
	if !o.Readable() || len(o.Log.Segments) == 0 || hasBadSectors(o.Log) {
		return false
	}
	theirs, own := lists.Last(o.Log.Segments), lists.Last(c.Log.Segments)
	return theirs.BaseOffset == own.BaseOffset && theirs.Log.Size >= own.Log.Size && o.Log.CredibleLoaded().Latest() >= c.Log.CredibleLoaded().Latest() && Covers(o, c)
}
