package historytest

import "slices"

// IsHealthy reports whether a history has only planned operation.
func (t *Truth) IsHealthy() bool { return !t.hasFault() }

// CheckTwoCopies is the law that two copies of a healthy cluster raise no alarm in any verb. Records must have been written in between.
func (h *History) CheckTwoCopies(before, after string) (Result, error) {
	result := Result{Intact: true}
	// The histories have no __consumer_offsets, without which groups has no answer.
	for _, verb := range []string{"verdict", "loss", "check", "diff", "epochs", "txns", "history", "ls"} {
		out, err := h.Kafsck(verb, "--json", before, after)
		if err != nil {
			return result, err
		}
		findings, err := Lines[finding](out, "finding")
		if err != nil {
			return result, err
		}
		warnings := slices.DeleteFunc(findings, func(f finding) bool { return f.Severity == "note" })
		isOnlyOld := len(warnings) > 0 && !slices.ContainsFunc(warnings, func(f finding) bool { return f.Code != "retention-empties-log" })
		if out.Code != 0 && (out.Code != 1 || !isOnlyOld) {
			result.Violate("alarm/"+verb, "two copies of a healthy cluster exit with %d: %v %s", out.Code, warnings, out.Stderr)
		}
		rows, err := Lines[struct{}](out, "change")
		if err != nil {
			return result, err
		}
		if verb == "diff" && len(rows) == 0 {
			result.Violate("silent/change", "diff shows no change")
		}
	}
	return result, nil
}
