package inspect

import (
	"slices"
	"sync"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
)

// maxSpaceSigns bounds how many signs of a full disk are kept.
const maxSpaceSigns = 100_000

// SpaceSigns collects the signs of a full disk from all partitions.
type SpaceSigns struct {
	mu   sync.Mutex
	list []check.SpaceSign
}

// Add keeps the signs in the copies of a judged partition.
func (s *SpaceSigns) Add(p *model.Partition) {
	for c := range p.ReadableCopies {
		signs := check.SpaceSigns(c.Log)
		if len(signs) == 0 || c.State == replica.Prestart {
			continue
		}
		s.mu.Lock()
		s.list = append(s.list, lists.Head(signs, maxSpaceSigns-len(s.list))...)
		s.mu.Unlock()
	}
}

// Findings returns the findings about full disks. Call it after all partitions have been judged.
func (s *SpaceSigns) Findings(clusters []*model.Cluster) (out []finding.Finding) {
	s.mu.Lock()
	defer s.mu.Unlock()
	byDir := map[*logdir.LogDir][]check.SpaceSign{}
	for _, x := range s.list {
		lists.AppendAt(byDir, x.LogDir, x)
	}
	for _, cl := range clusters {
		for _, b := range cl.Brokers {
			for _, d := range b.Dirs {
				if byDir[d] != nil {
					out = append(out, check.OutOfSpace(d, cl.BrokerRefs[b].Name, byDir[d])...)
				}
			}
		}
	}
	return out
}

// SavedSign is a sign whose log directory is given by its index among those of all clusters.
type SavedSign struct {
	Dir  int
	Sign check.SpaceSign
}

// Save returns the signs as plain data, in a fixed order.
func (s *SpaceSigns) Save(clusters []*model.Cluster) (saved []SavedSign) {
	s.mu.Lock()
	defer s.mu.Unlock()
	dirs := allLogDirs(clusters)
	for _, x := range s.list {
		dir := slices.Index(dirs, x.LogDir)
		x.LogDir = nil
		saved = append(saved, SavedSign{dir, x})
	}
	lists.SortStableBy(saved, func(a SavedSign) string { return a.Sign.File })
	return saved
}

// Restore adds saved signs.
func (s *SpaceSigns) Restore(clusters []*model.Cluster, saved []SavedSign) {
	s.mu.Lock()
	defer s.mu.Unlock()
	dirs := allLogDirs(clusters)
	for _, x := range saved {
		if 0 <= x.Dir && x.Dir < len(dirs) && len(s.list) < maxSpaceSigns {
			x.Sign.LogDir = dirs[x.Dir]
			s.list = append(s.list, x.Sign)
		}
	}
}

func allLogDirs(clusters []*model.Cluster) (dirs []*logdir.LogDir) {
	for _, cl := range clusters {
		dirs = append(dirs, cl.LogDirs()...)
	}
	return dirs
}
