package incident_test

import (
	"math"
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

func TestRecordedLossesBeginAtTheirOldestRecord(t *testing.T) {
	checked := 0
	for name, p := range stories(t, incident.Options{}, below(fixture.Tree(t, "busy"), "incident")) {
		for l := range model.Pieces(p.Losses) {
			holder := slices.IndexFunc(p.Copies, func(c *model.Copy) bool { return slices.Contains(l.Copies, c.Ref()) })
			if holder < 0 {
				continue
			}
			oldest := int64(math.MaxInt64)
			for offset, r := range recordsOf(t, p.Copies[holder]) {
				if l.Overlaps(offset, offset+1) {
					oldest = min(oldest, r.timestamp)
				}
			}
			checked++
			if l.FirstMs != oldest {
				t.Errorf("%s: the loss at offset %d begins at %d, want %d", name, *l.From, l.FirstMs, oldest)
			}
		}
	}
	if checked == 0 {
		t.Error("no loss was checked, want some")
	}
}

func TestLossBeginsAtALateEventInALaterBatch(t *testing.T) {
	late := logtest.Batch{BaseOffset: 20, Records: []logtest.Record{{Timestamp: 300}, {Timestamp: 7}, {Timestamp: 310}}}
	leader := slices.Concat(batchesOf(0, 10, 0, nil), batchesOf(10, 30, 1, nil))
	holder := slices.Concat(batchesOf(0, 20, 0, nil), late.Encode())
	p, _ := countedRun(t, map[string][][]byte{"t-0": {leader, holder}}, false, incident.Options{})
	if len(p.Losses) != 1 || p.Losses[0].FirstMs != 7 || p.Losses[0].LastMs != 310 {
		t.Errorf("losses = %+v, want one from 7 to 310 ms", p.Losses)
	}
}
