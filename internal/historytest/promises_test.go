package historytest

import (
	"slices"
	"strings"
	"testing"
)

// The histories of these tests have one acknowledged record and an aborted one.
func promisedTruth(b Broker, change func(*Record)) Truth {
	records := []Record{{Key: "a", CopyOf: -1, Committed: true, Acknowledged: true, Visible: true, DroppedAt: -1}, {Offset: 1, Key: "b", CopyOf: -1, Aborted: true}}
	if change != nil {
		change(&records[0])
	}
	b.ID = 1
	return Truth{Partitions: []*Partition{{Name: "orders-0", Records: records, Brokers: []Broker{b}}}}
}

func TestNoStepDestroysTheLastCopy(t *testing.T) {
	has := Broker{Stored: []int{0}}
	for name, c := range map[string]struct {
		before, after Broker
		change        func(*Record)
		loop          Loop
		breaks        bool
	}{
		"kept":                {before: has, after: has},
		"destroyed":           {before: has, breaks: true},
		"the plan had warned": {before: has, loop: Loop{Stated: []Statement{{RecordsLost, "orders-0", 0, 1}}}, breaks: true},
		"some inputs":         {before: has, loop: Loop{Partial: true, Given: Given{Brokers: []int{1}}}, breaks: true},
		"on another disk":     {before: has, loop: Loop{Given: Given{Brokers: []int{2}}}},
		"in another topic":    {before: has, loop: Loop{Given: Given{Topic: "payments"}}},
		"on no disk":          {},
		"set aside":           {before: has, after: Broker{SetAside: []int{0}}},
		"exported":            {before: has, loop: Loop{Exported: map[string][]int{"orders-0": {0}}}},
		"expired":             {before: has, change: func(r *Record) { r.Expired = true }},
		"remote":              {before: has, change: func(r *Record) { r.Uploaded = true }},
	} {
		c.loop.History = &History{Truth: promisedTruth(c.before, nil), Disks: t.TempDir()}
		var result Result
		err := c.loop.JudgeSteps(&result, new(promisedTruth(c.after, c.change)), nil)
		if breaks := slices.ContainsFunc(result.Violations, Violation.BreaksPromise); err != nil || breaks != c.breaks {
			t.Errorf("%s: got %v, error %v", name, result.Violations, err)
		}
	}
}

func TestNoTwinExcusesAnAllClear(t *testing.T) {
	const (
		ok      = `{"type":"verdict","class":"ok"}`
		lost    = `{"type":"verdict","class":"lost"}` + "\n" + `{"type":"loss","partition":"orders-0","from":0,"to":1,"basis":"trace","committed":"yes"}`
		open    = `{"type":"closing","passed":false}` + "\n" + ok
		warning = `{"type":"verdict","class":"warning"}` + "\n" + `{"type":"finding","severity":"warning","partition":"orders-0","from":0,"to":2}`
	)
	has := Broker{Stored: []int{0}}
	shown := Broker{BelowWatermark: []int{0}}
	lacks := Reading{Broker: 1, Reached: 2, End: 2}
	stuck := Reading{Broker: 1, Reached: 1, End: 2, Records: []int{0}}
	dirty := Reading{Broker: 1, Reached: 2, End: 2, Records: []int{0, 1}}
	for name, c := range map[string]struct {
		disk    Broker
		reading Reading
		outputs []string
		stated  Effect
		want    string
	}{
		"a copy was dropped":         {has, lacks, []string{ok}, "", "all-clear/missing"},
		"naming it does not save it": {has, lacks, []string{lost, ok}, "", "all-clear/missing"},
		"an abort gives nothing up":  {has, lacks, []string{ok}, OutcomeChange, "all-clear/missing"},
		"given up":                   {has, lacks, []string{ok}, RecordsLost, ""},
		"not closed":                 {has, lacks, []string{open}, "", ""},
		"on no disk, but shown":      {shown, lacks, []string{ok}, "", "all-clear/missing"},
		"on no disk, and named":      {shown, lacks, []string{lost, ok}, "", ""},
		"no trace":                   {Broker{}, lacks, []string{ok}, "", ""},
		"blocked":                    {has, stuck, []string{ok}, "", "all-clear/blocked"},
		"blocked after a cure":       {has, stuck, []string{warning, ok}, "", "all-clear/blocked"},
		"blocked, and named":         {has, stuck, []string{warning}, "", ""},
		"aborted":                    {has, dirty, []string{ok}, "", "all-clear/aborted-record"},
		"aborted, and named once":    {has, dirty, []string{warning, ok}, "", ""},
	} {
		ending := Ending{promisedTruth(c.disk, nil), map[string][]Reading{"orders-0": {c.reading}}}
		loop := Loop{History: &History{Truth: ending.Truth, Disks: t.TempDir()}, Partial: true, Ending: ending, Twin: ending, Stated: []Statement{{c.stated, "orders-0", 0, 1}}}
		for _, text := range c.outputs {
			loop.Outputs = append(loop.Outputs, Output{Stdout: text})
		}
		var result Result
		err := loop.Judge(&result)
		if got := strings.Join(kindsOf(result), " "); err != nil || got != c.want {
			t.Errorf("%s: got %q, error %v; want %q", name, got, err, c.want)
		}
	}
}
