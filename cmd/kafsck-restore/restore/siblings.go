package restore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"kafsck/cmd/kafsck-restore/match"
)

// siblings follows all partitions of a compacted topic, because a lost key may have a newer value in any of them. It is
// nil for other topics, and its methods then do nothing.
type siblings struct {
	mu      sync.Mutex
	keys    *match.Topic
	readers map[int32]*reader
	rested  time.Time // the earliest time for the next optional read
}

// watchSiblings reads the partitions of a topic, starting at the timestamp of its oldest lost record.
func (r *Restore) watchSiblings(ctx context.Context, t *Topic) error {
	if t.Live == nil || !t.Compacted || len(t.Live.Partitions) < 2 {
		return nil
	}
	lost := map[int32]*match.Partition{}
	for _, p := range t.Partitions {
		if p.log != nil {
			lost[p.Lost.Number] = p.records
			p.records.Written(p.reader.position-1, -1) // written by earlier runs
		}
	}
	s := &siblings{keys: match.NewTopic(lost, WriterID(t.Name)), readers: map[int32]*reader{}}
	oldest, ok := s.keys.Oldest()
	if !ok {
		return nil
	}
	for number := range t.Live.Partitions {
		if len(lost) == 1 && lost[number] != nil {
			continue
		}
		log := r.client.Log(t.Live, number).Essential()
		from, err := log.FirstSince(ctx, oldest)
		if err != nil {
			return siblingError(number, err)
		}
		s.readers[number] = &reader{log: log, observer: s.keys.Sibling(number), progress: r.Progress, position: from}
	}
	t.siblings = s
	if err := s.look(ctx, r.client.Patience); err != nil {
		return err
	}
	for number, records := range lost {
		s.keys.Inform(number, records)
	}
	return nil
}

func siblingError(number int32, err error) error {
	return fmt.Errorf("partition %d may have newer values of the lost keys, and cannot be read: %w", number, err)
}

func (s *siblings) look(ctx context.Context, patience time.Duration) error {
	s.keys.Look++
	for _, number := range slices.Sorted(maps.Keys(s.readers)) {
		if err := s.readers[number].catchUp(ctx, patience); err != nil {
			return siblingError(number, err)
		}
	}
	return nil
}

// inform updates p with the records in its sibling partitions. Unless exact is set, it skips reads so that they use at
// most a fifth of the time.
func (s *siblings) inform(ctx context.Context, p *Partition, exact bool) error {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if start := time.Now(); exact || start.After(s.rested) {
		if err := s.look(ctx, p.run.client.Patience); err != nil {
			return err
		}
		s.rested = time.Now().Add(4 * time.Since(start))
	}
	s.keys.Inform(p.Lost.Number, p.records)
	return nil
}

// written notes that the restored records up to offset are now in p's log.
func (s *siblings) written(p *Partition, offset int64) {
	if s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		p.records.Written(offset, s.keys.Look)
	}
}
