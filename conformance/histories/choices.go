package main

import (
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/internal/decision"
	"kafsck/internal/historytest"
)

// isForJudge reports whether a line of a script is no event.
func isForJudge(line string) bool {
	verb, _, _ := strings.Cut(line, " ")
	return slices.Contains([]string{"operator", "faults", repeatsLine, lawVerb, beforeStart, afterStart}, verb)
}

// hasSingleFault reports whether a script says that it has no fault, or one.
func hasSingleFault(script []string) bool {
	return slices.Contains(script, "faults 0") || slices.Contains(script, "faults 1")
}

// choice is a decision that the files leave to a person, even after one fault.
type choice struct {
	reason string
	isAt   func(o *operator) bool
}

var realChoices = []choice{
	{"One disk cannot show what is lost after an unclean election, or who may start while the others are down too.", needsOtherDisks},
	{"The cluster shows that the start has to wait for another node, or for another disk.", awaitsOthers},
	{"The only disk is empty, which is either a dead disk or a missing mount.", asksForOnlyDisk},
	{"A remote segment of a lost fork may be the last copy of its records, and kafsck cannot fetch it.", stopsAtLostRemoteSegment},
	{"Only an outage tells a gap in a running broker's log from a segment that was deleted during the copy.", stopsAtUndetermined},
}

func stopsAtLostRemoteSegment(o *operator) bool {
	return o.lastStep.Finding.Code == finding.RemoteSegmentNotInLineage
}

func stopsAtUndetermined(o *operator) bool { return o.lastStep.Obstacle == decision.Undetermined }

func asksForOnlyDisk(o *operator) bool {
	return o.lastStep.Kind == "add-input" && len(o.Brokers) == 1 && !o.history.Orders().Brokers[0].HasLog()
}

// needsOtherDisks holds for the operator with one disk, unless that broker is the only one that is down, and no leader lacks a record.
func needsOtherDisks(o *operator) bool {
	asks := o.lastStep.Kind == "add-input" || checksOthers(o.lastStep)
	othersServe := o.ControllerUp && slices.Equal(o.down(), o.given.Brokers)
	isCommonCase := othersServe && o.history.UncleanElections == 0 && !o.history.HasLoss()
	return o.seesOneBroker() && !o.habit.asks && asks && !isCommonCase
}

// awaitsOthers holds for the asking operator if a step waits while another node is down, or if a partition has no leader and
// this broker's copy is damaged or gone.
func awaitsOthers(o *operator) bool {
	if !o.habit.asks {
		return false
	}
	areOthersUp := o.ControllerUp && !slices.ContainsFunc(o.down(), func(id int) bool { return id != o.ownBroker() })
	hasNoIntactLeader := slices.ContainsFunc(o.history.Partitions, func(p *historytest.Partition) bool {
		own := p.Brokers[o.ownBroker()-1]
		return !p.Serving && (own.Damaged || !own.HasLog())
	})
	return hasNoIntactLeader || (waits(o.lastStep) && !areOthersUp)
}

// wantRealChoice is the law that the steps reach their end after one fault.
func (o *operator) wantRealChoice() {
	if !hasSingleFault(o.history.Script) || len(o.result.Violations) > 0 {
		return
	}
	if at := slices.IndexFunc(realChoices, func(c choice) bool { return c.isAt(o) }); at >= 0 {
		o.note("(a real choice: %s)", realChoices[at].reason)
		return
	}
	o.result.Violate("step/undecided", "after one fault, the steps stop at: [%s] %s %s", o.lastStep.Kind, o.lastStep.Text, o.lastStep.Command)
}
