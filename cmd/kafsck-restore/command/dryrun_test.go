package command

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"kafsck/internal/exit"
	"kafsck/records/receipt"
)

// requireFacts compares the receipt's position of a group in orders-0.
func (m *mock) requireFacts(file, group string, want receipt.Position) {
	m.t.Helper()
	f, err := os.Open(filepath.Join(m.dir, file+".receipt"))
	m.must(err)
	defer f.Close()
	r, err := receipt.Read(f)
	m.must(err)
	want.Topic = "orders"
	var got []receipt.Position
	for _, g := range r.Groups {
		if g.ID == group {
			got = append(got, g.Positions...)
		}
	}
	if diff := cmp.Diff([]receipt.Position{want}, got); diff != "" {
		m.t.Errorf("%s:\n%s", group, diff)
	}
}

// The clients had created the topic again. After the dry run, the consumer jumped to the new log's end and committed that.
func TestAConfirmedResetIsMadeAfterTheGroupHasJumped(t *testing.T) {
	for _, dryRuns := range []int{0, 1} {
		t.Run(fmt.Sprint(dryRuns, " more dry runs"), func(t *testing.T) {
			m := newMock(t)
			m.save(m.ofDeletedTopic("orders", "a=1"), removedLine("orders", earlierTopicID, clusterID, true))
			m.topic("orders")
			m.commit("archive", 6843)
			requireText(t, m.run(0), "orders-0: to be moved from 6843 to 0")
			m.commit("archive", 2)
			want := receipt.Position{Before: 2, Restored: &receipt.Span{From: 2, To: 3}, Change: &receipt.Change{From: 6843, Why: receipt.GroupMoved}}
			text := "moved from 2 to 0; the dry run had a reset from 6843 to 0, but the group has moved since"
			for range dryRuns {
				requireText(t, m.run(0), "orders-0: to be moved from 2 to 0")
				want.Change = nil
				text = "moved from 2 to 0; restored"
			}
			requireText(t, m.run(0, "--execute", "--reset-groups"), text)
			m.requirePosition("archive", 0)
			m.requireFacts("lost.jsonl", "archive", want)

			m.commit("archive", 3)
			requireText(t, m.run(0), "DRY RUN nothing is left")
			m.run(0, "--execute", "--reset-groups")
			m.requirePosition("archive", 3)
		})
	}
}

func TestAConfirmedResetIsMadeAfterTheLogHasGrown(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.commit("billing", fork+2)
	m.usePlan(`"afterCrash":{"partitions":1,"missing":[{"partition":"orders-0","from":2}]}`)
	requireText(t, m.run(0), "to be moved from 4 to 2")
	m.write("orders", "new=1", "new=2", "new=3")
	m.run(0, "--execute")
	m.requirePosition("billing", fork)
	m.requireFacts("plan.json", "billing", receipt.Position{Before: 4, After: 2})
}

func TestAResetThatDiffersFromTheDryRunIsNamed(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.write("orders", "new=1", "new=2", "new=3")
	positions := map[string][2]int64{"same": {4, 4}, "further": {4, 5}, "back": {4, 1}, "declined": {4, 4}, "late": {2, 3}}
	var groups []string
	for group, at := range positions {
		m.commit(group, at[0])
		groups = append(groups, group)
	}
	lost := m.lose("orders", "a=1")
	m.save(lost, strings.ReplaceAll(readersLine(lost, 0, groups...), "safe", "open"))
	m.run(0)
	for group, at := range positions {
		m.commit(group, at[1])
	}
	requireText(t, m.run(0, "--execute", "--reset-groups", "--no-reset", "declined"), "possible for declined",
		"at 1; the dry run had a reset from 4 to 2, but the group has moved since", "moved from 3 to 2; the dry run had no reset here")
	change := func(why receipt.Reason) *receipt.Change { return &receipt.Change{From: 4, To: 2, Why: why} }
	for group, want := range map[string]receipt.Position{
		"same":     {Before: 4, After: 2},
		"further":  {Before: 5, After: 2, Change: change(receipt.GroupMoved)},
		"back":     {Before: 1, After: 1, Change: change(receipt.GroupMoved)},
		"declined": {Before: 4, After: 4, Change: change(receipt.ResetDeclined), MayHaveSkipped: []receipt.Span{{From: 2, To: 4}}},
		"late":     {Before: 3, After: 2, Change: &receipt.Change{From: -1, To: -1, Why: receipt.NotShown}},
	} {
		want.Restored = &receipt.Span{From: 5, To: 6}
		m.requireFacts("lost.jsonl", group, want)
	}
}

func TestADamagedRecordOfTheDryRunIsNamed(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.save(m.lose("orders", "a=1"))
	m.must(os.WriteFile(filepath.Join(m.dir, ".lost.jsonl.dry-run"), []byte(`{"clusterId":`), 0o644))
	requireText(t, m.run(exit.Incomplete, "--execute"), ".lost.jsonl.dry-run: ", "remove it")
	if got := m.texts("orders"); got != "" {
		t.Error(got)
	}
}

func TestAClientThatRanThroughACrashMayHaveSkippedRecords(t *testing.T) {
	for file, prepare := range map[string]func(*mock){
		"plan.json": func(m *mock) {
			m.usePlan(`"promises":[{"partition":"orders-0","logEndOffset":2}],"afterCrash":{"partitions":1}`)
		},
		"lost.jsonl": func(m *mock) { m.save(nil, `{"type":"lost-partition","partition":"orders-0","crashEnd":2}`) },
	} {
		t.Run(file, func(t *testing.T) {
			m := newMock(t)
			m.topic("orders")
			m.write("orders", "new=1", "new=2", "new=3")
			m.commit("passed", fork+2)
			m.commit("stopped", fork)
			m.commit("running", 1)
			member := m.connect(kgo.ConsumerGroup("running"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
			m.must(member.PollFetches(context.Background()).Err())
			prepare(m)
			requireText(t, m.run(0, "--execute"), "possible for passed and running", "orders-0: at 4; may have skipped offsets 2–3")
			m.requireFacts(file, "running", receipt.Position{Before: 1, After: 1, MayHaveSkipped: []receipt.Span{{From: 2, To: 5}}})

			// What a group reads after it was seen stopped is in no doubt.
			m.commit("passed", fork+3)
			m.commit("stopped", fork+3)
			m.run(0, "--execute")
			m.requireFacts(file, "passed", receipt.Position{Before: 5, After: 5, MayHaveSkipped: []receipt.Span{{From: 2, To: 4}}})
			m.requireFacts(file, "stopped", receipt.Position{Before: 5, After: 5})
		})
	}
}

func TestWhatAGroupMayHaveSkippedDoesNotGrow(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.write("orders", "new=1", "new=2", "new=3")
	m.commit("ahead", fork+3)
	m.commit("exact", fork+3)
	m.commit("running", fork+1)
	member := m.connect(kgo.ConsumerGroup("running"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	m.must(member.PollFetches(context.Background()).Err())
	m.save(nil, `{"type":"lost-partition","partition":"orders-0","crashEnd":2,"resumed":{"ahead":3,"exact":2}}`)
	m.run(0, "--execute")
	m.must(member.CommitUncommittedOffsets(context.Background()))
	m.run(0, "--execute")
	bounded := receipt.Position{Before: 5, After: 5, MayHaveSkipped: []receipt.Span{{From: 2, To: 3}}}
	m.requireFacts("lost.jsonl", "ahead", bounded)
	m.requireFacts("lost.jsonl", "running", bounded)
	m.requireFacts("lost.jsonl", "exact", receipt.Position{Before: 5, After: 5})
}
