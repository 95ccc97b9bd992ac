package diagnosis

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// printAll returns the text of the bare command, loss, diff and check for some partitions.
func printAll(t *testing.T, scope *page.Scope, partitions []*model.Partition) []string {
	t.Helper()
	paths := &page.Paths{Again: func(verb string, extra ...string) string {
		return strings.Join(slices.Concat([]string{"kafsck", verb}, extra, []string{"copies"}), " ")
	}}
	var texts []string
	for _, verb := range []string{"", "loss", "diff", "check"} {
		s := new(*scope)
		s.Verdict = verdict.Open(verdict.Inputs{}, verdict.Question{LossOnly: verb == "loss"})
		printer := map[string]printer{
			"":      verdictPrinter{&Triage{Paths: paths, Scope: s}},
			"loss":  &Losses{Paths: paths, Scope: s},
			"diff":  &Diff{Paths: paths, Scope: s},
			"check": &Check{Paths: paths, Scope: s},
		}[verb]
		for _, p := range partitions {
			s.Add(p, nil)
			printer.Add(p)
		}
		answer(paths, s, verb)
		var text strings.Builder
		if err := printer.Print(&text); err != nil {
			t.Fatal(err)
		}
		texts = append(texts, text.String())
	}
	return texts
}

type printer interface {
	Add(*model.Partition)
	Print(io.Writer) error
}

type verdictPrinter struct{ *Triage }

func (p verdictPrinter) Print(w io.Writer) error {
	return p.Triage.Print(w, int(p.Scope.Verdict.Status()))
}

// answer gives a scope the answer to a verb's question, as cli does after the last partition.
func answer(paths *page.Paths, scope *page.Scope, verb string) {
	finished := verdict.Finish(scope.Verdict, verdict.Ending{Findings: scope.NodeFindings, Unread: scope.Errors})
	state := runbook.NewState(finished, page.Commands(paths), scope.Metadata, scope.HotCopies)
	scope.Answer = runbook.Decide(state, runbook.Question{Verb: verb})
}

// adviceOf returns what the text with this index from printAll has to say: a step, unless it only answers a question.
func adviceOf(index int, step string) string {
	const referral = "Verdict and steps: "
	return []string{step, referral, referral, step}[index]
}

var brokerOne = model.BrokerRef{ID: 1, Known: true, Name: "1"}

func healthyPartition(topic string, n int) *model.Partition {
	return &model.Partition{Name: fmt.Sprint(topic, "-", n), Topic: topic, Cluster: &model.Cluster{}, Ruling: model.Ruling{Judged: true, Leader: &brokerOne}}
}

func TestManyTopicsGroupsAndEventsFit(t *testing.T) {
	var partitions []*model.Partition
	for i := range 4000 {
		p := healthyPartition(fmt.Sprint("topic", i%800), i/800)
		p.Losses = []model.Loss{{
			From: new(int64(0)), To: new(int64(10)), Records: new(int64(10)), Committed: commitment.Yes, HeldBy: []model.BrokerRef{brokerOne},
			Cause: model.CauseUnclean, Election: &model.Election{Leader: int32(i % 30)}, Groups: []model.GroupLoss{{Group: fmt.Sprint("group", i)}},
		}}
		p.Findings = []finding.Finding{{Code: finding.Code(fmt.Sprint("code-", i%60)), Severity: finding.Severity(i % 4), Count: 1, Summary: "wrong", Next: "repair it"}}
		p.Errors = []logdir.PathError{{Path: p.Name, Err: io.ErrUnexpectedEOF}}
		partitions = append(partitions, p)
	}
	defer words.SetWidth(0)
	for _, width := range []int{72, 110} {
		words.SetWidth(width)
		for i, text := range printAll(t, &page.Scope{}, partitions) {
			if strings.Count(text, "\n") > page.LongestText || !strings.Contains(text, "40,000 committed records") ||
				!strings.Contains(text, adviceOf(i, "$ kafsck export --lost --out lost.jsonl copies\n")) {
				t.Errorf("width %d:\n%s", width, text)
			}
			for line := range strings.SplitSeq(text, "\n") {
				if utf8.RuneCountInString(line) > width && !strings.Contains(line, "kafsck") {
					t.Errorf("wider than %d: %s", width, line)
				}
			}
		}
	}
}

func TestHotCopyIsSaidOnce(t *testing.T) {
	var partitions []*model.Partition
	for i := range 50 {
		p := healthyPartition("orders", i)
		p.Undetermined = []model.Undetermined{{Broker: brokerOne, From: 5, To: 9}}
		partitions = append(partitions, p)
	}
	for i, text := range printAll(t, &page.Scope{HotCopies: []model.HotCopy{{Broker: brokerOne, FromMs: 1000, ToMs: 9000, Proved: true}}}, partitions) {
		flat := strings.Join(strings.Fields(text), " ")
		if !strings.HasPrefix(flat, "UNDETERMINED whether anything is lost in 50 partitions") || strings.Count(flat, adviceOf(i, "from snapshots of their volumes")) != 1 ||
			strings.Count(strings.ToLower(flat), "records written during the copy were not compared") != 1 {
			t.Error(text)
		}
	}
}
