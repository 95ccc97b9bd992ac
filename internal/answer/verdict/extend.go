package verdict

import (
	"path/filepath"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/tails"
	"kafsck/internal/files/bundle"
)

// Extension says whether the shorter replicas must be extended with the records of longer ones before the
// brokers start. It also has what is needed to do that from bundles.
type Extension struct {
	// Needed means that a crash has shortened a replica that Kafka may elect.
	Needed bool
	// Folder is the name of the folder with the bundles, or "" without any.
	Folder string
	// Brokers lists the brokers whose bundle has a replica of a crashed partition.
	Brokers []BundledBroker
}

// BundledBroker is a broker whose input is a bundle. Its repair has to be planned on the broker itself.
type BundledBroker struct {
	Name   string
	Bundle string   // the name of its file, without the extension
	Dirs   []string // its log directories on the broker
	// LacksTails means that its bundle lacks the last records of some log, which collect --tails can add.
	LacksTails bool
}

// LacksTails reports whether collect --tails has to run on some broker before a plan can be made.
func (x *Extension) LacksTails() bool {
	return x.Needed && slices.ContainsFunc(x.Brokers, func(b BundledBroker) bool { return b.LacksTails })
}

// isExtensible reports whether a crash has left replicas of different lengths that a plan can extend. A plan never
// changes a partition while one of its brokers is running.
func isExtensible(p *incident.Partition) bool {
	crash := p.PendingCrash()
	return crash != nil && crash.Shortest != nil && len(tails.Running(p)) == 0
}

func (x *Extension) add(p *incident.Partition) {
	if p.PendingCrash() == nil {
		return
	}
	x.Needed = x.Needed || isExtensible(p)
	bundled := slices.DeleteFunc(p.ReadableLive(), func(c *incident.Copy) bool { return !c.Log.FromBundle() })
	if len(bundled) == 0 {
		return
	}
	extension := tails.Of(p)
	if extension == nil {
		return
	}
	x.Brokers = slices.Clone(x.Brokers) // a Snapshot may be reading the old slice
	requests := extension.Requests()
	for _, c := range bundled {
		b := x.broker(c)
		b.LacksTails = b.LacksTails || slices.ContainsFunc(requests, func(r tails.Request) bool { return r.Source.Broker == c.Broker }) ||
			slices.ContainsFunc(p.Undetermined, func(u incident.Undetermined) bool { return u.Broker == c.Broker && u.Detail != "" && len(requests) > 0 })
	}
}

func (x *Extension) broker(c *incident.Copy) *BundledBroker {
	if i := slices.IndexFunc(x.Brokers, func(b BundledBroker) bool { return b.Name == c.Broker.Name }); i >= 0 {
		return &x.Brokers[i]
	}
	in := c.Log.Partition.Collected.LogDir.Bundle
	b := BundledBroker{Name: c.Broker.Name, Bundle: strings.TrimSuffix(in.Name, bundle.Extension)}
	for _, d := range in.LogDirs {
		b.Dirs = append(b.Dirs, d.Source)
	}
	x.Folder, x.Brokers = filepath.Base(filepath.Dir(in.Path)), append(x.Brokers, b)
	return &x.Brokers[len(x.Brokers)-1]
}
