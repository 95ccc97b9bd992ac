package collect

import (
	"fmt"
	"math"
	"path"

	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/verdict/keep"
	"kafsck/verdict/supplement"
)

// TailRequests returns requests for all that the verdict, the export and the plan lack of a partition.
func TailRequests(p *model.Partition) (list []Request) {
	for _, r := range supplement.Of(p) {
		list = append(list, requestOf(r.Copy, r.Range, r.Cut))
	}
	return list
}

// MarkerRequests returns requests for the transactions that may show the outcome of those that a loss has cut.
func MarkerRequests(m *supplement.Markers) (list []Request) {
	for _, r := range m.Requests() {
		request := requestOf(r.Copy, r.Range, false)
		request.Markers = true
		list = append(list, request)
	}
	return list
}

func requestOf(c *model.Copy, r bundle.Range, cut bool) Request {
	request := Request{Range: r, Broker: c.Broker.Name, Dir: path.Base(c.Dir), State: c.State, First: c.Log.Described(), Cut: cut, holder: c.Log.Partition.LogDir.Broker}
	if first := c.Log.Partition.Collected; first != nil {
		request.LogDir = first.LogDir.Source
	}
	return request
}

// saveSupplement writes the requested ranges of a directory's logs.
func (x *collection) saveSupplement(j *job, facts *bundle.Facts, sources []replica.Source, progress replica.Progress) error {
	found := keep.Holding{}
	for i, src := range sources {
		if len(src.Segments) == 0 {
			continue
		}
		s := x.collector(src).NewSupplement(x.ctx, src, j.described(src.State), progress)
		if err := s.AddRanges(j.ranges); err != nil {
			return err
		}
		if i == 0 {
			if err := j.addTransactions(s, src.State); err != nil {
				return err
			}
		}
		facts.Logs = append(facts.Logs, s.Logs...)
		for _, r := range s.Found {
			found.Add(r.Epoch, r.From, r.To)
		}
	}
	j.truncated = recordsNotIn(j.requests, found)
	return nil
}

// described returns what the first bundle says about one of the directory's logs, or nil if no request comes from it.
func (j *job) described(state replica.State) *replica.Described {
	for _, r := range j.requests {
		if r.State == state {
			return r.First
		}
	}
	return nil
}

// addTransactions writes the requested transactions of one of the directory's logs.
func (j *job) addTransactions(s *replica.Supplement, state replica.State) error {
	var cuts []int64
	since := int64(math.MaxInt64)
	for _, r := range j.requests {
		if r.State != state || !r.Cut && !r.Markers {
			continue
		}
		since = min(since, r.From)
		if r.Cut {
			cuts = append(cuts, r.From)
		}
	}
	if since == math.MaxInt64 {
		return nil
	}
	return s.AddTransactions(j.described(state), since, cuts)
}

// recordsNotIn returns the offsets of the requested records that the first bundle showed, and that were not found.
func recordsNotIn(requests []Request, found keep.Holding) (list []replica.Span) {
	indexes := map[*epoch.Range]*epoch.Index{} // by the first range, because the requests for one log share its lineage
	for _, r := range requests {
		if !r.Cut || r.Detail != bundle.Records || len(r.First.Lineage) == 0 {
			continue
		}
		key := &r.First.Lineage[0]
		if indexes[key] == nil {
			indexes[key] = epoch.NewIndex(r.First.Lineage)
		}
		for _, e := range indexes[key].Around(r.From, r.To) {
			if from, to := max(e.From, r.From), min(e.To, r.To); from < to {
				list = append(list, found.Lacks(from, to, e.Epoch)...)
			}
		}
	}
	return spans.Merge(list)
}

// truncatedSince names the requested records that the logs no longer have.
func (x *collection) truncatedSince() (errs []logdir.PathError) {
	add := func(dir string, gone []replica.Span) {
		if n := len(gone); n > 0 {
			errs = append(errs, logdir.PathError{Path: dir, Err: fmt.Errorf(
				"records at %s are gone: the broker has truncated or deleted them since its first bundle. Copy this bundle back anyway; another replica may still have them",
				words.Offsets(gone[0].From, gone[n-1].To))})
		}
	}
	for _, j := range x.jobs {
		add(j.Dir, j.truncated)
	}
	for _, d := range x.removed {
		add(d.path, recordsNotIn(d.requests, keep.Holding{}))
	}
	return errs
}
