package model

import "kafsck/internal/admin/clusterstate"

// TopicConfig resolves the settings of a topic. It also works when the cluster state is unknown.
func (cl *Cluster) TopicConfig(topic string) clusterstate.TopicConfig {
	return clusterstate.NewTopicConfig(cl.State, cl.Properties, topic)
}

// StaticProperties returns the server.properties files of a run. A caller that has set only
// ServerProperties gets them as one file without a name.
func StaticProperties(opt *Options) []clusterstate.Properties {
	if len(opt.PropertyFiles) == 0 && opt.ServerProperties != nil {
		return []clusterstate.Properties{{Values: opt.ServerProperties}}
	}
	return opt.PropertyFiles
}
