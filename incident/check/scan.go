package check

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// toScan is what an unclean start reads of one partition.
type toScan struct {
	dir      *logdir.Partition
	segments int
	bytes    int64
}

// recoveryScan reports how much the next start reads before it serves anything. Without .kafka_cleanshutdown, it
// recovers every log from the segment that has its recovery point (LogLoader.recoverLog). Every unclean start reads the
// active segments, so those alone are not reported.
func recoveryScan(d *logdir.LogDir, s Subject, match Match) []finding.Finding {
	if d.CleanShutdown || d.Bare || d.Partial || d.Incomplete {
		return nil
	}
	var all []toScan
	sum, sealed := toScan{}, 0
	for _, p := range d.Partitions {
		if p.State == logdir.Delete || !match.takes(p.Topic, p.Partition) {
			continue
		}
		x := scanOf(d, p)
		if x.segments == 0 {
			continue
		}
		all = append(all, x)
		sum.segments += x.segments
		sum.bytes += x.bytes
		sealed += x.segments - 1
	}
	if sealed == 0 {
		return nil
	}
	worst := lists.MaxBy(all, func(x toScan) int64 { return x.bytes })
	file := d.Path
	if d.RecoveryPoints != nil {
		file = d.RecoveryPoints.File.Path
	}
	f := raisef(finding.RecoveryWillScan, note, s.At(file), "there is no .kafka_cleanshutdown, so the next start must first scan %s in %s of %s",
		size(sum.bytes), words.Quantity(sum.segments, "segment"), words.Partitions(len(all)))
	f.AddClaim("the largest scan is in %s: %s in %s, starting at recovery point %d", worst.dir.Dir, size(worst.bytes), words.Quantity(worst.segments, "segment"), recoveryPoint(d, worst.dir))
	switch {
	case d.RecoveryPoints == nil:
		f.AddClaim("recovery-point-offset-checkpoint is missing: every recovery point counts as 0")
	case d.RecoveryPoints.Malformed != nil:
		f.AddAbout(d.RecoveryPoints.File.Path, " is malformed, so every recovery point counts as 0")
	}
	return only(f)
}

// recoveryPoint returns the recovery point that a start uses for a partition. It is 0 if the checkpoint has no entry.
func recoveryPoint(d *logdir.LogDir, p *logdir.Partition) int64 {
	v, _ := d.RecoveryPoints.Line(p)
	return v
}

// scanOf counts the segments from the one that holds the recovery point on.
func scanOf(d *logdir.LogDir, p *logdir.Partition) toScan {
	x, from := toScan{dir: p}, recoveryPoint(d, p)
	for _, seg := range slices.Backward(p.Segments) {
		if !seg.HasCurrentLog() {
			continue
		}
		x.segments++
		x.bytes += max(seg.Log.Size, 0)
		if seg.BaseOffset <= from {
			break
		}
	}
	return x
}

// size shows bytes for people, with the binary units that Kafka's configuration uses.
func size(n int64) string {
	if n < 10<<10 {
		return inBytes(n)
	}
	v, unit := float64(n), 0
	for v >= 1024 && unit < 5 {
		v, unit = v/1024, unit+1
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", v), ".0") + " " + []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}[unit]
}
