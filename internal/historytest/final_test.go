package historytest

import (
	"slices"
	"testing"
)

func TestLawsOfTheFinalRead(t *testing.T) {
	const (
		value = iota
		oldValue
		tombstone
		aborted
		deleted
		last
		restored // a copy of last, which came after the history
	)
	record := func(offset int64, key string, change func(*Record)) Record {
		r := Record{Offset: offset, Key: key, CopyOf: -1, Committed: true, Acknowledged: true, Visible: true}
		if change != nil {
			change(&r)
		}
		return r
	}
	records := []Record{
		value:     record(value, "a", nil),
		oldValue:  record(oldValue, "b", nil),
		tombstone: record(tombstone, "b", func(r *Record) { r.Tombstone = true }),
		aborted:   record(aborted, "c", func(r *Record) { r.Visible, r.Aborted = false, true }),
		deleted:   record(deleted, "d", func(r *Record) { r.Deleted, r.Expired = true, true }),
		last:      record(last, "e", nil),
		restored:  record(restored, "e", func(r *Record) { r.CopyOf = last }),
	}
	truth := func(records []Record, onDisk ...int) Truth {
		return Truth{Partitions: []*Partition{{Name: "orders-0", Compacted: true, Records: records, Brokers: []Broker{{ID: 1, Dir: "orders-0", Start: last, Stored: onDisk}}}}}
	}
	ending := func(readings ...Reading) Ending {
		return Ending{truth(records), map[string][]Reading{"orders-0": readings}}
	}
	reads := func(records ...int) Reading { return Reading{Broker: 1, Reached: 7, End: 7, Records: records} }
	intact := reads(value, last)
	stuck := Reading{Broker: 1, Reached: 1, End: 7, Records: []int{value}}
	short := Reading{Broker: 1, Reached: last, End: last, Records: []int{value}}
	for name, c := range map[string]struct {
		ours, twin Reading
		loop       Loop
		onNoDisk   bool
		onDisk     []int
		outcome    Outcome
		kinds      []string
	}{
		"intact":                           {ours: intact, twin: intact},
		"restored":                         {ours: reads(value, restored), twin: reads(value)},
		"dropped, as in the twin":          {ours: reads(value), twin: reads(value), kinds: []string{"dropped/everywhere"}},
		"no disk had it":                   {ours: reads(value), twin: reads(value), onNoDisk: true},
		"exported":                         {ours: reads(value), twin: reads(value), loop: Loop{Exported: map[string][]int{"orders-0": {last}}}, outcome: Exported},
		"partial, as in the twin":          {ours: reads(value), twin: reads(value), loop: Loop{Partial: true}},
		"partial, and worse":               {ours: reads(value), twin: intact, loop: Loop{Partial: true}, kinds: []string{"worse/missing"}},
		"the plan had said so":             {ours: reads(value), twin: intact, loop: Loop{Stated: []Statement{{RecordsLost, "orders-0", last, last + 1}}}},
		"it had said something else":       {ours: reads(value), twin: intact, loop: Loop{Partial: true, Stated: []Statement{{RecordsReturn, "orders-0", 0, 9}}}, kinds: []string{"worse/missing"}},
		"an aborted record":                {ours: reads(value, aborted, last), twin: intact, kinds: []string{"worse/aborted-record"}},
		"a deleted record":                 {ours: reads(value, deleted, last), twin: intact, kinds: []string{"worse/deleted-record"}},
		"a deleted record, as in the twin": {ours: reads(value, deleted, last), twin: reads(value, deleted, last)},
		"the same after a plan":            {ours: reads(value, deleted, last), twin: reads(value, deleted, last), loop: Loop{NewLogStarts: []int{1}}, kinds: []string{"unstated/deleted-record"}},
		"a deleted key":                    {ours: reads(value, oldValue, last), twin: intact, onNoDisk: true, kinds: []string{"worse/missing", "worse/deleted-key"}},
		"only its value was on a disk":     {ours: reads(value, oldValue, last), twin: intact, onDisk: []int{oldValue}},
		"on no disk, but the twin has it":  {ours: reads(value), twin: intact, onNoDisk: true, kinds: []string{"worse/missing"}},
		"its tombstone was too":            {ours: reads(value, oldValue, last), twin: intact, kinds: []string{"dropped/everywhere", "worse/missing", "worse/deleted-key"}},
		"blocked":                          {ours: stuck, twin: reads(value), kinds: []string{"dropped/blocked", "worse/blocked"}},
		"an offset is used again":          {ours: short, twin: reads(value), onNoDisk: true, kinds: []string{"worse/offset-reused"}},
		"no leader":                        {ours: Reading{Broker: 2, Reached: 7, End: 7, Records: []int{value}}, twin: intact, onNoDisk: true, kinds: []string{"worse/cannot-lead"}},
	} {
		onDisk := []int{value, oldValue, tombstone, aborted, deleted, last}
		if c.onNoDisk || c.onDisk != nil {
			onDisk = c.onDisk
		}
		c.loop.History = &History{Truth: truth(records[:restored], onDisk...), Disks: t.TempDir()}
		c.loop.Ending = ending(c.ours)
		c.loop.Twin = ending(c.twin)
		var result Result
		err := c.loop.Judge(&result)
		if kinds := kindsOf(result); err != nil || result.Outcome != c.outcome || !slices.Equal(kinds, c.kinds) {
			t.Errorf("%s: got %v with %v, error %v; want %v with %v", name, result.Outcome, kinds, err, c.outcome, c.kinds)
		}
	}
}
