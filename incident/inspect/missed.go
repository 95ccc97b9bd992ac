package inspect

import (
	"fmt"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// ReportMissed reports the replicas that have missed a tombstone or a transaction marker.
func ReportMissed(p *model.Partition) {
	for _, m := range p.Missed {
		code := finding.MissedMarker
		if m.Effect == model.KeysReturn {
			code = finding.MissedTombstone
		}
		from := m.Ranges[0].From
		to := lists.Last(m.Ranges).To
		severity := finding.Damage
		if !m.IsReplica() { // no broker serves it
			severity = finding.Note
		}
		keyless := *m
		keyless.Keys = nil
		f := addRangeFinding(p, code, severity, p.HolderOf(m), from, to, fmt.Sprintf("%s: %s", words.Offsets(from, to), keyless.Summary()), model.Evidencef("%s", m.Evidence()))
		f.Records = m.Records
		f.Keys = m.Keys
	}
}
