package restart

import (
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/narrate"
	"kafsck/internal/verdict"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/internal/page"
)

// startTotals adds up what a broker's start takes away.
type startTotals struct {
	dirs, quiet  int // partition directories, and those of which nothing of value changes
	cut          incident.CutTotals
	cutAt        string // the partition of the first cut, and its offsets
	harmless     incident.CutTotals
	empty        int // .deleted logs of 0 bytes that are removed
	stray        int
	scan         int64
	recovered    int // segments
	indexes      int // files built anew
	unfilled     int // time indexes made and left empty
	lost         int64
	uncommitted  int64 // deleted records that were never committed
	lostCounted  bool  // the ruling log lacks some of them
	save         []savedFile
	onPurpose    []savedFile // of topics that were deleted
	purpose      int64       // records in them
	unreadable   int
	expiredFiles int // .deleted logs whose records are expired, cleaned away, or still in a live log
	expiredBytes int64
	replaced     int      // segments whose place a finished compaction takes
	missing      []string // what was committed and is missing after a cut
	hidden       []string // partitions with the offsets that nobody reads after the start
	undated      []string // time indexes that let retention delete their segments
	keep         keepStopped
	leaderAway   int // live replicas whose leader's log is not among the inputs
	replicated   int // live replicas of partitions that may have others
}

// keepStopped is what a broker throws away as a follower after its start.
type keepStopped struct {
	where      []string // partitions with their offsets
	leaders    []incident.BrokerRef
	guess      bool
	lost       verdict.Totals
	partitions int
}

// savedFile is a file to copy before the start, with what it holds.
type savedFile struct {
	shown   string
	deletes bool
	gone    []incident.GoneRecords
}

// Add takes in the directories of one partition. Nothing of it is kept but text and numbers.
func (t *Starts) Add(x *incident.Partition) {
	if t.parts == nil {
		t.parts, t.totals = map[*incident.BrokerStart][]partitionRow{}, map[*incident.BrokerStart]*startTotals{}
	}
	t.tallyPartition(x)
	for _, ps := range x.Starts {
		sum := t.total(ps.Start)
		sum.dirs++
		if ps.Loaded == nil {
			sum.unreadable++
			t.parts[ps.Start] = append(t.parts[ps.Start], partitionRow{rank: rankUnread, cells: []string{t.rowName(x, ps), "not read", "?", "?", "?", "?"}, notes: []string{"not read: " + visible.Escape(fmt.Sprint(ps.Err))}})
			continue
		}
		if n := len(x.Changes); ps.Partition.State == logdir.Live && (n == 0 || len(x.Changes[n-1].Replicas) != 1) {
			sum.replicated++
		}
		sum.add(ps, page.PartitionLabel(t.Paths, x))
		if row, tells := t.row(x, ps); tells || ps.Hidden.From < ps.Hidden.To || t.All {
			t.parts[ps.Start] = append(t.parts[ps.Start], row)
		} else {
			sum.quiet++
		}
	}
}

func (t *Starts) total(b *incident.BrokerStart) *startTotals {
	if t.totals == nil {
		t.parts, t.totals = map[*incident.BrokerStart][]partitionRow{}, map[*incident.BrokerStart]*startTotals{}
	}
	if t.totals[b] == nil {
		t.totals[b] = &startTotals{}
	}
	return t.totals[b]
}

func (s *startTotals) add(ps *incident.PartitionStart, label string) {
	s.scan += ps.ScanBytes
	if ps.LeaderAway != nil {
		s.leaderAway++
	}
	var recovered []string // a segment may be read twice
	for _, x := range ps.Actions {
		switch x.Action {
		case broker.ActRecover:
			if !slices.Contains(recovered, x.File) {
				recovered = append(recovered, x.File)
			}
		case broker.ActRebuildIndex, broker.ActRebuildTxnIndex:
			s.indexes++
		case broker.ActDelete:
			switch {
			case x.Replaced && ps.Compacted && strings.HasSuffix(x.File, ".log"):
				s.replaced++
			case strings.HasSuffix(x.File, ".log.deleted") && x.Bytes == 0:
				s.empty++
			case strings.HasSuffix(x.File, ".log.deleted") && !slices.ContainsFunc(ps.Gone, func(g incident.GoneRecords) bool { return path.Base(g.File) == x.File }):
				s.expiredFiles++
				s.expiredBytes += x.Bytes
			}
		}
	}
	s.recovered += len(recovered)
	s.unfilled += unfilled(ps)
	s.addCut(ps, label)
	if ps.Stray != "" {
		s.stray++
	}
	effects := verdict.DirectoryEffects(ps)
	if effects&verdict.StartTruncates != 0 {
		s.keep.add(ps.Follows, ps.Partition.Topic, label)
	}
	if effects&verdict.StartExpires != 0 {
		for _, name := range ps.Undated {
			s.undated = append(s.undated, ps.Partition.Dir+"/"+name)
		}
	}
	if ps.BelowWatermark.From < ps.BelowWatermark.To {
		s.missing = append(s.missing, label+": "+watermarkShort(ps))
	}
	if h := ps.Hidden; h.From < h.To {
		s.hidden = append(s.hidden, fmt.Sprintf("%s ends at offset %d then, and nobody reads its offsets %d–%d any more: they stay in its files, and new records take their offsets", label, h.From, h.From, h.To-1))
	}
	for _, g := range ps.Gone {
		if !g.Counts() {
			s.uncommitted += g.Records
			continue
		}
		shown := g.File
		if ps.Partition.State == logdir.Delete {
			shown = ps.Partition.Dir // all of it goes
		}
		list := &s.save
		if ps.RemovedAt >= 0 {
			list = &s.onPurpose
			s.purpose += g.Records
		} else {
			s.lost += g.Records
			s.lostCounted = s.lostCounted || g.Lost
		}
		i := len(*list) - 1 // the ranges of one file come together
		if i < 0 || (*list)[i].shown != shown {
			i = len(*list)
			*list = append(*list, savedFile{shown: shown, deletes: g.Action.Action != broker.ActTruncate})
		}
		(*list)[i].gone = append((*list)[i].gone, g)
	}
}

// addCut adds what the start takes off a log.
func (s *startTotals) addCut(ps *incident.PartitionStart, label string) {
	c := ps.Cut
	// Where the log could not be read its actions are all that is known.
	if c.Bytes = max(c.Bytes, verdict.CutBytes(ps)); c.Bytes == 0 || ps.CopiedRunning {
		return
	}
	sum := &s.cut
	if verdict.CutsOnlyZeros(ps) {
		sum = &s.harmless
	} else if s.cut.Logs == 0 {
		s.cutAt = label
		from, to := int64(math.MaxInt64), int64(-1)
		for _, x := range ps.Actions {
			if x.From < x.ToOffset && verdict.ShortensLog(ps, x) {
				from, to = min(from, x.From), max(to, x.ToOffset)
			}
		}
		if w := ps.BelowWatermark; w.From < w.To {
			from, to = min(from, w.From), max(to, w.To)
		}
		if from < to {
			s.cutAt += ", " + words.Offsets(from, to)
		}
	}
	sum.Logs++
	sum.Bytes += c.Bytes
	sum.Records += c.Records
	sum.Zeros += c.Zeros
	sum.Torn += c.Torn
	sum.Damaged += c.Damaged
}

func (k *keepStopped) add(f *incident.Follows, topic, label string) {
	k.partitions++
	lost := counting(f.Lost)
	k.where = append(k.where, label+": "+narrate.GoneRanges(lost))
	k.lost.Add(verdict.RemovedTotals(topic, lost))
	if !slices.Contains(k.leaders, f.Leader) {
		k.leaders = append(k.leaders, f.Leader)
	}
	k.guess = k.guess || f.Guess
}
