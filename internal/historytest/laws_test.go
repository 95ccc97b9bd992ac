package historytest

import (
	"fmt"
	"slices"
	"testing"
)

func TestLawsRejectWrongAnswers(t *testing.T) {
	kept := Record{Committed: true, Acknowledged: true, Visible: true, OnLeader: true, DroppedAt: -1}
	lost := Record{Offset: 1, Committed: true, Acknowledged: true, Visible: true, Missing: true, DroppedAt: -1}
	unreplicated := Record{Offset: 2, Visible: true, Missing: true, DroppedAt: -1}
	healthy := Truth{Partitions: []*Partition{{Name: "orders-0", Records: []Record{kept}}}}
	afterCut := func(b Broker) Truth {
		b.ID = 1
		return Truth{Script: []string{"cut 1"}, Partitions: []*Partition{{Name: "orders-0", Records: []Record{kept, lost, unreplicated}, Brokers: []Broker{b}}}}
	}
	traceless, copied := afterCut(Broker{}), afterCut(Broker{Stored: []int{0, 1, 2}})

	verdict := func(code int, class string) Output {
		return Output{Code: code, Stdout: fmt.Sprintf(`{"type":"verdict","class":%q}`+"\n", class)}
	}
	reports := func(from, to int, committed string) Output {
		out := verdict(1, "lost")
		out.Stdout += fmt.Sprintf(`{"type":"loss","partition":"orders-0","from":%d,"to":%d,"epochs":[0],"basis":"copy","committed":%q}`, from, to, committed)
		return out
	}
	ok, right, doubt := verdict(0, "ok"), reports(1, 2, yes), verdict(2, "undetermined")
	gap := right
	gap.Stdout += "\n" + `{"type":"finding","code":"bad-crc","severity":"damage","partition":"orders-0","broker":1}`
	for name, c := range map[string]struct {
		truth   Truth
		answers []Output // on the complete history, and perhaps of --quick
		outcome Outcome
		kinds   []string
	}{
		"right":                    {copied, []Output{right}, Exact, nil},
		"doubt without a trace":    {traceless, []Output{doubt}, Doubt, nil},
		"doubt about a copy":       {copied, []Output{doubt}, Silent, []string{"unnamed/copy"}},
		"doubt about a stray copy": {afterCut(Broker{SetAside: []int{1}}), []Output{doubt}, Silent, []string{"unnamed/set-aside"}},
		"doubt below a watermark":  {afterCut(Broker{BelowWatermark: []int{1}}), []Output{doubt}, Silent, []string{"unnamed/watermark"}},
		"damage on damaged files":  {afterCut(Broker{Damaged: true}), []Output{gap}, Exact, nil},
		"damage on intact files":   {traceless, []Output{gap}, Exact, []string{"alarm/bad-crc"}},
		"missed":                   {copied, []Output{ok}, Silent, []string{"silent/copy"}},
		"missed without a trace":   {traceless, []Output{ok}, NoTrace, nil},
		"called uncommitted":       {traceless, []Output{reports(1, 3, no)}, Silent, []string{"silent/never-committed"}},
		"begins too early":         {copied, []Output{reports(0, 2, yes)}, FalseLoss, []string{"false-loss/on-leader-copy"}},
		"ends too late":            {copied, []Output{reports(1, 3, yes)}, FalseLoss, []string{"false-loss/uncommitted-copy"}},
		"warning without a fault":  {healthy, []Output{verdict(1, "warning")}, Exact, []string{"alarm/warning"}},
		"doubt without a fault":    {healthy, []Output{reports(0, 1, unknown)}, Doubt, []string{"alarm/loss"}},
		"only --quick is OK":       {traceless, []Output{right, ok}, NoTrace, []string{"opposite/ok"}},
		"only --quick has a loss":  {copied, []Output{ok, right}, Exact, []string{"opposite/lost"}},
		"--quick grades otherwise": {copied, []Output{reports(1, 2, no), right}, Exact, []string{"opposite/grade"}},
	} {
		h := &History{Truth: c.truth, Disks: t.TempDir(), Kafsck: func(args ...string) (Output, error) {
			if slices.Contains(args, "--quick") {
				return c.answers[1], nil
			}
			return c.answers[0], nil
		}}
		result, err := h.Check([]Shape{Complete, Quick}[len(c.answers)-1])
		kinds := kindsOf(result)
		if err != nil || result.Outcome != c.outcome || !slices.Equal(kinds, c.kinds) {
			t.Errorf("%s: got outcome %d with %v, error %v; want outcome %d with %v", name, result.Outcome, kinds, err, c.outcome, c.kinds)
		}
	}
}

func kindsOf(result Result) (kinds []string) {
	for _, v := range result.Violations {
		kinds = append(kinds, v.Kind)
	}
	return kinds
}
