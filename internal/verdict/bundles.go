package verdict

import (
	"slices"

	"kafsck/incident"
)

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
