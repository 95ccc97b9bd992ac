package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
)

// maxDefects is how many defects of one file are listed.
const maxDefects = 8

// lacksOnlyBatches reports whether an epoch file differs from its log only because batches are missing there.
func lacksOnlyBatches(c *model.CopyEpochs) bool {
	defects := lists.Without(c.Differences, func(d epoch.Difference) bool { return d.Legitimate })
	isOther := func(d epoch.Difference) bool { return d.Kind != epoch.BatchesMissing }
	return len(defects) > 0 && !slices.ContainsFunc(defects, isOther)
}

// defectRows lists what is wrong with an epoch file, then shows it as written, as loaded and as rebuilt.
func defectRows(c *model.CopyEpochs, name string) []string {
	if c.Agree {
		return nil
	}
	lines := page.Lines{"  " + name + words.If(isBare(*c), ": the file is damaged", ": its leader-epoch-checkpoint does not match its log")}
	n := 0
	for _, d := range c.Differences {
		if d.Legitimate {
			continue
		}
		if n++; n > maxDefects {
			continue
		}
		lines.WideRow(4, string(d.Kind), entryOf(&d)+visible.Escape(d.Reason))
	}
	if n > maxDefects {
		lines.Add("    … " + words.Comma(n-maxDefects) + " more in --json")
	}
	written, loaded := entryList(c.Written), entryList(c.Loaded)
	switch {
	case c.Malformed != nil:
		written, loaded = "refused by Kafka", "nothing"
	case c.Written == nil:
		written = "no file"
	}
	for _, row := range [][2]string{{"as written", written}, {"as Kafka loads it", loaded}, {"from the batches", entryList(c.Rebuilt)}} {
		lines.WideRow(4, row[0], row[1])
	}
	return append(lines, "")
}

// suspectRows lists the batches with an unconfirmed epoch.
func suspectRows(c *model.CopyEpochs, name string) []string {
	var lines page.Lines
	for i, s := range c.Suspects {
		if i == maxDefects {
			lines.WideRow(2, "suspect", words.Count(c.SuspectCount-maxDefects, "more such batch on "+name, "more such batches on "+name))
			break
		}
		at := "a batch"
		if s.From >= 0 {
			at = "the batch at " + words.Offsets(s.From, s.To)
		}
		lines.WideRow(2, "suspect", fmt.Sprintf("%s: %s has epoch %s, which no other source confirms. kafsck treats it as epoch %s", name, at, s.Written, s.Taken))
	}
	return lines
}

// entryOf names the entry that a difference is about.
func entryOf(d *epoch.Difference) string {
	switch {
	case d.Epoch < 0:
		return ""
	case d.Kind == epoch.EpochMissing:
		return "epoch " + fmt.Sprint(d.Epoch) + ": "
	}
	return fmt.Sprintf("%q: ", fmt.Sprintf("%d %d", d.Epoch, d.StartOffset))
}

// maxEntries bounds a list of entries: the first and the last ones are shown.
const maxEntries = 12

// entryList writes entries as the lines of the file, separated by commas.
func entryList(es []epoch.Entry) string {
	if len(es) == 0 {
		return "no entries"
	}
	parts := make([]string, 0, maxEntries+1)
	for i, e := range es {
		if len(es) > maxEntries && i >= maxEntries/2 && i < len(es)-maxEntries/2 {
			if i == maxEntries/2 {
				parts = append(parts, "("+words.Comma(len(es)-maxEntries)+" more)")
			}
			continue
		}
		parts = append(parts, fmt.Sprintf("%d %d", e.Epoch, e.StartOffset))
	}
	return strings.Join(parts, ", ")
}

// legitimateReasons explains each kind of legitimate difference. It is used when several differences share a row.
var legitimateReasons = map[epoch.DifferenceKind]string{
	epoch.FileAbsent:       "the log is empty, or its messages are of format 0 or 1, which have no leader epoch",
	epoch.FileEmpty:        "Kafka empties this file when it is about to delete the directory",
	epoch.EqualStart:       "these leaders wrote nothing, and Kafka up to 2.0.0 keeps their entries",
	epoch.AtEnd:            "the broker became leader and has written nothing since",
	epoch.BelowStart:       "the log start offset has moved since the file was written, or the older offsets are in tiered storage",
	epoch.AtStart:          "the log starts in the middle of this epoch, after records were deleted or the replica was rebuilt",
	epoch.InsideFirstEpoch: "the log start offset has moved, and log-start-offset-checkpoint does not show it yet",
	epoch.BatchesDamaged:   "the first batches of these epochs are damaged, so the entries cannot be checked",
	epoch.CompactedAway:    "compaction removed the first batches of these epochs, and the file keeps their original offsets",
	epoch.EpochFallsBack:   "batches of an older epoch follow newer ones. Kafka before 2.0 allows that (KIP-279), and the replicas may have diverged unnoticed",
	model.LaterStart:       "the replica fetched this epoch after the leader had compacted it",
	model.LeaderUnknown:    "the leader's file lacks the current epoch: the file was copied before the election, or the broker has since restarted or moved the replica to another disk",
}

// legitimateRows lists the legitimate differences, one row for each kind.
func legitimateRows(e *model.Epochs, names []string) []string {
	type group struct {
		kind   epoch.DifferenceKind
		reason string // used if the group has only one difference
		where  []string
		n      int
	}
	var groups []*group
	for i := range e.Copies {
		byKind := map[epoch.DifferenceKind][]string{}
		for _, d := range e.Copies[i].Differences {
			if !d.Legitimate || beginsFork(e, d) {
				continue
			}
			g := slices.IndexFunc(groups, func(g *group) bool { return g.kind == d.Kind })
			if g < 0 {
				groups = append(groups, &group{kind: d.Kind})
				g = len(groups) - 1
			}
			if groups[g].n++; groups[g].n == 1 {
				groups[g].reason = d.Reason
			} else if groups[g].reason != d.Reason {
				groups[g].reason = ""
			}
			entry := ""
			if d.Epoch >= 0 {
				entry = fmt.Sprintf("%d %d", d.Epoch, d.StartOffset)
			}
			byKind[d.Kind] = append(byKind[d.Kind], entry)
		}
		for _, g := range groups {
			if list := byKind[g.kind]; len(list) > 0 {
				where := names[i]
				if entries := strings.Join(words.First(list, maxEntries), ", "); entries != "" {
					where += " (" + entries + ")"
				}
				g.where = append(g.where, where)
			}
		}
	}
	var lines page.Lines
	for _, g := range groups {
		reason := cmp.Or(g.reason, legitimateReasons[g.kind])
		lines.WideRow(2, "normal", strings.Join(g.where, ", ")+": "+reason)
	}
	return lines
}

// beginsFork reports whether replicas diverge at an entry of a checkpoint, which must then not be called normal.
func beginsFork(e *model.Epochs, d epoch.Difference) bool {
	return slices.ContainsFunc(e.Pairs, func(p model.EpochPair) bool {
		return p.Parted && p.Offset == d.StartOffset && slices.Contains(p.Epochs[:], d.Epoch)
	})
}

// commonHistoryRows says up to which offset the replicas have the same leader epochs.
func commonHistoryRows(x *model.Partition, e *model.Epochs) []string {
	if len(e.Pairs) == 0 {
		return nil
	}
	same := !slices.ContainsFunc(e.Pairs, func(p model.EpochPair) bool {
		return p.Meeting != e.Pairs[0].Meeting || p.Parted || !p.Overlap
	})
	if same && slices.ContainsFunc(e.Copies, isBare) {
		return page.WideLabelRow(2, "in common", "all have the same leader epochs up to epoch "+epochName(e.Pairs[0].Epoch))
	}
	if p := e.Pairs[0]; same {
		return page.WideLabelRow(2, "in common", "all replicas have the same leader epochs up to "+upTo(p.Meeting))
	}
	var parted, apart page.Lines
	var extents lists.Groups[epoch.Meeting, string]
	for _, p := range e.Pairs {
		sides := [2]*model.Copy{p.A, p.B}
		a, b := sideName(sides, 0), sideName(sides, 1)
		switch {
		case p.Unproved && (p.A.IsBareCheckpoint() || p.B.IsBareCheckpoint()):
			parted.WideRow(2, "differ", fmt.Sprintf("from offset %d on, %s has epoch %s and %s has epoch %s. They have diverged if both logs have records there, which only the segments show",
				p.Offset, a, epochName(p.Epochs[0]), b, epochName(p.Epochs[1])))
		case p.Parted:
			if p.Truncates == p.A || x.Ruling.LeaderCopy == p.B { // say that the follower diverged from the leader
				a, b = b, a
				p.Epochs[0], p.Epochs[1] = p.Epochs[1], p.Epochs[0]
			}
			last := fmt.Sprintf("at offset %d, after epoch %s", p.Offset, epochName(p.Epoch))
			if p.Epoch < 0 {
				last = fmt.Sprintf("at offset %d%s", p.Offset, words.When(p.MayBeEarlier(), " or earlier"))
			}
			leaderHas := words.If(p.Truncates != nil && p.Epochs[0] < 0, "nothing", "epoch "+epochName(p.Epochs[0]))
			parted.WideRow(2, words.If(p.Unproved, "diverged?", "diverged"),
				fmt.Sprintf("%s diverged from %s %s. From there on, %s has %s and %s has epoch %s", b, a, last, a, leaderHas, b, epochName(p.Epochs[1])))
		case !p.Overlap:
			apart = append(apart, page.WideLabelRow(2, "nothing in common", fmt.Sprintf("%s and %s have no offsets in common", a, b))...)
		default:
			extents.Add(p.Meeting, page.Brokers([]model.BrokerRef{p.A.Broker, p.B.Broker}))
		}
	}
	lines := slices.Concat(parted, apart)
	for m, pairs := range extents.All {
		lines = append(lines, page.WideLabelRow(2, "in common", strings.Join(pairs, ", ")+": the same leader epochs up to "+upTo(m))...)
	}
	return lines
}

func upTo(m epoch.Meeting) string {
	if m.Epoch < 0 {
		return fmt.Sprintf("offset %d, without leader epochs", m.Offset-1)
	}
	return fmt.Sprintf("epoch %d, offset %d", m.Epoch, m.Offset-1)
}

func epochName(e int32) string {
	return words.NumberOr(e, "none")
}
