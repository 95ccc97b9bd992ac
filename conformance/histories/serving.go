package main

import (
	"slices"
	"strings"
)

// checksOthers reports whether a step has the operator with one disk list the partitions without a leader.
func checksOthers(s step) bool {
	return s.Kind == "inspect" && strings.Contains(s.Command, "--unavailable-partitions")
}

// doOthersServe reports whether that command answers, and lists only what the steps allow: partitions without another replica,
// and those that its condition expects to wait for this broker.
func (o *operator) doOthersServe(s step) bool {
	if !o.ControllerUp || o.areAllDown() {
		return false
	}
	return !slices.ContainsFunc(o.Partitions, func(p partitionStatus) bool {
		isExpected := slices.Contains(s.Condition.Partitions, p.Topic+"-0")
		return p.Leader <= 0 && !isExpected && !slices.Equal(p.Replicas, o.given.Brokers)
	})
}
