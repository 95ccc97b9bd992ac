package verdict

import (
	"testing"

	"kafsck/finding"
)

func TestAMetadataTailThatKafkaTruncatesNeedsNoStep(t *testing.T) {
	for severity, want := range map[finding.Severity]int{finding.Warning: 0, finding.Damage: 1} {
		var r Restart
		r.addNodeFindings([]finding.Finding{{Code: finding.MetadataLogDiverges, Severity: severity}})
		if got := r.UnrepairedCount + len(r.Blocking); got != want {
			t.Errorf("%v: %d findings are left to the operator, want %d", severity, got, want)
		}
	}
}
