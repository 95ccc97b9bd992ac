package input

import (
	"slices"
	"strings"

	"kafsck/internal/console"
	"kafsck/internal/exit"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// needFiles are the verbs that read more than a bundle holds.
var needFiles = []string{"repair", "salvage", "dump", "txns", "predict start", "predict catchup"}

// RefuseBundlesForVerb returns an error if the running verb cannot work on a bundle among the inputs.
func RefuseBundlesForVerb(a *console.App, c *logdir.Case) error {
	verb := strings.Join(a.Verb, " ")
	if slices.ContainsFunc(needFiles, func(v string) bool { return strings.HasPrefix(verb, v) }) {
		return RefuseBundles(c, "kafsck "+verb)
	}
	return nil
}

// RefuseBundles returns an error if there is a bundle among the inputs. what needs the real files.
func RefuseBundles(c *logdir.Case, what string) error {
	for _, a := range ArchivesOf(c) {
		if a.Bundle != nil {
			return exit.Usagef("%s is a bundle, and %s needs the real files", a.Bundle.Name, what).
				Hint("run it on the broker, or on copies of the partition directories concerned and the files beside them")
		}
	}
	return nil
}

// BundleScope says which inputs are bundles and how far they reach; "" without any.
func BundleScope(c *logdir.Case) string {
	var count, from, to, since int64
	for _, a := range ArchivesOf(c) {
		if b := a.Bundle; b != nil {
			if count++; count == 1 {
				from = b.StartedMs
			}
			from, to, since = min(from, b.StartedMs), max(to, b.EndedMs), max(since, b.SinceMs)
		}
	}
	if count == 0 {
		return ""
	}
	text := "From " + words.Count(count, "bundle", "bundles") + ", collected " + words.Period(from, to) + "."
	if since == 0 {
		return text
	}
	return text + " This covers only segments written since " + words.Time(since) + "; " + words.Count(SkippedSegments(c), "older one was", "older ones were") + " not read."
}

// SkippedSegments counts the segments that collect --since left out.
func SkippedSegments(c *logdir.Case) int {
	older := 0
	for p := range c.AllPartitions() {
		if p.Collected != nil {
			older += p.Collected.OlderSegments
		}
	}
	return older
}
