package restore

import (
	"regexp"
	"slices"

	"github.com/zeebo/xxh3"

	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/internal/lists"
	"kafsck/records/receipt"
)

// suspect describes records that may do harm if they arrive after newer ones. It is only a guess, so they are held
// back until the operator sends them or gives them up.
type suspect struct {
	topic     *regexp.Regexp
	key       *regexp.Regexp              // nil for all records
	compacted bool                        // only a compacted topic matches
	isMarked  func(*lostfile.Record) bool // nil if the cause in the export does not matter
	why       string
}

// suspects are tried in this order.
var suspects = []suspect{
	// Connectors' settings and source offsets are not derived, and are restored.
	{topic: regexp.MustCompile(`(?i)(connect|mm2).*(config|status)`), compacted: true,
		key: regexp.MustCompile(`^(status-(connector|task|topic)-|task-|commit-|restart-connector-|session-key$)`),
		why: "They look like the state that Kafka Connect writes again by itself. Old task settings and restart requests would take effect again."},
	{topic: regexp.MustCompile(`^mm2-offset-syncs\..+\.internal$|\.checkpoints\.internal$`), compacted: true,
		why: "They look like the translated offsets that MirrorMaker 2 writes again by itself."},
	{topic: regexp.MustCompile(`^_|(?i:schema.?(history|changes))`),
		why: "The name suggests a program's own log, as of Schema Registry, ksqlDB or Debezium. It would apply old commands or schemas after newer ones."},
}

// isWanted reports whether the operator has asked for a topic's records, whatever its name suggests.
func (r *Restore) isWanted(topic string) bool {
	return r.ToTopic != "" || slices.Contains(r.Send, topic)
}

// holdSuspects leaves out the suspect records.
func (r *Restore) holdSuspects() error {
	for p := range r.All() {
		t := p.topic
		if p.log == nil || slices.Contains(r.Send, t.Name) {
			continue
		}
		if err := p.holdDeleted(); err != nil {
			return err
		}
		if err := p.holdUnproved(); err != nil {
			return err
		}
		if r.isWanted(t.Name) {
			continue
		}
		i := slices.IndexFunc(suspects, func(s suspect) bool { return s.topic.MatchString(t.Name) && (t.Compacted || !s.compacted) })
		if i < 0 {
			continue
		}
		if err := p.hold(suspects[i]); err != nil {
			return err
		}
	}
	return nil
}

func (p *Partition) hold(s suspect) error {
	list, err := p.selected(func(r *lostfile.Record) bool {
		hasKey := s.key == nil || s.key.Match(lostfile.KeyOf(r.Body))
		return hasKey && (s.isMarked == nil || s.isMarked(r))
	})
	if err != nil || !slices.ContainsFunc(list, record.isUnsent) {
		return err
	}
	outcome := receipt.Declined
	if !p.isGivenUp() {
		outcome = receipt.Held
		p.topic.Suspicions = lists.AppendNew(p.topic.Suspicions, s.why)
	}
	leaveOut(list, outcome)
	p.records.Decide()
	return nil
}

func (p *Partition) selected(is func(*lostfile.Record) bool) (list []record, err error) {
	for lost, err := range p.Lost.Records() {
		if err != nil {
			return nil, err
		}
		if is(lost) {
			list = append(list, record{p, lost.Index})
		}
	}
	return list, nil
}

// withKeysOf returns the test for all records of the keys that would get one of some records. A key's earlier records have to wait
// with it, because one of them would otherwise become its last.
func (p *Partition) withKeysOf(is func(*lostfile.Record) bool) (func(*lostfile.Record) bool, error) {
	keys := map[xxh3.Uint128]bool{}
	for r, err := range p.Lost.Records() {
		if err != nil {
			return nil, err
		}
		if is(r) && p.records.Unsent(r.Index) {
			keys[xxh3.Hash128(lostfile.KeyOf(r.Body))] = true
		}
	}
	return func(r *lostfile.Record) bool { return keys[xxh3.Hash128(lostfile.KeyOf(r.Body))] }, nil
}

func (p *Partition) isGivenUp() bool {
	return slices.Contains(p.run.GiveUp, p.topic.Name) || p.wasGivenUp()
}

// wasGivenUp reports whether an earlier run on all files with the partition's records has declined some.
func (p *Partition) wasGivenUp() bool {
	for file, part := range p.Lost.Parts {
		if part.Count > 0 && len(p.earlierLines(file)) == 0 {
			return false
		}
	}
	return slices.ContainsFunc(p.earlierRanges(), func(r receipt.Range) bool { return r.Outcomes[receipt.Declined] > 0 })
}
