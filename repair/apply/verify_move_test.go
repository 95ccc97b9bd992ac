package apply

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/format/restorecall"
)

func TestMoveIsVerifiedByItsResult(t *testing.T) {
	t.Parallel()
	type partition = restorecall.Partition
	led := partition{Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1}}
	eligible := partition{Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1}, ELR: []int32{2}}
	c := refetchCase(t)
	for _, row := range []struct {
		rule         string
		moved, other partition
		empties      bool
		refusal      string
	}{
		{"outside the ELR, the marker may stay", led, led, false, ""},
		{"in the ELR, it has to be emptied", eligible, led, false, "could be elected"},
		{"as it is here", eligible, led, true, ""},
		{"an unknown ELR counts", partition{Leader: 1, IsELRUnknown: true}, led, false, "could be elected"},
		{"the leader has to run", partition{Leader: 3}, led, true, "no other running broker"},
		{"the ISR has to be without it", partition{Leader: 1, ISR: []int32{1, 2}}, led, true, "still in the ISR"},
		{"another partition needs the marker", eligible, partition{Leader: -1, ELR: []int32{2, 3}}, true, "would wait for a stopped broker"},
		{"or may need it", eligible, partition{Leader: -1, Replicas: []int32{2, 3}, IsELRUnknown: true}, true, "would wait for a stopped broker"},
	} {
		root, p := c.fresh(t)
		if !row.empties {
			p.Actions[0].Edits = p.Actions[0].Edits[:2]
		}
		opt := refetchOptions("", quick{})
		opt.Cluster = func() (*restorecall.Survey, error) {
			return &restorecall.Survey{Broker: 2, Brokers: []int32{1}, Partitions: map[string]*partition{"tx-orders-0": &row.moved, "other-0": &row.other}}, nil
		}
		_, err := Run(t.Context(), p, opt)
		if (err == nil) != (row.refusal == "") || (err != nil && !strings.Contains(err.Error(), row.refusal)) {
			t.Errorf("%s: %v", row.rule, err)
		}
		if err != nil {
			sameTree(t, row.rule, sumTree(t, root), c.old)
		}
		must(t, os.RemoveAll(filepath.Dir(root)))
	}
}
