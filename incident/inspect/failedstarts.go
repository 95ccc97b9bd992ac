package inspect

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
)

// FailedStarts returns the findings about starts that failed according to the server logs. It leaves out a failure that
// one of the known findings reports from the same log, as that of a full disk does.
func FailedStarts(inc *model.Inputs, known []finding.Finding) (list []finding.Finding) {
	for _, x := range inc.Lines.FailedStarts {
		if !slices.ContainsFunc(known, func(f finding.Finding) bool {
			return f.At.Broker == x.Broker && (x.Message.NamesNoCause() || slices.Contains(x.Message.Codes, f.Code))
		}) {
			list = append(list, x.Finding())
		}
	}
	return list
}
