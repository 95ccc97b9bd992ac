package assemble

import (
	"cmp"

	"kafsck/incident/check"
	"kafsck/incident/finding"
)

// WhyLeft returns why a finding is not repaired and what to do instead. refusal is a planner's own reason, or "".
func WhyLeft(f *finding.Finding, refusal string) (why, next string) {
	c, _ := check.Lookup(f.Code)
	if why = cmp.Or(refusal, c.WhyNotRepaired); why == "" {
		why = "no safe repair is possible with these inputs"
	}
	if check.Has(f.Code, check.ShortLog) { // only the summary says how much is missing
		why = f.Summary + "; " + why
	}
	return why, cmp.Or(check.ByHand(f), "kafsck explain "+string(f.Code)+" has details; kafsck diff compares the replicas.")
}
