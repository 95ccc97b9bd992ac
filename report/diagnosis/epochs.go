package diagnosis

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

// Epochs gathers the leader epochs of all partitions.
type Epochs struct {
	Paths *page.Paths
	Scope *page.Scope
	All   bool // show every partition and every epoch
	Width int  // width of the bars, in columns
	ASCII bool // bars without line-drawing characters

	blocks     []string // the text of each partition with a problem, or of every partition if All is set
	first      string   // the first partition that is fine
	fine       []string // one line for each partition that is fine
	defects    int      // partitions with a file that does not fit its log
	files      int      // files that do not fit their log
	holed      int      // those of files in which only the log is at fault, because it lacks batches
	parted     int      // partitions whose replicas diverged
	unproved   int      // those of parted in which that is not proved
	suspect    int      // batches with a suspect epoch
	damaged    []string // each copy with damaged batches, and their offsets
	losses     verdict.Case
	repair     bool     // "repair epochs" would help, because the fault is in a file and not in a log that is too short
	legacy     int      // partitions with messages that carry no epochs
	withEpochs int      // partitions in which some batch has a leader epoch
	checked    int      // checkpoints that were compared with their logs
	truncated  []string // partitions of which kafsck prestart has kept offsets that the log no longer has
	dropped    []string // what the brokers of each partition have truncated since an earlier copy
	topics     page.TopicTable
	forks      []forkRow
	events     verdict.Events // unclean elections after which replicas diverged
	// fork and doubt describe the last proved and unproved divergence, and replica the last partition with a single log.
	fork, doubt, replica string
	mayNotLag            bool // a shorter log may be the leader's
}

// Add adds one partition. Only the text to print is kept.
func (t *Epochs) Add(x *model.Partition, e *model.Epochs) {
	defects, suspect := 0, 0
	damagedBefore := len(t.damaged)
	t.losses.Add(x)
	for _, c := range e.Copies {
		if len(c.Damaged) > 0 {
			t.damaged = append(t.damaged, damagedOffsets(&c)+" of "+x.Name+words.When(c.Copy.Broker.Known, " on "+c.Copy.Broker.Label()))
		}
		if !c.Agree {
			defects++
		}
		if lacksOnlyBatches(&c) {
			t.holed++
		}
		suspect += c.SuspectCount
		if c.Copy.Log.Partition.EpochsFile != nil && len(c.Copy.Log.Segments) > 0 {
			t.checked++
		}
		for _, d := range c.Differences {
			if !d.Legitimate && d.Kind != epoch.BatchesMissing && d.Kind != epoch.BeyondEnd {
				t.repair = true
			}
		}
	}
	diverged, parted := lists.Find(e.Pairs, func(p model.EpochPair) bool { return p.Parted })
	unread := len(x.Errors) > 0
	if defects > 0 {
		t.defects++
		t.files += defects
	}
	if parted {
		t.parted++
		if fork := forkHeadline(x, e); fork != "" {
			t.fork = fork
		} else {
			t.unproved++
			t.doubt = whyUnproved(diverged)
		}
	}
	t.mayNotLag = t.mayNotLag || (hasUnknownLeader(x) && slices.ContainsFunc(e.Pairs, isUneven))
	if len(e.Copies) == 1 && len(e.Copies[0].Copy.Log.Segments) > 0 {
		t.replica = replicaHeadline(&e.Copies[0])
	}
	t.suspect += suspect
	if slices.ContainsFunc(x.Copies, func(c *model.Copy) bool { return isTruncatedEnd(x, c) }) {
		t.truncated = append(t.truncated, visible.Escape(x.Name))
	}
	if slices.ContainsFunc(e.Copies, func(c model.CopyEpochs) bool { return c.Copy.Log.HasLegacy }) {
		t.legacy++
	}
	if slices.ContainsFunc(e.Copies, hasBatchEpochs) {
		t.withEpochs++
	}
	truncation, isTruncated := verdict.Truncation(x)
	if isTruncated {
		t.dropped = append(t.dropped, narrate.ChangeProse(page.PartitionLabel(t.Paths, x), truncation))
	}
	var problems []string
	for problem, is := range map[string]bool{"wrong epoch file": defects > 0, "replicas diverged": parted, "suspect batches": suspect > 0, "not read": unread,
		"damaged batches": len(t.damaged) > damagedBefore, "truncated since before": isTruncated} {
		if is {
			problems = append(problems, problem)
		}
	}
	if len(problems) > 0 {
		t.topics.Add(x.Topic, x.Name, problems...)
		fork := forkRow{partition: page.PartitionLabel(t.Paths, x), problem: words.List(lists.Distinct(problems))}
		for _, p := range e.Pairs {
			if p.Parted {
				fork.offsets = append(fork.offsets, p.Offset)
			}
		}
		if isTruncated {
			fork.offsets = append(fork.offsets, truncation.From)
		}
		t.forks = append(t.forks, fork)
	}
	t.events.AddForks(x, e)
	name := page.PartitionLabel(t.Paths, x)
	switch {
	case len(problems) > 0 || t.All:
		t.blocks = append(t.blocks, t.block(x, e))
		return
	case t.first == "":
		t.first = t.block(x, e)
	}
	t.fine = append(t.fine, name+": "+summary(e))
}

func hasBatchEpochs(c model.CopyEpochs) bool {
	l := c.Copy.Log
	return len(l.Epochs().In(l.LogStartOffset, l.LogEndOffset)) > 0
}

func damagedOffsets(c *model.CopyEpochs) string {
	var ranges []string
	for _, d := range c.Damaged {
		ranges = append(ranges, words.Span(d.From, d.To))
	}
	isOne := len(ranges) == 1 && c.Damaged[0].To-c.Damaged[0].From == 1
	return words.If(isOne, "offset ", "offsets ") + words.Some(ranges, 3)
}

func hasDamageOfUnknownEpoch(c *model.CopyEpochs) bool {
	l := c.Copy.Log
	return !l.HasLegacy && slices.ContainsFunc(c.Damaged, func(d replica.Span) bool { return l.ShownEpochs(d.From, d.To) == nil })
}

// summary describes a partition in a few words.
func summary(e *model.Epochs) string {
	known := map[int32]bool{}
	for i := range e.Copies {
		for _, r := range e.Copies[i].Ranges {
			known[r.Epoch] = true
		}
	}
	return words.Count(len(e.Copies), "copy", "copies") + ", " + someEpochs(lists.SortedKeys(known))
}

// block shows one partition in full: the bars, the table of epochs, faults in the files, and how far the replicas
// agree.
func (t *Epochs) block(x *model.Partition, e *model.Epochs) string {
	lines := page.Lines{page.PartitionLabel(t.Paths, x)}
	for _, err := range x.Errors {
		lines.Row(2, "not read", err.Error())
	}
	names := copyNames(e, "broker")
	lines.Add(t.bars(e, names)...)
	lines.Add(t.epochTable(x, e, copyNames(e, "BROKER"))...)
	for i := range e.Copies {
		if c := &e.Copies[i]; len(c.Damaged) > 0 {
			lines.WideRow(2, "damaged", names[i]+": "+damagedOffsets(c)+words.When(hasDamageOfUnknownEpoch(c), ". No checkpoint shows the epoch of all of them"))
		}
		lines.Add(suspectRows(&e.Copies[i], names[i])...)
		lines.Add(defectRows(&e.Copies[i], names[i])...)
	}
	lines.Add(legitimateRows(e, names)...)
	lines.Add(commonHistoryRows(x, e)...)
	return strings.Join(lines, "\n")
}

// copyNames names each copy by its broker, and by its state or directory where that is not enough.
func copyNames(e *model.Epochs, noun string) []string {
	names, used := make([]string, len(e.Copies)), map[string]bool{}
	for i := range e.Copies {
		c := e.Copies[i].Copy
		name := words.When(c.Broker.Known, noun+" ") + page.CopyName(c)
		if used[name] {
			name += " " + visible.Escape(c.Dir)
		}
		names[i], used[name] = name, true
	}
	return names
}

func isBare(c model.CopyEpochs) bool { return c.Copy.IsBareCheckpoint() }

func (t *Epochs) bars(e *model.Epochs, names []string) []string {
	var list []bar
	var legend []string
	end := openEnd(e)
	for i, c := range e.Copies {
		l := c.Copy.Log
		b := bar{label: names[i], from: l.LogStartOffset, to: l.LogEndOffset, ranges: l.LineageWithDamage(), damaged: c.Damaged}
		if isBare(c) {
			b.ranges = c.Lineage(end)
		}
		if isBare(c) && len(b.ranges) > 0 {
			b.from = max(b.ranges[0].From, 0)
			b.to = end
			b.isOpen = true
			legend = []string{"? a checkpoint does not show where its log ends"}
		}
		list = append(list, b)
	}
	return chartLines(list, t.Width, t.ASCII, "  ", legend...)
}

// openEnd returns an offset up to which the last epoch of a bare checkpoint can be drawn.
func openEnd(e *model.Epochs) int64 {
	all := offsetRange{From: math.MaxInt64}
	for _, c := range e.Copies {
		for _, r := range c.Ranges {
			all = offsetRange{From: max(min(all.From, r.From), 0), To: max(all.To, r.To)}
		}
	}
	return verdict.Sum(all.To, max((all.To-all.From)/4, 1))
}

// Without --all, a long epoch table shows only this many of its oldest and newest rows.
const (
	oldestRows = 4
	newestRows = 20
)

// epochTable has one row for each epoch: its offsets in each copy, its leader, and when it began.
func (t *Epochs) epochTable(p *model.Partition, e *model.Epochs, names []string) []string {
	order := t.shownEpochs(e)
	if len(order.epochs) == 0 {
		return nil
	}
	cells := map[int32][]string{}
	for _, k := range order.epochs {
		cells[k] = slices.Repeat([]string{"-"}, len(e.Copies))
	}
	odd, noEntry := false, false
	for i := range e.Copies {
		starts := startsOf(&e.Copies[i], cells)
		seen := map[int32]bool{}
		for _, r := range e.Copies[i].Ranges {
			if cells[r.Epoch] == nil {
				continue
			}
			cell := &cells[r.Epoch][i]
			if seen[r.Epoch] { // the log returns to an earlier epoch
				*cell += ", " + words.Span(r.From, r.To)
				continue
			}
			seen[r.Epoch] = true
			start, written := starts[r.Epoch]
			switch {
			case isBare(e.Copies[i]):
				*cell = words.If(r.From < r.To, words.Span(r.From, r.To), fmt.Sprintf("from %d", r.From))
			case !r.InBatches:
				*cell, odd = fmt.Sprintf("(%d)", r.From), true
			case e.Copies[i].Malformed != nil, e.Copies[i].Written == nil && e.Copies[i].Agree:
				*cell = words.Span(r.From, r.To)
			case !written:
				*cell, noEntry = words.Span(r.From, r.To)+" (none)", true
			case start != r.From:
				*cell, odd = fmt.Sprintf("%s (%d)", words.Span(r.From, r.To), start), true
			default:
				*cell = words.Span(r.From, r.To)
			}
		}
	}

	tab := page.Table{Header: append([]string{">EPOCH"}, names...)}
	elected, began := map[int32]model.Election{}, map[int32]int64{}
	for _, x := range e.Elections {
		elected[x.Epoch] = x
	}
	if len(elected) > 0 {
		tab.Header = append(tab.Header, "LEADER", "ELECTED", "")
	} else if began = firstWritten(e); len(began) > 0 {
		tab.Header = append(tab.Header, "FIRST WRITTEN")
	}
	for i, k := range order.epochs {
		line := append([]string{fmt.Sprint(k)}, cells[k]...)
		switch ms, known := began[k]; {
		case len(elected) > 0:
			line = append(line, electionCells(p, elected, k, e.Unwritten)...)
		case known:
			line = append(line, words.Time(ms))
		case len(began) > 0:
			line = append(line, "")
		}
		tab.Add(line...)
		if i == oldestRows-1 && order.hidden > 0 {
			tab.Note("… " + words.Comma(order.hidden) + " more, all with --all")
		}
	}
	lines := append([]string{""}, tab.Lines("  ")...)
	if odd {
		lines = append(lines, "  (N): leader-epoch-checkpoint starts the epoch at offset N, but its batches do not begin there")
	}
	if noEntry {
		lines = append(lines, "  (none): leader-epoch-checkpoint has no entry for the epoch")
	}
	return append(lines, "")
}

// shown lists the epochs that get a row, in ascending order. hidden counts the epochs omitted after the first
// oldestRows rows.
type shown struct {
	epochs []int32
	hidden int
}

func (t *Epochs) shownEpochs(e *model.Epochs) shown {
	var all []int32
	for _, x := range e.Elections {
		all = append(all, x.Epoch)
	}
	for i := range e.Copies {
		for _, r := range e.Copies[i].Ranges {
			all = append(all, r.Epoch)
		}
	}
	all = lists.Distinct(all)
	if n := len(all); !t.All && n > oldestRows+newestRows+1 {
		return shown{slices.Concat(all[:oldestRows], all[n-newestRows:]), n - oldestRows - newestRows}
	}
	return shown{epochs: all}
}

// firstWritten returns, for each epoch, the timestamp of its first batch that some copy still has.
func firstWritten(e *model.Epochs) map[int32]int64 {
	out := map[int32]int64{}
	for i := range e.Copies {
		for k, ms := range e.Copies[i].Copy.Log.EpochStarted {
			if known, ok := out[k]; k >= 0 && ms >= 0 && (!ok || ms < known) {
				out[k] = ms
			}
		}
	}
	return out
}

// startsOf returns the start offset that the file records for each epoch in rows. As in Kafka, the first of two entries
// for an epoch wins.
func startsOf(c *model.CopyEpochs, rows map[int32][]string) map[int32]int64 {
	starts := map[int32]int64{}
	for _, x := range c.Written {
		if _, seen := starts[x.Epoch]; !seen && rows[x.Epoch] != nil {
			starts[x.Epoch] = x.StartOffset
		}
	}
	return starts
}

func electionCells(p *model.Partition, elected map[int32]model.Election, k int32, unwritten []int32) []string {
	x, known := elected[k]
	if !known {
		return []string{"?", "", "not in the metadata"}
	}
	remark := ""
	if x.FromSnapshot {
		remark = "or earlier (from a snapshot)"
	}
	if x.Unclean {
		remark = "unclean"
	}
	if slices.Contains(unwritten, k) {
		mayHaveHadRecords := slices.ContainsFunc(p.Losses, func(l model.Loss) bool {
			epochs, _ := l.WrittenIn()
			return slices.Contains(epochs, k)
		})
		remark += words.If(remark == "", "", ", ") + words.If(mayHaveHadRecords, "no batches left", "no batches")
	}
	return []string{words.NumberOr(x.Leader, "nobody"), words.TimeOr(x.TimeMs, ""), remark}
}

// mismatches counts the files that do not fit their logs. It blames the logs if no file is at fault.
func (t *Epochs) mismatches() string {
	if t.holed == t.files {
		return words.Count(t.files, "log lacks batches that its leader-epoch-checkpoint lists", "logs lack batches that their leader-epoch-checkpoint lists")
	}
	return words.Count(t.files, "leader-epoch-checkpoint does not match its log", "leader-epoch-checkpoint files do not match their logs")
}

// Print writes the verdict, the partitions to look at, the others, the scope and
// the next command.
func (t *Epochs) Print(w io.Writer) error {
	var out page.Lines
	say := out.Wrapf
	n := t.Scope.Partitions
	if t.Scope.Errors > 0 {
		say("NOT READ ", "%s", words.Count(t.Scope.Errors, "path could not be read", "paths could not be read"))
	}
	isOneReplica := n == 1 && t.replica != ""
	if t.defects > 0 && isOneReplica {
		say("DIFFER ", "%s", t.replica)
	} else if t.defects > 0 {
		say("DIFFER ", "%s of %s: %s", words.Comma(t.defects), words.Partitions(n), t.mismatches())
	}
	if proved := t.parted - t.unproved; proved > 0 {
		say("DIVERGED ", "%s of %s: %s", words.Comma(proved), words.Partitions(n), words.If(proved == 1, t.fork, "the leader epochs of the replicas contradict each other"))
	}
	if k := len(t.dropped); k > 0 {
		say("DIVERGED ", "%s of %s: %s%s", words.Comma(k), words.Partitions(n), words.When(k > 1, "for example, "), t.dropped[0])
	}
	if t.unproved > 0 {
		say("DIVERGED? ", "%s of %s: %s", words.Comma(t.unproved), words.Partitions(n), t.doubt)
	}
	if t.suspect > 0 {
		say("SUSPECT ", "%s a leader epoch that nothing else confirms; the CRC does not cover this field", words.Count(t.suspect, "batch carries", "batches carry"))
	}
	if len(t.damaged) > 0 {
		say("DAMAGED ", "the batches at %s", visible.Escape(words.Join(words.First(t.damaged, 3), "; ")))
	}
	faults := t.defects + t.parted + t.suspect + len(t.damaged) + len(t.dropped)
	switch {
	case faults+t.Scope.Errors > 0:
	case n == 0:
		say("", "Nothing to compare: no partition directory is among these inputs.")
	case isOneReplica && page.Covered(t.Scope).NotCompared():
		say("ONE REPLICA ", "%s", t.Scope.Quick.Limit(t.replica))
	case isOneReplica:
		out.Add(page.AllClear(page.Covered(t.Scope).Claim(t.replica))...)
	default:
		out.Add(page.AllClear(t.allClear())...)
	}
	var lost []string
	if faults == 0 {
		lost = lossPointer(&t.losses)
		out.Add(lost...)
	}
	if len(t.truncated) > 0 {
		say("CAUTION ", "kafsck prestart has kept records of %s that were truncated since. kafsck loss shows them, and whether they are lost.", words.Some(t.truncated, 3))
	}
	headlines := len(out)
	if len(t.blocks) == 0 && len(t.fine) == 1 {
		out, t.fine = append(out, "", strings.TrimRight(t.first, "\n")), nil
	}
	for _, b := range t.blocks {
		out.Add("", strings.TrimRight(b, "\n"))
	}
	if n := len(t.fine); n > page.MaxListed {
		say("", "--all shows the %s whose leader epochs agree.", words.Partitions(n))
	} else if n > 0 {
		out.Add("")
		out.Add(t.fine...)
	}
	bottom := len(out)
	if len(t.blocks) > 0 || len(t.fine) <= page.MaxListed {
		out.Add("")
	}
	if t.mayNotLag && t.parted == 0 {
		say("", "%s", lagPremise+leaderHint)
	}
	out.Add(page.LeftoverHint(t.Scope, "epochs", t.Paths.Typed)...)
	for _, hint := range page.LayoutHint(t.Scope) {
		say("", "%s", hint)
	}
	if t.Scope.WithoutMetadata > 0 {
		say("", "%s, so elections cannot be shown.", t.Scope.Metadata.Lack())
	}
	if t.legacy > 0 && t.withEpochs > 0 {
		say("", "%s messages of format 0 or 1. Those have no leader epoch, so they cannot be checked.", words.Count(t.legacy, "partition holds", "partitions hold"))
	}
	out.Add(page.CheckedLine(t.Scope))
	var referral []string
	if faults > 0 || t.repair || len(lost) > 0 {
		referral = runbook.Referral(page.Commands(t.Paths), words.If(t.parted > 0, runbook.DivergenceWarning, ""))
	}
	if t.Scope.Segments == 0 && t.Scope.OnlyCopies { // the verdict needs the logs
		referral = nil
		if t.parted > 0 {
			referral = append([]string{""}, page.Wrap("", runbook.DivergenceWarning+" It needs the log directories.")...)
		}
	}
	if !t.All && page.ShouldFold(t.Paths, len(t.blocks), slices.Concat(out, referral)) {
		table := t.topics.Lines("PROBLEM")
		if t.Paths.ByPartition {
			table = forkTable(t.forks)
		}
		out = slices.Concat(out[:headlines], t.causes(), table, out[bottom:], page.UnfoldHint(t.Paths, t.topics.Example(), "epochs"))
	}
	return page.Write(w, append(out, referral...))
}

// allClear returns the headline if no fault was found.
func (t *Epochs) allClear() (word, text string) {
	covered := page.Covered(t.Scope)
	files := words.If(t.checked > 0, "every epoch checkpoint matches its log", "no leader-epoch-checkpoint is among the inputs")
	switch {
	case t.Scope.Segments == 0 && t.Scope.OnlyCopies:
		return verdict.NotComparedWord, "these inputs have no .log files" + words.When(covered.Seen.Paired > 0, "; the checkpoints alone show no divergence")
	case covered.NotCompared():
		return verdict.NotComparedWord, covered.WhyNotCompared() + words.When(t.Scope.Segments > 0, "; "+files)
	case t.legacy > 0 && t.withEpochs == 0:
		return verdict.NotComparedWord, "these messages have no leader epoch, so only kafsck diff can compare them"
	case t.legacy > 0:
		return covered.Claim(files + "; only kafsck diff can compare the messages without a leader epoch")
	case covered.Seen.Paired == 0 && t.checked == 0:
		return verdict.NotComparedWord, files + ", and each partition has only one replica"
	case covered.Seen.Paired == 0:
		return covered.Claim(files)
	}
	return covered.ClaimOfReplicas(files + ", and no replicas have diverged")
}

// causes names the unclean elections after which replicas diverged.
func (t *Epochs) causes() []string {
	var sentences []string
	for _, e := range t.events.List() {
		sentences = append(sentences, fmt.Sprintf("%s diverged after the unclean election of broker %d%s",
			words.Partitions(e.Partitions), e.Leader, words.Prefixed(", ", words.Period(e.FromMs, e.ToMs))))
	}
	return page.FirstSentences(t.Paths, page.BodyPad, sentences)
}

// isUneven reports whether two live replicas end at different offsets.
func isUneven(p model.EpochPair) bool {
	hasEnd := func(c *model.Copy) bool { return !c.Requested && len(c.Log.Segments) > 0 }
	return hasEnd(p.A) && hasEnd(p.B) && p.A.Log.LogEndOffset != p.B.Log.LogEndOffset
}
