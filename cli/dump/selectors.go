package dump

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/logdir"
	"kafsck/records/search"
)

// Selectors choose records in the same way for dump, grep and export.
type Selectors struct {
	Offsets     OffsetRange
	Times       TimeRange
	Epochs      EpochRange
	Where       Expression
	Keys        []string
	Brokers     []int32
	First, Last RecordCount
	Committed   bool
	Lost        bool
}

// Check refuses selectors that exclude each other.
func (s *Selectors) Check() error {
	if s.First > 0 && s.Last > 0 {
		return exit.Usagef("--first and --last cannot be combined")
	}
	if len(s.Keys) == 0 {
		return nil
	}
	_, err := NewRecordFilter(Selectors{Where: s.Where}, "") // Only records have keys.
	return err
}

// testsContent reports whether --key or --where was given.
func (s *Selectors) testsContent() bool { return len(s.Keys) > 0 || s.Where != "" }

// Ranges returns a description of a log that has only the ranges.
func (s *Selectors) Ranges() search.Log {
	return search.Log{Offsets: s.Offsets.Range, Times: s.Times.Range, Epochs: s.Epochs.Range}
}

// Limit returns how many records of each log are selected, or 0 for all.
func (s *Selectors) Limit() int64 { return int64(max(s.First, s.Last)) }

// picksRecords reports whether a selector other than --where has to look at each record.
func (s *Selectors) picksRecords() bool { return s.Limit() > 0 || s.Committed || s.Lost }

// SelectsBroker applies --broker ID. b is nil if nothing shows the broker.
func (s *Selectors) SelectsBroker(b *model.BrokerRef) bool {
	return len(s.Brokers) == 0 || (b != nil && b.In(s.Brokers))
}

// AbsentBrokers returns an error for each selected broker that the inputs lack.
func (s *Selectors) AbsentBrokers(c *logdir.Case) (errs []logdir.PathError) {
	for _, id := range s.Brokers {
		if !slices.ContainsFunc(c.Brokers, func(b *logdir.Broker) bool { return b.IDKnown && b.ID == id }) {
			err := fmt.Errorf("matches nothing among the inputs; a directory without meta.properties gets its id with --broker %d=PATH", id)
			errs = append(errs, logdir.PathError{Path: fmt.Sprint("--broker ", id), Err: err})
		}
	}
	return errs
}

// selects applies the filters to a partition directory.
func (o *Options) selects(p *logdir.Partition) bool {
	return o.Input.Selects(p.Topic, p.Partition) && o.SelectsBroker(brokerRef(p.LogDir.Broker))
}
