package recordlist

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/records/query"
	"kafsck/replica"
	"kafsck/replica/visibility"
	"kafsck/report/record"
	"kafsck/tui/batches"
	"kafsck/tui/logmap"
	"kafsck/tui/state"
	"kafsck/verdict/narrate"
)

// source is the offsets [from, to) of one log. Tasks share it.
type source struct {
	*sharedLog
	index    int // position in its list of sources
	from, to int64
	// only are the segments that a search reads, unless it is nil.
	only []*logdir.Segment
}

// sharedLog is what the sources of one log have in common. A list can have thousands of them.
type sharedLog struct {
	partition *partition // nil for a log that the verdict does not cover, such as the metadata
	log       *batches.Log
	state     replica.State
	broker    string
	decoder   record.Decoder
	at        query.Place
	moment    string         // as Copy.Moment
	lost      []replica.Span // the lost offsets that this log holds, merged

	seekBytes int // as in logseek.Log

	narrowed atomic.Bool // see hides
	// survey notes what is read, for the map. It is nil unless a list shows this source. Tasks must not use shape.
	survey *logmap.Survey
	shape  shape

	boundsLock sync.Mutex
	bounds     map[int][]int64 // known frame boundaries by segment, for logs without an index

	lookupLock sync.Mutex
	lookup     *visibility.Lookup
	facts      sync.Map // from a row's place to its rowFacts
}

// partition holds what a task needs to know about one entry of Session.Refs.
type partition struct {
	index    int
	ref      reader.Ref
	lost     []state.LostRange
	shown    *state.ShownLog // nil if the session has not analysed the partition yet
	inc      *incident.Incident
	decoders record.Decoders

	lock     sync.Mutex
	analysed *model.Partition
	analyse  func(context.Context) (*model.Partition, error)
}

func newPartition(w *state.Session, index int) *partition {
	p := &partition{
		index: index, ref: w.Refs[index], inc: w.Source.Incident, decoders: w.Decoders,
		analysed: w.Cached(index), analyse: w.Analyse(index, func(o *incident.Options) { o.Quick = true }),
	}
	if summary := w.SummaryOf(index); summary != nil {
		p.lost = summary.LostRanges
		p.shown = &summary.Shown
	}
	return p
}

func partitionsIn(w *state.Session, scope state.Scope) (list []*partition) {
	for _, index := range w.Indexes(scope) {
		list = append(list, newPartition(w, index))
	}
	return list
}

// directories returns the directories of each partition.
func directories(list []*partition) map[*partition][]*logdir.Partition {
	byName, found := map[string][]*partition{}, map[*partition][]*logdir.Partition{}
	if len(list) == 0 {
		return found
	}
	for _, p := range list {
		byName[p.ref.Name] = append(byName[p.ref.Name], p)
	}
	for dir := range list[0].inc.Case.AllPartitions() {
		candidates := byName[dir.Name()]
		if i := slices.IndexFunc(candidates, func(p *partition) bool { return state.Owns(p.ref, dir) }); i >= 0 {
			found[candidates[i]] = append(found[candidates[i]], dir)
		}
	}
	return found
}

// sources returns the logs in a partition's directories, including files that were set aside.
func (p *partition) sources(dirs []*logdir.Partition) (sources []*source, err error) {
	for _, dir := range dirs {
		views, failed := replica.View(dir)
		err = cmp.Or(err, failed)
		for _, view := range views {
			if len(view.Segments) > 0 {
				sources = append(sources, newSource(p, batches.LogOfSource(view), view.State, p.decoders))
			}
		}
	}
	return sources, err
}

// lostSources returns a source for each lost range, read from the first copy that has the range.
func (p *partition) lostSources(dirs []*logdir.Partition) (sources []*source, err error) {
	logs, err := p.sources(dirs)
	for _, lost := range p.lost {
		for _, ref := range lost.Copies {
			if i := slices.IndexFunc(logs, func(s *source) bool { return s.is(ref) }); i >= 0 {
				sources = append(sources, &source{sharedLog: logs[i].sharedLog, from: lost.From, to: lost.To})
				break
			}
		}
	}
	lists.SortStableBy(sources, func(s *source) int64 { return s.from })
	return sources, err
}

// newSource returns the source for all of a log. p may be nil.
func newSource(p *partition, log *batches.Log, logState replica.State, decoders record.Decoders) *source {
	dir := log.Dir()
	broker := dir.LogDir.Broker
	shared := &sharedLog{
		partition: p, log: log, state: logState, broker: broker.String(), decoder: decoders.For(dir.Topic),
		at: query.Place{Partition: dir.Name(), Broker: broker.ID, BrokerKnown: broker.IDKnown}, bounds: map[int][]int64{},
	}
	s := shared.entire()
	if p != nil {
		s.at.TopicID = p.ref.TopicID
		s.moment = momentOf(p.ref.Cluster, broker)
		for _, lost := range p.lost {
			if slices.ContainsFunc(lost.Copies, s.is) {
				s.lost = append(s.lost, replica.Span{From: lost.From, To: lost.To})
			}
		}
		s.lost = spans.Merge(s.lost)
	}
	return s
}

// entire returns the source for all offsets of a log.
func (l *sharedLog) entire() *source {
	return &source{sharedLog: l, from: math.MinInt64, to: math.MaxInt64}
}

// momentOf is Copy.Moment for a log that has not been analysed.
func momentOf(cl *model.Cluster, b *logdir.Broker) string {
	hasEarlier := len(cl.EarlierCopiesOf(b)) > 0
	return words.If(slices.Contains(cl.Earlier, b), "before", words.When(hasEarlier, "after"))
}

// holder names the broker, and tells its two copies apart.
func (s *source) holder() string { return s.broker + words.Prefixed(" ", s.moment) }

// id is the path of the first segment, which no other log has.
func (s *source) id() string { return s.log.Segments[0].Log.Path }

// is reports whether ref, from a loss, refers to this log. A loss names a copy by its directory or its first file.
func (s *source) is(ref model.CopyRef) bool {
	return ref.State == s.state && (ref.File == s.log.Dir().Dir || ref.File == s.id())
}

func (s *source) isLost(offset int64) bool { return spans.OverlapsSorted(s.lost, offset, offset+1) }

// hides reports whether a list leaves out a record. A narrowed list of the metadata log hides NO_OP, and any other one
// all records without a fault.
func (s *source) hides(r *record.Record) bool {
	routine := s.narrowed.Load() && levelOf(r) == narrate.LevelNone && !s.isLost(r.Offset)
	return routine && (!s.decoder.IsMetadata() || record.IsNoOp(r))
}

// showsAll reports whether each record of the log gets a row.
func (s *source) showsAll() bool { return !s.narrowed.Load() && !s.bounded() }

func (s *source) covers(offset int64) bool {
	return offset >= s.from && (offset < s.to || !s.bounded())
}

func (s *source) bounded() bool { return s.to != math.MaxInt64 }

// paths returns the shown paths that name the log in a command. The folder of named files may have others, or be no partition.
func (s *source) paths() (paths []string) {
	if dir := s.log.Dir(); !dir.NamedFiles {
		return []string{dir.Dir}
	}
	for _, seg := range s.log.Segments {
		paths = append(paths, seg.Log.Path)
	}
	return paths
}

// label names the log: "orders-0 on broker 1".
func (s *source) label() string {
	if s.broker == "-" {
		return "standard input"
	}
	label := narrate.Place(s.at.Partition, s.broker, nil) + words.Prefixed(" ", s.moment)
	if aside := state.SetAside(s.state); aside != "" {
		label += " (" + aside + ")"
	}
	return label
}

var errNotAnalysed = errors.New("the analysis could not read this log")

// analysed returns the log's partition and copy, analysing them on the first call.
func (s *source) analysed(ctx context.Context) (*model.Partition, *model.Copy, error) {
	if s.partition == nil {
		return nil, nil, errNotAnalysed
	}
	p, err := s.partition.analysis(ctx)
	if err != nil {
		return nil, nil, err
	}
	if c := state.CopyNamed(p, s.id()); c != nil {
		return p, c, nil
	}
	return nil, nil, errNotAnalysed
}

func (p *partition) analysis(ctx context.Context) (_ *model.Partition, err error) {
	p.lock.Lock()
	defer p.lock.Unlock()
	if p.analysed == nil {
		p.analysed, err = p.analyse(ctx)
	}
	return p.analysed, err
}
