package diagnosis

import (
	"errors"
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
)

// printAll returns the text of the bare command, loss, diff and check for some partitions.
func printAll(t *testing.T, scope *page.Scope, partitions []*model.Partition) []string {
	t.Helper()
	paths := &page.Paths{Again: func(verb string, extra ...string) string {
		return strings.Join(slices.Concat([]string{"kafsck", verb}, extra, []string{"copies"}), " ")
	}}
	verdicts, losses := &Triage{Paths: paths, Scope: scope}, &Losses{Paths: paths, Scope: scope}
	diffs, checks := &Diff{Paths: paths, Scope: scope}, &Check{Paths: paths, Scope: scope}
	for _, p := range partitions {
		scope.Add(p, nil)
		verdicts.Add(p)
		losses.Add(p)
		diffs.Add(p)
		checks.Add(p)
	}
	var a, b, c, d strings.Builder
	if err := errors.Join(verdicts.Print(&a, int(page.SoFar(scope).Status())), losses.Print(&b), diffs.Print(&c), checks.Print(&d)); err != nil {
		t.Fatal(err)
	}
	return []string{a.String(), b.String(), c.String(), d.String()}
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
			strings.Count(strings.ToLower(flat), "records written during the copy were not judged") != 1 {
			t.Error(text)
		}
	}
}
