package rebuild

import (
	"maps"
	"slices"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/releases"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// lastWithZooKeeper is the release that is assumed for brokers that ran with ZooKeeper. Kafka 4 can run its
// metadata too.
var lastWithZooKeeper = broker.Version{Major: 3, Minor: 9}

// chooseFeatures sets the feature levels, and the oldest release that can run them.
func (b *planner) chooseFeatures(remnants []remnant) error {
	v, levels := broker.Latest, map[string]int16{}
	remnant, found := lists.Find(remnants, func(r remnant) bool { return len(r.Features[plan.MetadataVersion]) > 0 })
	switch {
	case b.opt.KafkaNamed:
		v = b.opt.Kafka
	case found:
		for name := range remnant.Features {
			levels[name], _ = remnant.FeatureAt(clusterstate.Now, name)
		}
		v, b.Plan.KafkaWhy = model.FirstRelease(levels[plan.MetadataVersion]), "the older metadata have the features of that release"
	case b.FromZooKeeper:
		v, b.Plan.KafkaWhy = lastWithZooKeeper, "it is the last release with ZooKeeper"
	case b.anyDir(func(d *logdir.LogDir) bool { return d.Bootstrap != nil }):
		return &repair.NeedRelease{Why: "the new metadata must suit the brokers' release. Kafka 4.3 or older formatted them, but they may have been upgraded since"}
	}
	if v.Before(3, 3) {
		return assemble.Refusef("kafsck writes metadata for Kafka 3.3 and later, not for %s. Upgrade the brokers, and name that release with --kafka", v)
	}
	if len(levels) == 0 {
		for _, r := range releases.All {
			if !v.Before(r.Major, r.Minor) {
				levels[plan.MetadataVersion] = r.DefaultLevel
				maps.Copy(levels, r.Features)
			}
		}
	}
	delete(levels, "eligible.leader.replicas.version")
	for _, name := range lists.SortedKeys(levels) {
		if levels[name] > 0 {
			b.Features = append(b.Features, plan.FeatureLevel{Name: name, Level: levels[name]})
		}
	}
	if b.Dynamic() && v.Before(3, 9) {
		return assemble.Refusef("a dynamic quorum needs Kafka 3.9 or later, not %s. Give --controller the ids alone, or name the release with --kafka", v)
	}
	b.release, b.Plan.Kafka = v, v.String()
	return nil
}

func (b *planner) anyDir(match func(*logdir.LogDir) bool) bool {
	return slices.ContainsFunc(b.Cluster.Brokers, func(node *logdir.Broker) bool { return slices.ContainsFunc(node.Dirs, match) })
}
