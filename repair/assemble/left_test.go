package assemble_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/repair/assemble"
)

// What a plan leaves has a reason and advice. The advice is never to make the same plan again, and it keeps the
// warnings that check gives for the same finding.
func TestAdviceForUnrepairedFindings(t *testing.T) {
	sameRepair := regexp.MustCompile(`kafsck repair (plan|FILE|LOGDIR)`)
	for _, c := range check.Codes() {
		if slices.Max(c.Severities) == finding.Note {
			continue // a plan does not list notes
		}
		why, next := assemble.WhyLeft(&finding.Finding{Code: c.Code, Next: c.Do}, "")
		otherPlans := strings.NewReplacer("repair plan --adopt", "", "repair plan --rebuild-metadata", "")
		if why == "" || next == "" || sameRepair.MatchString(otherPlans.Replace(next)) {
			t.Errorf("%s: %q, then %q", c.Code, why, next)
		}
		for _, warning := range []string{"do not start", "do not stop", "do not empty", "do not move", "do not let"} {
			if strings.Contains(strings.ToLower(c.Do), warning) && !strings.Contains(strings.ToLower(next), warning) {
				t.Errorf("%s: check says %q, and the plan only %q", c.Code, warning, next)
			}
		}
	}
}

// The table says to fetch the metadata again, which would destroy those of an only voter.
func TestOwnAdviceOutranksTheTable(t *testing.T) {
	f := finding.Finding{Code: finding.MetadataLogDamaged, Next: "Never remove it."}
	if _, next := assemble.WhyLeft(&f, ""); next != f.Next {
		t.Errorf("the advice is %q", next)
	}
}
