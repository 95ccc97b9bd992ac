package verdict

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"kafsck/format/internaltopic"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/words"
)

// Count is a number of lost records, split by kind. Every record is in exactly one of Records,
// Aborted, Markers, Internal and Unclassified.
type Count struct {
	Ranges   int   `json:"ranges"`
	Records  int64 `json:"userRecords"`     // user records, which a headline counts
	Aborted  int64 `json:"abortedRecords"`  // records of aborted transactions
	Markers  int64 `json:"controlRecords"`  // transaction markers
	Internal int64 `json:"internalRecords"` // everything in Kafka's own topics
	// Unclassified counts offsets in transactional partitions that no copy has. Each may be a record or a marker.
	Unclassified int64 `json:"unclassifiedRecords"`
	// AtLeast is set when the size of some range is a lower bound or unknown, or when a replica that is not among
	// the inputs may hold further lost records.
	AtLeast bool `json:"atLeast"`
	// About is set when some range was counted by its offsets, because a bundle lacks its batch headers.
	About bool `json:"about,omitempty"`
}

// IsInternal reports whether a topic is one of Kafka's own.
func IsInternal(topic string) bool {
	if !strings.HasPrefix(topic, "__") { // an export asks for every record
		return false
	}
	_, ok := internaltopic.TopicOf(topic)
	return ok
}

// CountOf counts one loss of a topic.
func CountOf(topic string, l *model.Loss) Count {
	c := Count{Ranges: 1, About: l.Estimated, AtLeast: l.Records == nil || l.IsOpenEnded()}
	switch {
	case l.Records == nil:
	case IsInternal(topic):
		c.Internal = *l.Records
	case l.Unclassified:
		c.Unclassified, c.AtLeast = *l.Records, true
	default:
		data := *cmp.Or(l.DataRecords, l.Records)
		c.Records, c.Aborted, c.Markers = data-l.AbortedRecords, l.AbortedRecords, *l.Records-data
	}
	return c
}

// Add adds o to c.
func (c *Count) Add(o Count) {
	c.Ranges += o.Ranges
	c.Records = Sum(c.Records, o.Records)
	c.Aborted = Sum(c.Aborted, o.Aborted)
	c.Markers = Sum(c.Markers, o.Markers)
	c.Internal = Sum(c.Internal, o.Internal)
	c.Unclassified = Sum(c.Unclassified, o.Unclassified)
	c.AtLeast = c.AtLeast || o.AtLeast
	c.About = c.About || o.About
}

// All returns the number of records of every kind.
func (c Count) All() int64 { return Sum(c.Records, c.Aborted, c.Markers, c.Internal, c.Unclassified) }

// Sum adds counts without overflowing. A damaged offset can produce a count near the maximum of an
// int64.
func Sum(counts ...int64) (total int64) {
	for _, n := range counts {
		if n > 0 && total > math.MaxInt64-n {
			return math.MaxInt64
		}
		total += n
	}
	return total
}

// shownRecords is Records, with a large estimate rounded down to three digits.
func (c Count) shownRecords() int64 {
	if !c.About || c.Records < 10_000 {
		return c.Records
	}
	unit := int64(1)
	for c.Records/unit >= 1000 {
		unit *= 10
	}
	return c.Records / unit * unit
}

// Phrase formats the count for a headline, such as "at least 80 committed records" for the adjective "committed ".
// It counts user records, and names the other kinds only if there are no user records.
func (c Count) Phrase(adjective string) string {
	phrase := words.Count(c.shownRecords(), adjective+"record", adjective+"records")
	switch {
	case c.All() == 0 && c.AtLeast:
		return "an unknown number of " + adjective + "records"
	case c.Records == 0 && c.All() > 0:
		phrase = c.otherKinds(adjective)
	}
	if c.About { // an estimate may be too high, so it is no lower bound
		return "about " + phrase + words.When(c.AtLeast, " or more")
	}
	return words.When(c.AtLeast, "at least ") + phrase
}

// UnprovenClause follows Phrase if nothing proves that the records were committed. Beside aborted records and markers, that
// word would seem to be about their transaction.
func (c Count) UnprovenClause() string {
	if c.Records == 0 && (c.Aborted > 0 || c.Markers > 0) {
		return " that may have been fully replicated"
	}
	return " that may have been committed"
}

// Cell formats the count for a table: "80", "80+" for a lower bound, "~80" for an estimate, "?" for an unknown number,
// and "80 internal" or "80 offsets" for records of internal topics or of unknown kind.
func (c Count) Cell() string {
	about := words.When(c.About, "~")
	more := ""
	if c.AtLeast {
		more = "+"
	}
	switch {
	case c.All() == 0 && c.AtLeast:
		return "?"
	case c.Records == 0 && (c.Internal > 0 || c.Unclassified > 0):
		return about + words.Comma(Sum(c.Internal, c.Unclassified)) + more + words.If(c.Unclassified > 0, " offsets", " internal")
	}
	return about + words.Comma(c.shownRecords()) + more
}

// Apart lists what Phrase leaves out, such as "3 aborted records and 9 transaction markers". It may return "".
func (c Count) Apart() string {
	if c.Records == 0 {
		return ""
	}
	return c.otherKinds("")
}

func (c Count) otherKinds(adjective string) string {
	var parts []string
	if c.Unclassified > 0 {
		parts = append(parts, words.Count(c.Unclassified, adjective+"offset", adjective+"offsets")+" of transactional topics (how many were records is unknown)")
	}
	if c.Aborted > 0 {
		parts = append(parts, words.Count(c.Aborted, "aborted record", "aborted records"))
	}
	if c.Markers > 0 {
		parts = append(parts, words.Count(c.Markers, "transaction marker", "transaction markers"))
	}
	if c.Internal > 0 {
		parts = append(parts, words.Count(c.Internal, adjective+"internal-topic record", adjective+"internal-topic records"))
	}
	return words.List(parts)
}

// Totals adds up losses by whether they were committed.
type Totals struct {
	Committed   Count
	Unproven    Count // may have been committed
	Uncommitted Count // never committed, so no loss to an acks=all producer
	// Acknowledged is the part of Uncommitted that an acks=1 producer saw acknowledged.
	Acknowledged Count
	// Recoverable is the part of Lost that some copy still has. Holders are the brokers with those copies.
	Recoverable Count
	Holders     []model.BrokerRef
	// Partitions is the number of partitions that contribute to Lost.
	Partitions int
	// InternalOnly counts the ranges of Lost that are in Kafka's own topics and in no copy. Nobody can send those again.
	InternalOnly int
	// MayHaveMore is set if there may be lost records outside the ranges, as on a replica that is not among the inputs.
	MayHaveMore bool
	// Keys is nil unless Lost has records of compacted topics.
	Keys *model.KeyCounts
}

// Total adds up the losses of one partition of a topic.
func Total(topic string, losses []model.Loss) Totals {
	var t Totals
	for i := range losses {
		l := &losses[i]
		c := CountOf(topic, l)
		t.OfGrade(l.Committed).Add(c)
		if !l.Counts() {
			continue
		}
		t.Partitions = 1
		t.Keys = t.Keys.Plus(l.Keys)
		if l.Committed == commitment.No {
			t.Acknowledged.Add(c)
		}
		if l.IsLowerBound() {
			t.OfGrade(l.Committed).AtLeast = true
		}
		t.MayHaveMore = t.MayHaveMore || l.HasUncounted()
		if len(l.HeldBy) > 0 {
			t.Recoverable.Add(c)
			t.Holders = Union(t.Holders, l.HeldBy...)
		} else if IsInternal(topic) {
			t.InternalOnly++
		}
	}
	return t
}

// AddRecord counts a single lost record, as a range of its own.
func (t *Totals) AddRecord(topic string, committed commitment.Grade, control, aborted bool) {
	records, data := int64(1), int64(1)
	l := model.Loss{Committed: committed, Records: &records, DataRecords: &data}
	if control {
		data = 0
	} else if aborted {
		l.AbortedRecords = 1
	}
	t.OfGrade(committed).Add(CountOf(topic, &l))
}

// OfGrade returns Committed, Unproven or Uncommitted.
func (t *Totals) OfGrade(g commitment.Grade) *Count {
	switch g {
	case commitment.Yes:
		return &t.Committed
	case commitment.No:
		return &t.Uncommitted
	}
	return &t.Unproven
}

// Add adds the totals of other partitions to t.
func (t *Totals) Add(o Totals) {
	t.Committed.Add(o.Committed)
	t.Unproven.Add(o.Unproven)
	t.Uncommitted.Add(o.Uncommitted)
	t.Acknowledged.Add(o.Acknowledged)
	t.Recoverable.Add(o.Recoverable)
	t.Holders = Union(t.Holders, o.Holders...)
	t.Partitions += o.Partitions
	t.Keys = t.Keys.Plus(o.Keys)
	t.InternalOnly += o.InternalOnly
	t.MayHaveMore = t.MayHaveMore || o.MayHaveMore
}

// HoldsAll reports whether copies have every lost range of the user topics.
func (t Totals) HoldsAll() bool {
	return t.Recoverable.Ranges == t.Lost().Ranges || (t.Recoverable.Records > 0 && t.Recoverable.Ranges+t.InternalOnly == t.Lost().Ranges)
}

// Lost returns Committed plus Unproven and Acknowledged.
func (t Totals) Lost() Count {
	t.Committed.Add(t.Unproven)
	t.Committed.Add(t.Acknowledged)
	return t.Committed
}

// HasProvedLoss reports whether some lost records are known to have been committed or acknowledged.
func (t Totals) HasProvedLoss() bool { return t.Committed.Ranges+t.Acknowledged.Ranges > 0 }

// Phrase formats Lost, such as "80 committed records (plus 5 records that may have been committed)".
func (t Totals) Phrase() string {
	if t.Acknowledged.Ranges > 0 {
		acknowledged := t.Acknowledged.Phrase("acknowledged but not committed ")
		t.Acknowledged = Count{}
		return words.When(t.Lost().Ranges > 0, t.Phrase()+" and ") + acknowledged
	}
	committed, unproven := t.Committed.Phrase("committed "), t.Unproven.Phrase("")+t.Unproven.UnprovenClause()
	switch {
	case t.Unproven.Ranges == 0:
		return committed
	case t.Committed.Ranges == 0:
		return unproven
	case t.Unproven.All() == 0, t.Unproven.Records == 0 && t.Committed.Records > 0:
		return t.Lost().Phrase("committed ") // no further user records can be counted, so one phrase is enough
	case t.Committed.About && t.Unproven.Records < t.Committed.Records/100:
		return committed // the estimate is not that precise
	case t.Unproven.Records == 0:
		return committed + " and " + unproven
	}
	return committed + " (plus " + unproven + ")"
}

// Apart lists what Phrase leaves out, or returns "".
func (t Totals) Apart() string {
	var rest Count
	for _, c := range []Count{t.Committed, t.Unproven} {
		if c.Records > 0 || t.Committed.Records > 0 {
			rest.Add(c)
		}
	}
	return rest.Apart()
}

// Compare orders totals by the number of lost user records, then by the number of all lost records.
func Compare(a, b Totals) int {
	x, y := a.Lost(), b.Lost()
	return cmp.Or(cmp.Compare(x.Records, y.Records), cmp.Compare(x.All(), y.All()), cmp.Compare(x.Ranges, y.Ranges))
}

// Union returns the brokers of set and more, each once, ordered by id. It does not modify set.
func Union(set []model.BrokerRef, more ...model.BrokerRef) []model.BrokerRef {
	for _, b := range more {
		if !slices.Contains(set, b) {
			set = append(slices.Clip(set), b)
			slices.SortFunc(set, func(a, b model.BrokerRef) int {
				return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Name, b.Name))
			})
		}
	}
	return set
}
