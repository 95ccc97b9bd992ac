package findings

import (
	"slices"
	"sync"

	"kafsck/check"
	"kafsck/finding"
	"kafsck/incident/internal/model"
	"kafsck/logdir"
)

// maxSpaceSigns bounds how many signs of a full disk are kept.
const maxSpaceSigns = 100_000

// SpaceSigns gathers, over all partitions, what a full disk leaves.
type SpaceSigns struct {
	mu   sync.Mutex
	list []check.SpaceSign
}

// Add keeps the signs in the copies of a judged partition.
func (s *SpaceSigns) Add(p *model.Partition) {
	for _, c := range p.Copies {
		if !c.Readable() {
			continue
		}
		signs := check.SpaceSigns(c.Log)
		if len(signs) == 0 {
			continue
		}
		s.mu.Lock()
		s.list = append(s.list, signs[:min(len(signs), maxSpaceSigns-len(s.list))]...)
		s.mu.Unlock()
	}
}

// Findings are the findings that only all partitions together give: they are known when all of
// them were judged.
func (s *SpaceSigns) Findings(clusters []*model.Cluster) []finding.Finding {
	s.mu.Lock()
	defer s.mu.Unlock()
	var dirs []*logdir.LogDir
	byDir := map[*logdir.LogDir][]check.SpaceSign{}
	for _, x := range s.list {
		if byDir[x.LogDir] == nil {
			dirs = append(dirs, x.LogDir)
		}
		byDir[x.LogDir] = append(byDir[x.LogDir], x)
	}
	var out []finding.Finding
	for _, cl := range clusters {
		for _, b := range cl.Brokers {
			for _, d := range b.Dirs {
				if slices.Contains(dirs, d) {
					out = append(out, check.OutOfSpace(d, cl.BrokerRefs[b].Name, byDir[d])...)
				}
			}
		}
	}
	return out
}
