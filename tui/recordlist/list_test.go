package recordlist

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/txns"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/records/export"
	"kafsck/replica/visibility"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// drain runs a task and all that it continues with, and hands each result to take.
func drain(t *testing.T, task ui.Task, take func(any) ui.Task) {
	for task != nil {
		switch v := task(t.Context()).(type) {
		case nil:
			return
		case ui.Partial:
			drain(t, take(v.Value), take)
			task = v.Next
		default:
			task = take(v)
		}
	}
}

// analysed returns the session for a stage of a recording, such as "divergence/stage-b".
func analysed(t *testing.T, name string) *state.Session {
	recording, stage, _ := strings.Cut(name, "/")
	return analysedIn(t, fixture.Unpack(t, filepath.Join(recording, stage)))
}

func analysedIn(t *testing.T, dir string) *state.Session {
	c, err := logdir.Discover([]string{dir}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	source := &state.Source{Incident: incident.Open(c, incident.Options{Compare: true, Transactions: true})}
	w := state.NewSession(func(context.Context) (*state.Source, error) { return source, nil }, nil, broker.Version{})
	drain(t, w.Load(), w.Apply)
	return w
}

func stages() []string {
	list := []string{"compaction/stage1-clean", "transactions/stage1-killed", "divergence/stage-b"}
	if fixture.Exhaustive() {
		list = append(list, "busy/incident", "epoch-history/stage-c", "cleaner-swap/stage-b", "kip279-silent-fork/stage-d")
	}
	return list
}

// eachLog calls test for every log of a session, with the records that the export finds in it.
func eachLog(t *testing.T, w *state.Session, test func(*source, []export.Record)) {
	partitions := partitionsIn(w, state.Everything)
	dirs := directories(partitions)
	for _, p := range partitions {
		logs, err := p.sources(dirs[p])
		if err != nil || len(logs) == 0 {
			t.Fatalf("%s: %d logs, %v", p.ref.Name, len(logs), err)
		}
		for _, log := range logs {
			result, c, err := log.analysed(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			all := export.Source{Log: c.Log, To: math.MaxInt64, Compacted: result.Compacted() || c.Log.Sparse, Hanging: p.inc.TransactionJudge(txns.TransactionOptions{}).HangingIn(t.Context(), result, c)}
			var records []export.Record
			for r, err := range all.Records(t.Context()) {
				if err != nil {
					t.Fatal(err)
				}
				own := *r
				own.Key, own.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
				records = append(records, own)
			}
			test(log, records)
		}
	}
}

// scrollDown and scrollUp read a whole list page by page, and return its records.
func scrollDown(t *testing.T, list sources) []*row {
	o := list.open(t.Context(), 0, listStart)
	rows, p := o.rows, o.page
	for p.last = o.atEnd; !p.last && p.err == nil; rows = append(rows, p.rows...) {
		last := rows[len(rows)-1]
		p = list.after(t.Context(), last.source.index, last.at.next(), nil, fullPage)
	}
	return recordsAmong(t, rows, p.err)
}

func scrollUp(t *testing.T, list sources) []*row {
	o := list.open(t.Context(), 0, target{Target: logseek.End.At(0), offset: -1})
	rows, p := o.rows, o.page
	for p.last = o.atStart; !p.last && p.err == nil; rows = append(p.rows, rows...) {
		p = list.before(t.Context(), rows[0].source.index, rows[0].at, fullPage)
	}
	return recordsAmong(t, rows, p.err)
}

func recordsAmong(t *testing.T, rows []*row, err error) []*row {
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(rows, func(r *row) bool { return r.record == nil })
}

func sameRow(a, b *row) bool { return a.id() == b.id() }

// A list has the records and the transaction states of the export, in both directions and from any offset.
func TestListAgreesWithExport(t *testing.T) {
	states := map[visibility.TransactionState]int{}
	for _, stage := range stages() {
		eachLog(t, analysed(t, stage), func(log *source, want []export.Record) {
			list := sources{log}
			rows := scrollDown(t, list)
			if len(rows) != len(want) || !slices.EqualFunc(rows, scrollUp(t, list), sameRow) {
				t.Fatalf("%s: %d records down and %d up, want %d", log.id(), len(rows), len(scrollUp(t, list)), len(want))
			}
			lookUpOutcomes(slices.DeleteFunc(slices.Clone(rows), func(r *row) bool { return !r.inTransaction() }))(t.Context())
			for i, r := range rows {
				got, err := r.record, error(nil)
				if !r.complete || i%50 == 0 {
					got, err = log.read(t.Context(), r.at)
				}
				if err != nil || got.Offset != want[i].Offset || !bytes.Equal(got.Key, want[i].Key) || !bytes.Equal(got.Value, want[i].Value) {
					t.Fatalf("%s: row %d is %+v, want offset %d: %v", log.id(), i, got, want[i].Offset, err)
				}
				if r.inTransaction() {
					if states[r.outcome()]++; r.outcome() != want[i].State {
						t.Errorf("%s: offset %d is %s, want %s", log.id(), got.Offset, r.outcome(), want[i].State)
					}
				}
				if i%37 == 0 && !sameRow(list.open(t.Context(), 0, offsetTarget(got.Offset)).rows[0], r) {
					t.Errorf("%s does not open at offset %d", log.id(), got.Offset)
				}
			}
		})
	}
	if states[visibility.Aborted] == 0 || states[visibility.Committed] == 0 || states[visibility.Open] == 0 {
		t.Errorf("not every state was met: %v", states)
	}
}

// The list of lost records has as many as the verdict calls recoverable.
func TestLostListHasWhatTheVerdictCounts(t *testing.T) {
	total := 0
	for _, stage := range stages() {
		w := analysed(t, stage)
		list, _, err := lostSources(partitionsIn(w, state.Everything))(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		rows := scrollDown(t, list)
		if want := w.Missing(state.Everything).Recoverable.All(); int64(len(rows)) != want || !slices.EqualFunc(rows, scrollUp(t, list), sameRow) {
			t.Errorf("%s: %d records down and %d up, want %d", stage, len(rows), len(scrollUp(t, list)), want)
		}
		if slices.ContainsFunc(rows, func(r *row) bool { return !r.lost }) {
			t.Errorf("%s: a listed record is not marked as lost", stage)
		}
		total += len(rows)
	}
	if total == 0 {
		t.Error("no recording has lost records")
	}
}

// A search finds in each log exactly the records that a plain loop finds.
func TestSearchFindsEveryRecord(t *testing.T) {
	for _, stage := range stages() {
		w, logs := analysed(t, stage), map[string][]export.Record{}
		var sample export.Record
		eachLog(t, w, func(log *source, records []export.Record) {
			logs[log.id()] = records
			for _, r := range records {
				if !r.Control && len(r.Value) > 4 && !strings.HasPrefix(log.at.Partition, "__") && (r.Key != nil || sample.Key == nil) {
					sample = r
				}
			}
		})
		text := strings.ToLower(string(sample.Value[:min(len(sample.Value), 12)]))
		has := func(b []byte) bool { return bytes.Contains(bytes.ToLower(b), []byte(text)) }
		byText, _ := TextQuery(regexp.QuoteMeta(text))
		byCondition, _ := TextQuery("=offset % 7 == 3 && !control")
		for _, c := range []struct {
			query Query
			want  func(*export.Record) bool
		}{
			{byText, func(r *export.Record) bool { return !r.Control && (has(r.Key) || has(r.Value)) }},
			{byCondition, func(r *export.Record) bool { return !r.Control && r.Offset%7 == 3 }},
			{exactKey(append([]byte{}, sample.Key...)), func(r *export.Record) bool { return !r.Control && r.Key != nil && bytes.Equal(r.Key, sample.Key) }},
		} {
			var result found
			drain(t, searchTask(c.query, nil, partitionsIn(w, state.Everything)), func(v any) ui.Task { result = v.(found); return nil })
			var got, want []string
			for _, r := range result.rows {
				for _, log := range r.holders {
					got = append(got, fmt.Sprint(log.id(), " ", r.record.Offset))
				}
			}
			for id, records := range logs {
				for i := range records {
					if c.want(&records[i]) {
						want = append(want, fmt.Sprint(id, " ", records[i].Offset))
					}
				}
			}
			slices.Sort(got)
			slices.Sort(want)
			if !result.done || result.unread != nil || !slices.Equal(got, want) || len(want) == 0 && !c.query.isKey() {
				t.Errorf("%s, %s: found %d, want %d; %v", stage, c.query.phrase(), len(got), len(want), result.unread)
			}
		}
	}
}
