package verdict

import (
	"cmp"
	"slices"

	"kafsck/incident"
	"kafsck/internal/files/bundle"
)

// maxRequests limits how many collect commands are printed, and how many partitions one of them names.
const maxRequests = 6

// replacement is a bundle that must be collected again.
type replacement struct {
	broker, command    string
	partitions, topics []string // to be fingerprinted in full by the new bundle
}

func (c *Case) addRequests(p *incident.Partition) {
	for _, u := range p.Undetermined {
		switch {
		case u.Collect == "" || slices.ContainsFunc(c.Requests, func(x incident.Undetermined) bool { return x.Collect == u.Collect }):
		case u.Detail == "":
			c.addReplacement(p, u)
		default:
			if c.RequestCount++; len(c.Requests) < maxRequests {
				c.Requests = append(c.Requests, u)
			}
		}
	}
	if !slices.ContainsFunc(p.Undetermined, func(u incident.Undetermined) bool { return u.Collect == "" }) {
		c.NeedDetail++
	}
}

func (c *Case) addReplacement(p *incident.Partition, u incident.Undetermined) {
	command, whole := cmp.Or(u.Replace, u.Collect), u.Whole // shard files of earlier releases have no Replace
	c.replacements = slices.Clone(c.replacements)           // a Snapshot may be reading the old slice
	at := slices.IndexFunc(c.replacements, func(r replacement) bool { return r.command == command })
	if at < 0 {
		at, c.replacements = len(c.replacements), append(c.replacements, replacement{broker: u.Broker.Name, command: command})
	}
	r := &c.replacements[at]
	if whole && len(r.partitions) <= maxRequests && !slices.Contains(r.partitions, p.Name) {
		r.partitions = append(r.partitions, p.Name)
	}
	if whole && !slices.Contains(r.topics, p.Topic) {
		r.topics = append(r.topics, p.Topic)
	}
}

func (r replacement) String() string {
	line, whole := "on broker "+r.broker+": "+r.command, r.partitions
	if len(whole) > maxRequests {
		whole = r.topics
	}
	for _, name := range whole {
		line += bundle.Whole(name)
	}
	return line
}

// CopyAdvice returns BetterCopy if a hot copy leaves some range undetermined, and otherwise "".
func (c *Case) CopyAdvice() string {
	if c.TornCopies == c.NeedDetail {
		return ""
	}
	return c.Advice.Wait.BetterCopy()
}

// CollectAdvice says how to collect what the bundles lack, or returns nothing if they lack nothing. Bundles that
// must be replaced come first, because added detail fits only the bundle that it was requested for.
func (c *Case) CollectAdvice() (advice string, commands []string) {
	switch {
	case len(c.replacements) > 0:
		advice = "To find out, collect again, and replace all earlier bundles of these brokers with the new ones."
		for _, r := range c.replacements {
			commands = append(commands, r.String())
		}
	case c.Extension.LacksTails():
		return "", nil // collect --tails fetches that detail too
	case c.RequestCount > len(c.Requests):
		advice = "To find out, run this again with --json > verdict.jsonl and copy that file to the brokers. Run the command below there, and put the new bundles next to the first ones."
		commands = []string{"on each broker: kafsck collect LOGDIR... --missing verdict.jsonl --out $(hostname).detail.kafsck"}
	case c.RequestCount > 0:
		advice = "To find out, run the commands below and put the new bundles next to the first ones."
		for _, u := range c.Requests {
			commands = append(commands, "on broker "+u.Broker.Name+": "+u.Collect)
		}
	default:
		return "", nil
	}
	if c.diverges {
		advice += " Until then, do not start any stopped broker: it may hold the last copy of some records."
	}
	return advice, commands
}
