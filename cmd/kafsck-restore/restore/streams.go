package restore

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"kafsck/batch"
	"kafsck/broker/groupreset"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/cmd/kafsck-restore/match"
	"kafsck/records/receipt"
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
	// Stateful means that a changelog of it has lost records, or may have in a crash.
	Stateful bool
	// MustStop means that it must not run while the records are sent.
	MustStop bool
	// Outdated counts the results that are not sent, because their keys have newer ones.
	Outdated int
	// Held are the topics that wait for a choice.
	Held []string

	// unwanted are the records that must not be sent if the group really is such an application.
	unwanted map[receipt.Outcome][]record
	// purged are the offsets of new repartition records that it may have deleted unread, because it deletes up to its
	// last commit, and that was among the lost offsets.
	purged    map[place]receipt.Span
	getsInput bool           // records that it reads are to be sent
	topics    []string       // its own
	producers map[int64]bool // those that write to its own topics
}

// findStreams returns the applications that have a group and topics of their own.
func (r *Restore) findStreams(ctx context.Context) ([]*Streams, error) {
	names, err := r.client.TopicNames(ctx)
	if names = slices.DeleteFunc(names, func(name string) bool { return !streamsTopic.MatchString(name) }); len(names) == 0 {
		return nil, err
	}
	groups := r.client.Groups(ctx)
	for _, p := range r.Export.Partitions {
		for _, x := range p.Readers {
			groups[x.ID()] = cluster.Membership{}
		}
	}
	_, topics, err := r.client.Describe(ctx, names)
	if err != nil {
		return nil, err
	}
	byGroup := map[string]*Streams{}
	for _, name := range names {
		id := streamsTopic.ReplaceAllString(name, "") // the name of a store or an operation follows the id
		for known := false; !known && id != ""; _, known = groups[id] {
			id = id[:max(strings.LastIndexByte(id, '-'), 0)]
		}
		if isChangelog(name) && !r.mayBeChangelog(ctx, topics[name], id) {
			continue
		}
		if id == "" {
			r.warnOfNoOwner(name)
			continue
		}
		if byGroup[id] == nil {
			byGroup[id] = &Streams{Group: id, unwanted: map[receipt.Outcome][]record{}, producers: map[int64]bool{}, purged: map[place]receipt.Span{}}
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

// mayBeChangelog reports whether a topic is used as Streams uses a changelog: it is compacted, and the group commits no
// position in it.
func (r *Restore) mayBeChangelog(ctx context.Context, t *cluster.Topic, group string) bool {
	if t.Err == nil && !isCompacted(t) {
		return false
	}
	if group == "" {
		return true
	}
	read, _ := r.client.TopicsOf(ctx, group) // if this is refused, the export still names the readers
	return !slices.Contains(read, t.Name) && !slices.ContainsFunc(r.Export.Readers, func(x groupreset.Reader) bool { return x.Topic == t.Name && x.ID() == group })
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
		a.Transactional = r.Export.Pipeline(a.Group) != nil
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
	// With these choices, the application does not process all lost source records again.
	if a.Spared || r.Duplicates == AvoidDuplicates || r.dropSharedTimes(ctx, a, sourceTimes) != nil {
		clear(sourceTimes)
	}
	var topics []string
	for p := range r.All() {
		if !p.reachesReaders() {
			continue
		}
		concerned, err := a.sortOut(ctx, p, sourceTimes)
		if err != nil {
			return p.failure(err)
		}
		if concerned {
			topics = append(topics, p.Lost.Topic)
		}
	}
	if r.Export.Crash != nil {
		a.Stateful = slices.ContainsFunc(a.topics, isChangelog)
	} else if len(topics) == 0 {
		return nil
	}
	// Only names show that it is such an application, so only the operator can give records up for its sake.
	needsChoice := slices.ContainsFunc(slices.Concat(a.unwanted[receipt.Reproduced], a.unwanted[receipt.Declined]), record.isUnsent)
	needsChoice = needsChoice || a.getsInput && !a.Transactional
	if needsChoice && !a.Spared && r.Duplicates == "" {
		a.Held = slices.Compact(topics)
	}
	for outcome, list := range a.unwanted {
		if len(a.Held) > 0 {
			outcome = receipt.Held
		}
		leaveOut(list, outcome)
	}
	r.Streams = append(r.Streams, a)
	return nil
}

// learnFrom notes the producers of the application's lost records, and returns the timestamps of its lost source
// records. A topic that was not selected counts too, because a later run may restore it.
func (a *Streams) learnFrom(export *lostfile.Export) (sourceTimes timestamps, err error) {
	sourceTimes = timestamps{}
	for _, p := range export.Partitions {
		own := a.owns(p.Topic)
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

// timestamps are those of lost source records. As an observer, it forgets those that other records have too.
type timestamps map[int64]bool

func (t timestamps) Observe(r *match.Live) {
	if !batch.IsRestoreProducer(r.ProducerID) {
		delete(t, r.Timestamp)
	}
}

func (timestamps) ObserveMarker(int64, bool) {}

// dropSharedTimes keeps only the timestamps that no other source record of the application has. A derived record with
// a shared timestamp may come from a record that is not processed again. After an error, no timestamp proves anything.
func (r *Restore) dropSharedTimes(ctx context.Context, a *Streams, times timestamps) error {
	if len(times) == 0 {
		return nil
	}
	oldest := slices.Min(slices.Collect(maps.Keys(times)))
	names, err := r.client.TopicsOf(ctx, a.Group)
	if err != nil || len(names) == 0 {
		return cmp.Or(err, errors.New("the group has no position"))
	}
	_, topics, err := r.client.Describe(ctx, slices.DeleteFunc(names, a.owns))
	for _, t := range topics {
		err = cmp.Or(err, t.Err)
		for number := range t.Partitions {
			source := reader{log: r.client.Log(t, number), observer: times, progress: r.Progress}
			if err == nil {
				source.position, err = source.log.FirstSince(ctx, oldest)
			}
			if err == nil {
				err = source.catchUp(ctx, r.client.Patience)
			}
		}
	}
	return err
}

func (a *Streams) leaveOut(p *Partition, i int, outcome receipt.Outcome) {
	a.unwanted[outcome] = append(a.unwanted[outcome], record{p, i})
}

func (r record) isUnsent() bool { return r.partition.records.Unsent(r.index) }

func isChangelog(topic string) bool { return strings.HasSuffix(topic, "-changelog") }

func (a *Streams) owns(topic string) bool { return slices.Contains(a.topics, topic) }

// sortOut leaves out the records of one partition that must not be sent for the application's sake. It reports
// whether the application reads or wrote any of them.
func (a *Streams) sortOut(ctx context.Context, p *Partition, sourceTimes timestamps) (concerned bool, err error) {
	own := a.owns(p.Lost.Topic)
	changelog := own && isChangelog(p.Lost.Topic)
	read := p.Lost.Reader(a.Group)
	a.Stateful = a.Stateful || changelog
	isInput := !changelog && (own || read != nil)
	if own && read != nil {
		start, _, err := p.log.Bounds(ctx, false)
		if err != nil {
			return false, err
		}
		a.purged[place{p.Lost.Topic, p.Lost.Number}] = receipt.Span{From: read.Fork, To: min(start, read.ReadTo)}
	}
	results := map[string][]int{} // by key
	for record, err := range p.Lost.Records() {
		if err != nil {
			return false, err
		}
		derived := own || !isInput && a.producers[record.ProducerID]
		if !isInput && !derived {
			continue
		}
		concerned = true
		processed := isInput && read != nil && record.Offset < read.ReadTo
		// An older value of a key would be sent if its last one were left out.
		outcome, _ := p.records.Outcome(record.Index)
		switch {
		case !p.records.Unsent(record.Index) && (outcome != receipt.Replaced || !derived):
		case !derived:
			a.getsInput = true
			a.MustStop = a.MustStop || a.Spared || a.Transactional
		case slices.Contains(p.run.Send, p.Lost.Topic):
			a.MustStop = true
		case processed && !a.Transactional || sourceTimes[record.Timestamp]:
			a.leaveOut(p, record.Index, receipt.Reproduced)
		case isInput && a.Spared:
			a.leaveOut(p, record.Index, receipt.Declined)
		default:
			a.MustStop = a.MustStop || p.records.Unsent(record.Index)
			a.getsInput = a.getsInput || isInput
			if key := lostfile.KeyOf(record.Body); !isInput && key != nil {
				results[string(key)] = append(results[string(key)], record.Index)
			}
		}
	}
	// A compacted topic has this rule already. --to-topic with the topic's own name asks for all results.
	if len(results) > 0 && !p.topic.Compacted && p.run.ToTopic == "" {
		newer := &newerResults{application: a, partition: p, lost: results, open: map[int64][]string{}}
		again := reader{log: p.log, observer: newer, progress: p.run.Progress, position: p.fork}
		err = again.readTo(ctx, p.reader.position, p.run.client.Patience)
	}
	return concerned, err
}

// newerResults leaves out the lost results whose key has been written since.
type newerResults struct {
	application *Streams
	partition   *Partition
	lost        map[string][]int
	open        map[int64][]string // the keys in each producer's open transaction
}

func (n *newerResults) Observe(r *match.Live) {
	key := string(lostfile.KeyOf(r.Body))
	switch {
	case n.lost[key] == nil || batch.IsRestoreProducer(r.ProducerID):
	case r.Transactional:
		n.open[r.ProducerID] = append(n.open[r.ProducerID], key)
	default:
		n.leaveOut(key)
	}
}

func (n *newerResults) ObserveMarker(producerID int64, commit bool) {
	for _, key := range n.open[producerID] {
		if commit {
			n.leaveOut(key)
		}
	}
	delete(n.open, producerID)
}

func (n *newerResults) leaveOut(key string) {
	for _, i := range n.lost[key] {
		n.application.leaveOut(n.partition, i, receipt.Declined)
	}
	n.application.Outdated += len(n.lost[key])
	delete(n.lost, key)
}
