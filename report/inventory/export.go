package inventory

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"kafsck/batch"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/report/page"
	"kafsck/verdict"
)

// ExportSkipped is a byte range of a log whose records could not be exported.
type ExportSkipped struct {
	Broker           model.BrokerRef
	File             string
	Position, Length int64 // bytes
	From, To         int64 // offsets [From, To), as far as they are known
	Reason           string
	Limit            bool // a limit of kafsck was exceeded; the bytes may be intact
}

// ExportedPartition describes what was exported from one partition.
type ExportedPartition struct {
	Partition, TopicID string
	Broker             model.BrokerRef
	State              replica.State
	Dir                string
	Why                string // why this replica was chosen, as prose
	File               string // the output file; "" means standard output
	// From and To bound the offsets that were examined, [From, To).
	From, To int64
	Records  int64            // number of records exported
	Redacted bool             // without keys, values and header values
	States   map[string]int64 // Records, broken down by transaction state
	Control  int64            // control records among Records
	Filtered int64            // records that a filter left out
	// BelowStart is set if From is the log start offset and a batch below it was not examined.
	BelowStart bool
	// MayBeDeleted are the offsets of a deletion that the log start does not include. They are exported, because a start after
	// a crash makes them readable again.
	MayBeDeleted     replica.Span
	IsDeletionProved bool
	// Earlier, if not "", is the directory whose removed segments supplied the offsets below EarlierTo.
	Earlier   string
	EarlierTo int64
	// EarlierParts are all such ranges, of which Earlier names the first.
	EarlierParts []ExportedPart
	// GoneParts are the requested offsets below the log start that no directory has. Gone is the first of those ranges.
	Gone      replica.Span
	GoneParts []replica.Span
	// Remote are the requested offsets that only the remote tier has.
	Remote []replica.Span
	// StoppedAt, if not "", says why --committed stopped before LogEnd.
	StoppedAt string
	LogEnd    int64
	Skipped   []ExportSkipped // at most MaxSkipped
	SkippedN  int64
	SkippedOf int64 // number of offsets in the skipped ranges
	TooLarge  int64 // how many of SkippedN were skipped only for exceeding a limit of kafsck
	// TooManyHeaders counts those of TooLarge in which a record exceeds the limit on headers.
	TooManyHeaders int64
	// Missing lists up to MaxSkipped ranges of offsets that are in no batch, with no sign that they were compacted
	// away. MissingN counts all such ranges, and MissingOf counts their offsets.
	Missing             []replica.Span
	MissingN, MissingOf int64
	// Undecided are the records that --committed left out because their transaction's outcome is unknown. Overlaps are
	// the records whose batch repeats the offsets of an earlier one; Records includes them.
	Undecided, Overlaps ExportedRange
	Tail                int64 // bytes at the end of the log that do not form a complete batch
	// Against is nil without --lost.
	Against *ExportedAgainst
}

// Lacks records that offsets [from, to) are in no batch.
func (p *ExportedPartition) Lacks(from, to int64) {
	p.MissingN++
	p.MissingOf += to - from
	if len(p.Missing) < MaxSkipped {
		p.Missing = append(p.Missing, replica.Span{From: from, To: to})
	}
}

// ExportedRange counts records and tracks the range of their offsets.
type ExportedRange struct {
	Records  int64
	From, To int64 // [From, To)
}

// Add counts one record.
func (r *ExportedRange) Add(offset int64) {
	if r.Records++; r.Records == 1 {
		r.From, r.To = offset, offset+1
	}
	r.From, r.To = min(r.From, offset), max(r.To, offset+1)
}

// OtherGrades are losses that --grade left out.
type OtherGrades struct {
	Losses  int
	Records int64
	// AtLeast is set if the size of some loss is unknown or only a lower bound.
	AtLeast bool
}

// Add counts one loss.
func (o *OtherGrades) Add(l *model.Loss) {
	o.Losses++
	if l.Records == nil {
		o.AtLeast = true
		return
	}
	o.Records = verdict.Sum(o.Records, *l.Records)
}

// ExportedAgainst is what --lost found.
type ExportedAgainst struct {
	Broker    model.BrokerRef
	Dir       string
	Marks     map[string]int64 // absent, superseded, duplicate
	Grades    map[commitment.Grade]int64
	Copies    []string // directories that the records were taken from
	Retried   int64    // records that a producer's retry wrote again
	NoCopy    int      // losses that left no copy among the inputs
	Untold    int      // losses whose records are only in the remote tier
	Compacted bool
}

// MaxSkipped is how many skipped or missing ranges of a partition are kept.
const MaxSkipped = 20

// Export prints the summary of an export.
type Export struct {
	// Uncollected names the brokers whose bundles lack records that were to be exported.
	Uncollected []string
	List        []*ExportedPartition
	Out         string // the output path as typed; "" means standard output
	Lost        bool
	// Folder is the folder of the incident, or "".
	Folder string
	// OtherGrades are losses that were not asked for (--grade).
	OtherGrades OtherGrades
	// Redacted is set if keys, values and header values are omitted.
	Redacted bool
	// CSV says that the output is a table for people, from which records cannot be restored.
	CSV bool
	// Untold lists the partitions that were left out, each with the reason.
	Untold []string
	// withoutLeader names those of them that wait for an election.
	withoutLeader []string
	// Next is the command that shows what is damaged.
	Next func(partition string) string
	Full bool
	// Unread is the number of paths that could not be read.
	Unread int
	// Unsearched is the number of records that --where could not search.
	Unsearched int64
	// Scope counts the inputs. AddLosses adds the partitions.
	Scope page.Scope
	// NotLeading are the partitions that were compared with --against, though the metadata name
	// another leader or none.
	NotLeading []string
	// Partial is set if the export omits lost records that a copy still has. Selected is set if only some partitions
	// were read.
	Partial, Selected bool
	// Paths builds follow-up commands. It may be nil.
	Paths *page.Paths
	// PendingDeletes are the topics that are marked for deletion in ZooKeeper and still have current directories.
	PendingDeletes []string
	// BeforeFork counts the records before a fork that were exported because their transaction's COMMIT marker is lost.
	BeforeFork int64
	// MayBeDeleted counts the records that only a replica has which never got their tombstone or marker.
	MayBeDeleted int64
	// Unproved is set if the export has only records whose abort or deletion no file proves.
	Unproved bool
	// HeldBack counts the lost records with the cause maybe-deleted.
	HeldBack int64

	totals  exportTotals
	exposed []string // see AddExposed
	// UndecidedTransactions is txns.Trace.Undecided.
	UndecidedTransactions []string
	// IsSafetyCopy is set if some records were exported without the log of their leader.
	IsSafetyCopy bool
	others       []OtherTopic
	removed      []removedTopic
	served       bool // Kafka had removed no records from at least one exported partition
}

// Print writes the verdict, then a row for each partition, then what is missing.
func (e *Export) Print(w io.Writer) error {
	var b strings.Builder
	var records, tooLarge, tooManyHeaders, skipped, skippedOf, missing, missingOf, undecided, overlaps int64
	for _, p := range e.List {
		missing += p.MissingN
		missingOf = verdict.Sum(missingOf, p.MissingOf)
		undecided += p.Undecided.Records
		overlaps += p.Overlaps.Records
		records += p.Records
		skipped += p.SkippedN
		tooLarge += p.TooLarge
		tooManyHeaders += p.TooManyHeaders
		skippedOf += p.SkippedOf
	}
	what := words.Records(records) + " of " + words.Partitions(len(e.List))
	if n := e.totals.written().Lost().Records; n > 0 {
		kind := words.If(e.totals.found.Repairable.Partitions > 0, "lost or repairable ", "lost ")
		what = words.Quantity(n, kind+"record") + " of " + words.Partitions(e.partitionsWithLoss())
	}
	if e.Out != "" {
		what += " in " + visible.Escape(e.Out)
	}
	lacksOldest := len(e.totals.found.Seen.LacksOldest) > 0
	switch {
	case e.SavedAll() && !lacksOldest:
		fmt.Fprintln(&b, e.savedHeadline(what))
	case len(e.Untold) > 0:
		fmt.Fprintf(&b, "INCOMPLETE  %s; %s left out\n", what, words.Count(len(e.Untold), "partition was", "partitions were"))
	case e.Unread > 0:
		fmt.Fprintf(&b, "INCOMPLETE  %s; %s could not be read\n", what, words.Quantity(e.Unread, "path"))
	case e.Unsearched > 0:
		fmt.Fprintf(&b, "INCOMPLETE  %s; --where could not look into %s\n", what, words.Records(e.Unsearched))
	case e.totals.found.TornCopies > 0 || lacksOldest:
		fmt.Fprintf(&b, "INCOMPLETE  %s\n", what)
	case tooLarge > 0 && tooLarge == skipped && missing+overlaps == 0:
		fmt.Fprintf(&b, "INCOMPLETE  %s; %s\n", what, exceededLimits(tooLarge-tooManyHeaders, tooManyHeaders))
	case skipped > 0 && missing > 0:
		fmt.Fprintf(&b, "DAMAGED  %s; %s could not be exported, about %s, and %s missing from the log\n", what, words.Quantity(skipped, "byte range"),
			words.Quantity(skippedOf, "offset"), words.Count(missingOf, "offset is", "offsets are"))
	case skipped > 0:
		fmt.Fprintf(&b, "DAMAGED  %s; %s could not be exported%s\n", what, words.Quantity(skipped, "byte range"),
			words.When(skippedOf > 0, ", about "+words.Quantity(skippedOf, "offset")))
	case e.Lost && records == 0 && e.noCopy() > 0:
		fmt.Fprintf(&b, "NOTHING TO EXPORT  no copy among these inputs has the lost records\n")
	case missing > 0:
		fmt.Fprintf(&b, "HOLES  %s; %s missing from the log, in %s\n", what, words.Count(missingOf, "offset is", "offsets are"), words.Quantity(missing, "range"))
	case overlaps > 0:
		fmt.Fprintf(&b, "DAMAGED  %s; %s of them repeat the offsets of earlier batches\n", what, words.Comma(overlaps))
	case undecided > 0:
		fmt.Fprintf(&b, "DONE   %s\n", what)
	case e.Lost && records == 0 && e.OtherGrades.Losses > 0:
		fmt.Fprintf(&b, "NONE   no recoverable record has these grades; without --grade, %s exported\n", e.OtherGrades.text())
	case e.Lost && records == 0 && page.HasLoss(&e.Scope):
		fmt.Fprintln(&b, "NONE   records are lost, but none was exported")
	case e.Lost && records == 0:
		word, text := page.Covered(&e.Scope).ClaimOfReplicas(e.Scope.Known.NothingLost())
		writeLines(&b, page.AllClear(word, text+", so there is nothing to export"))
		writeLines(&b, page.LaterElectionLines(&e.Scope))
	default:
		fmt.Fprintf(&b, "DONE   %s\n", what)
	}
	if e.Lost {
		writeLines(&b, append(e.lostRows(records), page.KnownLines(&e.Scope.Known)...))
	}
	if e.Unproved && records > 0 {
		writeLines(&b, page.Wrap("       ", "Consumers do not get these records, but no file proves that they were aborted or deleted. If their owners want some back, "+
			"remove the lines of the others from a copy of this file, and give that to kafsck-restore with --send TOPIC."))
	}
	if n := len(e.NotLeading); n > 0 {
		warning := fmt.Sprintf("according to the metadata, the broker given with --against is not the leader of %s (%s). The real leader may have those records, and sending them would create duplicates. Export again without --against, or with the leader's copy and --partition.",
			words.Quantity(n, "exported partition"), visible.Escape(words.Some(e.NotLeading, 3)))
		fmt.Fprintln(&b, strings.Join(page.Wrap("WARNING ", warning), "\n"))
	}
	if e.Scope.Quick.Used {
		fmt.Fprintln(&b, strings.Join(page.Wrap("", e.Scope.Quick.Sentence()), "\n"))
	}
	writeLines(&b, slices.Concat(e.TransactionWarnings(), e.otherTopicLines()))
	if undecided > 0 {
		fmt.Fprintf(&b, "UNKNOWN  %s left out: the outcome of the transaction is unknown\n", words.Quantity(undecided, "more record"))
	}
	if e.Redacted && records > 0 {
		b.WriteString("\nRedacted: keys, values and header values are replaced by their sizes and SHA-256. This file cannot be\nrestored. To restore the records, keep the copies and export again without --redact.\n")
	}
	if e.CSV && e.Lost && !e.Redacted {
		b.WriteString("\n" + csvIsNotRestorable + "\n")
	}
	var details strings.Builder
	for _, p := range e.List {
		if e.Full || !p.hasNothingToSave() {
			e.partition(&details, p)
		}
	}
	if page.ShouldFold((&page.Paths{Full: e.Full}), len(e.List), []string{b.String(), details.String()}) {
		if e.Lost && records == 0 {
			_, err := io.WriteString(w, b.String()) // a table of zeros would add nothing
			return err
		}
		writeLines(&b, e.summary())
	} else {
		b.WriteString(details.String())
	}
	writeLines(&b, page.WithSteps(e.Paths, e.pendingDeletions(), e.Steps()))
	_, err := io.WriteString(w, b.String())
	return err
}

// ComparisonLimits returns the lines that say why more records may be lost than the comparison of replicas has found.
func (e *Export) ComparisonLimits() (lines []string) {
	covered := page.Covered(&e.Scope)
	why := covered.WhyNotCompared()
	if covered.NotCompared() {
		_, why = covered.ClaimOfReplicas("")
	}
	if why != "" {
		lines = page.AllClear(verdict.NotComparedWord, why+", so --lost can miss records. Give the log directories of all brokers.")
	}
	if !page.HasLoss(&e.Scope) {
		lines = append(lines, page.LaterElectionLines(&e.Scope)...)
	}
	return lines
}

func (o *OtherGrades) text() string {
	switch {
	case o.Records == 0:
		return words.Count(o.Losses, "more loss, of an unknown number of records, is", "more losses, of an unknown number of records, are")
	case o.AtLeast:
		return "at least " + words.Count(o.Records, "record is", "records are")
	}
	return words.Count(o.Records, "record is", "records are")
}

func (e *Export) noCopy() (n int) {
	for _, p := range e.List {
		if p.Against != nil {
			n += p.Against.NoCopy + p.Against.Untold
		}
	}
	return n
}

func (e *Export) partition(b *strings.Builder, p *ExportedPartition) {
	row := func(label, format string, args ...any) {
		prose := fmt.Sprintf(format, args...)
		line := fmt.Sprintf("  %-13s %s", label, prose) // keeps the padding of aligned numbers
		if visible.Width(line) > words.Width() && label != "next" {
			line = strings.Join(page.LabelRow(2, label, prose), "\n")
		}
		fmt.Fprintln(b, strings.TrimRight(line, " "))
	}
	fmt.Fprintf(b, "\n%s: %s\n", visible.Escape(p.Partition), words.Records(p.Records))
	if a := p.Against; a != nil {
		for _, d := range a.Copies {
			row("taken from", "%s", visible.Escape(d))
		}
		row("compared with", "%s%s", words.When(a.Dir != "", visible.Escape(a.Dir)+", "), p.Why)
		if p.Records > 0 {
			count := func(label string, n int64, meaning string) {
				if n > 0 {
					row(label, "%12s  %s", words.Comma(n), meaning)
				}
			}
			count("absent", a.Marks["absent"], "not in that log")
			count("superseded", a.Marks["superseded"], "that log has a newer record of the same key")
			count("duplicate", a.Marks["duplicate"], "already in that log, at another offset")
			count("unchecked", a.Marks["unknown"], "saved; the restore checks whether that log has them, which these inputs do not show")
			count("committed", a.Grades[commitment.Yes], "")
			count("unproven", a.Grades[commitment.Unknown], "may have been committed")
			count("uncommitted", a.Grades[commitment.No], "never committed")
		}
		if a.Retried > 0 {
			row("not lost", "%12s  were sent again by their producers and are in the log", words.Comma(a.Retried))
		}
		if a.NoCopy > 0 {
			row("no copy", "%12s  lost %s in none of these inputs; kafsck loss names the brokers that may have %s", words.Comma(a.NoCopy),
				words.If(a.NoCopy == 1, "range is", "ranges are"), words.If(a.NoCopy == 1, "it", "them"))
		}
		if a.Untold > 0 {
			row("remote tier", "%12s  lost %s only in the remote tier", words.Comma(a.Untold), words.If(a.Untold == 1, "range is", "ranges are"))
		}
	} else {
		row("taken from", "%s, %s", visible.Escape(p.Dir), p.Why)
	}
	for _, part := range p.EarlierParts {
		row("removed", "%s taken from what retention left in %s", words.Offsets(part.From, part.To), visible.Escape(part.Dir))
	}
	for _, g := range p.GoneParts {
		row("not on disk", "%s: below the log start offset, and the files are gone", words.Offsets(g.From, g.To))
	}
	for _, r := range p.Remote {
		row("not on disk", "%s: in the remote tier, where a consumer can read them", words.Offsets(r.From, r.To))
	}
	if p.Records > 0 || p.Filtered > 0 {
		if p.Against == nil {
			row("offsets", "%s", words.Span(p.From, p.To))
		}
		var parts words.Phrases
		for _, s := range lists.SortedKeys(p.States) {
			if s != "none" {
				parts.Add(words.Comma(p.States[s]) + " " + s)
			}
		}
		if len(parts) > 0 {
			row("transactions", "%s", strings.Join(parts, ", "))
		}
		if p.Control > 0 {
			row("control", "%s included and marked as such", words.Count(p.Control, "control record is", "control records are"))
		}
		if p.Filtered > 0 {
			row("left out", "%s by the filters", words.Records(p.Filtered))
		}
	}
	if p.BelowStart {
		row("below", "offsets below the log start offset %d are not exported; \"--offsets 0..\" includes those that are still on disk", p.From)
	}
	if s := p.MayBeDeleted; s.From < s.To {
		row("deleted", "%s %s, but log-start-offset-checkpoint does not show that. Consumers get those records again if the broker has crashed, "+
			"so they are not left out", words.Offsets(s.From, s.To), words.If(p.IsDeletionProved, "had been deleted", "may have been deleted"))
	}
	if p.StoppedAt != "" {
		row("ends", "%s", p.StoppedAt)
	}
	if u := p.Undecided; u.Records > 0 {
		row("unknown", "%s left out, within %s, because the outcome of their transactions cannot be read. "+
			"Without --committed they are exported, with transactionState unknown", words.Count(u.Records, "record is", "records are"), words.Offsets(u.From, u.To))
	}
	if o := p.Overlaps; o.Records > 0 {
		row("overlap", "%s included, within %s, whose batches repeat earlier offsets. "+
			"The field batchPosition distinguishes them", words.Count(o.Records, "record is", "records are"), words.Offsets(o.From, o.To))
	}
	for i, s := range p.Missing {
		label := words.When(i == 0, "missing")
		if i == 4 && !e.Full && p.MissingN > 5 {
			row("", "and %s more: --json lists them", words.Comma(p.MissingN-4))
			break
		}
		row(label, "%s: not in this log; kafsck loss shows which broker has them", words.Offsets(s.From, s.To))
	}
	if p.Tail > 0 {
		row("end of log", "%s of an incomplete batch, as left by a crash", words.ExactBytes(p.Tail))
	}
	for i := range p.Skipped {
		s := &p.Skipped[i]
		label := words.When(i == 0, "not exported")
		where := words.Offsets(s.From, s.To)
		if s.From >= s.To {
			where = fmt.Sprintf("before offset %d", s.From)
		}
		row(label, "%s: %s, position %d of %s, %s", where, visible.Escape(s.Reason), s.Position, visible.Escape(s.File), words.ExactBytes(s.Length))
		if i == 4 && !e.Full && p.SkippedN > 5 {
			row("", "and %s: --json lists them", words.Count(p.SkippedN-5, "more", "more"))
			break
		}
	}
	if p.SkippedN+p.MissingN+p.Overlaps.Records > 0 && e.Next != nil {
		row("next", "%s", e.Next(p.Partition))
	}
}

// writeLines writes each line with its line break.
func writeLines(b *strings.Builder, lines []string) {
	for _, line := range lines {
		fmt.Fprintln(b, line)
	}
}

// ExportedPart is a range of offsets that was taken from a directory.
type ExportedPart struct {
	replica.Span
	Dir string
}

// exceededLimits says how many batches were left out for their size, and how many for the headers of a record.
func exceededLimits(bySize, byHeaders int64) string {
	var causes words.Phrases
	if byHeaders > 0 {
		causes.Add(words.Count(byHeaders, "batch has", "batches have") + " a record with more than the limit of " + words.Comma(batch.MaxHeaders) + " headers")
	}
	if bySize > 0 {
		causes.Add(words.Count(bySize, "batch is", "batches are") + " too large: raise --max-batch-size")
	}
	return strings.Join(causes, "; ")
}
