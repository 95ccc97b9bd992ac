package search

import (
	"math/rand/v2"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/sweep"
	"kafsck/segment"
)

func gapsOf(t *testing.T, reader *Reader, file *File) (found []Gap) {
	gaps := NewGaps(file, func(g Gap) { found = append(found, g) })
	for p, err := range reader.Parts(file) {
		if err != nil {
			t.Fatal(err)
		}
		gaps.Add(p)
	}
	gaps.End()
	return found
}

// hitsOfLog leaves out the matches in embedded batches, as the commands do.
func hitsOfLog(t *testing.T, reader *Reader, file *File) []string {
	var o outcome
	for p, err := range reader.Parts(file) {
		if err != nil {
			t.Fatal(err)
		}
		if p.Frame.Kind == segment.Embedded {
			continue
		}
		for _, r := range p.Matches() {
			o.addHit(r)
		}
	}
	return o.Hits
}

// framesFrom describes the frames from a position on, as a scan that begins at start finds them.
func framesFrom(t *testing.T, reader *Reader, file File, start, position int64) (frames [][3]int64) {
	file.From = start
	for p, err := range reader.Parts(&file) {
		if err != nil {
			t.Fatal(err)
		}
		if f := p.Frame; f.Pos >= position {
			frames = append(frames, [3]int64{int64(f.Kind), f.Pos, f.Len})
		}
	}
	return frames
}

func TestFindLastKeepsTheEndOfASearch(t *testing.T) {
	kept := 0
	for _, seed := range sweep.Seeds(t, 0, fixture.Size(300, 3_000)) {
		g := generator{rand.New(rand.NewPCG(seed, 3))}
		file := filesOf(t, fstest.MapFS{"t-0/" + logtest.LogName(0): {Data: g.segment(0)}})[0]
		reader := New(Query{Pattern: compiled(t, g.expression(1))}).Reader(t.Context(), 1)
		var batches []int64
		for p, err := range reader.Parts(file) {
			if err != nil {
				t.Fatal(err)
			}
			if p.Frame.Kind == segment.Batch && p.Fault() == "" {
				batches = append(batches, p.Frame.Pos)
			}
		}
		all := hitsOfLog(t, reader, file)
		entire := *file
		// After damage, the offsets before a batch can decide whether it belongs to the log. A scan from the middle does not know
		// them, so only a start that makes no such difference has one right answer.
		startFor := func(back int64) int64 {
			for i := int64(len(batches)) - back; i > 0; i-- {
				start := batches[i]
				if cmp.Equal(framesFrom(t, reader, entire, start, start), framesFrom(t, reader, entire, 0, start)) {
					return start
				}
			}
			return 0
		}
		count := 1 + g.IntN(6)
		room := []int64{0, 4 * partBytes, 1 << 20}[g.IntN(3)]
		end := reader.FindLast(file, Last{Count: int64(count), StartFor: startFor, Wants: func(*segment.Frame) bool { return true }, Room: &room})
		got := hitsOfLog(t, reader, file)
		if int64(len(got)) != end.Count || len(end.Offsets) != min(count, len(all)) || room < 0 {
			t.Fatalf("seed %d: %d matches follow, but FindLast gave %+v, and left %d bytes", seed, len(got), end, room)
		}
		if len(got) > 0 {
			if diff := cmp.Diff(all[len(all)-len(end.Offsets):], got[len(got)-len(end.Offsets):]); diff != "" {
				t.Fatalf("seed %d: the last matches:\n%s", seed, diff)
			}
		}
		readAgain := *file
		readAgain.Found = nil
		if diff := cmp.Diff(gapsOf(t, reader, &readAgain), gapsOf(t, reader, file)); diff != "" {
			t.Fatalf("seed %d: the gaps from position %d:\n%s", seed, file.From, diff)
		}
		if file.Found != nil && len(got) > 0 {
			kept++
		}
		reader.Close()
	}
	if kept == 0 {
		t.Error("no search has kept a match")
	}
}
