package tui

import (
	"context"
	"fmt"
	"runtime"
	"testing"

	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/tui/state"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// manySource is an opened case of n partitions without any files: what the root and the
// overview make of it is what is tested.
func manyPartitions(s *sim, n int) {
	w := s.app.session
	cl := &model.Cluster{}
	var brokers []model.BrokerRef
	for i := range 100 {
		brokers = append(brokers, model.BrokerRef{ID: int32(i), Known: true, Name: fmt.Sprint(i)})
	}
	refs := make([]reader.Ref, n)
	for i := range refs {
		refs[i] = reader.Ref{Name: fmt.Sprintf("topic-%d-%d", i/50, i%50), Topic: fmt.Sprintf("topic-%d", i/50), Number: int32(i % 50), TopicID: fmt.Sprintf("%022d", i/50), Cluster: cl,
			Brokers: []model.BrokerRef{brokers[i%100], brokers[(i+1)%100], brokers[(i+2)%100]}}
	}
	s.send(taskResult{s.app.jobs[0], &state.OpenedCase{Source: &state.Source{Incident: incident.Open(&logdir.Case{}, incident.Options{})}, Refs: refs, Brokers: brokers}})
	// The judging of nothing has ended; its place is taken by made up stories.
	s.settle()
	w.Complete = false
	var overall verdict.Case
	for i := 0; i < n; i += 1000 {
		var chunk state.AnalysedChunk
		for k := i; k < min(i+1000, n); k++ {
			chunk = append(chunk, madeUp(refs[k], k))
			if lost := chunk[len(chunk)-1].Summary.Missing().Totals.Committed.Records; lost > 0 {
				overall.Add(&model.Partition{Name: refs[k].Name, Topic: refs[k].Topic, Cluster: cl, Ruling: model.Ruling{Judged: true},
					Losses: []model.Loss{{Records: &lost, Committed: commitment.Yes}}})
			}
		}
		chunk[len(chunk)-1].Verdict = new(overall.Snapshot())
		s.app.launch(s.app.stack[0], func(context.Context) any { return chunk })
		s.push(s.app.takePending())
		s.settle()
	}
}

// madeUp is a judged partition: five notes each, every 1000th has lost records.
func madeUp(ref reader.Ref, k int) *state.AnalysedPartition {
	sum := &state.Summary{Worst: narrate.LevelNote, Judged: true, Leader: ref.Brokers[0].Name, To: int64(k), Bytes: int64(k) << 10, Findings: 5}
	for _, b := range ref.Brokers {
		sum.Cells = append(sum.Cells, state.BrokerCell{Broker: b, Level: narrate.LevelNote, State: replica.Live})
	}
	if k%1000 == 17 {
		sum.Worst, sum.Class = narrate.LevelLoss, verdict.Lost
		sum.Parts = []state.Part{{Class: verdict.Lost, Totals: verdict.Totals{Committed: verdict.Count{Ranges: 1, Records: 10}, Partitions: 1}}}
	}
	j := &state.AnalysedPartition{Index: k, Summary: sum}
	for n := range 5 {
		j.Findings = append(j.Findings, finding.Finding{Code: "index-not-trimmed", Count: 2, Severity: finding.Note,
			Summary: fmt.Sprintf("%s: the index file has its preallocated size, which is what a broker that was killed leaves; nothing is wrong (%d)", ref.Name, n),
			At:      finding.Location{Partition: ref.Name, Broker: ref.Brokers[0].Name, File: fmt.Sprintf("broker-%s/%s/%020d.index", ref.Brokers[0].Name, ref.Name, n), Position: int64(n), Length: -1, From: -1, To: -1, Epoch: -1}})
	}
	return j
}

// TestHundredThousandPartitions: the overview and half a million findings stay
// within bounds, and nothing is left out.
func TestHundredThousandPartitions(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "builds 100,000 partitions")
	const n = 100_000
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	s := newSim(t, 120, 40, nil)
	manyPartitions(s, n)
	s.sees("LOST: 1,000 committed records in 100 partitions", "1/2,000")
	runtime.GC()
	runtime.ReadMemStats(&after)
	mib := (int64(after.HeapAlloc) - int64(before.HeapAlloc)) >> 20
	t.Logf("%d MiB for %d partitions", mib, n)
	if mib > 150 {
		t.Errorf("%d MiB are kept", mib)
	}
	s.keys("p").sees("1/100,000").keys("pgdown", "j", "G", "g", "right")
	s.keys("z").sees("faults only  1/100 of 100,000").keys("z")
	s.keys("/").text("topic-1999-4").keys("enter").sees("of 100,000", "topic-1999-4")
	s.keys("/", "ctrl+u", "enter", "F").sees("500,000", "1,000,000", "100,000", "index-not-trimmed")
	s.keys("enter").sees("1/500,000", "index-not-trimmed")
	s.keys("pgdown", "j", "G", "g")
	s.keys("G").sees("not kept in memory")
}

// BenchmarkKeyAndFrame shows how the cost of a key grows with the number of partitions.
func BenchmarkKeyAndFrame(b *testing.B) {
	for _, n := range []int{1000, 100_000} {
		s := newSim(b, 120, 40, nil)
		manyPartitions(s, n)
		scroll := func(b *testing.B) {
			keys := []string{"pgdown", "j", "G", "g"}
			for i := 0; b.Loop(); i++ {
				s.send(keyMsg(keys[i%len(keys)]))
				s.app.View()
			}
		}
		s.keys("p")
		b.Run(fmt.Sprint("overview/", n), scroll)
		s.keys("F", "enter")
		b.Run(fmt.Sprint("findings/", n), scroll)
	}
}
