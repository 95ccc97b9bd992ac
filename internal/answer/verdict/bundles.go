package verdict

import (
	"cmp"

	"kafsck/internal/base/words"
	"kafsck/internal/files/bundle"
	"kafsck/logdir"
)

// BundleScope says how many inputs are bundles and which period they cover. It returns "" if none is.
func BundleScope(c *logdir.Case) string {
	bundles := map[*bundle.Bundle]bool{}
	var from, to, since int64
	for _, node := range c.Brokers {
		for _, d := range node.Dirs {
			if d.Collected != nil {
				b := d.Collected.LogDir.Bundle
				bundles[b] = true
				from, to, since = min(cmp.Or(from, b.StartedMs), b.StartedMs), max(to, b.EndedMs), max(since, b.SinceMs)
			}
		}
	}
	if len(bundles) == 0 {
		return ""
	}
	text := "From " + words.Count(len(bundles), "bundle", "bundles") + ", collected " + words.Period(from, to) + "."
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
