package search

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"kafsck/batch"
	"kafsck/internal/budget"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/internal/sweep"
	"kafsck/logdir"
	"kafsck/records/dumprecord"
	"kafsck/records/pattern"
	"kafsck/records/query"
	"kafsck/records/registry"
	"kafsck/segment"
)

func compiled(t *testing.T, expression string) *pattern.Pattern {
	t.Helper()
	p, err := pattern.Compile(nil, []string{expression}, pattern.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// hasBoundary matches the expressions whose meaning for text outside ASCII is not that of package regexp.
var hasBoundary = regexp.MustCompile(`\\[bB]`)

func TestPatternAgreesWithRegexp(t *testing.T) {
	for _, seed := range sweep.Seeds(t, 0, fixture.Size(400, 5_000)) {
		g := generator{rand.New(rand.NewPCG(seed, 1))}
		re := regexp.MustCompile(g.expression(3))
		re.Longest()
		p := compiled(t, re.String())
		for range 60 {
			b := []byte(g.text() + g.oneOf("", g.text()))
			if g.IntN(20) == 0 { // Long inputs are searched in another way.
				b = slices.Insert(b, g.IntN(2)*len(b), bytes.Repeat([]byte("_"), 2100)...)
			}
			if hasBoundary.MatchString(re.String()) {
				b = bytes.Map(func(r rune) rune { return min(r, '~') }, b)
			}
			if got, want := p.Match(b), re.Match(b); got != want {
				t.Fatalf("seed %d: %q in %q: %v, want %v", seed, re, b, got, want)
			}
			if got, want := p.FindIndex(b), re.FindIndex(b); want != nil && want[0] < want[1] && !slices.Equal(got, want) {
				t.Fatalf("seed %d: %q in %q: found at %v, want %v", seed, re, b, got, want)
			}
		}
	}
}

// filesOf lists the segments of the one partition in a tree.
func filesOf(t *testing.T, tree fstest.MapFS) (files []*File) {
	c, err := logdir.DiscoverFS(rofs.FromFS(tree), ".", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for p := range c.AllPartitions() {
		for i, s := range p.Segments {
			files = append(files, &File{Content: s.Log, BaseOffset: s.BaseOffset, NextBaseOffset: -1})
			if i > 0 {
				files[i-1].NextBaseOffset = s.BaseOffset
			}
		}
	}
	return files
}

// outcome is what a search finds in a file.
type outcome struct {
	Frames, Hits                  []string
	Searched, Untested, Undecoded int64
}

func (o *outcome) addFrame(f *segment.Frame, err error) {
	o.Frames = append(o.Frames, fmt.Sprint(f.Kind, f.Pos, f.Len, f.Damage, err))
}

func (o *outcome) addHit(r *segment.Record) {
	o.Hits = append(o.Hits, fmt.Sprint(r.Frame.Pos, r.Offset)+string(r.Key)+string(r.Value))
}

// plainSearch decodes and matches every record, with either the pattern or the condition of the query.
func plainSearch(file *File, content []byte, q Query, d *batch.Decompressor) (o outcome) {
	for f := range segment.Walk(bytes.NewReader(content), int64(len(content)), segment.ScanOptions{NextOffset: file.BaseOffset}) {
		var failure error
		for r, err := range segment.StoredRecords(f, d) {
			if f.Raw != nil {
				failure = err
			}
			if err != nil || !file.Selects(r.Offset, r.Timestamp, EpochOf(r)) {
				continue
			}
			o.Searched++
			matches, untested, undecoded := plainMatch(file, r, q)
			if matches {
				o.addHit(r)
			}
			if untested {
				o.Untested++
			} else if undecoded {
				o.Undecoded++
			}
		}
		o.addFrame(f, failure)
	}
	return o
}

func plainMatch(file *File, r *segment.Record, q Query) (matches, untested, undecoded bool) {
	rec := dumprecord.Of(r)
	dumprecord.Decode(&rec, false, 0)
	if !isControl(r) {
		rec.Schema = file.Schemas.Decode("t", &r.Record)
	}
	if where := q.Where; where != nil {
		l := query.Line{Kind: query.Record, Frame: r.Frame, Record: &r.Record, Legacy: r.Legacy, Control: rec.Control, Schema: rec.Schema, Why: rec.Why, ShowsDecoded: file.ShowsDecoded}
		if r.Legacy != nil {
			l.Kind = query.LegacyRecord
		}
		matches = where.Matcher().Match(&l)
		key, value := where.SearchesText()
		undecoded = (key && rec.Schema.Key.Failed()) || (value && rec.Schema.Value.Failed())
		return matches, where.Undecodable(&l), undecoded && !matches
	}
	texts := [][]byte{r.Key, r.Value}
	for _, h := range r.Headers {
		texts = append(texts, []byte(h.Key), h.Value)
	}
	texts = append(texts, rec.Schema.Key.JSON(), rec.Schema.Value.JSON())
	hasText := q.Pattern.IsEmpty() || slices.ContainsFunc(texts, func(b []byte) bool { return b != nil && q.Pattern.Match(b) })
	undecoded = !hasText && rec.Schema.Failure() != ""
	return hasText != q.Invert && !isControl(r), undecoded && file.ShowsDecoded, undecoded
}

func fastSearch(t *testing.T, reader *Reader, file *File) (o outcome) {
	for p, err := range reader.Parts(file) {
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range p.Matches() {
			o.addHit(r)
		}
		o.addFrame(p.Frame, p.Err)
		o.Searched += p.Searched
		o.Untested += p.Untested.Total()
		o.Undecoded += p.Undecoded
	}
	return o
}

func requireSameWithoutQuietBatches(t *testing.T, s *Search, file *File, want outcome) {
	t.Helper()
	reader := s.Reader(t.Context(), 1)
	defer reader.Close()
	reader.SkipQuietBatches()
	got := fastSearch(t, reader, file)
	got.Frames = want.Frames
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("without the quiet batches of %s:\n%s", file.Content.Name, diff)
	}
}

// Package jsonpath has the comparison of its fields with those of encoding/json.
func TestSearchFindsWhatAPlainLoopFinds(t *testing.T) {
	defer budget.Set(budget.Set(budget.Limits{Jobs: 3}))
	schemas := registry.New()
	if err := schemas.AddFile("1.avsc", []byte(avroSchema)); err != nil {
		t.Fatal(err)
	}
	var searched, hits, untested int64
	var d batch.Decompressor
	for _, seed := range sweep.Seeds(t, 0, fixture.Size(15, 200)) {
		g := generator{rand.New(rand.NewPCG(seed, 2))}
		tree := fstest.MapFS{}
		for _, base := range []int64{0, 100} {
			tree["t-0/"+logtest.LogName(base)] = &fstest.MapFile{Data: g.segment(base)}
		}
		files := filesOf(t, tree)
		for range 30 {
			text := g.expression(2)
			q := Query{Pattern: compiled(t, text), Invert: g.IntN(5) == 0}
			if g.IntN(3) > 0 {
				text = g.condition(2)
				where, err := query.Compile(text, []*query.Kind{query.Record, query.LegacyRecord})
				if err != nil {
					t.Fatalf("%s: %v", text, err)
				}
				q = Query{Where: where}
			}
			for _, file := range files {
				file.Log = Log{Topic: "t", Schemas: schemas, ShowsDecoded: g.IntN(3) == 0, Offsets: g.someRange(150), Times: g.someRange(100), Epochs: g.someRange(8)}
			}
			s := New(q)
			s.chunkBytes = 50 + g.Int64N(3000)
			reader := s.Reader(t.Context(), 1+g.IntN(40))
			reader.Plan(files[g.IntN(3):]...)
			for _, file := range files {
				got := fastSearch(t, reader, file)
				want := plainSearch(file, tree["t-0/"+file.Content.Name].Data, q, &d)
				if diff := cmp.Diff(want, got); diff != "" {
					t.Fatalf("seed %d: %q in %s:\n%s", seed, text, file.Content.Name, diff)
				}
				requireSameWithoutQuietBatches(t, s, file, got)
				searched += got.Searched
				hits += int64(len(got.Hits))
				untested += got.Untested
			}
			reader.Close()
		}
	}
	t.Logf("%d records searched, %d found, %d untested", searched, hits, untested)
	if hits < searched/20 || hits > searched/2 || untested == 0 {
		t.Error("the queries no longer have a mix of results")
	}
}

func TestGaps(t *testing.T) {
	const three = "batch records=2 ; batch records=2 ; batch records=2 ; "
	for _, c := range []struct {
		name, log string
		offsets   Range
		want      string
	}{
		{name: "preallocated", log: three + "tail zeros=500"},
		{name: "closed with all its offsets", log: three + "tail zeros=500 ; segment 6 ; batch"},
		{name: "closed without its last offsets", log: three + "tail zeros=500 ; segment 9 ; batch base=9", want: "[6, 9) damage"},
		{name: "hole", log: "batch ; raw zeros=500 ; batch base=7 ; batch", want: "[1, 7) damage"},
		{name: "torn", log: three + "torn bytes=3", want: "[4, -1)"},
		{name: "wrong CRC", log: three + "damage batch=1 field=crc flip=1", want: "[2, 4) damage"},
		{name: "wrong CRC outside the range", log: three + "damage batch=1 field=crc flip=1", offsets: Range{true, 4, 5}},
		{name: "wrong length only", log: three + "damage batch=1 field=length flip=1"},
		{name: "bad compression with a right CRC", log: "batch codec=zstd ; batch ; damage batch=0 field=payload flip=1 fixcrc", want: "[0, 1) damage"},
	} {
		file := filesOf(t, logtest.FS(t, "topic t-0 ; segment 0 ; "+c.log))[0]
		file.Offsets = c.offsets
		got := ""
		gaps := NewGaps(file, func(g Gap) {
			got += fmt.Sprintf("[%d, %d)", g.From, g.To)
			if g.Damage {
				got += " damage"
			}
		})
		reader := New(Query{Pattern: compiled(t, "absent")}).Reader(t.Context(), 1)
		reader.SkipQuietBatches()
		for p := range reader.Parts(file) {
			gaps.Add(p)
		}
		gaps.End()
		reader.Close()
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
