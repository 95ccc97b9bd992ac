package repair

import (
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// segmentSize is the base offset and size of a .log.
type segmentSize struct{ base, size int64 }

// sizesOf returns the segments of a planned log, ascending.
func sizesOf(log assemble.PlannedLog) (out []segmentSize) {
	for _, name := range lists.SortedKeys(log) {
		x := segmentSize{base: offsetOf(name)}
		for _, r := range log[name] {
			x.size += max(r.To-r.From, 0)
		}
		out = append(out, x)
	}
	return out
}

// segmentsOf returns the unrepaired segments of a directory, ascending.
func segmentsOf(p *logdir.Partition) (out []segmentSize) {
	for _, seg := range p.Segments {
		if f := seg.Log; f != nil && f.Suffix == logdir.NoSuffix {
			out = append(out, segmentSize{f.BaseOffset, max(f.Size, 0)})
		}
	}
	return out
}

// scannedFrom returns the number of bytes that recovery reads. It starts at the segment that holds the recovery point,
// or else at the last segment, and reads to the end (LogLoader.recoverLog).
func scannedFrom(list []segmentSize, point int64) (bytes int64) {
	for i, x := range list {
		if i+1 == len(list) || list[i+1].base > point {
			bytes += x.size
		}
	}
	return bytes
}

// estimateStartReads sets Reads for actions that lower a recovery point or remove the clean shutdown marker.
func (b *builder) estimateStartReads() {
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
	for a := range lists.Pointers(b.Plan.Actions) {
		t := b.Roots[a.Root]
		if t.Partition != nil || a.Dir == "" || a.Kind == plan.FixLine {
			continue
		}
		p := dirs[plan.At(a.Root, a.Dir)]
		if p == nil {
			continue
		}
		var r plan.StartReads
		was, ok := t.Dir.RecoveryPoints.Line(p)
		if ok {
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
		if !r.Marker && (!lowered || t.Dir.CleanShutdown) { // with the marker, recovery points are ignored
			continue
		}
		now, sized := b.sizes[p]
		if !sized {
			now = segmentsOf(p)
		}
		r.Bytes = scannedFrom(now, r.RecoveryPoint)
		r.Others = total[t] - recoveryBytes(p)
		if !t.Dir.CleanShutdown {
			r.BytesBefore, r.OthersBefore = scannedFrom(segmentsOf(p), was), r.Others
		}
		a.Reads = &r
	}
}

// recoveryBytes returns how many bytes of an unrepaired log a broker reads when it starts after a crash.
func recoveryBytes(p *logdir.Partition) int64 {
	if p.State != logdir.Live && p.State != logdir.Future {
		return 0
	}
	point, _ := p.LogDir.RecoveryPoints.Line(p)
	return scannedFrom(segmentsOf(p), point)
}
