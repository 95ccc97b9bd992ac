package historytest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// ping returns an acknowledged record with the same content as all others.
func ping(offset int64, epoch int32, message int) Record {
	return Record{
		Offset: offset, Epoch: epoch, Message: message, Value: []byte("ping"), TimestampMs: 7,
		Committed: true, Acknowledged: true, Visible: true, DroppedAt: -1, CopyOf: -1,
	}
}

// forked returns a history in which broker 1 has the lost records, and broker 2 leads with the others.
func forked(t *testing.T, lost, leaders []Record) *History {
	p := &Partition{Name: "orders-0", Leader: 2, Serving: true, Brokers: []Broker{{ID: 1}, {ID: 2}}}
	for side, records := range [][]Record{lost, leaders} {
		for _, r := range records {
			r.Missing, r.OnLeader = side == 0, side == 1
			p.Brokers[side].Stored = append(p.Brokers[side].Stored, len(p.Records))
			p.Records = append(p.Records, r)
		}
	}
	return &History{Truth: Truth{UncleanElections: 1, Partitions: []*Partition{p}}, Disks: t.TempDir(), Scratch: t.TempDir()}
}

func verdictOnOffsets(lost int) Output {
	if lost == 0 {
		return Output{Stdout: `{"type":"verdict","class":"ok"}`}
	}
	line := fmt.Sprintf(`{"type":"loss","partition":"orders-0","from":0,"to":%d,"records":%[1]d,"epochs":[0],"basis":"copy","committed":"yes"}`, lost)
	return Output{Code: 1, Stdout: `{"type":"verdict","class":"lost"}` + "\n" + line}
}

func TestOnlyAnEqualRecordStandsForALostOne(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(r *Record)
		isEqual bool
	}{
		"the same at the same offset": {func(*Record) {}, true},
		"a retry at another offset":   {func(r *Record) { r.Offset, r.Message = 5, 1 }, true},
		"a retry with LogAppendTime":  {func(r *Record) { r.TimestampMs, r.Message = 9, 1 }, true},
		"a replay at another offset":  {func(r *Record) { r.Offset = 5 }, false},
		"another timestamp":           {func(r *Record) { r.TimestampMs++ }, false},
		"other headers":               {func(r *Record) { r.Headers = []Header{{Key: "id"}} }, false},
		"a tombstone":                 {func(r *Record) { r.Value, r.Tombstone = nil, true }, false},
		"aborted":                     {func(r *Record) { r.Visible, r.Aborted = false, true }, false},
	} {
		leaders := ping(0, 1, 2)
		c.change(&leaders)
		want := [][]string{{"silent/copy"}, nil}
		if c.isEqual {
			want = [][]string{nil, {"false-loss/equal"}}
		}
		for counted := range want {
			h := forked(t, []Record{ping(0, 0, 1)}, []Record{leaders})
			h.Kafsck = func(...string) (Output, error) { return verdictOnOffsets(counted), nil }
			result, err := h.Check(Complete)
			if got := kindsOf(result); err != nil || !slices.Equal(got, want[counted]) {
				t.Errorf("%s, with %d counted: got %v, error %v; want %v", name, counted, got, err, want[counted])
			}
		}
	}
}

func TestOneRepeatStandsForOneRecordOfAnEpoch(t *testing.T) {
	p := forked(t, []Record{ping(0, 0, 1), ping(1, 0, 2), ping(2, 0, 3)}, []Record{ping(2, 1, 4), ping(3, 1, 5)}).Orders()
	got := slices.Sorted(maps.Keys(p.match([]int{0, 1, 2}, []int{3, 4})))
	if want := []int{0, 2}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestLawsRejectWrongExports(t *testing.T) {
	line := func(offset int, mark string, at int) string {
		const format = `{"type":"record","partition":"orders-0","offset":%d,"timestampMs":7,"value":"cGluZw==","mark":%q,"markOffset":%d}` + "\n"
		return fmt.Sprintf(format, offset, mark, at)
	}
	first, second := line(0, "duplicate", 3), line(1, "absent", -1)
	for name, c := range map[string]struct{ direct, kept, want string }{
		"right":                  {first + second, first + second, ""},
		"a record is left out":   {first, first, "export/omitted"},
		"--keep lacks a record":  {first + second, first, "export/not-kept"},
		"a record comes twice":   {first + second + second, first + second, "export/twice"},
		"nobody has sent it":     {first + second + line(9, "absent", -1), first + second, "export/content"},
		"the leader lacks it":    {first + line(1, "duplicate", 4), first + second, "export/false-duplicate"},
		"two marks on one":       {first + line(1, "duplicate", 3), first + second, "export/shared-duplicate"},
		"a mark on an equal one": {first + line(1, "duplicate", 2), first + second, "export/shared-duplicate"},
	} {
		h := forked(t, []Record{ping(0, 0, 1), ping(1, 0, 2), ping(2, 0, 3)}, []Record{ping(2, 1, 4), ping(3, 1, 5)})
		h.Kafsck = func(args ...string) (Output, error) {
			switch {
			case args[0] != "export":
				return verdictOnOffsets(2), nil
			case slices.Contains(args, h.Disks):
				return Output{Stdout: c.direct}, nil
			}
			return Output{Stdout: c.kept}, nil
		}
		result, err := h.CheckExport()
		if got := strings.Join(kindsOf(result), " "); err != nil || got != c.want {
			t.Errorf("%s: got %q, error %v; want %q", name, got, err, c.want)
		}
	}
}
