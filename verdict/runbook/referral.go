package runbook

import (
	"cmp"
	"slices"

	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict/narrate"
)

const startRisk = ": a start can delete records."

// DivergenceWarning is the warning of a verb that has seen diverged replicas, but does not know which brokers are down.
const DivergenceWarning = "DO NOT START a stopped broker without the verdict" + startRisk

// StartWarning reduces the steps of a state to one sentence about the brokers that must not start. It returns "" if
// there are none, or if the steps hold a broker back only because nothing was compared.
func StartWarning(s State, list steps.List) string {
	if word, brokers := Warning(list); word != "" {
		return word + " " + brokers + words.If(list[0].Why == "", startRisk, ".")
	}
	if n := len(s.Wait.MayBeDown); n > 0 && !s.Case.LacksReplicas() && list.Has(steps.KeepStopped) {
		return "If " + narrate.Brokers(s.Wait.MayBeDown) + words.Plural(n, " is down, keep it", " are down, keep them") + " stopped" + startRisk
	}
	return ""
}

// WithWarningAsText returns the steps of a verb that has no headline for the Warning, so that the first step has to give it.
func WithWarningAsText(list steps.List) steps.List {
	word, brokers := Warning(list)
	if word == "" || list[0].Why == "" {
		return list
	}
	list = slices.Clone(list)
	list[0].Text = word + " " + brokers + "."
	return list
}

// Referral returns the last lines of a verb that answers a question: the warning, which may be "", and the command of
// the verdict. That command has no filter, because a start affects all partitions of a broker.
func Referral(c Commands, warning string) []string {
	lines := []string{""}
	if warning != "" {
		lines = append(lines, steps.Wrap("", warning)...)
	}
	return append(lines, "Verdict and steps: "+visible.Escape(cmp.Or(c.Unfiltered, c.Again(""))))
}

// ReferralToExport ends a referral with the export of the records that were dropped between two copies. later is the PATH with the
// later copy if its logs can stand in for the leaders', and otherwise "".
func ReferralToExport(c Commands, referral []string, later string) []string {
	flags := []string{"--lost", "--out", c.Out("dropped.jsonl")}
	if later != "" {
		flags = append(flags, "--against", later)
	}
	if len(referral) == 0 {
		referral = []string{""}
	}
	return append(referral, "Export what was dropped: "+visible.Escape(c.Again("export", flags...)))
}
