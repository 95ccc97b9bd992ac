package model

import (
	"slices"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/broker/kafkacmd"
)

// TopicConfig resolves the settings of a topic. It also works when the cluster state is unknown.
func (cl *Cluster) TopicConfig(topic string) clusterstate.TopicConfig {
	return clusterstate.NewTopicConfig(cl.State, cl.Properties, topic)
}

// Config resolves the settings of the partition's topic. The cluster state is ignored if it does
// not know this topic, because any settings under that name would belong to another topic. A deleted
// topic has the settings that it had last.
func (p *Partition) Config() clusterstate.TopicConfig {
	if p.Metadata.Topic == nil {
		return clusterstate.NewTopicConfig(nil, p.Cluster.Properties, p.Topic)
	}
	config := p.Cluster.TopicConfig(p.Metadata.Topic.Name)
	if p.Metadata.Removed {
		return config.At(p.Metadata.Topic.RemovedAt - 1)
	}
	return config
}

// Numbering returns how the source of the cluster state numbers its changes.
func (cl *Cluster) Numbering() clusterstate.Numbering {
	if cl == nil || cl.State == nil {
		return clusterstate.Numbering{}
	}
	return cl.State.Source.Numbering
}

// MinISR returns the min.insync.replicas of a topic and where it is set: in the cluster state, or else by --min-isr
// or --server-properties. If it is set nowhere, the result is 0 rather than Kafka's default, because a wrong value
// could prove that uncommitted records were committed.
func MinISR(config clusterstate.TopicConfig, static int, staticSource string) (n int, source string) {
	if s := config.Get(clusterstate.MinISR); s.Dynamic() {
		return int(s.Int()), s.From()
	}
	if static > 0 {
		return static, staticSource
	}
	return 0, ""
}

// LikelyRelease returns the release of Kafka that ReleaseFor chooses if none is given.
func LikelyRelease(cl *Cluster) broker.Version {
	v, _ := cl.ReleaseFor(broker.Latest, false)
	return v
}

// MayIgnoreUnclean reports whether the metadata.version allows controllers older than 3.9, which
// do not obey unclean.leader.election.enable.
func MayIgnoreUnclean(cl *Cluster) bool {
	v := LikelyRelease(cl)
	return !cl.UsesZooKeeper() && !kafkacmd.KRaftUnclean.In(v)
}

// UncleanSetting returns the unclean.leader.election.enable that the last active controller applies to a
// topic (ConfigurationControlManager.uncleanLeaderElectionEnabledForTopic).
func (inc *Inputs) UncleanSetting(cl *Cluster, topic string) UncleanSetting {
	config := cl.TopicConfig(topic)
	s := config.OnController().Get(clusterstate.UncleanElection)
	switch {
	case s.Dynamic():
		return UncleanSetting{Enabled: s.Bool(), Source: s.From()}
	case slices.ContainsFunc(cl.Properties, clusterstate.Properties.IsController):
		return UncleanSetting{Enabled: s.Bool(), Source: "--server-properties"}
	}
	if cl.UsesZooKeeper() && len(cl.Properties) > 0 { // any broker can become the controller
		s = config.Get(clusterstate.UncleanElection)
		return UncleanSetting{Enabled: s.Bool(), Source: "--server-properties"}
	}
	// A broker's server.properties does not configure the controller. But if that file enables
	// unclean elections, the controller's file probably does too, and it is safer to expect an
	// unclean election.
	if s = config.Get(clusterstate.UncleanElection); s.Bool() {
		return UncleanSetting{Enabled: true, Source: s.From()}
	}
	return UncleanSetting{Unknown: true}
}

// StaticProperties returns the server.properties files of a run. A caller that has set only
// ServerProperties gets them as one file without a name.
func StaticProperties(opt *Options) []clusterstate.Properties {
	if len(opt.PropertyFiles) == 0 && opt.ServerProperties != nil {
		return []clusterstate.Properties{{Values: opt.ServerProperties}}
	}
	return opt.PropertyFiles
}
