package cli

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"kafsck/cli/console"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/records/export"
	"kafsck/tui/state"
)

func TestBrowserSavesThroughTheExport(t *testing.T) {
	const partition = "unclean-demo-0"
	dir := fixture.Unpack(t, "unclean-election/stage-b")
	a := &console.App{}
	b := browse{req: plainRequest("tui", dir), discover: func() (*logdir.Case, error) { return logdir.Discover([]string{dir}, logdir.Options{}) }}
	pick := func(broker int, from, to int64) state.RecordRange {
		return state.RecordRange{Partition: partition, Log: fmt.Sprintf("broker-%d/%s/00000000000000000000.log", broker, partition), From: from, To: to}
	}
	span := func(broker int, from, to int64, lost bool) (records []string) {
		for offset := from; offset < to; offset++ {
			records = append(records, fmt.Sprint(broker, offset, lost))
		}
		return records
	}
	for _, c := range []struct {
		chosen state.Selection
		want   []string
	}{
		{state.Selection{Lost: true}, span(1, 100, 200, true)},
		{state.Selection{Lost: true, Quick: true, Topic: "unclean-demo"}, span(1, 100, 200, true)},
		{state.Selection{Lost: true, Ranges: []state.RecordRange{pick(1, 150, 151), pick(1, 101, 102)}}, []string{"1 101 true", "1 150 true"}},
		{state.Selection{Ranges: []state.RecordRange{pick(2, 105, 106), pick(1, 105, 106), pick(1, 7, 8)}}, []string{"1 7 false", "1 105 false", "2 105 false"}},
		{state.Selection{Partitions: []string{partition}, Ranges: []state.RecordRange{pick(2, 0, math.MaxInt64)}}, span(2, 0, 120, false)},
	} {
		name := filepath.Join(t.TempDir(), "saved.jsonl")
		if _, err := b.export(t.Context(), a, name, c.chosen); err != nil {
			t.Fatalf("%+v: %v", c.chosen, err)
		}
		saved, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for r, err := range export.ReadJSONL(bytes.NewReader(saved)) {
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, fmt.Sprint(r.Broker, r.Offset, r.Lost != nil))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: saved %v, want %v", c.chosen, got, c.want)
		}
		_, err = b.export(t.Context(), a, name, state.Selection{Lost: true})
		if after, _ := os.ReadFile(name); err == nil || !bytes.Equal(after, saved) {
			t.Errorf("an existing file was overwritten: %v", err)
		}
	}
	table := filepath.Join(t.TempDir(), "saved.csv")
	if _, err := b.export(t.Context(), a, table, state.Selection{Lost: true}); err != nil {
		t.Fatal(err)
	}
	if text, _ := os.ReadFile(table); !bytes.Contains(text, []byte(",onlyleader-1,")) {
		t.Errorf("this is not a table of readable values: %.300s", text)
	}
	inside := filepath.Join(dir, "broker-1", "saved.jsonl")
	_, err := b.export(t.Context(), a, inside, state.Selection{Lost: true})
	if _, missing := os.Stat(inside); err == nil || missing == nil {
		t.Errorf("a file was written into an input: %v", err)
	}
}

func TestBrowserSavesDecodedValues(t *testing.T) {
	dir := fixture.Unpack(t, "schemas/broker-1")
	a := &console.App{}
	b := browse{req: plainRequest("tui", dir), discover: func() (*logdir.Case, error) { return logdir.Discover([]string{dir}, logdir.Options{}) }}
	table := filepath.Join(t.TempDir(), "saved.csv")
	if _, err := b.export(t.Context(), a, table, state.Selection{Topic: "avro"}); err != nil {
		t.Fatal(err)
	}
	_, want, _ := kafsck("export", "--format", "csv", "--topic", "avro", dir)
	if got, _ := os.ReadFile(table); want == "" || !bytes.HasSuffix(got, []byte(want)) {
		t.Errorf("got %.600s\nwant %.600s", got, want)
	}
}

func TestBrowserKeepsKnownLossesWhenItLoadsAgain(t *testing.T) {
	d := deskWith(t, "unclean-election")
	d.closeWith("stage-b", "stage-c", "--accept-loss '*'")
	t.Chdir(d.dir)
	paths := []string{"in/stage-b"}
	b := browse{req: plainRequest("tui", paths...), discover: func() (*logdir.Case, error) { return logdir.Discover(paths, logdir.Options{}) }}
	for load := range 2 {
		source := sure(b.open(t.Context(), t.Context(), &console.App{}))
		for p := range source.Incident.Partitions(t.Context()) {
			if len(p.Losses) > 0 {
				t.Errorf("load %d: %s has the losses %v, want them known from the closed incident", load+1, p.Name, p.Losses)
			}
		}
		source.Close()
	}
}
