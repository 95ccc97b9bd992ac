// Package controller models how a KRaft controller changes the leader, the ISR, the eligible
// leader replicas (ELR) and the last known leader of a partition when brokers go down and come
// back. It follows ReplicationControlManager and PartitionChangeBuilder of Kafka 3.9 to 4.4.
package controller

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// Rules are the settings under which a controller elects.
type Rules struct {
	ELR     bool // the feature eligible.leader.replicas.version is on
	MinISR  int
	Unclean bool // unclean.leader.election.enable
	// Before4 is a controller of Kafka 3, which changes no partition when a broker registers.
	Before4 bool
}

// RulesAt returns the rules for a topic at an offset of the cluster state. Unclean is left false,
// because it may be set in the controller's server.properties.
func RulesAt(state *clusterstate.State, offset int64, topic string) Rules {
	r := Rules{MinISR: 1}
	if level, ok := state.FeatureAt(offset, "eligible.leader.replicas.version"); ok {
		r.ELR = level > 0
	}
	if level, ok := state.FeatureAt(offset, "metadata.version"); ok {
		r.Before4 = level < firstOfKafka4
	}
	// With ELR on, Kafka keeps this setting in the metadata. Without, elections do not use it.
	if s := clusterstate.NewTopicConfig(state, nil, topic).At(offset).Get(clusterstate.MinISR); s.Dynamic() {
		r.MinISR = int(s.Int())
	}
	return r
}

// firstOfKafka4 is the metadata.version 4.0-IV0.
const firstOfKafka4 = 22

// Partition is what a controller knows of a partition. Its methods return the next state and
// modify no list.
type Partition struct {
	Rules
	Replicas, ISR, ELR []int32
	Leader             int32 // -1 if there is none
	LastKnown          int32 // the last known leader, -1 none
	// Active are the brokers that are registered and not fenced. The controller takes a broker
	// that has died for active until it fences it.
	Active []int32
}

// At returns the state that a change in the metadata describes.
func At(c *kraft.Change, rules Rules, active []int32) Partition {
	p := Partition{Rules: rules, Replicas: c.Replicas, ISR: c.ISR, ELR: c.ELR, Leader: c.Leader, LastKnown: -1, Active: active}
	if len(c.LastKnownELR) == 1 {
		p.LastKnown = c.LastKnownELR[0]
	}
	return p
}

// Fence is a broker's controlled shutdown, or the end of its session.
func (p Partition) Fence(broker int32) Partition {
	p.Active = without(p.Active, broker)
	if !slices.Contains(p.ISR, broker) {
		return p
	}
	return p.change(without(p.ISR, broker), -1)
}

// Register is the registration of a broker's new process. After an unclean shutdown the broker
// may have lost committed records, so it also leaves the ELR. Without ELR the controller makes
// no such distinction, and the last member of the ISR keeps its place.
func (p Partition) Register(broker int32, clean bool) Partition {
	p.Active = without(p.Active, broker)
	switch {
	case p.Before4:
		return p
	case clean || !p.Rules.ELR:
		return p.Fence(broker)
	}
	if !slices.Contains(p.ISR, broker) && !slices.Contains(p.ELR, broker) {
		return p
	}
	return p.change(without(p.ISR, broker), broker)
}

// Unfence is the moment at which a registered broker begins to serve.
func (p Partition) Unfence(broker int32) Partition {
	p.Active = append(without(p.Active, broker), broker)
	if p.Leader >= 0 {
		return p
	}
	return p.change(p.ISR, -1)
}

// Start is the whole start of a broker that the controller has fenced.
func (p Partition) Start(broker int32, clean bool) Partition {
	return p.Register(broker, clean).Unfence(broker)
}

// change applies a new ISR and holds an election. crashed is a broker that must leave the ELR, or -1.
func (p Partition) change(isr []int32, crashed int32) Partition {
	next := p
	next.ELR = nil
	if p.Rules.ELR && len(isr) < min(p.MinISR, len(p.Replicas)) {
		// A broker that a reassignment has removed stays in the ELR, although it cannot be elected.
		for _, b := range lists.AppendNew(slices.Clip(p.Replicas), p.ELR...) {
			if (slices.Contains(p.ELR, b) || slices.Contains(p.ISR, b)) && !slices.Contains(isr, b) && b != crashed {
				next.ELR = append(next.ELR, b)
			}
		}
	}
	next.ISR = isr
	next.Leader = next.elect()
	switch {
	case next.Leader < 0 && !p.Rules.ELR:
		if len(isr) == 0 {
			next.ISR = p.ISR
		}
	case next.Leader < 0:
		if p.Leader >= 0 {
			next.LastKnown = p.Leader
		}
	case slices.Contains(isr, next.Leader):
		next.LastKnown = -1
	case slices.Contains(next.ELR, next.Leader):
		next.ISR, next.ELR, next.LastKnown = []int32{next.Leader}, without(next.ELR, next.Leader), -1
	default:
		next.ISR, next.ELR, next.LastKnown = []int32{next.Leader}, nil, -1
	}
	return next
}

// elect returns the first active broker of: the leader, the ISR or else the ELR in the order of
// the assignment, the last known leader once both are empty, and all replicas if unclean
// elections are on.
func (p Partition) elect() int32 {
	clean := p.ISR
	if len(clean) == 0 {
		clean = p.ELR
	}
	order := lists.Filter(slices.Concat([]int32{p.Leader}, p.Replicas), func(b int32) bool { return slices.Contains(clean, b) })
	if len(clean) == 0 && p.Rules.ELR {
		order = append(order, p.LastKnown)
	}
	if p.Unclean {
		order = append(order, p.Replicas...)
	}
	for _, b := range order {
		if slices.Contains(p.Active, b) {
			return b
		}
	}
	return -1
}

func without(list []int32, broker int32) []int32 {
	return lists.Without(list, func(b int32) bool { return b == broker })
}
