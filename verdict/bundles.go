package verdict

import (
	"cmp"

	"kafsck/format/bundle"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// collection describes the bundles among the inputs.
type collection struct {
	count                 int
	fromMs, toMs, sinceMs int64
}

func collectionOf(c *logdir.Case) (x collection) {
	bundles := map[*bundle.Bundle]bool{}
	for _, d := range c.LogDirs() {
		if d.Collected != nil {
			b := d.Collected.LogDir.Bundle
			bundles[b] = true
			x.fromMs = min(cmp.Or(x.fromMs, b.StartedMs), b.StartedMs)
			x.toMs = max(x.toMs, b.EndedMs)
			x.sinceMs = max(x.sinceMs, b.SinceMs)
		}
	}
	x.count = len(bundles)
	return x
}

// BundleScope says how many inputs are bundles and which period they cover. It returns "" if none is.
func BundleScope(c *logdir.Case) string {
	x := collectionOf(c)
	if x.count == 0 {
		return ""
	}
	text := "From " + words.Quantity(x.count, "bundle") + ", collected " + words.Period(x.fromMs, x.toMs) + "."
	if x.sinceMs == 0 {
		return text
	}
	return text + " This covers only segments written since " + words.Time(x.sinceMs) + "; " + words.Count(SkippedSegments(c), "older one was", "older ones were") + " not read."
}

// BriefBundleScope is BundleScope as a short clause.
func BriefBundleScope(c *logdir.Case) string {
	x := collectionOf(c)
	if x.count == 0 {
		return ""
	}
	return words.Quantity(x.count, "bundle") + " of " + words.Time(x.toMs) + words.When(x.sinceMs > 0, ", only segments written since "+words.Time(x.sinceMs))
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
