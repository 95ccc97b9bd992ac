package groupreset

import (
	"fmt"
	"math"
	"slices"
)

// Work is what plans and exports leave to do on the running cluster, apart from sending records.
type Work struct {
	// Readers can list a group several times for one partition. The lowest target then counts.
	Readers   []Reader
	Aborts    []Abort
	Pipelines []*Pipeline
}

// Abort is a transaction that has to be aborted unless its coordinator ends it. First is its first offset.
type Abort struct {
	Topic     string
	Partition int32
	First     int64
}

// Reset is the new position of a group in one partition.
type Reset struct {
	Group     string `json:"group"`
	Share     bool   `json:"share,omitempty"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	// ToTimeMs replaces Offset for a share group before Kafka 4.4, which can only be reset to a time.
	ToTimeMs *int64 `json:"toTimeMs,omitempty"`
}

// ReaderOf returns a reader that needs the reset unless its position is at that offset or before it.
func ReaderOf(r Reset) Reader {
	x := Reader{Group: r.Group, Kind: Consumer, Topic: r.Topic, Partition: r.Partition, Fork: r.Offset, Epoch: -1, Position: -1, Risk: Skips}
	if r.Share {
		x.Kind = Share
	}
	return x
}

// AddRewinds adds a reader for each rewind of a pipeline.
func (w *Work) AddRewinds(p *Pipeline) {
	for _, r := range p.Rewinds {
		w.Readers = append(w.Readers, Reader{Group: p.Group, GroupBytes: p.GroupBytes, Kind: Consumer, Topic: r.Topic, Partition: r.Partition,
			Fork: math.MaxInt64, Epoch: -1, Position: r.Position, Risk: Safe, Rewind: &r})
	}
}

// Pipeline returns the pipeline with a group id, or nil.
func (w *Work) Pipeline(id string) *Pipeline {
	if i := slices.IndexFunc(w.Pipelines, func(p *Pipeline) bool { return p.ID() == id }); i >= 0 {
		return w.Pipelines[i]
	}
	return nil
}

// Add adds the work of the file with a number. Each pipeline remains one entry.
func (w *Work) Add(file int, other Work) {
	for _, x := range other.Readers {
		x.File = file
		w.Readers = append(w.Readers, x)
	}
	w.Aborts = append(w.Aborts, other.Aborts...)
	for _, p := range other.Pipelines {
		if w.Pipeline(p.ID()) == nil {
			w.Pipelines = append(w.Pipelines, &Pipeline{Group: p.Group, GroupBytes: p.GroupBytes, FromMs: p.FromMs})
		}
		w.Pipeline(p.ID()).add(p)
	}
}

func (p *Pipeline) add(other *Pipeline) {
	p.Inputs = union(p.Inputs, other.Inputs)
	p.Outputs = union(p.Outputs, other.Outputs)
	p.Undecided = p.Undecided || other.Undecided
	p.FromMs = min(p.FromMs, other.FromMs)
	p.Duplicates = max(p.Duplicates, other.Duplicates)
	known := map[string]bool{}
	for _, t := range p.Transactions {
		known[fmt.Sprint(t)] = true
	}
	for _, t := range other.Transactions {
		if !known[fmt.Sprint(t)] {
			p.Transactions = append(p.Transactions, t)
		}
	}
	doubt := other.Doubt
	if doubt == nil && len(other.Rewinds) > 0 { // earlier releases wrote no doubt
		doubt = &Doubt{}
		for _, r := range other.Rewinds {
			doubt.Include(r.Topic, r.Partition, r.To)
		}
	}
	if doubt == nil {
		return
	}
	if p.Doubt == nil {
		p.Doubt = &Doubt{FromMs: doubt.FromMs}
	}
	p.Doubt.FromMs = min(p.Doubt.FromMs, doubt.FromMs)
	for _, at := range doubt.Rerun {
		p.Doubt.Include(at.Topic, at.Partition, at.Offset)
	}
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}
