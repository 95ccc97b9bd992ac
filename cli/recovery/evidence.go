package recovery

import (
	"fmt"
	"io"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/folder"
	"kafsck/cli/input"
	"kafsck/cli/repairrun"
	"kafsck/cli/statement"
	"kafsck/format/archive"
	"kafsck/format/restorecall"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/logdir"
)

// evidence is what the folder's newest round says about the nodes.
type evidence struct {
	survey
	clusterID    string
	dir, nextDir string
	moment       folder.Moment
	stated       statement.List
}

// survey is what the listings and the metadata of some inputs show.
type survey struct {
	nodes map[int32]nodeState
	// sources counts the nodes, also those without an id, and ZooKeeper's directories.
	sources int
	isQuick bool
	voters  []int32
	// cluster is the state according to the metadata. It is nil without those.
	cluster *restorecall.Cluster
}

type nodeState struct {
	running, isBroker bool
	// restarted is set if the node has registered since the moment of the survey's caller.
	restarted  bool
	dirs       int
	modifiedUs int64
}

// silent returns an app for reading inputs without a word, since the verdict reports on them. Close its Opener.
func (r *recovery) silent() *console.App {
	a := r.app.Nested(io.Discard, io.Discard)
	a.Opener = &archive.Opener{Context: r.app.Opener.Context, TmpDir: r.app.Opener.TmpDir}
	return a
}

func (r *recovery) evidence() (*evidence, error) {
	a := r.silent()
	defer a.Opener.Close()
	run, err := folder.Enter(r.Folder, folder.Command{App: a})
	if err != nil {
		return nil, err
	}
	e := &evidence{clusterID: run.ClusterID, dir: run.Latest().Dir, nextDir: run.NextRound(), moment: run.Moment, stated: run.Stated}
	e.survey, err = surveyOf(a, run.Inputs, run.Moment)
	return e, err
}

func surveyOf(a *console.App, paths []string, since folder.Moment) (survey, error) {
	c, err := logdir.Discover(paths, logdir.Options{Opener: a.Opener})
	if err != nil {
		c.Close()
		return survey{}, err
	}
	defer c.Close()
	inc := incident.Open(c, incident.Options{Quick: true})
	s := survey{nodes: map[int32]nodeState{}, sources: len(c.Brokers) + len(c.ZooKeeper), isQuick: input.HasQuickBundle(c)}
	for _, cl := range inc.Clusters {
		s.voters = append(s.voters, cl.Quorum.Voters...)
		for _, b := range cl.Brokers {
			if b.IDKnown {
				s.nodes[b.ID] = nodeState{
					running:    slices.ContainsFunc(b.Dirs, (*logdir.LogDir).InUse),
					isBroker:   !cl.IsDedicatedController(b),
					restarted:  folder.StartedSince(inc, since, b.ID),
					dirs:       len(b.Dirs),
					modifiedUs: repairrun.ModifiedUs(b),
				}
			}
		}
		if cl.State != nil {
			s.cluster = healthOf(cl)
		}
	}
	return s, nil
}

// needsVoter reports whether a node is a voter of a quorum that has no majority without its dead members.
func (s *survey) needsVoter(id int32, dead []string) bool {
	alive := slices.DeleteFunc(slices.Clone(s.voters), func(voter int32) bool { return slices.Contains(dead, fmt.Sprint(voter)) })
	return slices.Contains(s.voters, id) && 2*len(alive) <= len(s.voters)
}

func healthOf(cl *model.Cluster) *restorecall.Cluster {
	h := &restorecall.Cluster{ID: cl.ID}
	for id := range cl.State.Brokers {
		if model.IsInService(cl, id) {
			h.Up = append(h.Up, id)
		}
	}
	for id, p := range cl.State.Partitions {
		if topic := cl.State.Topics[id.Topic]; topic == nil || topic.RemovedAt >= 0 {
			continue
		}
		now := p.Changes[len(p.Changes)-1]
		if now.Leader < 0 {
			h.Leaderless++
		}
		if len(now.ISR) < len(now.Replicas) {
			h.UnderReplicated++
		}
	}
	return h
}

// differs reports whether newer inputs show something else of some nodes, or of any if ids is empty.
func (s *survey) differs(now *survey, ids []int32) bool {
	for id, state := range now.nodes {
		if s.nodes[id] != state && (len(ids) == 0 || slices.Contains(ids, id)) {
			return true
		}
	}
	return now.sources > s.sources || s.isQuick && !now.isQuick
}

// outdatesStart reports whether a node is down in newer inputs, and has run or been changed since these.
func (s *survey) outdatesStart(now *survey) bool {
	for id, state := range now.nodes {
		old, wasSeen := s.nodes[id]
		hasChanged := state.restarted || (wasSeen && state != old)
		if !state.running && hasChanged {
			return true
		}
	}
	return false
}
