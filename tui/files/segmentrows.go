package files

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/replica"
	"kafsck/segment"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// segmentRows returns the table of the segments. Cells whose values have not been read yet show a placeholder.
func segmentRows(w *state.Session, list []segmentRow, known map[*logdir.Segment]segmentFacts) *ui.Rows {
	facts := make([]segmentFacts, len(list)) // The table may sort in the background, while more become known.
	for i := range list {
		facts[i] = known[list[i].seg]
		if r := list[i].remote; r != nil {
			facts[i].FirstMs, facts[i].LastMs = -1, cmp.Or(r.MaxTimestampMs, -1)
		}
	}
	isRemote := func(i int) bool { return list[i].remote != nil }
	isUnknown := func(i int) bool { return !facts[i].known }
	count := func(name string, get func(i int) int64) ui.Column {
		return ui.OptionalColumn(name, words.Comma, "-", get).Unless(isUnknown, "")
	}
	bySize := func(f *logdir.File, header, entry int64) int64 {
		if f == nil {
			return -1
		}
		return max(f.Size-header, 0) / entry
	}
	year := yearOfFiles(list)
	times := ui.TextColumn("times", 0, func(i int) string { return period(facts[i].FirstMs, facts[i].LastMs, year) })
	times.Unit = "(UTC)"
	modified := modifiedColumn(list).Unless(isRemote, "")
	return &ui.Rows{
		Count:    len(list),
		Severity: func(i int) narrate.Level { return max(list[i].level, narrate.LevelUnread.When(facts[i].problem != "")) },
		JSON:     func(i int) any { return segmentJSON(&list[i], &facts[i]) },
		Path: func(i int) string {
			if isRemote(i) {
				return ""
			}
			return w.Quoted(list[i].file.Path)
		},
		Columns: slices.Concat([]ui.Column{
			ui.TextColumn("offsets", 0, func(i int) string { return list[i].offsets(&facts[i]) }).Valued(func(i int) any { return list[i].baseOffset() }),
			ui.TextColumn("state", 0, func(i int) string { return list[i].place() }),
			times.Valued(func(i int) any { return ui.OrNil(facts[i].FirstMs) }).Unless(func(i int) bool { return isUnknown(i) && !isRemote(i) }, ""),
			ui.OptionalColumn("size", ui.HumanBytes, "", func(i int) int64 { return list[i].size() }),
			ui.TextColumn("epochs", 0, func(i int) string { return list[i].epochs(&facts[i]) }),
			ui.TextColumn("indexes", 0, func(i int) string { return list[i].indexes }),
			ui.TextColumn("format", 0, func(i int) string { return formats(facts[i].Contents) }),
			count("batches", func(i int) int64 { return facts[i].Batches }),
			ui.TextColumn("what", 32, func(i int) string { return cmp.Or(facts[i].problem, list[i].note) }),
		}, ui.AllUnless(isRemote, "",
			ui.TextColumn("segment", 34, func(i int) string { return list[i].name() }),
			count("index", func(i int) int64 { return facts[i].IndexEntries }),
			count("timeindex", func(i int) int64 { return facts[i].TimeEntries }),
			count("aborted txns", func(i int) int64 { return bySize(list[i].seg.TxnIndex, 0, segment.TxnEntrySize) }),
			count("producers", func(i int) int64 { return bySize(list[i].seg.Snapshot, 10, segment.SnapshotEntrySize) }),
		), []ui.Column{modified}),
	}
}

func (x *segmentRow) baseOffset() int64 {
	if x.remote != nil {
		return x.remote.From
	}
	return x.seg.BaseOffset
}

// size returns -1 if it is not known.
func (x *segmentRow) size() int64 {
	if x.remote != nil {
		return cmp.Or(x.remote.Bytes, -1)
	}
	return x.file.Size
}

func (x *segmentRow) offsets(f *segmentFacts) string {
	switch base := x.baseOffset(); {
	case x.remote != nil:
		return words.Span(base, x.remote.To)
	case x.seg.Log == nil || x.seg.Log.Size == 0:
		return ui.Itoa(base) + " empty"
	case f.End > base:
		return words.Span(base, f.End)
	}
	return ui.Itoa(x.baseOffset()) + "–" + words.If(f.known, "?", "…")
}

// place says whether a segment is local, remote or set aside.
func (x *segmentRow) place() string {
	switch {
	case x.remote != nil || x.seg.Log == nil:
		return x.state
	case x.state == string(replica.Live):
		return "local"
	}
	return "set aside"
}

func (x *segmentRow) epochs(f *segmentFacts) string {
	switch {
	case x.remote != nil && len(x.remote.Epochs) > 0:
		return words.Span(int64(x.remote.Epochs[0].Epoch), int64(lists.Last(x.remote.Epochs).Epoch)+1)
	case f.HasEpochs:
		return words.Span(int64(f.FirstEpoch), int64(f.LastEpoch)+1)
	}
	return ""
}

// formats lists the message formats and the codecs: "v2 lz4".
func formats(c logseek.Contents) string {
	var magics, codecs []string
	for bit := range 8 {
		if c.Formats&(1<<bit) != 0 {
			magics = append(magics, "v"+ui.Itoa(bit))
		}
		if c.Codecs&(1<<bit) != 0 {
			codecs = append(codecs, batch.Codec(bit).String())
		}
	}
	return strings.Join(magics, ",") + words.Prefixed(" ", strings.Join(codecs, ","))
}

// yearOfFiles returns the year in which the newest file was written.
func yearOfFiles(list []segmentRow) (year int) {
	for _, x := range list {
		if x.remote == nil {
			year = max(year, x.file.ModTime.UTC().Year())
		}
	}
	return year
}

// period names its year only if that is not the usual one, and the day of its end only if that is another one. A negative time
// is not known.
func period(firstMs, lastMs int64, usualYear int) string {
	first := time.UnixMilli(firstMs).UTC()
	last := time.UnixMilli(lastMs).UTC()
	day := "Jan 02"
	if time.UnixMilli(max(firstMs, lastMs)).UTC().Year() != usualYear {
		day = time.DateOnly
	}
	withDay := day + " 15:04:05"
	switch {
	case firstMs < 0 && lastMs < 0:
		return ""
	case firstMs < 0:
		return "until " + last.Format(withDay)
	case lastMs < 0:
		return first.Format(withDay) + "–?"
	case first.Format(time.DateOnly) == last.Format(time.DateOnly):
		return first.Format(withDay) + "–" + last.Format(time.TimeOnly)
	case first.Year() == last.Year():
		return first.Format(day+" 15:04") + "–" + last.Format(strings.TrimPrefix(day, "2006-")+" 15:04")
	}
	return first.Format(time.DateOnly) + "–" + last.Format(time.DateOnly)
}

// describe returns the name of a segment, and what a narrow table leaves out.
func (x *segmentRow) describe(f segmentFacts) string {
	if x.remote != nil {
		return words.Capital(words.Offsets(x.remote.From, x.remote.To)) + ": " +
			words.If(x.remote.ID == "", "no input lists these remote segments.", "the remote segment "+x.remote.ID+".")
	}
	parts := []string{words.When(x.place() != "local", x.state), formats(f.Contents), "indexes " + x.indexes, cmp.Or(f.problem, x.note)}
	parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" })
	isPartlyRead := f.known && f.Batches < 0 && f.problem == ""
	return x.name() + ": " + strings.Join(parts, "; ") + "." + words.When(isPartlyRead, " Only its ends were read; c reads all of it.")
}
