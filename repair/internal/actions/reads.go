package actions

import (
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/logedit"
	"kafsck/repair/internal/plan"
)

// segmentSize is a .log by its base offset and its bytes.
type segmentSize struct{ base, size int64 }

// sized remembers how large the segments of a changed log are in the result.
func (w *work) sized(results []logedit.Segment) {
	now := segmentsOf(w.dir)
	var out []segmentSize
	for _, r := range results {
		switch {
		case r.Dropped:
		case r.Changed:
			x := segmentSize{base: r.Base}
			for _, p := range r.Pieces {
				x.size += p.Length
			}
			out = append(out, x)
		default:
			for _, x := range now {
				if x.base == r.Base {
					out = append(out, x)
				}
			}
		}
	}
	w.sizes[w.dir] = out
}

// segmentsOf are the segments of a partition directory as they lie there, ascending.
func segmentsOf(p *logdir.Partition) []segmentSize {
	var out []segmentSize
	for _, seg := range p.Segments {
		if f := seg.Log; f != nil && f.Suffix == logdir.NoSuffix {
			out = append(out, segmentSize{f.BaseOffset, max(f.Size, 0)})
		}
	}
	return out
}

// scannedFrom is how many bytes a start without the marker reads of a log: the segment that holds the recovery
// point, or the last one, and all behind it (LogLoader.recoverLog).
func scannedFrom(list []segmentSize, point int64) (bytes int64) {
	for i, x := range list {
		if i+1 == len(list) || list[i+1].base > point {
			bytes += x.size
		}
	}
	return bytes
}

// reads says of each action that lowers a recovery point, or takes the marker of a clean shutdown away,
// how much the next start reads of the logs.
func (b *builder) reads() {
	dirs, total := map[plan.FileKey]*logdir.Partition{}, map[*assemble.Target]int64{}
	for _, t := range b.Roots {
		if t.Partition != nil {
			continue
		}
		for _, p := range t.Dir.Partitions {
			dirs[plan.At(t.Index, assemble.DirName(p))] = p
			total[t] += recoveryBytes(p)
		}
	}
	for i := range b.Plan.Actions {
		a := &b.Plan.Actions[i]
		t := b.Roots[a.Root]
		if t.Partition != nil || a.Dir == "" || a.Kind == plan.FixLine {
			continue
		}
		p := dirs[plan.At(a.Root, a.Dir)]
		if p == nil {
			continue
		}
		r := plan.StartReads{}
		if was, ok := t.Dir.RecoveryPoints.Line(p); ok {
			r.Was, r.RecoveryPoint = &was, was
		}
		lowered := false
		for _, e := range a.Edits {
			switch {
			case e.Op == plan.Remove && e.File == plan.CleanMarker:
				r.Marker = true
			case e.Op == plan.Line && e.File == plan.RecoveryPoints && e.Line.Offset != nil:
				lowered = lowered || r.Was == nil || *e.Line.Offset < *r.Was
				r.RecoveryPoint = *e.Line.Offset
			}
		}
		if !r.Marker && (!lowered || t.Dir.CleanShutdown) { // with the marker no recovery point counts
			continue
		}
		now, sized := b.sizes[p]
		if !sized {
			now = segmentsOf(p)
		}
		r.Bytes = scannedFrom(now, r.RecoveryPoint)
		if !t.Dir.CleanShutdown {
			var was int64
			if r.Was != nil {
				was = *r.Was
			}
			r.BytesBefore = scannedFrom(segmentsOf(p), was)
		}
		r.Others = total[t] - recoveryBytes(p)
		if !t.Dir.CleanShutdown {
			r.OthersBefore = r.Others
		}
		a.Reads = &r
	}
}

// recoveryBytes is how much of a log, unrepaired, a start reads after a crash.
func recoveryBytes(p *logdir.Partition) int64 {
	if p.State != logdir.Live && p.State != logdir.Future {
		return 0
	}
	point, _ := p.LogDir.RecoveryPoints.Line(p)
	return scannedFrom(segmentsOf(p), point)
}
