package known

import (
	"cmp"
	"math"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// matcher compares one partition with what the files say about it. Offsets alone never identify a
// loss, because Kafka reuses them after a truncation.
type matcher struct {
	*model.Partition
	files []*knownfile.Partition
	// ranges chooses the ranges of a file that losses are compared with.
	ranges func(*knownfile.Partition) []knownfile.Range
}

func matcherOf(list *knownfile.List, p *model.Partition) matcher {
	return matcher{p, list.Of(p.Cluster.ID, p.TopicID, p.Name), func(f *knownfile.Partition) []knownfile.Range { return f.Ranges }}
}

// entry is a range of a file. Range is nil where the file shows that there was no loss.
type entry struct {
	file *knownfile.Partition
	*knownfile.Range
}

// bounds returns the offsets that the entry records.
func (e entry) bounds() (from, to int64) {
	if e.From != nil {
		from = *e.From
	}
	if e.To == nil {
		return from, from
	}
	return from, *e.To
}

func (m matcher) entries(keep func(entry) bool) (out []entry) {
	for _, f := range m.files {
		ranges := m.ranges(f)
		for i := range ranges {
			if e := (entry{f, &ranges[i]}); keep(e) {
				out = append(out, e)
			}
		}
	}
	return out
}

// match returns the entries that together list all of l. A loss that is listed only in part stays
// a loss.
func (m matcher) match(l *model.Loss) (entries []entry, ok bool) {
	if l.Basis == "copy" && l.Counts() {
		m.files = lists.Without(m.files, func(f *knownfile.Partition) bool { return f.OnlyGone })
	}
	if m.shownLost(l) {
		all := m.ranges
		m.ranges = func(f *knownfile.Partition) []knownfile.Range {
			return lists.Without(all(f), func(r knownfile.Range) bool { return r.AtRisk })
		}
	}
	if l.Basis == "copy" && l.From != nil && l.To != nil {
		entries = m.matchCopy(l)
	} else {
		entries = m.matchTrace(l)
	}
	if len(entries) == 0 {
		if i := slices.IndexFunc(m.files, func(f *knownfile.Partition) bool { return m.foundHarmless(f, l) }); i >= 0 {
			entries = []entry{{file: m.files[i]}}
		}
	}
	if len(entries) == 0 {
		if i := slices.IndexFunc(m.files, func(f *knownfile.Partition) bool { return m.settles(f, l) }); i >= 0 {
			entries = []entry{{m.files[i], &knownfile.Range{From: l.From, To: l.To}}}
		}
	}
	return entries, len(entries) > 0
}

// shownLost reports whether a copy, a server log or acknowledgements show that l is gone after the
// start. A file that lists those records as only at risk has not accepted that loss.
func (m matcher) shownLost(l *model.Loss) bool {
	return l.Counts() && m.PendingCrash() == nil && (l.Basis == "copy" || slices.ContainsFunc(l.Evidence, func(e commitment.Evidence) bool {
		return e.Kind == commitment.ServerLogKind || e.Kind == commitment.AcksKind
	}))
}

// matchCopy looks up records that a copy holds. A leader epoch and an offset identify a record,
// whichever election is blamed for its loss.
func (m matcher) matchCopy(l *model.Loss) []entry {
	entries := m.entries(func(e entry) bool {
		if from, to := e.bounds(); to <= *l.From || from >= *l.To {
			return false
		}
		if len(e.Epochs) == 0 || len(l.Epochs) == 0 {
			return m.sameEvent(e, l)
		}
		return lists.ContainsAny(e.Epochs, l.Epochs)
	})
	for _, epoch := range l.Epochs {
		if !slices.ContainsFunc(entries, func(e entry) bool { return len(e.Epochs) == 0 || slices.Contains(e.Epochs, epoch) }) {
			return nil
		}
	}
	if len(entries) == 0 || unlisted(*l.From, *l.To, entries, false) > spareOffsets(l, entries) {
		return nil
	}
	return entries
}

// spareOffsets returns how many offsets of l a complete list may lack: those that compaction has
// emptied between its entries, and whatever an export of only the data leaves out.
func spareOffsets(l *model.Loss, entries []entry) int64 {
	span := *l.To - *l.From
	switch from, to := extent(entries); {
	case l.Records == nil:
		return 0
	case slices.ContainsFunc(entries, func(e entry) bool { return e.OnlyData }):
		return span - *cmp.Or(l.DataRecords, l.Records) + l.AbortedRecords
	case from <= *l.From && to >= *l.To:
		return max(span-*l.Records, 0)
	}
	return 0
}

// extent returns the lowest and the highest offset of some entries.
func extent(entries []entry) (from, to int64) {
	from = math.MaxInt64
	for _, e := range entries {
		a, b := e.bounds()
		from, to = min(from, a), max(to, b)
	}
	return from, to
}

// matchTrace looks up a loss of which no copy is left. Its epochs and its end may be unknown, so
// the election or crash identifies it. Offsets that it proves must be listed as well.
func (m matcher) matchTrace(l *model.Loss) []entry {
	same := func(e entry) bool { return m.sameEvent(e, l) }
	entries := m.entries(same)
	if len(entries) == 0 {
		return nil
	}
	unfinished := m
	unfinished.ranges = func(f *knownfile.Partition) []knownfile.Range { return f.Unfinished }
	for _, e := range unfinished.entries(same) {
		if from, to := e.bounds(); from == to || unlisted(from, to, entries, false) > 0 {
			return nil
		}
	}
	var from int64
	if l.From != nil {
		from = *l.From
	}
	if l.Election != nil {
		// An election discards one tail. What the entries leave out before its end held nothing to list.
		_, end := extent(entries)
		from = max(from, end)
	}
	switch {
	case l.To != nil && unlisted(from, *l.To, entries, true) > 0:
		return nil
	case l.To == nil && l.Election == nil && !slices.ContainsFunc(entries, func(e entry) bool { a, b := e.bounds(); return a <= from && from <= b }):
		return nil
	}
	return entries
}

// sameEvent reports whether e and l were lost at the same election or crash. Without either, their
// epochs must not contradict each other.
func (m matcher) sameEvent(e entry, l *model.Loss) bool {
	if l.Election != nil {
		epoch, ok := m.electionOf(e)
		return ok && epoch == l.Election.Epoch
	}
	if len(e.Epochs) > 0 && len(l.Epochs) > 0 && !lists.ContainsAny(e.Epochs, l.Epochs) {
		return false
	}
	c := m.CrashBefore(l)
	switch {
	case c == nil:
		return e.Election == nil
	case e.Election != nil && e.Election.Epoch != c.LeaderEpoch:
		return false
	case e.file.LastElection != nil:
		return c == &m.Crashes[0] // that release did not list crashes
	}
	return slices.ContainsFunc(e.file.Crashes, c.Same)
}

// electionOf returns the leader epoch of the election that discarded e. If the file names none, it
// is the first unclean one after the records were written.
func (m matcher) electionOf(e entry) (epoch int32, ok bool) {
	if e.Election != nil {
		return e.Election.Epoch, true
	}
	for c := range lists.Pointers(m.Changes) {
		if c.Unclean && len(e.Epochs) > 0 && c.LeaderEpoch > slices.Max(e.Epochs) {
			// Metadata that begin later may lack an earlier election.
			return c.LeaderEpoch, m.Changes[0].LeaderEpoch <= slices.Max(e.Epochs)
		}
	}
	return 0, false
}

// foundHarmless reports whether the run that wrote f had examined the election of l and listed no
// loss there, and nothing here proves one. That run may have had the former leader's disk.
func (m matcher) foundHarmless(f *knownfile.Partition, l *model.Loss) bool {
	election := l.Election
	switch {
	case !f.Examined || l.Counts() && (election == nil || l.Basis == "copy" || l.To != nil || l.Committed == commitment.Yes):
		return false
	case !l.Counts():
		return f.LeaderEpoch != nil && len(l.Epochs) > 0 && slices.Max(l.Epochs) < *f.LeaderEpoch
	case slices.ContainsFunc(slices.Concat(f.Ranges, f.Unfinished), func(r knownfile.Range) bool { return m.sameEvent(entry{f, &r}, l) }):
		return false
	}
	return hadSeen(f, election)
}

// hadSeen reports whether an election came before the run that wrote f.
func hadSeen(f *knownfile.Partition, election *model.Election) bool {
	if f.LeaderEpoch != nil {
		return election.Epoch <= *f.LeaderEpoch
	}
	// Without an epoch, the elections of other partitions show how far that run's metadata reached.
	last := f.LastElection
	return last != nil && last.Offset >= 0 && f.Leader != nil && *f.Leader == election.Leader &&
		(election.Offset <= last.Offset || election.TimeMs <= last.TimeMs+model.ClockMargin.Milliseconds())
}

// examinedAfter reports whether a file accounts for all that the partition had lost after an election.
func (m matcher) examinedAfter(c *kraft.Change) bool {
	election := model.ElectionOf(m.Partition, c)
	return slices.ContainsFunc(m.files, func(f *knownfile.Partition) bool { return f.Examined && len(f.Unfinished) == 0 && hadSeen(f, election) })
}

// listsElection reports whether the files say what an election lost, or that a crash before it
// leaves that undetermined.
func (m matcher) listsElection(c *kraft.Change) bool {
	if slices.ContainsFunc(m.files, func(f *knownfile.Partition) bool { return c.LeaderEpoch <= m.settledEpoch(f) }) {
		return true
	}
	return m.examinedAfter(c) ||
		slices.ContainsFunc(m.Known.Losses, func(k model.KnownLoss) bool { return k.Loss.Election != nil && k.Loss.Election.Epoch == c.LeaderEpoch }) ||
		slices.ContainsFunc(m.Crashes, func(x model.Crash) bool { return x.LeaderEpoch == c.LeaderEpoch && x.Resumed && m.listsCrash(&x) })
}

func (m matcher) listsCrash(c *model.Crash) bool {
	return slices.ContainsFunc(m.files, func(f *knownfile.Partition) bool { return m.hasCrash(f, c) })
}

func (m matcher) listsUndetermined(list *knownfile.List, u model.Undetermined) bool {
	if u.MayLackKeys { // if the incident's earlier copies lack the same values, copying is hardly the cause
		m.files = lists.Without(m.files, func(f *knownfile.Partition) bool { return f.Settles && !list.IsPast(f.File) })
	}
	m.ranges = func(f *knownfile.Partition) []knownfile.Range { return f.Undetermined }
	entries := m.entries(func(e entry) bool { return e.file.LeaderEpoch == nil || m.sameEpoch(e.file) })
	return len(entries) > 0 && unlisted(u.From, u.To, entries, false) == 0 &&
		(u.From < u.To || slices.ContainsFunc(entries, func(e entry) bool { from, _ := e.bounds(); return from == u.From }))
}

// sameEpoch reports whether no leader has been elected since f was written.
func (m matcher) sameEpoch(f *knownfile.Partition) bool {
	epoch := m.LeaderEpoch()
	return f.LeaderEpoch != nil && epoch != nil && *f.LeaderEpoch == *epoch
}

// stillUnsettled reports whether the partition cannot be judged or has no leader, just as a file
// says. What its candidates would lose stays visible, because no election has happened yet.
func (m matcher) stillUnsettled() bool {
	r := &m.Ruling
	if len(m.Errors) > 0 || r.Judged && r.Leader != nil {
		return false
	}
	m.files = lists.Without(m.files, func(f *knownfile.Partition) bool {
		sameLeader := f.Leader == nil && (r.Leader == nil || !r.Leader.Known) || f.Leader != nil && r.Leader != nil && *f.Leader == r.Leader.ID
		return !f.Unsettled || f.Examined != r.Judged || !sameLeader || f.LeaderEpoch != nil && !m.sameEpoch(f)
	})
	m.ranges = func(f *knownfile.Partition) []knownfile.Range { return f.Candidates }
	return len(m.files) > 0 && !slices.ContainsFunc(m.Candidates, func(c model.Candidate) bool { return model.AnyCounts(m.without(slices.Clone(c.Losses))) })
}

func byOffset(a, b entry) int {
	x, _ := a.bounds()
	y, _ := b.bounds()
	return cmp.Compare(x, y)
}

// unlisted counts the offsets in [from, to) that no entry has. With open, an entry whose end was
// not known reaches to any offset.
func unlisted(from, to int64, entries []entry, open bool) (n int64) {
	for _, e := range slices.SortedFunc(slices.Values(entries), byOffset) {
		a, b := e.bounds()
		if open && e.Open {
			b = math.MaxInt64
		}
		if a < to && b > from && from < to {
			n, from = n+max(a-from, 0), b
		}
	}
	return n + max(to-from, 0)
}
