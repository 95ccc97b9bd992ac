package verdict

import (
	"cmp"
	"slices"

	"kafsck/incident"
	"kafsck/internal/bundle"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// BundleScope says which inputs are bundles and how far they reach; "" without any.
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

// maxRequests is how many collect commands are worth typing one by one.
const maxRequests = 6

func (c *Case) addRequests(p *incident.Partition) {
	for _, u := range p.Undetermined {
		if u.Collect == "" || slices.ContainsFunc(c.Requests, func(x incident.Undetermined) bool { return x.Collect == u.Collect }) {
			continue
		}
		if c.RequestCount++; len(c.Requests) < maxRequests {
			c.Requests = append(c.Requests, u)
		}
	}
	if !slices.ContainsFunc(p.Undetermined, func(u incident.Undetermined) bool { return u.Collect == "" }) {
		c.NeedDetail++
	}
}

// CopyAdvice is BetterCopy if a hot copy leaves something undetermined, else "".
func (c *Case) CopyAdvice() string {
	if c.TornCopies == c.NeedDetail {
		return ""
	}
	return BetterCopy
}

// CollectAdvice says how to fetch what the bundles lack; nothing if they lack nothing.
func (c *Case) CollectAdvice() (advice string, commands []string) {
	many, add, replace := c.RequestCount > len(c.Requests), false, false
	for _, u := range c.Requests {
		add, replace = add || u.Detail != "", replace || u.Detail == ""
		if !many || u.Detail == "" {
			commands = append(commands, "on broker "+u.Broker.Name+": "+u.Collect)
		}
	}
	switch {
	case many && add:
		advice = "To settle this, run again with --json > verdict.jsonl, copy that file to the brokers, and put the bundles that they make of it beside the first ones."
		commands = append(commands, "on each broker: kafsck collect LOGDIR... --missing verdict.jsonl --out $(hostname).detail.kafsck")
	case add:
		advice = "To settle this, collect what is missing and put the new bundles beside the first ones."
	case replace:
		advice = "To settle this, collect again."
	}
	if replace {
		advice += " A bundle named *.new.kafsck replaces the earlier ones of its broker."
	}
	if advice != "" && c.counts[Differs] > 0 {
		advice += " Until then start no stopped broker: it may hold the last copy of records."
	}
	return advice, commands
}
