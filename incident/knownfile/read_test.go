package knownfile

import (
	"strings"
	"testing"
)

const (
	someLines = `{"type":"loss","partition":"t-0","topicId":"a","from":1,"to":5,"toExact":true,"epochs":[2]}
{"type":"crash","partition":"t-0","topicId":"a","processes":["1@7"]}`
	aReceipt = `{"type":"kafsck-restore-receipt","version":1,"clusterId":"c"}
{"type":"partition","topic":"t","partition":0,"topicId":"a","ranges":[{"from":1,"to":5,"saved":"all"}]}
{"type":"summary","partitions":1}`
)

// Users may pick lines with jq, to accept only some losses.
func TestSelectedLines(t *testing.T) {
	var l List
	if err := l.Read("f", strings.NewReader(someLines)); err != nil {
		t.Fatal(err)
	}
	got := l.Of("any", "a", "t-0")
	if len(got) != 1 || got[0].Examined || len(got[0].Crashes) != 1 || len(got[0].Ranges) != 1 || *got[0].Ranges[0].To != 5 || got[0].Ranges[0].Open {
		t.Errorf("got %+v", got)
	}
	if other := l.Of("any", "b", "t-0"); other != nil {
		t.Errorf("a topic that was created again has %+v", other)
	}
}

func FuzzRead(f *testing.F) {
	f.Add(someLines)
	f.Add(aReceipt)
	f.Fuzz(func(t *testing.T, text string) {
		var l List
		if l.Read("f", strings.NewReader(text)) != nil {
			return
		}
		for _, p := range l.Of("", "", "t-0") {
			for _, r := range p.Ranges {
				if r.From != nil && r.To != nil && *r.From > *r.To {
					t.Errorf("accepted the range %d to %d", *r.From, *r.To)
				}
			}
		}
	})
}
