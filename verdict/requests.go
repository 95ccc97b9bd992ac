package verdict

import (
	"cmp"
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/verdict/keep"
	"kafsck/verdict/supplement"
)

// maxRequests limits how many collect commands are printed, and how many partitions one of them names.
const maxRequests = 6

// replacement is a bundle that must be collected again.
type replacement struct {
	broker, command    string
	partitions, topics []string // the new bundle must fingerprint these in full
}

func (c *Case) addRequests(p *model.Partition) {
	for _, u := range p.Undetermined {
		switch {
		case u.Collect == "" || slices.ContainsFunc(c.Requests, func(x model.Undetermined) bool { return x.Collect == u.Collect }):
		case u.ForAcks:
			c.forAcks = withReplacement(c.forAcks, p, u)
		case u.Detail == "":
			c.replacements = withReplacement(c.replacements, p, u)
		default:
			if c.RequestCount++; len(c.Requests) < maxRequests {
				c.Requests = append(c.Requests, u)
			}
		}
	}
	if !slices.ContainsFunc(p.Undetermined, func(u model.Undetermined) bool { return u.Collect == "" }) {
		c.NeedDetail++
	}
}

func withReplacement(list []replacement, p *model.Partition, u model.Undetermined) []replacement {
	command, whole := cmp.Or(u.Replace, u.Collect), u.Whole // shard files of earlier releases have no Replace
	list = slices.Clone(list)                               // a Snapshot may be reading the old slice
	at := slices.IndexFunc(list, func(r replacement) bool { return r.command == command })
	if at < 0 {
		at = len(list)
		list = append(list, replacement{broker: u.Broker.Name, command: command})
	}
	r := &list[at]
	if whole && len(r.partitions) <= maxRequests && !slices.Contains(r.partitions, p.Name) {
		r.partitions = append(r.partitions, p.Name)
	}
	if whole && !slices.Contains(r.topics, p.Topic) {
		r.topics = append(r.topics, p.Topic)
	}
	return list
}

// whole returns the values of --whole.
func (r replacement) whole() []string {
	if len(r.partitions) > maxRequests {
		return r.topics
	}
	return r.partitions
}

func (r replacement) String() string {
	line := r.command
	for _, name := range r.whole() {
		line += bundle.Whole(name)
	}
	return line
}

// Collection is a command that collects what a bundle lacks.
type Collection struct{ Broker, Command string }

// Collections says how to collect the data that the bundles lack, unless collect --tails does that. Bundles that must
// be replaced come first, because added detail is valid only for the bundle that it was requested for.
func (c *Case) Collections() (advice string, list []Collection) {
	switch {
	case len(c.replacements) > 0:
		return "Collect again, and replace all earlier bundles of the broker with the new one.", collectionsOf(c.replacements)
	case c.RequestCount == 0, c.TailsHaveDetail():
		return "", nil
	}
	for _, u := range c.Requests {
		list = append(list, Collection{u.Broker.Name, u.Collect})
	}
	return "Collect the missing detail, and put the new bundle next to the first ones.", list
}

// TailsHaveDetail reports whether the detail for the undetermined ranges is left to collect --tails. That is so if the
// brokers have to be visited for records anyway, or if the ranges are too many to list.
func (c *Case) TailsHaveDetail() bool {
	forRecords := slices.ContainsFunc(c.Visits, func(v model.Visit) bool { return v.Lost }) || c.Extension.LacksTails()
	return c.RequestCount > 0 && len(c.Visits) > 0 && (forRecords || c.RequestCount > len(c.Requests))
}

// CollectionsForAcks returns the commands for new bundles in which acknowledged records can be looked up.
func (c *Case) CollectionsForAcks() []Collection { return collectionsOf(c.forAcks) }

// Replacements reports whether Collections asks for new bundles, and returns what those have to hash in full.
func (c *Case) Replacements() (whole []string, needed bool) {
	return wholeOf(c.replacements), len(c.replacements) > 0
}

// WholeForAcks returns what the bundles of CollectionsForAcks have to hash in full.
func (c *Case) WholeForAcks() []string { return wholeOf(c.forAcks) }

func wholeOf(replacements []replacement) (names []string) {
	for _, r := range replacements {
		names = append(names, r.whole()...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func collectionsOf(replacements []replacement) (list []Collection) {
	for _, r := range replacements {
		list = append(list, Collection{r.broker, r.String()})
	}
	return list
}

// findVisits finds the brokers on which collect --tails fetches something for a partition.
func findVisits(p *model.Partition, f *model.Facts) {
	add := func(c *model.Copy, v model.Visit) {
		v.Broker = c.Broker
		f.Visits = withVisit(f.Visits, v)
	}
	bundled, found := lists.Find(p.Copies, func(c *model.Copy) bool { return c.Readable() && c.Log.FromBundle() })
	if !found {
		return
	}
	// The closing check can ask for records although no partition needs a visit.
	f.BundleFolder = bundleFolder(bundled)
	f.NeedsMarkers = len(supplement.TransactionsCutAt(p)) > 0
	if c := supplement.WithOlderMarkers(p); c != nil {
		f.WithOlderMarkers = []model.BrokerRef{c.Broker}
	}
	for _, r := range supplement.Of(p) {
		add(r.Copy, model.Visit{Records: r.Detail == bundle.Records, Lost: r.Lost})
	}
	for _, x := range keep.Unkept(p) {
		if x.Copy.Log.FromBundle() && x.Bytes() <= keep.DefaultLimit { // a folder asks before it keeps more
			add(x.Copy, model.Visit{Records: true, Unkept: true})
		}
	}
}

// VisitsForMarkers returns the brokers whose logs may have older transactions that a loss has affected.
func (c *Case) VisitsForMarkers() []model.BrokerRef {
	if !c.needsMarkers {
		return nil
	}
	return c.withOlderMarkers
}

func (c *Case) addVisits(f *model.Facts) {
	c.needsMarkers = c.needsMarkers || f.NeedsMarkers
	c.withOlderMarkers = Union(c.withOlderMarkers, f.WithOlderMarkers...)
	c.BundleFolder = cmp.Or(c.BundleFolder, f.BundleFolder)
	for _, v := range f.Visits {
		c.Visits = withVisit(c.Visits, v)
	}
}

// withVisit does not modify list, because a Snapshot may be reading it.
func withVisit(list []model.Visit, v model.Visit) []model.Visit {
	list = slices.Clone(list)
	at := slices.IndexFunc(list, func(old model.Visit) bool { return old.Broker == v.Broker })
	if at < 0 {
		return append(list, v)
	}
	list[at].Records = list[at].Records || v.Records
	list[at].Lost = list[at].Lost || v.Lost
	list[at].Unkept = list[at].Unkept || v.Unkept
	return list
}

// onlyFollowersAreTorn reports whether the leader's copy is complete, and no bundle lacks detail.
func onlyFollowersAreTorn(p *model.Partition) bool {
	leader := p.Ruling.Leader
	return p.Ruling.Judged && leader != nil && !p.Ruling.Guess && p.PendingCrash() == nil &&
		!slices.ContainsFunc(p.Undetermined, func(u model.Undetermined) bool { return u.Broker == *leader || u.Collect != "" })
}
