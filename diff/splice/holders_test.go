package splice_test

import (
	"context"
	"slices"
	"testing"

	"kafsck/diff/splice"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica"
)

// twoLogs builds one partition on two brokers.
func twoLogs(t *testing.T, own, other string) (logs []*replica.Log) {
	t.Helper()
	tree := logtest.FS(t, "broker 1 ; topic t-0 ; segment 0\n"+own+"\nbroker 2 ; topic t-0 ; segment 0\n"+other)
	c, err := logdir.DiscoverFS(rofs.FromFS(tree), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	for p := range c.AllPartitions() {
		sources, err := replica.View(p)
		if err != nil {
			t.Fatal(err)
		}
		log, err := replica.Read(context.Background(), sources[0], replica.Options{})
		if err != nil {
			t.Fatal(err)
		}
		logs = append(logs, log)
	}
	return logs
}

func TestHolders(t *testing.T) {
	const (
		first   = "batch records=10 epoch=0 ; "
		same    = "batch records=10 epoch=0 ; "
		elected = "batch records=10 epoch=2 value=new%d ; "
		damage  = "damage batch=1 field=payload flip=9 ; "
		old     = "message magic=1 count=10 codec=gzip ; "
		oldFork = "message magic=1 count=10 codec=gzip value=another-value-%d ; "
	)
	for name, c := range map[string]struct {
		own, other string
		want       splice.Answer
	}{
		"a damaged batch that the other has":         {first + same + same + damage, first + same + same, splice.Same},
		"a damaged last batch that the other has":    {first + elected + damage + "epochs 0:0 2:10", first + elected, splice.Same},
		"the other has the abandoned fork":           {first + elected + damage + "epochs 0:0 2:10", first + same, splice.OtherHistory},
		"the same without an epoch checkpoint":       {first + elected + damage, first + same, splice.OtherHistory},
		"this log is the abandoned fork":             {first + same + damage + "epochs 0:0", first + elected, splice.OtherHistory},
		"both are damaged":                           {first + same + same + damage, first + same + same + damage, splice.Damaged},
		"both have a gap":                            {first + "batch base=20", first + "batch base=20", splice.Damaged},
		"a gap that the other fills":                 {first + "batch base=20 records=10", first + same + same, splice.Same},
		"the other ends before it":                   {first + same + damage, first, splice.Absent},
		"the other starts after it":                  {first + same + same + damage, first + same + same + "logstart 20", splice.Absent},
		"a lost tail that the other has":             {first + "epochs 0:0", first + same, splice.Same},
		"a lost tail in an epoch that is listed":     {first + "epochs 0:0 2:10", first + elected, splice.Same},
		"a lost tail, and the other is older":        {first + "epochs 0:0 2:10", first + same, splice.OtherHistory},
		"a lost tail, and the other has gone on":     {first + "epochs 0:0", first + elected, splice.Unknown},
		"a lost tail after a batch that was retried": {"batch records=10 epoch=1", "batch records=10 epoch=2 ; " + elected, splice.OtherHistory},
		"damage after a batch that was retried":      {"batch records=10 epoch=1 ; batch records=10 value=old%d ; " + damage, "batch records=10 epoch=2 ; " + elected, splice.OtherHistory},
		"a gap before a batch that was retried":      {first + "batch base=20 epoch=3", "segment 10 ; " + elected + "batch", splice.Unknown},
		"intact and equal":                           {first + same, first + same, splice.Same},
		"intact and different":                       {first + same, first + elected, splice.OtherHistory},
		"no epochs, and the other has it":            {old + old + old + damage, old + old + old, splice.Same},
		"no epochs, and the logs had forked before":  {old + old + damage, oldFork + oldFork, splice.OtherHistory},
	} {
		logs := twoLogs(t, c.own, c.other)
		holdings, err := splice.Holders(logs[0], replica.Span{From: 10, To: 20}, logs[1])
		if want := []splice.Part{{Span: replica.Span{From: 10, To: 20}, Answer: c.want}}; err != nil || !slices.Equal(holdings[0].Parts, want) {
			t.Errorf("%s: %v (%v), want %v", name, holdings[0].Parts, err, want)
		}
	}
}
