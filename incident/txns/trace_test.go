package txns

import (
	"math"
	"slices"
	"testing"

	"kafsck/broker/groupreset"
	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/replica"
	"kafsck/replica/transactions"
)

// The transaction of these tests begins at beginMs, and its markers are written at endMs.
const (
	producer       = 7
	beginMs, endMs = 10_000, 10_100
)

// scene is a cluster in which out-0 is intact, and out-1 and other-0 have lost their end.
type scene struct {
	intact, shortened, other *tracedLog
	log                      producerLog
}

func newScene() *scene {
	log := func(topic string, number int32, cuts ...cut) *tracedLog {
		return &tracedLog{topic: topic, number: number, kept: new(replica.Log), cuts: cuts}
	}
	lostEnd := cut{offset: 50, beforeMs: 5000, afterMs: math.MaxInt64}
	return &scene{intact: log("out", 0), shortened: log("out", 1, lostEnd), other: log("other", 0, lostEnd)}
}

// logged enters the transaction in __transaction_state, with some partitions of out.
func (s *scene) logged(status internaltopic.TransactionStatus, partitions ...int32) {
	l := &topics.LoggedTransaction{ProducerID: producer, Status: status, StartMs: beginMs, Partitions: []internaltopic.TopicPartitions{
		{Topic: "out", Partitions: partitions}, {Topic: internaltopic.ConsumerOffsets.String(), Partitions: []int32{0}}}}
	l.Last.TimeMs = endMs
	s.log.logged = append(s.log.logged, l)
}

// marked adds records that have their own marker.
func (s *scene) marked(l *tracedLog, p part) {
	p.log, p.producer, p.to, p.markerMs = l, producer, 2, endMs
	s.log.events = append(s.log.events, event{atMs: endMs, part: &p})
}

func (s *scene) committedIn(l *tracedLog) { s.marked(l, part{committed: true, visible: 2}) }

// beforeTheCut adds records to out-1 whose marker was in the lost end.
func (s *scene) beforeTheCut(p part) {
	p.log, p.producer, p.from, p.to, p.markerMs, p.cutShort = s.shortened, producer, 48, 50, -1, true
	s.log.unmarked = append(s.log.unmarked, &p)
}

func (s *scene) trace() (*clusterTrace, []*transaction) {
	c := &clusterTrace{logs: []*tracedLog{s.intact, s.shortened, s.other}, producers: map[int64]*producerLog{producer: &s.log}, sinceMs: 5000}
	return c, c.transactions()
}

func TestWhichTransactionsAreVisibleOnlyInPart(t *testing.T) {
	const commit, abort, ongoing = internaltopic.TransactionCompleteCommit, internaltopic.TransactionCompleteAbort, internaltopic.TransactionOngoing
	type result struct{ listed, proven bool }
	no, perhaps, yes := result{}, result{listed: true}, result{listed: true, proven: true}
	for name, c := range map[string]struct {
		files func(s *scene)
		want  result
	}{
		"both partitions have it":               {func(s *scene) { s.logged(commit, 0, 1); s.committedIn(s.intact); s.committedIn(s.shortened) }, no},
		"it did not write to the shortened one": {func(s *scene) { s.logged(commit, 0); s.committedIn(s.intact) }, no},
		"it wrote there, and nothing is left":   {func(s *scene) { s.logged(commit, 0, 1); s.committedIn(s.intact) }, yes},
		"a marker shows the lost decision":      {func(s *scene) { s.logged(ongoing, 0, 1); s.committedIn(s.intact) }, yes},
		"it was aborted":                        {func(s *scene) { s.logged(abort, 0, 1); s.marked(s.intact, part{aborted: 2}) }, no},
		"nothing of it is visible":              {func(s *scene) { s.logged(commit, 1) }, no},
		"only another copy has the rest": {func(s *scene) {
			s.committedIn(s.intact)
			s.marked(s.shortened, part{committed: true, saved: 2})
		}, yes},
		"a later abort hides the rest":        {func(s *scene) { s.logged(commit, 0, 1); s.committedIn(s.intact); s.beforeTheCut(part{aborted: 2}) }, yes},
		"the rest has lost its marker":        {func(s *scene) { s.logged(commit, 0, 1); s.committedIn(s.intact); s.beforeTheCut(part{open: 2}) }, perhaps},
		"the coordinator's log lacks it":      {func(s *scene) { s.committedIn(s.intact) }, perhaps},
		"that log lacks its last partitions":  {func(s *scene) { s.logged(ongoing, 0); s.committedIn(s.intact) }, perhaps},
		"only another topic has lost its end": {func(s *scene) { s.shortened.cuts = nil; s.committedIn(s.intact) }, no},
		"it ended before the loss":            {func(s *scene) { s.shortened.cuts[0].beforeMs = endMs + skewMs + 1; s.committedIn(s.intact) }, no},
		"it began after the loss":             {func(s *scene) { s.shortened.cuts[0].afterMs = beginMs; s.committedIn(s.intact) }, no},
	} {
		s := newScene()
		c.files(s)
		trace, all := s.trace()
		if len(all) != 1 {
			t.Fatalf("%s: the parts make %d transactions", name, len(all))
		}
		partial, listed := trace.partial(all[0])
		if got := (result{listed, listed && partial.Proven}); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestWhenAPipelineGoesBack(t *testing.T) {
	const from, to = 20, 24 // the input of the transaction
	for name, c := range map[string]struct {
		outputLost bool
		change     func(r *read)
		back       bool
		duplicates int64
	}{
		"nothing is lost":                     {},
		"a part of the output is lost":        {outputLost: true, back: true, duplicates: 2},
		"the commit is lost":                  {change: func(r *read) { r.Lost = true }, duplicates: 4},
		"both are, so it goes back by itself": {outputLost: true, change: func(r *read) { r.Lost = true }, duplicates: 2},
		"the input is lost too":               {outputLost: true, change: func(r *read) { r.lostFrom = from }},
		"a longer replica has that input":     {outputLost: true, change: func(r *read) { r.lostFrom, r.mayReturn = from, true }, back: true, duplicates: 2},
		"the input topic is deleted":          {outputLost: true, change: func(r *read) { r.removed = true }},
		"it has been moved back since":        {outputLost: true, change: func(r *read) { r.LowestSince = from }},
	} {
		s := newScene()
		s.logged(internaltopic.TransactionCompleteCommit, 0, 1)
		if s.committedIn(s.intact); !c.outputLost {
			s.committedIn(s.shortened)
		}
		r := read{Step: topics.Step{From: from, LowestSince: math.MaxInt64, Newest: to}, lostFrom: to}
		if r.Group, r.Topic, r.Offset = "copier", "in", to; c.change != nil {
			c.change(&r)
		}
		s.log.events = append(s.log.events, event{atMs: beginMs + 1, reads: []read{r}})
		p := &topics.Pipeline{Pipeline: groupreset.Pipeline{Group: "copier"}}
		trace, all := s.trace()
		trace.follow(p, all)
		var want []groupreset.Rewind
		if c.back {
			want = []groupreset.Rewind{{Topic: "in", To: from, Position: to, InputLost: r.mayReturn}}
		}
		if !slices.Equal(p.Rewinds, want) || p.Duplicates != c.duplicates {
			t.Errorf("%s: rewinds %+v and %d duplicates, want %+v and %d", name, p.Rewinds, p.Duplicates, want, c.duplicates)
		}
	}
}

func TestSinceWhenACutCanHaveLostRecords(t *testing.T) {
	const hour = 3_600_000
	const crash = 100 * hour
	for name, c := range map[string]struct {
		lastMarker, crashMs int64
		logged              []int64 // the starts of the partition's transactions in __transaction_state
		want                int64
	}{
		"a busy partition":                {lastMarker: crash - 1000, crashMs: crash, want: crash - 1000},
		"an idle partition":               {lastMarker: hour, crashMs: crash, logged: []int64{hour - 5}, want: crash - hour/4},
		"it lacks an earlier transaction": {lastMarker: hour, crashMs: crash, logged: []int64{3 * hour, 2 * hour}, want: 2 * hour},
		"an election":                     {lastMarker: hour, want: hour},
	} {
		x := cut{beforeMs: c.lastMarker, crashMs: c.crashMs}
		trace := clusterTrace{cluster: new(model.Cluster), starts: map[place][]int64{{"out", 0}: c.logged}}
		if trace.narrow(t.Context(), &tracedLog{topic: "out"}, &x); x.beforeMs != c.want {
			t.Errorf("%s: got %d, want %d", name, x.beforeMs, c.want)
		}
	}
}

func TestWhenAPipelineIsInDoubt(t *testing.T) {
	for name, c := range map[string]struct {
		files func(s *scene)
		want  bool
	}{
		"a copy has all lost output":  {func(s *scene) { s.marked(s.shortened, part{committed: true, saved: 2}) }, false},
		"some output is in no copy":   {func(s *scene) { s.committedIn(s.shortened); s.shortened.gone = true }, true},
		"another topic is in no copy": {func(s *scene) { s.committedIn(s.shortened); s.other.gone = true }, false},
		"a crash has left all of it":  {func(s *scene) { s.committedIn(s.shortened); s.shortened.mayBeGone = true }, false},
		"a crash has taken a part":    {func(s *scene) { s.shortened.mayBeGone = true }, true},
	} {
		s := newScene()
		s.logged(internaltopic.TransactionCompleteCommit, 0, 1)
		s.committedIn(s.intact)
		c.files(s)
		commit := func(from, to, ms int64) read {
			return read{Step: topics.Step{From: from, Commit: topics.Commit{Group: "copier", Topic: "in", Offset: to, AtMs: ms}}, lostFrom: to}
		}
		p := &topics.Pipeline{Pipeline: groupreset.Pipeline{Group: "copier", Outputs: []string{"out"}}}
		trace, all := s.trace()
		isUneven := trace.follow(p, slices.Clone(all))
		d, inDoubt := trace.doubt(p, all, []read{commit(0, 10, 1000), commit(10, 20, 2000), commit(20, 24, beginMs)}, isUneven)
		if inDoubt != c.want || d.FromMs != 2000 || d.Rerun[0].Offset != 20 {
			t.Errorf("%s: %+v", name, d)
		}
	}
}

// Each start of a crash loop can leave a file of prestart, and only one of them has the lost records.
func TestLostTransactionsAreReadFromTheCopyThatHasThem(t *testing.T) {
	kept := func(dir string) *model.Copy {
		return &model.Copy{Dir: dir, State: replica.Prestart, Log: &replica.Log{Txns: &transactions.Tally{Committed: 1}}}
	}
	holder := kept("first")
	loss := model.Loss{From: new(int64(5)), To: new(int64(9)), Copies: []model.CopyRef{holder.Ref()}}
	l := &tracedLog{end: 5, holders: map[*replica.Log]*model.Copy{}}
	l.findCuts(&model.Partition{Copies: []*model.Copy{kept("second"), holder}, Losses: []model.Loss{loss}}, nil)
	if len(l.lost) != 1 || l.lost[0].holder != holder.Log {
		t.Errorf("the lost ranges are %+v", l.lost)
	}
}
