package apply

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"kafsck/format/checkpoint"
	"kafsck/format/restorecall"
	"kafsck/logdir"
)

// This file verifies what a run makes of the broker's place in the elections. It reads only the journals, the files that they
// put in place, and the cluster's answer, so that no mistake of the planner can hide from it.

// verifyElections refuses a result in which an empty log can be elected cleanly, or a partition loses its next leader.
func (x *run) verifyElections(list []*journal, moved []string) error {
	moved = slices.DeleteFunc(slices.Clone(moved), func(name string) bool { return name == logdir.MetadataDir })
	if x.opt.Cluster == nil {
		return nil
	}
	wasClean, staysClean, err := markers(list)
	if err != nil || (len(moved) == 0 && wasClean == staysClean) {
		return err
	}
	survey, err := x.opt.Cluster()
	if err == nil {
		err = checkElections(survey, moved, wasClean, staysClean)
	}
	if err != nil {
		return refused("%v; nothing was moved or repaired", err)
	}
	return nil
}

// markers reports whether every clean shutdown marker of a run has a broker epoch, before the run and after it.
func markers(list []*journal) (before, after bool, err error) {
	before, after = true, true
	for _, j := range list {
		if j.Partition {
			continue
		}
		had, err := hasBrokerEpoch(j.inRoot(cleanMarker))
		has := had
		if at := slices.IndexFunc(j.Moves, func(m move) bool { return m.File == cleanMarker }); at >= 0 && err == nil {
			has, err = hasBrokerEpoch(j.waiting(cleanMarker))
		}
		if err != nil {
			return false, false, err
		}
		before = before && had
		after = after && has
	}
	return before, after, nil
}

func hasBrokerEpoch(marker string) (bool, error) {
	content, err := os.ReadFile(marker)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil && checkpoint.ParseCleanShutdown(content).HasBrokerEpoch, err
}

func checkElections(s *restorecall.Survey, moved []string, wasClean, staysClean bool) error {
	self := s.Broker
	for _, name := range moved {
		p := s.Partitions[name]
		switch {
		case p == nil || p.Leader == self || !s.IsUp(p.Leader):
			return fmt.Errorf("no other running broker leads %s", name)
		case slices.Contains(p.ISR, self):
			return fmt.Errorf("broker %d is still in the ISR of %s", self, name)
		case staysClean && (p.IsELRUnknown || slices.Contains(p.ELR, self)):
			return fmt.Errorf("broker %d could be elected with an empty log of %s, because its clean shutdown marker would stay", self, name)
		}
	}
	if !wasClean || staysClean {
		return nil
	}
	isStopped := func(id int32) bool { return id != self && !s.IsUp(id) }
	for _, name := range slices.Sorted(maps.Keys(s.Partitions)) {
		p := s.Partitions[name]
		eligible := p.ELR
		if p.IsELRUnknown {
			eligible = p.Replicas
		}
		wouldLead := p.Leader < 0 && len(p.ISR) == 0 && slices.Contains(eligible, self)
		if wouldLead && slices.ContainsFunc(eligible, isStopped) {
			return fmt.Errorf("without its clean shutdown marker, broker %d could not lead %s, which would wait for a stopped broker", self, name)
		}
	}
	return nil
}
