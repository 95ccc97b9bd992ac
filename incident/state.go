package incident

import "kafsck/internal/admin/clusterstate"

// The types of Cluster.State and Cluster.TopicConfig.
type (
	ClusterState   = clusterstate.State
	StateSource    = clusterstate.Source
	StateNumbering = clusterstate.Numbering
	TopicConfig    = clusterstate.TopicConfig
	Setting        = clusterstate.Setting
	PropertiesFile = clusterstate.Properties
)
