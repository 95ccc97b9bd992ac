package stats

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/records/query"
	"kafsck/records/search"
	"kafsck/replica/visibility"
	"kafsck/segment"
)

// count adds up the copies of one log, with that much memory.
func count(t *testing.T, by string, limit int64, copies ...[]byte) (*Result, error) {
	q := search.Query{Measures: true}
	if by != "" {
		q.GroupBy, _ = query.CompileGrouping(by)
	}
	engine := search.New(q)
	hitsOf := func(content []byte) func(func(*search.Hit[int]) bool) {
		return func(yield func(*search.Hit[int]) bool) {
			matcher, h := engine.Matcher(), new(search.Hit[int])
			for f, err := range segment.Walk(bytes.NewReader(content), int64(len(content)), segment.ScanOptions{}) {
				if err != nil {
					t.Error(err)
				}
				if !h.Whole(matcher.Frame(new(search.Log), f), math.MaxInt64, yield) {
					return
				}
			}
		}
	}
	var all []iter.Seq[*search.Hit[int]]
	for _, content := range copies {
		all = append(all, hitsOf(content))
	}
	c := NewCounter(q.GroupBy)
	c.limit = limit
	c.BeginLog("t", "t-0")
	for same := range search.Merge(all) {
		if err := Add(c, same[0], visibility.None); err != nil {
			return nil, err
		}
	}
	return c.Finish(), nil
}

func summaryOf(t *testing.T, limit int64, copies ...[]byte) *Summary {
	r, err := count(t, "", limit, copies...)
	if err != nil {
		t.Fatal(err)
	}
	return r.Topics[0]
}

const ample = 1 << 30

func TestSummary(t *testing.T) {
	s := summaryOf(t, ample, logtest.Log(t, `batch records=3 key=hot value=12345 pid=7 pepoch=0 seq=0 txn ts=1000 step=1000
		marker commit pid=7 pepoch=0
		batch key=null value=1 ts=-1 ; batch key=hot value=null ts=500 ; batch records=2 key=k%d value=v size=3000 codec=zstd ts=9000`))
	want := Sums{Count: Count{7, 6032}, KeyBytes: 16, ValueBytes: 6016, NullKeys: 1, Tombstones: 1, DistinctKeys: 3, NoTime: 1, FirstMs: 500, LastMs: 9001}
	want.Batches = Batches{Count: 4, Records: 7, StoredBytes: s.Batches.StoredBytes, PlainBytes: s.Batches.PlainBytes}
	if s.Sums != want {
		t.Errorf("got %+v\nwant %+v", s.Sums, want)
	}
	if want := (Spread{5, 3000, 3000}); s.ValueSizes != want {
		t.Errorf("the values have the sizes %+v, want %+v", s.ValueSizes, want)
	}
	if want := (Key{[]byte("hot"), Count{4, 27}}); !reflect.DeepEqual(s.TopKeys[0], want) {
		t.Errorf("the top key is %+v, want %+v", s.TopKeys[0], want)
	}
	if want := []Producer{{-1, Count{4, 6008}}, {7, Count{3, 24}}}; !slices.Equal(s.TopProducers, want) {
		t.Errorf("the producers are %+v, want %+v", s.TopProducers, want)
	}
	for _, c := range s.Codecs {
		if saved := c.PlainBytes - c.StoredBytes; (c.Codec.String() == "zstd") != (saved > 5000) || saved < 0 {
			t.Errorf("%s saves %d bytes", c.Codec, saved)
		}
	}
}

func TestCopiesCountOnce(t *testing.T) {
	const common = "batch records=4 ; "
	for name, c := range map[string]struct {
		copies           []string
		records, batches int64
	}{
		"equal":         {[]string{common + "batch records=2", common + "batch records=2"}, 6, 2},
		"lagging":       {[]string{"batch records=4", common + "batch records=2"}, 6, 2},
		"forked":        {[]string{common + "batch records=3 epoch=1", common + "batch records=2 epoch=2 ; batch records=2"}, 11, 4},
		"compacted":     {[]string{"batch records=2 deltas=1,2 lastdelta=3 ts=1700000000001", "batch records=4"}, 4, 1},
		"recompressed":  {[]string{"batch records=4 codec=lz4", "batch records=4"}, 4, 1},
		"an old format": {[]string{"message magic=1 count=3 codec=gzip", "message magic=1 count=3 codec=gzip"}, 3, 1},
	} {
		s := summaryOf(t, ample, logtest.Log(t, c.copies[0]), logtest.Log(t, c.copies[1]))
		if s.Records != c.records || s.Batches.Count != c.batches {
			t.Errorf("%s: %d records in %d batches, want %d in %d", name, s.Records, s.Batches.Count, c.records, c.batches)
		}
	}
}

func TestBeyondTheMemory(t *testing.T) {
	const keys, limit = 50_000, 100_000
	log := logtest.Log(t, fmt.Sprintf("batch records=%d ; batch records=10 key=k7", keys))
	if s := summaryOf(t, ample, log); s.KeysEstimated || s.DistinctKeys != keys || s.TopKeys[0].Records != 11 {
		t.Errorf("with enough memory: %+v, %+v", s.Sums, s.TopKeys)
	}
	s := summaryOf(t, limit, log)
	if !s.KeysEstimated || s.TopKeys != nil || math.Abs(float64(s.DistinctKeys)/keys-1) > 0.02 || s.Records != keys+10 || s.Producers != 1 {
		t.Errorf("without it: %+v, %+v", s.Sums, s.TopKeys)
	}
	if again := summaryOf(t, limit, log, log); !reflect.DeepEqual(s, again) {
		t.Errorf("two copies give %+v, and one %+v", again.Sums, s.Sums)
	}
	if _, err := count(t, "key", limit, log); !errors.Is(err, ErrTooManyGroups) {
		t.Errorf("too many groups give %v", err)
	}
	if r, err := count(t, "offset % 3", limit, log); err != nil || r.GroupCount() != 3 {
		t.Errorf("few groups beside too many keys give %v", err)
	}

	var producers []byte
	for id := range int64(3000) {
		producers = append(producers, logtest.Batch{BaseOffset: id, Producer: &logtest.Producer{ID: id}, Records: logtest.Values("v")}.Encode()...)
	}
	if s := summaryOf(t, limit, producers); s.Producers != -1 || s.TopProducers != nil || s.KeysEstimated {
		t.Errorf("too many producers give %d, %+v, %+v", s.Producers, s.TopProducers, s.Sums)
	}
}

func TestTableAgreesWithAMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	var got table
	want := map[string]int64{}
	for range 30_000 {
		text := fmt.Sprint(random.IntN(1 + random.IntN(9000)))[random.IntN(2):]
		got.add([]byte(text), Count{Records: 1})
		want[text]++
	}
	all := got.largest(math.MaxInt)
	for _, i := range all {
		if text := string(got.text(i)); got.entry(i).Records != want[text] {
			t.Fatalf("%q has %d records, want %d", text, got.entry(i).Records, want[text])
		}
	}
	if len(all) != len(want) || !slices.IsSortedFunc(all, got.compare) || !slices.Equal(got.largest(700), all[:700]) {
		t.Errorf("%d entries, want %d, of which the first are the largest", len(all), len(want))
	}
}

func TestTrafficDoesNotDependOnTheOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for _, span := range []int64{1, 59_000, 3_600_000, 400 * 86_400_000, math.MaxInt64 - logtest.T0} {
		var times []int64
		var got, sorted Traffic
		for range 500 {
			times = append(times, logtest.T0+random.Int64N(span))
			got.add(times[len(times)-1], Count{Records: 1})
		}
		slices.Sort(times)
		want := make([]Count, len(got.Steps))
		for _, ms := range times {
			sorted.add(ms, Count{Records: 1})
			want[(ms-got.StartMs)/got.StepMs].Records++
		}
		if !reflect.DeepEqual(got, sorted) || !slices.Equal(got.Steps, want) || len(want) > MaxSteps {
			t.Errorf("over %d ms: %+v\nin order: %+v", span, got, sorted)
		}
	}
}
