package replica_test

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica"
)

func TestTruncatedSegmentsDoNotContinueThoseOfALaterEpoch(t *testing.T) {
	tree := logtest.FS(t, `
		topic t-0 ; segment 0 ; batch epoch=3
		segment 0 suffix=.deleted ; batch base=0 epoch=0 ; batch base=6 epoch=3
		segment 4 suffix=.deleted ; batch base=4 records=4 epoch=1
		segment 8 suffix=.deleted ; batch base=8 epoch=1
		segment 12 suffix=.deleted ; batch base=12 epoch=3`)
	c, err := logdir.DiscoverFS(rofs.FromFS(tree), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for p := range c.AllPartitions() {
		sources, err := replica.View(p)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range sources {
			got = append(got, string(s.State))
			for _, segment := range s.Segments {
				got = append(got, fmt.Sprint(segment.BaseOffset))
			}
		}
	}
	if want := "live 0 deleted 0 12 deleted 4 8"; strings.Join(got, " ") != want {
		t.Errorf("got %v, want %s", got, want)
	}
}
