package batches

import (
	"errors"
	"slices"
	"strings"

	"kafsck/batch"
	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/records/query"
	"kafsck/report/jsonline"
	"kafsck/report/recordtext"
	"kafsck/segment"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// frameLevel returns the severity of a frame. If gaps is set, missing offsets are expected, as in a compacted log.
func frameLevel(f *logseek.Frame, gaps bool) narrate.Level {
	switch {
	case f.Kind == segment.Junk, f.InLog() && f.Damage != nil, f.Order == logseek.Overlaps:
		return narrate.LevelDamage
	case !f.InLog():
		return narrate.LevelWarning // normal at the end of a log after a kill; check decides whether it matters
	case f.Order == logseek.EpochDrops, f.Order == logseek.AfterGap && !gaps:
		return narrate.LevelWarning
	case f.Order == logseek.AfterGap:
		return narrate.LevelNote
	}
	return narrate.LevelNone
}

// damageText returns what is wrong with a frame, beyond being junk.
func damageText(f *logseek.Frame) string {
	if f.Damage == nil || errors.Is(f.Damage, segment.ErrNoBatch) {
		return ""
	}
	return f.Damage.Error()
}

// DescribeFrame returns the severity and a description of bytes that are not a batch.
func DescribeFrame(f *logseek.Frame) (narrate.Level, string) {
	return frameLevel(f, true), frameText(f)
}

// frameText describes what the columns do not show, most important first.
func frameText(f *logseek.Frame) string {
	switch f.Kind {
	case segment.Zeros:
		return "zeros, where the file was preallocated or a crash left it unwritten"
	case segment.Torn:
		if f.Claimed > f.Len {
			return "torn batch: the file has " + ui.Itoa(f.Len) + " of its " + ui.Itoa(f.Claimed) + " bytes"
		}
		return "torn batch: its header is incomplete, and Kafka ignores it"
	case segment.Junk:
		return "junk that is not a batch" + words.Prefixed(": ", damageText(f))
	case segment.Embedded:
		return "embedded batch: it lies inside other bytes and is not part of this log"
	}
	parts := []string{damageText(f)}
	switch first, _ := f.Offsets(); f.Order {
	case logseek.Overlaps:
		parts = append(parts, "starts below offset "+ui.Itoa(f.Expected)+", the end of the previous batch")
	case logseek.EpochDrops:
		parts = append(parts, "its epoch is lower than the previous batch's epoch "+ui.Itoa(f.Expected))
	case logseek.AfterGap:
		parts = append(parts, "offsets "+words.Span(f.Expected, first)+" are missing before it")
	}
	if f.IsMessage() {
		parts = append(parts, "message format "+ui.Itoa(f.Legacy.Magic),
			words.If(f.Legacy.Codec() != batch.None, "wrapper: its offset is that of the last message in it", ""))
	} else {
		parts = append(parts, recordtext.Flags(&f.Batch.Header))
	}
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ", ")
}

func codecOf(f *logseek.Frame) batch.Codec {
	if f.IsMessage() {
		return f.Legacy.Codec()
	}
	return f.Batch.Attributes.Codec()
}

// frameRows lists frames of the current segment.
func frameRows(l *Log, quotedPath string, frames []logseek.Frame) *ui.Rows {
	headerless := func(i int) bool { return !frames[i].HasHeader() }
	message := func(i int) bool { return frames[i].IsMessage() }
	first := func(i int) int64 { first, _ := frames[i].Offsets(); return first }
	codec := func(i int) batch.Codec { return codecOf(&frames[i]) }
	severity := func(i int) narrate.Level { return frameLevel(&frames[i], l.Gaps) }
	return &ui.Rows{
		Count:    len(frames),
		Severity: severity,
		Path:     func(int) string { return quotedPath },
		JSON:     func(i int) any { return jsonline.FrameOf(l.Place(), &frames[i].Frame) },
		Kinds:    []*query.Kind{query.Batch, query.Message, query.Embedded, query.Stretch},
		Describe: func(i int, line *query.Line) bool {
			line.Frame, line.Kind, line.At.File = &frames[i].Frame, query.KindOfFrame(&frames[i].Frame), l.File().Path
			return true
		},
		Columns: []ui.Column{
			ui.IntColumn("position", func(i int) int64 { return frames[i].Pos }),
			ui.IntColumn("offset", first).ShownAs(func(i int) string { // a wrapper has only its last offset
				return words.If(message(i) && codec(i) != batch.None, "≤", "") + ui.Itoa(first(i))
			}).Unless(headerless, ""),
			ui.IntColumn("last", func(i int) int64 { _, last := frames[i].Offsets(); return last }).Unless(headerless, ""),
			ui.IntColumn("epoch", func(i int) int32 { return frames[i].Epoch() }).Unless(message, "-").Unless(headerless, ""),
			ui.IntColumn("records", func(i int) int32 { return frames[i].Batch.RecordCount }).Unless(message, "-").Unless(headerless, ""),
			ui.IntColumn("size", func(i int) int64 { return frames[i].Len }),
			ui.TextColumn("codec", 0, func(i int) string { return codec(i).String() }).Unless(headerless, ""),
			ui.TextColumn("crc", 0, func(i int) string { return words.If(frames[i].BadCRC(), "BAD", "ok") }).Unless(headerless, "").
				Coloured(func(i int) narrate.Level { return narrate.LevelDamage.When(frames[i].BadCRC()) }),
			ui.TimeColumn("time", ui.Timestamp, func(i int) int64 { return frames[i].MaxTimestamp() }).Unless(headerless, ""),
			ui.TextColumn("what", 100, func(i int) string { return frameText(&frames[i]) }).Coloured(severity).Growing(),
		},
	}
}
