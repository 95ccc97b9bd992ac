package restore

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"kafsck/cmd/kafsck-restore/internal/lostfile"
	"kafsck/cmd/kafsck-restore/internal/match"
	"kafsck/internal/admin/groupreset"
	"kafsck/internal/formats/receipt"
)

// streamsTopic matches the topics that Kafka Streams creates. Their names begin with the id of the application's group.
var streamsTopic = regexp.MustCompile(`-(changelog|repartition|(?i:subscription-(registration|response))(-\d+)?-topic)$`)

// Streams is a Kafka Streams application that the loss concerns, and what this run does about it.
//
// Without transactions, nothing ties its output to its input. Its commits show which lost input it had certainly
// processed, and a derived record has the timestamp of its source. What it did after its last commit is on no disk.
type Streams struct {
	Group string
	// Transactional means that the application is a Pipeline too, which decides what it writes again.
	Transactional bool
	// Spared means that it is taken to have processed all its lost input, and skips the restored copies.
	Spared bool
	// Stateful means that a changelog of it has lost records.
	Stateful bool
	// MustStop means that it must not run while the records are sent.
	MustStop bool
	// Doubtful counts the lost input after its last commit, which it misses if it is spared and had not processed it.
	Doubtful int64
	// Outdated are the topics with results that are not sent, because their keys have newer ones.
	Outdated []string
	// Held are the topics that wait for a choice.
	Held []string

	topics    []string       // its own
	producers map[int64]bool // those that write to its own topics
}

// findStreams returns the applications that have a group and topics of their own.
func (r *Restore) findStreams(ctx context.Context) ([]*Streams, error) {
	names, err := r.client.TopicNames(ctx)
	if names = slices.DeleteFunc(names, func(name string) bool { return !streamsTopic.MatchString(name) }); len(names) == 0 {
		return nil, err
	}
	groups := r.client.ActiveGroups(ctx)
	for _, p := range r.Export.Partitions {
		for _, x := range p.Readers() {
			groups[x.ID()] = false
		}
	}
	_, topics, err := r.client.Describe(ctx, names)
	if err != nil {
		return nil, err
	}
	byGroup := map[string]*Streams{}
	for _, name := range names {
		id := name
		for known := false; !known && id != ""; _, known = groups[id] {
			id = id[:max(strings.LastIndexByte(id, '-'), 0)]
		}
		if id == "" {
			r.warnOfNoOwner(name)
			continue
		}
		if byGroup[id] == nil {
			byGroup[id] = &Streams{Group: id, producers: map[int64]bool{}}
		}
		a := byGroup[id]
		a.topics = append(a.topics, name)
		for number, state := range topics[name].Partitions {
			if state.Leader < 0 {
				continue
			}
			// If this is refused, the lost records of the application's own topics still name its producers.
			producers, _ := r.client.Log(topics[name], number).Producers(ctx)
			for _, x := range producers {
				a.producers[x.ID] = true
			}
		}
	}
	return slices.SortedFunc(maps.Values(byGroup), func(a, b *Streams) int { return strings.Compare(a.Group, b.Group) }), ctx.Err()
}

func (r *Restore) warnOfNoOwner(topic string) {
	if slices.ContainsFunc(r.Topics, func(t *Topic) bool { return t.Name == topic && t.Live != nil }) {
		r.Warnings = append(r.Warnings, Problem{Check: CheckTopic, Topic: topic,
			Text: "Its name is that of a Kafka Streams topic, but this user sees no group for it. It is restored like any other, so such an application may count its records twice."})
	}
}

// planStreams leaves out what the applications have used already or derive again, and their outdated results.
func (r *Restore) planStreams(ctx context.Context) error {
	all, err := r.findStreams(ctx)
	if err != nil {
		return err
	}
	for _, a := range all {
		a.Transactional = slices.ContainsFunc(r.Export.Pipelines, func(x *groupreset.Pipeline) bool { return x.ID() == a.Group })
		a.Spared = !a.Transactional && (r.Duplicates == AvoidDuplicates || r.spares(a.Group))
		if err := r.planApplication(ctx, a); err != nil {
			return err
		}
	}
	return nil
}

func (r *Restore) planApplication(ctx context.Context, a *Streams) error {
	sourceTimes, err := a.learnFrom(r.Export)
	if err != nil {
		return err
	}
	var topics []string
	var needsChoice bool
	for p := range r.All() {
		if p.log == nil || p.topic.Live.Name != p.Lost.Topic {
			continue
		}
		found, err := a.sortOut(ctx, p, sourceTimes)
		if err != nil {
			return &PartitionError{p.Lost.Name(), err}
		}
		if found.any {
			topics = append(topics, p.Lost.Topic)
		}
		if found.outdated {
			a.Outdated = append(a.Outdated, p.Lost.Topic)
		}
		needsChoice = needsChoice || found.outdated || found.input && !a.Transactional
		a.MustStop = a.MustStop || found.output || found.input && (a.Spared || a.Transactional)
	}
	if len(topics) == 0 {
		return nil
	}
	a.Outdated = slices.Compact(a.Outdated)
	if needsChoice && !a.Spared && r.Duplicates == "" {
		a.Held = slices.Compact(topics)
	}
	r.Streams = append(r.Streams, a)
	return nil
}

// learnFrom notes the producers of the application's lost records, and returns the timestamps of its lost source
// records. A topic that was not selected counts too, because a later run may restore it.
func (a *Streams) learnFrom(export *lostfile.Export) (sourceTimes map[int64]bool, err error) {
	sourceTimes = map[int64]bool{}
	for _, p := range export.Partitions {
		own := slices.Contains(a.topics, p.Topic)
		if !own && p.Reader(a.Group) == nil {
			continue
		}
		for record, err := range p.Records() {
			if err != nil {
				return nil, err
			}
			if !own {
				sourceTimes[record.Timestamp] = true
			} else if record.ProducerID >= 0 {
				a.producers[record.ProducerID] = true
			}
		}
	}
	return sourceTimes, nil
}

// sorted says what a partition has for an application: any record at all, input and output that are still to be sent,
// and outdated results.
type sorted struct{ any, input, output, outdated bool }

// sortOut leaves out the records of one partition that must not be sent for the application's sake.
func (a *Streams) sortOut(ctx context.Context, p *Partition, sourceTimes map[int64]bool) (found sorted, err error) {
	own := slices.Contains(a.topics, p.Lost.Topic)
	changelog := own && strings.HasSuffix(p.Lost.Topic, "-changelog")
	reader := p.Lost.Reader(a.Group)
	a.Stateful = a.Stateful || changelog
	isInput := !changelog && (own || reader != nil)
	var results map[string][]int // by key
	i := -1
	for record, err := range p.Lost.Records() {
		if err != nil {
			return found, err
		}
		i++
		derived := own || !isInput && a.producers[record.ProducerID]
		if !isInput && !derived {
			continue
		}
		found.any = true
		processed := isInput && reader != nil && record.Offset < reader.ReadTo
		if isInput && !processed && p.isCopied(i) {
			a.Doubtful++
		}
		// An older value of a key would be sent if its last one were left out.
		outcome, _ := p.records.Outcome(i)
		switch {
		case !p.records.Unsent(i) && (outcome != receipt.Replaced || !derived):
		case !derived:
			found.input = true
		case !a.Transactional && (processed || !a.Spared && sourceTimes[record.Timestamp]):
			p.records.LeaveOut(i, receipt.Reproduced)
		case isInput && a.Spared:
			p.records.LeaveOut(i, receipt.Declined)
		default:
			found.output = found.output || p.records.Unsent(i)
			found.input = found.input || isInput
			if key := lostfile.KeyOf(record.Body); !isInput && key != nil {
				if results == nil {
					results = map[string][]int{}
				}
				results[string(key)] = append(results[string(key)], i)
			}
		}
	}
	// A compacted topic has this rule already. --to-topic with the topic's own name asks for all results.
	if len(results) > 0 && !p.topic.Compacted && p.run.ToTopic == "" {
		newer := &newerResults{partition: p, lost: results, open: map[int64][]string{}}
		again := newReader(p.log, p.records, p.fork, nil, p.run.Progress)
		again.observer = newer
		err = again.readTo(ctx, p.reader.position, p.run.client.Patience)
		found.outdated = newer.found
	}
	return found, err
}

// newerResults leaves out the lost results whose key has been written since.
type newerResults struct {
	partition *Partition
	lost      map[string][]int
	open      map[int64][]string // the keys in each producer's open transaction
	found     bool
}

func (n *newerResults) Observe(r *match.Live) {
	key := string(lostfile.KeyOf(r.Body))
	switch {
	case n.lost[key] == nil || r.ProducerID == n.partition.records.Writer:
	case r.Transactional:
		n.open[r.ProducerID] = append(n.open[r.ProducerID], key)
	default:
		n.leaveOut(key)
	}
}

func (n *newerResults) ObserveMarker(producerID int64, _ int16, _ int64, _ int32, commit bool) {
	for _, key := range n.open[producerID] {
		if commit {
			n.leaveOut(key)
		}
	}
	delete(n.open, producerID)
}

func (n *newerResults) leaveOut(key string) {
	for _, i := range n.lost[key] {
		n.partition.records.LeaveOut(i, receipt.Declined)
	}
	delete(n.lost, key)
	n.found = true
}
