package verdict

import (
	"slices"

	"kafsck/incident/model"
)

// Extension says whether the shorter replicas must be extended with the records of longer ones before the
// brokers start. It also has what is needed to do that from bundles.
type Extension struct {
	// Needed means that a crash has shortened a replica that Kafka may elect.
	Needed bool
	// Possible means that a plan can add records to some replica.
	Possible bool
	// Running are the running brokers that prevent the extension. A plan never changes a partition while one of its
	// brokers is running.
	Running []model.BrokerRef
	// Blocked totals the records that are at risk in the partitions of those brokers.
	Blocked Totals
	// Folder is the name of the folder with the bundles, or "" if there are no bundles.
	Folder string
	// Brokers lists the brokers whose bundle has a replica of a crashed partition.
	Brokers []BundledBroker
}

// BundledBroker is a broker whose input is a bundle.
type BundledBroker model.BundledBroker

// LacksTails reports whether collect --tails has to run on some broker before a plan can be made.
func (x *Extension) LacksTails() bool {
	return x.Needed && slices.ContainsFunc(x.Brokers, func(b BundledBroker) bool { return b.LacksTails })
}

func (x *Extension) add(p *model.Partition, f *model.Facts) {
	if f.Extend && len(f.Running) > 0 {
		x.Blocked.Add(Total(p.Topic, p.Losses))
	}
	if f.Extend {
		x.Needed, x.Possible, x.Running = true, x.Possible || f.Extensible, Union(x.Running, f.Running...)
	}
	for _, b := range f.Bundles {
		x.Folder, x.Brokers = f.BundleFolder, slices.Clone(x.Brokers) // a Snapshot may be reading the old slice
		if i := slices.IndexFunc(x.Brokers, func(old BundledBroker) bool { return old.Name == b.Name }); i >= 0 {
			x.Brokers[i].LacksTails = x.Brokers[i].LacksTails || b.LacksTails
		} else {
			x.Brokers = append(x.Brokers, BundledBroker(b))
		}
	}
}

// AwaitsExtension reports whether a crash has left a partition's replicas with different lengths. The plan that extends
// them also resolves their differences and the resulting findings, so the verdict lists neither.
func AwaitsExtension(p *model.Partition) bool {
	crash := p.PendingCrash()
	return crash != nil && (crash.Shortest != nil || p.NeedsExtension())
}
