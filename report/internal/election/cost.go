package election

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// givenUp is the records that the recommended elections of one cluster truncate.
type givenUp struct {
	verdict.Totals
	leaders map[string]int32 // the new leader of each partition that gets one
}

// giveUp records the election of best, and the records that the other replicas then truncate.
func (t *Leaders) giveUp(x *incident.Partition, best *incident.Candidacy) {
	if !x.Leadership.Known || !best.Copy.Broker.Known {
		return
	}
	if t.elected == nil {
		t.elected = map[*incident.Cluster]*givenUp{}
	}
	g := t.elected[x.Cluster]
	if g == nil {
		g = &givenUp{leaders: map[string]int32{}}
		t.elected[x.Cluster] = g
	}
	g.Add(verdict.Total(x.Topic, best.Losses))
	g.leaders[x.Name] = best.Copy.Broker.ID
}

func (t *Leaders) lostFile() string { return filepath.Join(t.Paths.OutDir, "lost.jsonl") }

func restoreCommand(file string) string {
	return visible.Command("kafsck-restore", file, "--bootstrap-server", kafkacmd.Broker)
}

// costOfKeeping is what it costs to leave the current leaders in place.
func (t *Leaders) costOfKeeping() string {
	return "The " + t.reported.Recoverable.Phrase("") + " get new offsets, after the records that were written since."
}

// costOfElections is what it costs to stop the current leaders and elect others.
func (t *Leaders) costOfElections(cl *incident.Cluster, c *incident.Course) string {
	cost := "This means an outage of " + page.BrokerIDs(c.Stop) + ". It drops "
	if g := t.elected[cl]; g != nil && g.Partitions > 0 {
		cost += g.Phrase() + words.If(g.Apart() != "", " (plus "+g.Apart()+")", "") + ", and "
	}
	return cost + "anything written to these partitions since the copy. The steps save and resend those records, but with new offsets, so consumers may read records twice."
}

// saveDropped exports what the new leaders lack, before any start truncates it. It returns the
// file, or "" if nothing is dropped.
func (s *procedure) saveDropped(c *incident.Course, g *givenUp) string {
	if g == nil || g.Partitions == 0 && len(c.Stop)+len(c.Conflicts) == 0 {
		return ""
	}
	leaders := maps.Clone(g.leaders)
	for _, x := range c.Conflicts {
		leaders[x.Name] = x.First
	}
	var flags []string
	for _, name := range slices.Sorted(maps.Keys(leaders)) {
		flags = append(flags, fmt.Sprintf("--leader=%s=%d", name, leaders[name]))
	}
	out := filepath.Join(s.t.Paths.OutDir, "dropped.jsonl")
	command := s.t.Paths.Again("export", "--lost", "--out", out)
	if len(flags) > maxInline {
		file, _ := s.file("leaders.txt", strings.Join(escaped(flags), "\n"), len(flags))
		command += " $(cat " + visible.Word(file) + ")"
	} else {
		command += " " + visible.Command(flags...)
	}
	fresh := ""
	if len(c.Stop) > 0 {
		fresh = " First replace the copy of " + page.BrokerIDs(c.Stop) + " with a new one, which has what was written since."
	}
	s.Step("Save the records that the new leaders lack; the next steps truncate them.%s", fresh)
	s.Run(command)
	return out
}

// afterCrash offers the two ways to start after a crash that left replicas of different lengths.
func (s *procedure) afterCrash() {
	v := &s.t.extend
	if v.AtRisk.Partitions == 0 {
		return
	}
	brokers, gone := page.Brokers(v.Advice.ExtendFirst), "Every record that some replica has is kept."
	if v.Gone.Partitions > 0 {
		gone = "Records that no replica has stay lost: " + v.Gone.Phrase() + "."
	}
	s.heading("Recommended: make every replica as long as the longest copy. All records keep their offsets. " + gone)
	if s.t.reported.Recoverable.Ranges > 0 {
		s.saveLost()
	}
	s.Step("Keep %s stopped, and plan the repair. Then run the commands that it prints:", brokers)
	s.Run(page.ExtendCommand(s.t.Paths, s.t.Scope))
	s.Step("Start %s, in any order. Some partitions get a leader only when all have started.", brokers)
	s.heading("Without the repair, a start can also truncate " + v.AtRisk.Phrase() + ". You can produce them again with new offsets, but " +
		"truncated group offsets and transaction outcomes stay lost.")
	s.Step("Save every record that could be truncated:")
	s.Run(page.ExportCommand(s.t.Paths, v.AtRisk))
	s.Step("Start %s. Then produce the saved records again; this command shows what it would send:", brokers)
	s.Run(restoreCommand(s.t.lostFile()))
}
