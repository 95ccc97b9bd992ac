package needs

import (
	"slices"
	"testing"

	"kafsck/incident/check"
	"kafsck/incident/finding"
)

func TestEveryCodeAboveANoteHasARow(t *testing.T) {
	for _, c := range check.Codes() {
		_, hasRow := table[c.Code]
		if isAboveNote := slices.Max(c.Severities) > finding.Note; hasRow != isAboveNote {
			t.Errorf("%s can be more than a note: %v; it has a row in table.go: %v", c.Code, isAboveNote, hasRow)
		}
	}
}

func TestOnlyACodeWithAnActionNeedsARepair(t *testing.T) {
	for _, c := range check.Codes() {
		if table[c.Code].damage == Repair && c.Plan == finding.Note {
			t.Errorf("%s needs a repair, but no plan has one", c.Code)
		}
	}
}

func TestNeedOfAFinding(t *testing.T) {
	for _, c := range []struct {
		code     finding.Code
		severity finding.Severity
		want     Need
	}{
		{finding.OldestSegmentRemoved, finding.Note, None},
		{finding.OldestSegmentRemoved, finding.Warning, Refetch},
		{finding.QuorumState, finding.Warning, None},
		{finding.QuorumState, finding.Damage, Refetch},
		{finding.ReplicaFarBehindOwnHW, finding.Loss, Start},
		{"not-in-the-table", finding.Warning, Decision},
	} {
		if got := Of(&finding.Finding{Code: c.code, Severity: c.severity}); got != c.want {
			t.Errorf("%s as %s has the need %d, want %d", c.code, c.severity, got, c.want)
		}
	}
}

func TestSomeFindingsNeedSomethingOnlyByException(t *testing.T) {
	for _, c := range []struct {
		code     finding.Code
		severity finding.Severity
		want     Need
	}{
		{finding.ProducerSnapshotCorrupt, finding.Warning, Repair},
		{finding.LogStartNegative, finding.Warning, Repair},
		{finding.InnerRecordInvalid, finding.Damage, Refetch},
		{finding.TransactionMarkerInvalid, finding.Damage, Refetch},
	} {
		f := finding.Finding{Code: c.code, Severity: c.severity}
		usual := Of(&f)
		f.HarmsStart = true
		if got := Of(&f); usual != None || got != c.want {
			t.Errorf("%s has the need %d, and %d by exception; want none, and %d", c.code, usual, got, c.want)
		}
	}
}
