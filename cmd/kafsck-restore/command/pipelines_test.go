package command

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"kafsck/broker/groupreset"
	"kafsck/internal/exit"
	"kafsck/replica/visibility"
)

const copierID = 77

// copies is a transaction of the copier that read the orders [from, to) and wrote one record at an offset of mirror.
func copies(from, to, output int64) groupreset.Transaction {
	return groupreset.Transaction{ProducerID: copierID,
		Reads:  []groupreset.Read{{Topic: "orders", From: from, To: to, LostFrom: min(max(from, fork), to), LeaderEpoch: -1}},
		Writes: []groupreset.Write{{Topic: "mirror", From: output, To: output + 1}}}
}

func commitLost(t groupreset.Transaction) groupreset.Transaction {
	t.CommitLost = true
	return t
}

func (m *mock) copierLine(p groupreset.Pipeline) string {
	p.Group = "copier"
	p.Inputs = []string{"orders"}
	p.Outputs = []string{"mirror"}
	line, err := json.Marshal(p)
	m.must(err)
	return `{"type":"pipeline",` + string(line[1:])
}

// savePipeline writes an export with two lost orders, the given lost output, and the copier.
func (m *mock) savePipeline(p groupreset.Pipeline, output ...string) {
	m.topic("orders")
	m.topic("mirror")
	orders, mirror := m.lose("orders", "a=1", "b=1"), m.lose("mirror", output...)
	for _, r := range mirror {
		r.ProducerID, r.ProducerEpoch, r.State = copierID, 0, visibility.Committed
	}
	m.save(append(orders, mirror...), m.copierLine(p),
		`{"type":"lost-partition","partition":"orders-0","topicId":"`+orders[0].TopicID+`","records":2,"ranges":[{"from":2,"to":4,"saved":"all"}]}`)
}

func TestAnUndecidedPipelineGetsATimeSpanToCheck(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	orders := m.lose("orders", "a=1", "b=1")
	m.save(orders, `{"type":"pipeline","group":"copier","inputs":["orders"],"outputs":["mirror"],"undecided":true}`, readersLine(orders, 4, "copier"))
	m.commit("copier", fork)
	requireText(t, m.run(0), "is held back. Check its output for duplicates of what it read before 20")
	requireText(t, m.run(0, "--execute", "--duplicates", "allow"), "orders-0: at 2; restored records at offsets 2–3")
	if g := m.receipt().Groups[0]; g.Check == nil || g.Check.ToMs == 0 {
		t.Errorf("%+v", g)
	}
}

func TestAPipelineWithoutCommittedOffsetsReadsItsInputAgain(t *testing.T) {
	m := newMock(t)
	m.savePipeline(groupreset.Pipeline{FromMs: 86_400_000})
	for _, flags := range [][]string{nil, {"--execute"}, nil} {
		requireText(t, m.run(0, flags...), "It has no committed offset in orders", "what it read before 20")
	}
	m.commit("copier", fork)
	requireText(t, m.run(0), "what it read during 1970-01-02")
}

func TestTheRecordsThatAChoiceLeavesOutAreCounted(t *testing.T) {
	m := newMock(t)
	survived := copies(2, 4, 0)
	survived.Writes[0].Visible = 2
	m.savePipeline(groupreset.Pipeline{Transactions: []groupreset.Transaction{survived}})
	m.commit("copier", fork)
	requireText(t, m.run(0), "or 2 records of orders are not restored")
	requireText(t, m.run(0, "--duplicates", "avoid"), "2 records of orders are left out to avoid duplicates")
	if out := m.run(0, "--duplicates", "allow"); strings.Contains(out, "left out") {
		t.Error(out)
	}
}

func TestAPipelineGetsOnlyWhatItDoesNotWriteAgain(t *testing.T) {
	survived := copies(2, 3, 0)
	survived.Writes[0].Visible = 1
	type result struct{ orders, mirror string }
	for name, c := range map[string]struct {
		list      []groupreset.Transaction
		undecided bool
		position  int64
		repeats   bool
		// held says that it takes a choice. avoid is the result otherwise.
		held         bool
		allow, avoid result
	}{
		"the input survived":           {list: []groupreset.Transaction{copies(1, 2, 2)}, position: 2, avoid: result{"a=1 b=1", "x=1"}},
		"the input is restored":        {list: []groupreset.Transaction{copies(2, 4, 2)}, position: 4, avoid: result{"a=1 b=1", ""}},
		"the input is on no disk":      {list: []groupreset.Transaction{copies(4, 5, 2)}, position: 5, avoid: result{"a=1 b=1", "x=1"}},
		"it will resume earlier":       {list: []groupreset.Transaction{commitLost(copies(1, 4, 2))}, position: 1, avoid: result{"a=1 b=1", ""}},
		"it has resumed earlier":       {list: []groupreset.Transaction{commitLost(copies(1, 4, 2))}, position: 2, repeats: true, avoid: result{"a=1 b=1", "x=1"}},
		"it may have resumed earlier":  {list: []groupreset.Transaction{commitLost(copies(1, 4, 2))}, position: 2, held: true, allow: result{"a=1 b=1", "x=1"}, avoid: result{"a=1 b=1", ""}},
		"a part of the input survived": {list: []groupreset.Transaction{copies(1, 3, 2)}, position: 3, held: true, allow: result{"a=1 b=1", "x=1"}, avoid: result{"b=1", "x=1"}},
		"the output survived":          {list: []groupreset.Transaction{survived, copies(3, 4, 2)}, position: 4, held: true, allow: result{"a=1 b=1", ""}, avoid: result{"b=1", ""}},
		"the files do not say":         {undecided: true, held: true, allow: result{"a=1 b=1", "x=1"}},
	} {
		for _, choice := range slices.Compact([]string{"", map[bool]string{true: "allow"}[c.held], map[bool]string{true: "avoid"}[c.held]}) {
			t.Run(name+" "+choice, func(t *testing.T) {
				m := newMock(t)
				m.savePipeline(groupreset.Pipeline{Transactions: c.list, Undecided: c.undecided}, "x=1")
				m.commit("copier", c.position)
				if producer, ctx := m.connect(kgo.TransactionalID("copier")), context.Background(); c.repeats {
					m.must(producer.BeginTransaction())
					m.must(producer.ProduceSync(ctx, &kgo.Record{Topic: "mirror", Key: []byte("x"), Value: []byte("1")}).FirstErr())
					m.must(producer.EndTransaction(ctx, kgo.TryCommit))
				}
				want, code, flags := c.avoid, 0, []string{"--execute", "--duplicates", choice}
				if choice == "" {
					flags = flags[:1]
				} else if choice == "allow" {
					want = c.allow
				}
				if c.held && (choice == "" || c.undecided && choice == "avoid") {
					want, code = result{}, exit.Findings
				}
				complete := code == 0
				if c.position > fork+int64(len(strings.Fields(want.orders))) { // the copier stays beyond the log end
					code = exit.Findings
				}
				for range 2 {
					output := m.run(code, flags...)
					if got := (result{m.texts("orders"), m.texts("mirror")}); got != want || m.receipt().Partitions[0].Ranges[0].Complete != complete {
						t.Fatalf("got %q, want %q:\n%s", got, want, output)
					}
				}
			})
		}
	}
}

func TestAPipelineGoesBackForOutputThatIsOnNoDisk(t *testing.T) {
	for name, c := range map[string]struct {
		position, want int64
		choice         string
	}{
		"it stands where it stood":             {2, 0, ""},
		"it has read on, and may go back":      {3, 0, "allow"},
		"it has read on, and must not go back": {3, 3, "avoid"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMock(t)
			m.savePipeline(groupreset.Pipeline{Rewinds: []groupreset.Rewind{{Topic: "orders", To: 0, Position: 2}}})
			m.commit("copier", c.position)
			m.run(exit.Findings, "--execute")
			m.requirePosition("copier", c.position)
			flags := []string{"--execute", "--reset-groups"}
			if c.choice != "" {
				flags = append(flags, duplicatesFlag, c.choice)
			}
			m.run(0, flags...)
			m.requirePosition("copier", c.want)
		})
	}
}

func TestAPipelineThatHasReadOnWaitsForAChoiceWithNothingToSend(t *testing.T) {
	m := newMock(t)
	m.must(m.CreateTopic("orders", 1, nil))
	m.write("orders", "a=1", "b=1", "c=1")
	m.commit("copier", 3)
	m.save(nil, `{"type":"pipeline","group":"copier","inputs":["orders"],"rewinds":[{"topic":"orders","partition":0,"to":0,"position":2}]}`,
		`{"type":"lost-partition","partition":"orders-0","ranges":[]}`)
	if out := m.run(exit.Findings, "--execute", "--reset-groups"); !strings.Contains(out, "--duplicates allow") || !strings.Contains(out, "--duplicates avoid") {
		t.Errorf("no choice is offered:\n%s", out)
	}
	m.requirePosition("copier", 3)
	m.run(0, "--execute", "--reset-groups", duplicatesFlag, "allow")
	m.requirePosition("copier", 0)
}

func TestAPipelineRepeatsWhatItHasReadSinceTheExport(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	orders := m.lose("orders", "a=1", "b=1")
	m.write("orders", slices.Repeat([]string{"new=1"}, 7)...)
	readers := strings.Replace(readersLine(orders, 4, "copier"), `"position":2,"risk":"safe"`, `"position":4,"risk":"skips"`, 1)
	m.save(orders, `{"type":"pipeline","group":"copier","inputs":["orders"],"outputs":["mirror"]}`, readers)
	m.commit("copier", 9)
	requireText(t, m.run(0), "from 9 to 2", "Check its output for duplicates")
}

// The export of a deleted input topic cannot say what the pipeline had processed, and another export of the folder can.
func TestTheDuplicatesOfAnUndecidedExportAreStatedBesideAnother(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	orders := m.lose("orders", "a=1", "b=1")
	m.save(orders, `{"type":"pipeline","group":"copier","inputs":["orders"],"outputs":["mirror"],"undecided":true}`, readersLine(orders, 4, "copier"))
	m.topic("mirror")
	m.export = filepath.Join(m.dir, "lost-2.jsonl")
	m.save(m.lose("mirror", "c=1"), `{"type":"pipeline","group":"copier","inputs":["orders"],"outputs":["mirror"],"fromMs":86400000}`)
	m.commit("copier", fork)
	m.useFolder(clusterID, nil, nil)
	requireText(t, m.run(0, duplicatesFlag, "allow"), "Check its output for duplicates of what it read before 20")
}

// An export assumes that the shortest replica is elected. If a longer one is, the input is back, but not the output.
// The pipeline goes back in either case, since that can only repeat records.
func TestAPipelineGoesBackForInputThatIsInItsPlace(t *testing.T) {
	for name, c := range map[string]struct{ survived, want int64 }{"the input is back": {6, 4}, "a part of it is": {5, 4}, "its offsets were reused": {2, 4}} {
		t.Run(name, func(t *testing.T) {
			m := newMock(t)
			m.must(m.CreateTopic("orders", 1, nil))
			m.write("orders", slices.Repeat([]string{"old=1"}, int(c.survived))...)
			epoch := m.PartitionInfo("orders", 0).Epoch
			m.must(m.MoveTopicPartition("orders", 0, 0))
			m.write("orders", slices.Repeat([]string{"new=1"}, int(7-c.survived))...)
			m.commit("copier", 6)
			m.save(nil, `{"type":"pipeline","group":"copier","inputs":["orders"],"rewinds":[{"topic":"orders","partition":0,"to":4,"position":6,"inputLost":true}]}`,
				fmt.Sprintf(`{"type":"lost-partition","partition":"orders-0","ranges":[{"from":2,"to":6,"epochs":[%d],"saved":"all"}]}`, epoch))
			m.run(0, "--execute", "--reset-groups")
			m.requirePosition("copier", c.want)
		})
	}
}

// Two forks have open records of one producer at the same offset.
func TestACommittedTransactionIsThatOfOneFork(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	lost := m.lose("t", "aborted=1", "committed=1")
	for i, r := range lost {
		r.State = visibility.Open
		r.ProducerID = copierID
		r.ProducerEpoch = 0
		r.Offset = fork
		r.LeaderEpoch = int32(i)
	}
	m.save(lost, `{"type":"committed-transaction","partition":"t-0","producerId":77,"producerEpoch":0,"from":2,"to":3,"fromLeaderEpoch":1,"toLeaderEpoch":2}`)
	requireText(t, m.run(0, "--execute"), "do not prove that the transactions of 1 record were committed")
	if got := m.texts("t"); got != "committed=1" {
		t.Error(got)
	}
}

func TestACommittedTransactionThatWasAbortedIsSentAgain(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	lost := m.lose("t", "a=1")
	producer, ctx := m.connect(kgo.TransactionalID("x")), context.Background()
	first := &kgo.Record{Topic: "t", Key: lost[0].Key, Value: lost[0].Value}
	m.must(producer.BeginTransaction())
	m.must(producer.ProduceSync(ctx, first).FirstErr())
	m.must(producer.EndTransaction(ctx, kgo.TryAbort))
	id, _ := json.Marshal(first.ProducerID)
	lost[0].State, lost[0].ProducerID, lost[0].ProducerEpoch, lost[0].LeaderEpoch = visibility.Hanging, first.ProducerID, 0, m.PartitionInfo("t", 0).Epoch
	m.save(lost, `{"type":"committed-transaction","partition":"t-0","producerId":`+string(id)+`,"producerEpoch":0,"from":2,"to":3}`)
	if m.run(0, "--execute"); m.texts("t") != "a=1 a=1" { // the first is aborted
		t.Error(m.texts("t"))
	}
}
