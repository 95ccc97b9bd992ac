package incident

import (
	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/internal/admin/clusterstate"
)

// The types of Cluster.State and Cluster.TopicConfig.
type (
	ClusterState   = clusterstate.State
	StateSource    = clusterstate.Source
	StateNumbering = clusterstate.Numbering
	TopicConfig    = clusterstate.TopicConfig
	Setting        = clusterstate.Setting
	PropertiesFile = clusterstate.Properties
)

// LeaderByFlag is the basis of a ruling whose leader Options.Leaders names.
const LeaderByFlag = model.LeaderByFlag

// FirstRelease returns the oldest release that knows a level of metadata.version.
func FirstRelease(level int16) broker.Version { return model.FirstRelease(level) }
