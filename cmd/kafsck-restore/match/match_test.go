package match

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica/visibility"
)

const (
	writer, rewriter = 1000, 1001
	original         = 7 // the producer of the lost records
	putBack          = 8
	stranger         = 9
	fork             = 100
)

// rec is a lost or a live record. Its text is "key=value", or "key=" for a tombstone.
type rec struct {
	text     string
	ms       int64
	by       int64 // 0: original
	session  int16 // producer epoch
	sequence int32
	state    visibility.TransactionState // of a lost record; on a live one, Open means transactional
	marker   visibility.TransactionState
	mark     export.MarkKind
	noEpoch  bool // a lost record of format 1
	old      bool // a live record of the lost epoch
}

func body(text string) []byte {
	key, value, _ := strings.Cut(text, "=")
	if value == "" {
		return lostfile.AppendBody(nil, []byte(key), nil, nil)
	}
	return lostfile.AppendBody(nil, []byte(key), []byte(value), nil)
}

func replayLog(t *testing.T, lost, live []rec, compacted, appendTime bool) *Partition {
	p, err := Load(func(yield func(*lostfile.Record, error) bool) {
		for i, r := range lost {
			epoch := int32(1)
			if r.noEpoch {
				epoch = -1
			}
			yield(&lostfile.Record{Head: lostfile.Head{Offset: fork + int64(i), Epoch: epoch, Timestamp: r.ms, ProducerID: cmp.Or(r.by, original), Sequence: 50 + int32(i),
				Control: r.marker != "", ProducerEpoch: r.session}, State: cmp.Or(r.marker, r.state, visibility.None), Mark: r.mark, Body: body(r.text)}, nil)
		}
	}, len(lost), Options{Compacted: compacted, Writer: writer, Rewriter: rewriter})
	if err != nil {
		t.Fatal(err)
	}
	for i, r := range live {
		l := Live{Offset: fork + int64(i), Epoch: 2, Timestamp: r.ms, ProducerID: cmp.Or(r.by, original), ProducerEpoch: r.session, Sequence: r.sequence,
			AppendTime: appendTime, Transactional: r.state == visibility.Open, Body: body(r.text)}
		if r.old {
			l.Epoch = 1
		}
		if r.marker != "" {
			p.ObserveMarker(l.ProducerID, r.marker == visibility.Committed)
		} else {
			p.Observe(&l)
		}
	}
	p.Decide()
	return p
}

func TestOutcomes(t *testing.T) {
	const open, commit, abort = visibility.Open, visibility.Committed, visibility.Aborted
	abc := []rec{{text: "a=1", ms: 1}, {text: "b=1", ms: 2}, {text: "c=1", ms: 3}}
	ticks := []rec{{text: "t=x", ms: 1}, {text: "t=x", ms: 1}, {text: "t=x", ms: 1}}
	updates := []rec{{text: "a=1", ms: 1}, {text: "a=2", ms: 2}, {text: "b=1", ms: 3}, {text: "b=", ms: 4}}
	unfinished := []rec{{text: "a=1", ms: 1, state: open}}
	head := []rec{{text: "a=1", ms: 1, state: commit}}
	for name, c := range map[string]struct {
		compacted, appendTime bool
		lost, live            []rec
		want                  string
	}{
		"a newer event of the key changes nothing": {lost: abc, live: []rec{{text: "a=2", ms: 9, by: stranger}}, want: "missing missing missing"},
		"equal content at another time is new":     {lost: abc, live: []rec{{text: "a=1", ms: 9, by: stranger}}, want: "missing missing missing"},
		"earlier run":                              {lost: abc, live: []rec{{text: "a=1", ms: 1, by: writer}}, want: "restored missing missing"},
		"PutBack":                                  {lost: abc, live: []rec{{text: "b=1", ms: 2, by: putBack}}, want: "missing present missing"},
		"the old leader leads again":               {lost: abc, appendTime: true, live: []rec{{text: "a=1", old: true}, {text: "b=1", old: true}}, want: "present present missing"},
		"equal records are counted":                {lost: ticks, live: []rec{{text: "t=x", ms: 1, by: putBack}, {text: "t=x", ms: 2, by: putBack}, {text: "t=x", ms: 1, by: writer}}, want: "present restored missing"},
		"a retry is the record with its sequence":  {lost: ticks, appendTime: true, live: []rec{{text: "t=x", sequence: 52}}, want: "missing missing present"},
		"the producer's next equal record":         {lost: ticks, live: []rec{{text: "t=x", ms: 1, sequence: 53}}, want: "missing missing missing"},
		"a producer epoch is given out again":      {lost: abc, live: []rec{{text: "a=1", ms: 9, sequence: 50}}, want: "missing missing missing"},
		"an aborted copy is no copy":               {lost: abc[:1], live: []rec{{text: "a=1", ms: 1, by: putBack, state: open}, {by: putBack, marker: abort}}, want: "missing"},

		"append time: earlier run":           {appendTime: true, lost: ticks, live: []rec{{text: "t=x", by: writer}, {text: "t=x", by: writer}}, want: "restored restored missing"},
		"append time: PutBack":               {appendTime: true, lost: abc, live: []rec{{text: "a=1", by: putBack}, {text: "z=1", by: stranger}, {text: "b=1", by: putBack}}, want: "present present missing"},
		"append time: a producer of its own": {appendTime: true, lost: abc, live: []rec{{text: "a=1", by: stranger}, {text: "z=1", by: stranger}}, want: "missing missing missing"},
		"append time: an old producer":       {appendTime: true, lost: abc, live: []rec{{text: "a=1", by: stranger, sequence: 80}}, want: "missing missing missing"},
		"append time: the ticks go on":       {appendTime: true, lost: ticks, live: []rec{{text: "t=x", session: 1}}, want: "missing missing missing"},
		"append time: a new session":         {appendTime: true, lost: abc, live: []rec{{text: "c=1", session: 1}}, want: "missing missing missing"},
		"append time: a new producer ticks":  {appendTime: true, lost: ticks, live: []rec{{text: "t=x", by: stranger}}, want: "missing missing missing"},

		"last values and tombstones":   {compacted: true, lost: updates, want: "replaced missing replaced missing"},
		"written since":                {compacted: true, lost: updates, live: []rec{{text: "a=", ms: 9, by: stranger}}, want: "replaced superseded replaced missing"},
		"interrupted PutBack":          {compacted: true, lost: updates, live: []rec{{text: "a=1", ms: 1, by: putBack}}, want: "present missing replaced missing"},
		"the same under append time":   {compacted: true, appendTime: true, lost: updates, live: []rec{{text: "a=1", by: putBack}}, want: "present missing replaced missing"},
		"an older copy after the last": {compacted: true, lost: updates[:2], live: []rec{{text: "a=2", ms: 2, by: putBack}, {text: "a=1", ms: 1, by: stranger}}, want: "present missing"},
		"a value from before the loss": {compacted: true, lost: updates[:2], live: []rec{{text: "a=0", old: true, by: stranger}}, want: "replaced missing"},
		"written in an open one":       {compacted: true, lost: updates[:1], live: []rec{{text: "a=9", by: stranger, state: open}}, want: "undecided"},
		"written in an aborted one":    {compacted: true, lost: updates[:1], live: []rec{{text: "a=9", by: stranger, state: open}, {by: stranger, marker: abort}}, want: "missing"},
		"its tombstone has expired":    {compacted: true, lost: []rec{{text: "a=1", mark: export.Superseded}}, want: "superseded"},
		"the last value was aborted":   {compacted: true, lost: []rec{{text: "a=1"}, {text: "a=2", state: abort}, {marker: abort}}, want: "missing aborted marker"},

		"old format: PutBack":       {lost: []rec{{text: "a=1", noEpoch: true}}, live: []rec{{text: "a=1", by: putBack}}, want: "present"},
		"old format: written since": {compacted: true, lost: []rec{{text: "a=1", noEpoch: true}}, live: []rec{{text: "a=2", by: stranger}}, want: "superseded"},

		"no marker anywhere":               {lost: unfinished, want: "uncommitted"},
		"a COMMIT in the live fork":        {lost: unfinished, live: []rec{{marker: commit}}, want: "uncommitted"},
		"a COMMIT under the next epoch":    {lost: unfinished, live: []rec{{marker: commit, session: 1}}, want: "uncommitted"},
		"a COMMIT in another lost fork":    {lost: append(slices.Clone(unfinished), rec{marker: commit}), want: "uncommitted marker"},
		"an ABORT in the live fork":        {lost: unfinished, live: []rec{{marker: abort, session: 1}, {marker: commit, session: 2}}, want: "uncommitted"},
		"the COMMIT of a later one":        {lost: unfinished, live: []rec{{text: "z=1", state: open, session: 1}, {marker: commit, session: 1}}, want: "uncommitted"},
		"a damaged marker":                 {lost: []rec{{text: "a=1", state: visibility.Unknown}}, want: "undecided"},
		"before the fork, still open":      {lost: head, live: []rec{{text: "a=1", ms: 1, old: true, state: open}}, want: "undecided"},
		"before the fork, aborted later":   {lost: head, live: []rec{{text: "a=1", ms: 1, old: true, state: open}, {marker: abort, session: 2}}, want: "missing"},
		"before the fork, committed later": {lost: head, live: []rec{{text: "a=1", ms: 1, old: true, state: open}, {marker: commit, session: 2}}, want: "present"},
	} {
		p := replayLog(t, c.lost, c.live, c.compacted, c.appendTime)
		var got []string
		for i := range p.Len() {
			outcome, _ := p.Outcome(i)
			got = append(got, string(outcome))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestARecordOfTheLeaderStandsForOnlyOne(t *testing.T) {
	lost := &lostfile.Record{Head: lostfile.Head{Offset: fork + 1, Epoch: 1, ProducerID: none, Sequence: none}, State: visibility.None, Body: body("t=x")}
	for want, taken := range map[receipt.Outcome]receipt.Taken{
		receipt.Missing:    {{Epoch: 2, From: fork, To: fork + 1, OriginalEpoch: 1, OriginalFrom: fork}},
		receipt.Superseded: {{Epoch: 2, From: fork, To: fork + 1, OriginalEpoch: 1, OriginalFrom: fork + 2}},
		receipt.Present:    {{Epoch: 3, From: fork, To: fork + 1}},
	} {
		o := Options{Compacted: true, Writer: writer, Rewriter: rewriter, Taken: taken}
		p, err := Load(func(yield func(*lostfile.Record, error) bool) { yield(lost, nil) }, 1, o)
		if err != nil {
			t.Fatal(err)
		}
		p.Observe(&Live{Offset: fork, Epoch: 2, ProducerID: none, Sequence: none, Body: lost.Body})
		p.Decide()
		if got, _ := p.Outcome(0); got != want {
			t.Errorf("with %v taken, the record is %s", taken, got)
		}
	}
}

func TestOvertaken(t *testing.T) {
	lost := []rec{{text: "a=1", ms: 1}}
	ours := rec{text: "a=1", ms: 1, by: writer}
	theirs := func(text string) rec { return rec{text: text, by: stranger} }
	for name, c := range map[string]struct {
		live []rec
		want []Place
	}{
		"theirs came after ours":   {live: []rec{ours, theirs("a=2")}},
		"theirs came first":        {live: []rec{theirs("a=2"), ours}, want: []Place{{Here, fork}}},
		"it was written again":     {live: []rec{theirs("a=2"), ours, {text: "a=2", by: rewriter}}},
		"that was overtaken too":   {live: []rec{theirs("a=2"), ours, theirs("a=3"), {text: "a=2", by: rewriter}}, want: []Place{{Here, fork + 2}}},
		"theirs committed later":   {live: []rec{{text: "a=2", by: stranger, state: visibility.Open}, ours, {by: stranger, marker: visibility.Committed}}, want: []Place{{Here, fork}}},
		"they have written it now": {live: []rec{theirs("a=2"), ours, theirs("a=3")}},
	} {
		if got, _ := replayLog(t, lost, c.live, true, false).Overtaken(); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestRecordsThatRetentionDeletedAreNotSentAgain(t *testing.T) {
	lost := []rec{{text: "a=1"}, {text: "b=1"}, {text: "c=1"}, {text: "d=1"}}
	p := replayLog(t, lost, []rec{{text: "c=1", by: writer, sequence: 2}}, false, false)
	p.Deleted(fork, func(int64, int32) int64 { return none })
	for i, want := range []receipt.Outcome{receipt.Restored, receipt.Restored, receipt.Restored, receipt.Missing} {
		if got, _ := p.Outcome(i); got != want {
			t.Errorf("record %d is %s, want %s", i, got, want)
		}
	}
}
