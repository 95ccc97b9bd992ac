package repair

import (
	"context"

	"kafsck/incident"
	"kafsck/repair/adopt"
	"kafsck/repair/plan"
	"kafsck/repair/rebuild"
	"kafsck/repair/reinstate"
)

// The types of the plans that adopt old topics or rebuild the cluster metadata.
type (
	ACL              = plan.ACL
	AdoptRequest     = adopt.Request
	Adopted          = plan.Adopted
	GroupReset       = plan.GroupReset
	AdoptedTopic     = plan.AdoptedTopic
	Position         = plan.Position
	Controller       = plan.Controller
	Expiry           = plan.Expiry
	FeatureLevel     = plan.FeatureLevel
	NewTopic         = adopt.NewTopic
	NotReady         = adopt.NotReady
	OlderMetadata    = plan.OlderMetadata
	OtherSetting     = plan.OtherSetting
	Quorum           = plan.Quorum
	Voter            = plan.Voter
	VoterSet         = plan.VoterSet
	Endpoint         = plan.Endpoint
	Rebuilt          = plan.Rebuilt
	RebuiltPartition = plan.RebuiltPartition
	RebuiltTopic     = plan.RebuiltTopic
	Refused          = reinstate.Refused
	ReinstateOptions = reinstate.Options
	Setting          = plan.Setting
	Stamp            = plan.Stamp
	Surplus          = plan.Surplus
	Unrebuilt        = plan.Unrebuilt
)

// The kinds of their actions, their edit, and the parts that rebuilt metadata may lack.
const (
	Adopt           = plan.Adopt
	RebuildMetadata = plan.RebuildMetadata
	WriteMetadata   = plan.WriteMetadata

	NoACLs           = plan.NoACLs
	NoBrokerSettings = plan.NoBrokerSettings
	NoCredentials    = plan.NoCredentials
	NoLaterChanges   = plan.NoLaterChanges
	NoQuotas         = plan.NoQuotas
	NoTopicSettings  = plan.NoTopicSettings
)

// PlanAdoption plans how the directories of deleted or -stray topics become the replicas of new topics of the same
// names. See [adopt.Plan].
func PlanAdoption(ctx context.Context, inc *incident.Incident, topics []AdoptRequest, opt ReinstateOptions) (*Plan, error) {
	return adopt.Plan(ctx, inc, topics, opt)
}

// PlanMetadata plans new cluster metadata from the partitions on disk. See [rebuild.Plan].
func PlanMetadata(ctx context.Context, inc *incident.Incident, controllers []Controller, opt ReinstateOptions) (*Plan, error) {
	return rebuild.Plan(ctx, inc, controllers, opt)
}
