package verdict

import (
	"testing"

	"kafsck/incident/finding"
)

func TestOnlyAMisleadingIndexEntryMakesConsumersSkip(t *testing.T) {
	for code, want := range map[finding.Code]bool{
		finding.IndexPointsNowhere: true,
		finding.IndexWrongOffset:   true,
		finding.IndexOutOfOrder:    true,
		finding.TimeIndexWrong:     false,
	} {
		var h PlanHint
		h.Add(&finding.Finding{Code: code, Severity: finding.Damage})
		if h.Skips != want {
			t.Errorf("%s: Skips is %t", code, h.Skips)
		}
	}
}
