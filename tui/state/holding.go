package state

import (
	"path"
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// Holding says whether a copy, or a broker, has the lost records of its partition.
type Holding uint8

// The values of Holding. A broker gets the greatest value among its copies.
const (
	NothingLost Holding = iota // also for a copy that is not involved in the loss
	Lacks
	HoldsSome
	Holds
)

func (h Holding) String() string { return [...]string{"", "lacks", "holds some", "holds"}[h] }

// Status is the state of a copy. All screens derive the copy's letter and label from it.
type Status struct {
	Level   narrate.Level
	Holding Holding
	// Held are the lost ranges that the copy has.
	Held []model.Loss
	// Worst is the copy's worst finding, or nil.
	Worst *finding.Finding
}

// StatusOf describes a copy of a partition whose verdict has the given level.
func StatusOf(p *model.Partition, level narrate.Level, c *model.Copy) Status {
	if c.Err != nil {
		return Status{Level: narrate.LevelUnread}
	}
	s := Status{Level: narrate.LevelOK}
	s.Held, s.Holding = holding(p, func(ref *model.CopyRef) bool { return CopyOf(p, ref) == c })
	if s.Holding == Lacks && !isReplica(c) {
		s.Holding = NothingLost // files that were set aside are not expected to have the records
	}
	worst := max(level, narrate.LevelNote)
	for i := range p.Findings {
		f := &p.Findings[i]
		if !concerns(f, c) {
			continue
		}
		if s.Worst == nil || f.Severity > s.Worst.Severity {
			s.Worst = f
		}
		// A finding about lost records also names the copy that holds them, which has lost nothing.
		if len(s.Held) == 0 || !verdict.Repeats(p, f) {
			s.Level = max(s.Level, min(narrate.LevelOf(f.Severity), worst))
		}
	}
	diverges := slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool { return d.B == c && verdict.Matters(&d) })
	switch {
	case s.Holding == Lacks:
		s.Level = max(s.Level, narrate.ClassLevel(verdict.Parts(p)[0].Class))
	case s.Holding > Lacks || diverges:
		s.Level = max(s.Level, narrate.LevelWarning)
	}
	return s
}

// holding returns the lost ranges held by any copy for which has returns true.
func holding(p *model.Partition, has func(*model.CopyRef) bool) (held []model.Loss, h Holding) {
	all := 0
	for l := range model.Pieces(p.Losses) {
		if !l.Counts() {
			continue
		}
		all++
		if slices.ContainsFunc(l.Copies, func(ref model.CopyRef) bool { return has(&ref) }) {
			held = append(held, *l)
		}
	}
	switch {
	case all == 0:
		return nil, NothingLost
	case len(held) == 0:
		return nil, Lacks
	case len(held) < all:
		return held, HoldsSome
	}
	return held, Holds
}

// isReplica reports whether the broker would load this copy when it starts.
func isReplica(c *model.Copy) bool { return c.State == replica.Live && !c.Extra }

// concerns reports whether a finding is about a copy.
func concerns(f *finding.Finding, c *model.Copy) bool {
	if f.At.Broker != c.Broker.Name {
		return false
	}
	if f.At.File == c.Dir || strings.HasPrefix(f.At.File, c.Dir+"/") {
		return true
	}
	// A finding about the broker, or about a file of its log directory, counts for its replica.
	return isReplica(c) && !strings.Contains(f.At.File, "/"+path.Base(c.Dir)+"/")
}

// FindingsOf returns the findings about the offsets of a copy. Files that were set aside share the directory of another log, so
// they have only the findings about themselves.
func FindingsOf(p *model.Partition, c *model.Copy) (list []*finding.Finding) {
	for f := range lists.Pointers(p.Findings) {
		isInSegments := func(s *logdir.Segment) bool { return f.Concerns(s.Log.Path) }
		if concerns(f, c) && (!c.State.IsSetAside() || slices.ContainsFunc(c.Log.Segments, isInSegments)) {
			list = append(list, f)
		}
	}
	return list
}

// Role says what a copy is to its partition: leader, follower, or how it was set aside.
func Role(p *model.Partition, c *model.Copy) string {
	switch {
	case c.State != replica.Live:
		return SetAside(c.State)
	case c.IsEarlier:
		return "before"
	case c.Extra:
		return "second directory"
	case p.Ruling.Leader == nil:
		return "replica"
	case c.Broker == *p.Ruling.Leader:
		return "leader"
	}
	return "follower"
}

// SetAside names files that a broker does not serve, and returns "" for a replica.
func SetAside(s replica.State) string {
	if s == replica.Live {
		return ""
	}
	return narrate.StateFiles(s)
}

// CopyLabel names a copy: "broker 1", "broker 2 (leader)" or "broker 3 (.deleted files)".
func CopyLabel(p *model.Partition, c *model.Copy) string {
	label := c.Broker.Name
	if c.Broker.Known {
		label = "broker " + label
	}
	label += words.Prefixed(" ", c.Moment())
	if role := Role(p, c); role != "follower" && role != "replica" && role != c.Moment() {
		label += " (" + role + ")"
	}
	return label
}
