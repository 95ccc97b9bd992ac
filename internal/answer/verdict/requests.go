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
	partitions, topics []string // the new bundle must fingerprint these in full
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
	line, whole := r.command, r.partitions
	if len(whole) > maxRequests {
		whole = r.topics
	}
	for _, name := range whole {
		line += bundle.Whole(name)
	}
	return line
}

// Collection is a command that collects what a bundle lacks. Broker is empty if it has to run on every broker.
type Collection struct{ Broker, Command string }

// Collections says how to collect the data that the bundles lack, if any. Bundles that must be replaced come first,
// because added detail is valid only for the bundle that it was requested for.
func (c *Case) Collections() (advice string, list []Collection) {
	switch {
	case len(c.replacements) > 0:
		for _, r := range c.replacements {
			list = append(list, Collection{r.broker, r.String()})
		}
		return "Collect again, and replace all earlier bundles of the broker with the new one.", list
	case c.Extension.LacksTails(), c.RequestCount == 0: // collect --tails fetches that detail too
		return "", nil
	case c.RequestCount > len(c.Requests):
		return "Run this again with --json > verdict.jsonl and copy that file to the brokers. Collect there what it lists, and put the new bundles next to the first ones.",
			[]Collection{{Command: "kafsck collect LOGDIR... --missing verdict.jsonl --out $(hostname).detail.kafsck"}}
	}
	for _, u := range c.Requests {
		list = append(list, Collection{u.Broker.Name, u.Collect})
	}
	return "Collect the missing detail, and put the new bundle next to the first ones.", list
}

// onlyFollowersAreTorn reports whether the leader's copy is complete, and no bundle lacks detail.
func onlyFollowersAreTorn(p *incident.Partition) bool {
	leader := p.Ruling.Leader
	return p.Ruling.Judged && leader != nil && !p.Ruling.Guess && p.PendingCrash() == nil &&
		!slices.ContainsFunc(p.Undetermined, func(u incident.Undetermined) bool { return u.Broker == *leader || u.Collect != "" })
}
