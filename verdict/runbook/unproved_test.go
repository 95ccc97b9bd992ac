package runbook

import (
	"testing"

	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/replica"
	"kafsck/verdict"
	"kafsck/verdict/closing"
	"kafsck/verdict/keep"
)

func TestUnprovedRecordsAreCollectedBeforeARestoreCanAbortThem(t *testing.T) {
	const (
		collect = "kafsck collect /data --tails bundles --out bundles/broker-2.tails.kafsck"
		export  = "kafsck export --lost --grade unproved --out unproved.jsonl bundles"
	)
	holders := verdict.BrokerRefs(2)
	for name, c := range map[string]struct {
		earlier *keep.Piece
		want    string
	}{
		"no evidence has them":              {want: collect},
		"earlier evidence has them":         {&keep.Piece{Span: replica.Span{From: 4, To: 6}, Epoch: 3}, export},
		"it has other offsets":              {&keep.Piece{Span: replica.Span{From: 2, To: 5}, Epoch: 3}, collect},
		"it has the offsets of other forks": {&keep.Piece{Span: replica.Span{From: 4, To: 6}, Epoch: 1}, collect},
	} {
		r := emptyRunbook()
		r.Again = OnPaths("bundles")
		r.Out = func(name string) string { return name }
		r.Bundles = []verdict.BundledBroker{{Name: "1"}, {Name: "2", Bundle: "broker-2", Dirs: []string{"/data"}}}
		r.Case.BundleFolder = "bundles"
		r.Case.Visits = []model.Visit{{Broker: holders[0], Records: true}}
		if c.earlier != nil {
			unsaved := closing.Gap{Piece: *c.earlier, Partition: &model.Partition{Name: "t-0"}, Records: 2}
			r.Case.Closing = &verdict.Closing{Check: &closing.Result{Unsaved: []closing.Gap{unsaved}}}
		}
		r.restart.Unproved = []model.RecordRange{{Partition: "t-0", From: 5, To: 6, Epochs: []int32{3}, Records: 1, Holders: holders, InBundle: true}}
		r.add(steps.Restore, "restore the records", nil, "Restore the records.")
		r.saveUnprovedFirst()
		if got := r.list[0].Command; got != c.want {
			t.Errorf("if %s, the first command is %q, want %q", name, got, c.want)
		}
	}
}
