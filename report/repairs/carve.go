package repairs

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/carve"
	"kafsck/repair/plan"
	"kafsck/report/page"
	"kafsck/verdict/runbook"
)

// Carving prints what salvage --scan found.
type Carving struct {
	*carve.Carving
	Plan *plan.Plan // nil if no plan was made
	Done *plan.Done // nil if no plan was applied
	// PlanFile is the file that the plan was written to, or "".
	PlanFile string
	// WithOut is the command line with --out.
	WithOut string
	// NotWritten, if not "", says why nothing was written for --out or --plan.
	NotWritten string
	// Typed holds the PATHs as the user typed them.
	Typed []string
	// Join returns the command line that salvages a partition from the PATHs and dirs.
	Join func(partition string, dirs []string) string
}

// Limits on how much is printed. --json has everything.
const (
	maxCarvedLogs    = 20
	maxCarvedDetails = 10
	maxCarvedHoles   = 4
	maxCarvedReasons = 3
)

// Print writes the verdict, the logs with their details, what belongs to no log, and the next command.
func (t *Carving) Print(w io.Writer) error {
	out := t.verdict()
	if len(t.Logs) > 0 {
		out = append(append(out, ""), t.table()...)
		out = append(out, t.details()...)
		out = append(out, t.epochWarning()...)
	}
	return page.Write(w, page.Paragraphs(out, t.rest(), append(t.next(), t.searched()...)))
}

// epochWarning warns of written logs that may have had earlier segments, or a remote part.
func (t *Carving) epochWarning() []string {
	beginsLate := slices.ContainsFunc(t.Logs, func(l carve.CarvedLog) bool { return l.From > 0 })
	if t.Done == nil || !beginsLate {
		return nil
	}
	return page.Wrap("WARNING  ", "Do not install a log that begins above offset 0. It lacks the earlier leader epochs, so with tiered storage Kafka would delete its remote segments.")
}

func (t *Carving) verdict() []string {
	var size, batches, holes, missing int64
	named := 0
	for _, l := range t.Logs {
		size += l.Bytes
		batches += l.Batches
		holes += int64(len(l.Holes))
		for _, h := range l.Holes {
			missing += h.To - h.From
		}
		if l.Partition != "" {
			named++
		}
	}
	if len(t.Logs) == 0 {
		head := "no intact record batch in " + t.File
		if n := t.Embedded + t.Lone + t.Loose + t.Amid; n > 0 {
			head = fmt.Sprintf("no log in %s; %s found that may not belong to any log, see below", t.File, words.Count(n, "batch was", "batches were"))
		}
		if t.Stats.Unread > 0 {
			head += ", as far as it could be read"
		}
		return page.Wrap("NOTHING FOUND  ", head)
	}
	label := "FOUND  "
	head := fmt.Sprintf("%s of %s in %s (%s)", words.Quantity(len(t.Logs), "likely log"), words.Batches(batches), t.File, words.Bytes(size))
	switch {
	case named == len(t.Logs) && named == 1:
		head += "; its partition is known"
	case named == len(t.Logs):
		head += "; all their partitions are known"
	case named == 1:
		head += "; the partition of one log is known"
	case named > 0:
		head += "; the partitions of " + words.Comma(named) + " logs are known"
	default:
		head += "; their partitions are unknown"
	}
	if holes > 0 {
		head += fmt.Sprintf("; %s between pieces (%s missing)", words.Quantity(holes, "hole"), words.Quantity(missing, "offset"))
	}
	if t.Done != nil {
		label = "SALVAGED  "
		head += "; written to " + path.Join(t.Done.Out, "salvaged")
		if t.Done.Complete() {
			head += ", and a broker would load them without truncating"
		} else {
			head += ", but a broker would fail to load them (see below)"
		}
	}
	return page.Wrap(label, head)
}

func (t *Carving) table() []string {
	var times []int64
	for _, l := range t.Logs {
		times = append(times, l.First, l.Last)
	}
	title, cell := page.ClockColumn(times)
	rows := &page.Table{Header: []string{">LOG", "PARTITION", ">OFFSETS", ">EPOCHS", ">BATCHES", ">RECORDS", ">BYTES", ">PIECES", title, "", "CODEC"}}
	if t.Done != nil || t.Plan != nil {
		rows.Header[1] = "DIRECTORY"
	}
	for _, l := range lists.Head(t.Logs, maxCarvedLogs) {
		name := l.Partition
		if t.Done != nil || t.Plan != nil {
			if name = l.Dir; l.Place > 0 {
				name = l.PlaceName() + "/" + name
			}
		} else if name == "" {
			name = "not known"
		}
		epochs := "-"
		if n := len(l.Epochs); n > 0 {
			if epochs = words.Comma(l.Epochs[0].Epoch); n > 1 {
				epochs += "–" + words.Comma(l.Epochs[n-1].Epoch)
			}
		}
		codec := strings.Join(l.Codecs, ",")
		if l.Magic[0] < 2 {
			codec += fmt.Sprintf(" (format %d)", l.Magic[0])
		}
		rows.Add(words.Comma(l.Number), name, words.Span(l.From, l.To), epochs, words.Comma(l.Batches), words.Comma(l.Records), words.Comma(l.Bytes), words.Comma(len(l.Pieces)), cell(l.First), cell(l.Last), codec)
	}
	out := rows.Lines("")
	if more := len(t.Logs) - maxCarvedLogs; more > 0 {
		out = append(out, "… and "+words.Quantity(more, "log")+" more, all in --json")
	}
	return out
}

// details lists the evidence, holes and doubts of each log.
func (t *Carving) details() (out []string) {
	var shown, hidden int
	for l := range lists.Pointers(t.Logs) {
		lines := t.detail(l)
		if len(lines) == 0 {
			continue
		}
		if shown++; shown > maxCarvedDetails {
			hidden++
			continue
		}
		head := fmt.Sprintf("log %d", l.Number) + words.Prefixed("  ", visible.Escape(l.Partition))
		out = append(append(out, "", head), lines...)
	}
	if hidden > 0 {
		out = append(out, "", "… and "+words.Quantity(hidden, "log")+" more with details, all in --json")
	}
	return out
}

func (t *Carving) detail(l *carve.CarvedLog) []string {
	var out page.Lines
	if l.Named != "" {
		out.Row(2, "identified", l.Named)
	}
	var holes words.Phrases
	for _, h := range l.Holes {
		s := words.Offsets(h.From, h.To) + " not found"
		if h.Damaged >= 0 {
			s = fmt.Sprintf("%s: a damaged batch at position %d, %s", words.Offsets(h.From, h.To), h.Damaged, words.ExactBytes(h.Length))
		}
		holes.Add(s)
	}
	out.Add(page.LabelRows("holes", holes, maxCarvedHoles, "--json")...)
	if l.Cleaned > 0 {
		out.Row(2, "holes", words.Quantity(l.Cleaned, "hole")+" between adjacent batches: left by compaction, or the boundary between two logs")
	}
	if l.Again > 0 {
		out.Row(2, "duplicates", words.Count(l.Again, "duplicate batch was", "duplicate batches were")+" found")
	}
	out.Add(page.LabelRows("assumed", l.Assumed, maxCarvedReasons, "--json")...)
	return append(out, page.LabelRows("doubt", l.Doubts, maxCarvedReasons, "--json")...)
}

// rest describes what was found but belongs to no log, and what was not searched.
func (t *Carving) rest() []string {
	var out page.Lines
	where := ""
	if len(t.Apart) > 0 {
		where = fmt.Sprintf(", the first at position %d", t.Apart[0].Pos)
	}
	kept := "Not in the result; --json lists them"
	if t.Done != nil {
		kept = "Saved unchanged in " + path.Join(t.Done.Out, "lost+found")
	}
	row := func(label string, n int64, one, many, prose string) {
		if n > 0 {
			out.Wrap(fmt.Sprintf("%-10s", label), words.Count(n, one, many)+prose+".")
		}
	}
	row("Embedded", t.Embedded, "batch lies", "batches lie", " inside damaged batches"+where+", probably as part of a record's value. "+kept)
	row("Lone", t.Lone, "message", "messages", " in an old format, with no other message nearby, which may be a chance match. "+kept)
	row("Amid", t.Amid, "batch lies", "batches lie", " among other data, where no offset is missing, so probably inside a record's value. "+kept)
	row("Loose", t.Loose, "batch has", "batches have", " a header that spans two disk blocks, so the offset may come from another file. "+kept)
	row("Metadata", t.Snapshots, "snapshot", "snapshots", " of the cluster metadata in "+words.Batches(t.SnapshotBatches)+", which is not a partition's log. "+kept)
	row("Damaged", t.Damaged, "batch lies", "batches lie", " between intact batches, with a wrong CRC. Not in the result")
	for i, e := range t.Unread {
		if i == 3 {
			out.Add("          … and " + words.Quantity(len(t.Unread)-i, "place") + " more, all in --json")
			break
		}
		out.Wrapf("Unread    ", "%s at position %d: %s.", words.ExactBytes(e.Len), e.Pos, e.Err.Error())
	}
	row("Untested", t.Stats.Untested, "place", "places", fmt.Sprintf(", from position %d on, may hold batches above 4 MiB. Checking their CRCs would have taken too long", t.Stats.FirstUntested))
	row("Unsorted", t.Unsorted, "batch", "batches", " not assigned to a log, because there are too many pieces. --json lists all batches. You can also split the image and scan each part")
	return out
}

func (t *Carving) next() []string {
	switch {
	case t.NotWritten != "":
		return page.Wrap("Not written: ", t.NotWritten)
	case len(t.Logs) == 0:
		return page.Wrap("", words.If(t.Stats.Unread > 0, "Copy what can be read with GNU ddrescue, and scan the copy.",
			"A scan cannot find records in compressed or encrypted data. If the file system compresses or encrypts, mount it and scan its files instead."))
	case t.PlanFile != "":
		return append([]string{page.Written(t.PlanFile)}, runbook.Write("Apply the plan.", visible.Command("kafsck", "repair", "apply", t.PlanFile, "--out", "carved")).Lines(true)...)
	case t.Done == nil:
		return append(t.identifyHint(), runbook.Write("Nothing was written yet. Write the logs.", t.WithOut).Lines(true)...)
	}
	at := path.Join(t.Done.Out, "salvaged")
	check := "  " + visible.Command(append([]string{"kafsck", "check"}, t.places("")...)...)
	out := []string{"Check the result, and export the records of all logs or of one:", check, "  " + visible.Command("kafsck", "export", at, "--out", "records.jsonl"),
		"  " + visible.Command("kafsck", "export", path.Join(at, t.Logs[0].Dir), "--out", "records.jsonl")}
	out = append(t.identifyHint(), out...)
	if len(t.Typed) > 0 {
		for _, l := range t.Logs {
			if l.Partition == l.Dir {
				return append(append(out, "Or merge it with the other copies, which verifies each batch again:"), "  "+t.Join(l.Dir, t.places(l.Dir)))
			}
		}
	}
	return out
}

// places returns the result's directories that hold a log of partition, or all of them if partition is "".
func (t *Carving) places(partition string) (list []string) {
	for _, l := range t.Logs {
		if partition == "" || l.Dir == partition {
			list = append(list, path.Join(t.Done.Out, l.PlaceName()))
		}
	}
	return lists.Distinct(list)
}

// identifyHint says how to identify the partitions of unnamed logs.
func (t *Carving) identifyHint() []string {
	unknown := lists.Without(t.Logs, func(l carve.CarvedLog) bool { return l.Partition != "" })
	n := len(unknown)
	if n == 0 {
		return nil
	}
	which := "Batches do not name their partition. "
	if n < len(t.Logs) {
		which = "The partition of " + words.Quantity(n, "log") + " is unknown. "
	}
	if t.Done != nil {
		return page.Wrap("", which+"Look at the records to identify it, for example in "+path.Join(t.Done.Out, unknown[0].PlaceName(), unknown[0].Dir)+".")
	}
	if len(t.Typed) > 0 {
		return page.Wrap("", which+"None of the PATHs has these batches; try another replica or a backup. Or write the logs with --out and identify them by their records.")
	}
	return page.Wrap("", which+"To identify it, add another replica, a backup or the rest of the log directory as a PATH. Or write the logs with --out and identify them by their records.")
}

func (t *Carving) searched() []string {
	s := &t.Stats
	line := "Searched: " + words.ExactBytes(s.Bytes) + " of " + t.File
	switch {
	case s.Holes > 0:
		line += fmt.Sprintf(" (%s of zeros, %s of them in holes of the file)", words.Bytes(s.Zeros), words.Bytes(s.Holes))
	case s.Zeros > 0:
		line += " (" + words.Bytes(s.Zeros) + " of zeros)"
	}
	line += ", " + words.Batches(t.Batches) + " intact"
	if t.Again > 0 {
		line += ", " + words.Count(t.Again, "of them a duplicate", "of them duplicates")
	}
	if t.Known > 0 {
		line += "; compared with " + words.Batches(t.Known) + " of the PATHs"
	}
	return page.Wrap("", line)
}
