package recordlist

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/lists"
	"kafsck/internal/logtest"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

func TestLargestRecordsOfAllCopies(t *testing.T) {
	type sized struct {
		partition string
		offset    int64
		value     string
	}
	random := rand.New(rand.NewPCG(1, 2))
	dir := t.TempDir()
	var all []sized
	for _, partition := range []string{"t-0", "t-1"} {
		var log []byte
		for offset := range int64(3 * largestRows) {
			r := sized{partition, offset, strings.Repeat([]string{"a", "b"}[offset%2], 1+random.IntN(200))}
			all = append(all, r)
			log = append(log, logtest.Batch{BaseOffset: offset, Records: logtest.Values(r.value)}.Encode()...)
		}
		for _, broker := range []string{"broker-1", "broker-2"} {
			folder := filepath.Join(dir, broker, partition)
			if err := cmp.Or(os.MkdirAll(folder, 0o755), os.WriteFile(filepath.Join(folder, logtest.LogName(0)), log, 0o644)); err != nil {
				t.Fatal(err)
			}
		}
	}
	lists.SortStableBy(all, func(r sized) int { return -len(r.value) })
	w := analysedIn(t, dir)
	withText, _ := TextQuery("b")
	for text, q := range map[string]Query{"": {}, "b": withText} {
		q.largest = true
		var result found
		drain(t, searchTask(q, nil, partitionsIn(w, state.Everything)), func(v any) ui.Task {
			result = v.(found)
			return nil
		})
		var got, want []string
		for _, r := range result.rows {
			got = append(got, fmt.Sprint(r.source.at.Partition, r.record.Offset, len(r.holders)))
		}
		for _, r := range lists.Filter(all, func(r sized) bool { return strings.Contains(r.value, text) })[:largestRows] {
			want = append(want, fmt.Sprint(r.partition, r.offset, 2))
		}
		if !result.done || !slices.Equal(got, want) {
			t.Errorf("with %q: %d rows from %q, want %d from %q", text, len(got), lists.Head(got, 5), len(want), want[:5])
		}
	}
}
