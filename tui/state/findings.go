package state

import (
	"unique"

	"kafsck/incident/finding"
)

// FindingRef is the small part that is kept of every finding, since a healthy cluster of 100,000 partitions has half a
// million notes. The full finding is kept while there is room (see keepBytes). Otherwise its partition is analysed
// again when the finding is opened.
type FindingRef struct {
	Code     finding.Code // the constant of the check, not a copy
	Broker   string
	Full     *finding.Finding // nil: not kept
	From     int64            // offset, -1 unknown
	Position int64            // byte, -1 unknown
	Part     int32            // index into Session.Refs; -1 for none
	nth      int32            // index into that partition's findings
	Count    int32
	Severity finding.Severity
}

// keepBytes limits the memory for findings that are kept in full. Notes are kept only within the first quarter of it.
const keepBytes = 48 << 20

const NotKept = "This finding is not kept in memory. Press enter to analyse its partition again."

// addFinding records a finding. It is copied, so that its slice can be freed.
func (w *Session) addFinding(r *results, part, nth int, f *finding.Finding) {
	found := &FindingRef{
		Code: f.Code, Broker: unique.Make(f.At.Broker).Value(), From: f.At.From, Position: f.At.Position,
		Part: int32(part), nth: int32(nth), Count: int32(min(max(f.Count, 1), 1<<30)), Severity: f.Severity,
	}
	size := findingSize(f)
	room := keepBytes
	if f.Severity == finding.Note {
		room /= 4
	}
	if part < 0 || r.keptBytes+size <= room {
		own := *f
		found.Full = &own
		r.keptBytes += size
	}
	if found.Full != nil && f.Severity < finding.Loss && (r.worst == nil || f.Severity > r.worst.Severity) {
		r.worst = found.Full
	}
	r.Findings = append(r.Findings, found)
}

func findingSize(f *finding.Finding) int {
	n := 300 + len(f.Summary) + len(f.Kafka) + len(f.Next) + len(f.At.File) + len(f.At.Partition)
	for _, e := range f.Evidence {
		n += 48 + len(e.Claim) + len(e.Want) + len(e.Got)
	}
	return n
}

// PartitionOf returns the name of the partition that a finding is about, or "". Findings that belong to no partition
// are always kept in full.
func (w *Session) PartitionOf(f *FindingRef) string {
	if f.Part < 0 {
		return f.Full.At.Partition
	}
	return w.Refs[f.Part].Name
}

// Full is the finding itself, nil if it is not kept.
func (w *Session) Full(f *FindingRef) *finding.Finding {
	if f.Full != nil {
		return f.Full
	}
	if p := w.Cached(int(f.Part)); p != nil {
		return f.FindIn(p.Findings)
	}
	return nil
}

// FindIn finds f in a list that was analysed again.
func (f *FindingRef) FindIn(list []finding.Finding) *finding.Finding {
	same := func(g *finding.Finding) bool {
		return g.Code == f.Code && g.At.Broker == f.Broker && g.At.From == f.From && g.At.Position == f.Position
	}
	if int(f.nth) < len(list) && same(&list[f.nth]) {
		return &list[f.nth]
	}
	for i := range list {
		if same(&list[i]) {
			return &list[i]
		}
	}
	return nil
}
