package statistics

import (
	"cmp"
	"fmt"
	"strings"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/stats"
	"kafsck/report/terminal"
)

// Name returns the topic of a summary, or its log if it has only one.
func Name(s *stats.Summary) string {
	if len(s.Partitions) == 1 {
		return s.Partitions[0].Name
	}
	return topicName(s)
}

func topicName(s *stats.Summary) string { return cmp.Or(s.Topic, "(no topic)") }

// Extent completes a headline: "1,200 records, 35 KiB (12 KiB on disk)".
func Extent(s *stats.Sums) string {
	text := words.Records(s.Records) + ", " + words.Bytes(s.Bytes)
	if s.Batches.Records > s.Records {
		return text + " (their batches take " + words.Bytes(s.Batches.StoredBytes) + " on disk)"
	}
	return text + " (" + words.Bytes(s.Batches.StoredBytes) + " on disk)"
}

// Facts returns the lines between the headline of a summary with records and its top keys. They are escaped.
func Facts(s *stats.Summary, width int) (lines []string) {
	add := func(label, text string) {
		if text != "" {
			indent := strings.Repeat(" ", terminal.LabelWidth)
			lines = append(lines, visible.Wrap(visible.Pad(label, terminal.LabelWidth, false), indent, visible.Escape(text), width)...)
		}
	}
	add("partitions", skew(s))
	add("offsets", words.Inclusive(s.Offsets())+times(&s.Sums))
	if t := &s.Traffic; len(t.Steps) > 1 {
		lines = append(lines, visible.Pad("traffic", terminal.LabelWidth, false)+bar(t, width-terminal.LabelWidth))
		add("", peak(t))
	}
	add("keys", keys(s))
	add("batches", codecs(s))
	add("transactions", transactions(&s.Sums))
	if s.Producers < 0 {
		add("producers", "too many for the memory budget, so the top producers are left out; raise --memory")
	}
	if s.Damaged > 0 {
		add("damage", words.Records(s.Damaged)+" of damaged batches may be wrong, or repeat those of an intact copy")
	}
	return append(lines, spreads(s)...)
}

func skew(s *stats.Summary) string {
	if len(s.Partitions) < 2 {
		return ""
	}
	least, most, timesMean := s.Skew()
	text := words.Comma(len(s.Partitions)) + ", with "
	if least.Records == most.Records {
		return text + words.Records(most.Records) + " each"
	}
	return fmt.Sprintf("%s%s to %s; %s has %.1f times the mean", text, words.Comma(least.Records), words.Records(most.Records), most.Name, timesMean)
}

func times(s *stats.Sums) string {
	switch {
	case s.LastMs < 0:
		return ", without timestamps"
	case s.NoTime > 0:
		return ", with times " + words.Period(s.FirstMs, s.LastMs) + "; " + words.Count(s.NoTime, "record has", "records have") + " none"
	}
	return ", with times " + words.Period(s.FirstMs, s.LastMs)
}

var heights = []rune("▁▂▃▄▅▆▇█")

func busiest(t *stats.Traffic) (step int) {
	for i, c := range t.Steps {
		if c.Records > t.Steps[step].Records {
			step = i
		}
	}
	return step
}

// bar draws the records of each step. A step without any is a dot, so that a pause stands out.
func bar(t *stats.Traffic, width int) string {
	most := t.Steps[busiest(t)].Records
	columns := max(min(width, stats.MaxSteps)/len(t.Steps), 1)
	var b strings.Builder
	for _, c := range t.Steps {
		sign := '·'
		if c.Records > 0 {
			sign = heights[(c.Records*int64(len(heights))-1)/most]
		}
		b.WriteString(strings.Repeat(string(sign), columns))
	}
	return b.String()
}

func peak(t *stats.Traffic) string {
	step := busiest(t)
	return fmt.Sprintf("at most %s in %s, from %s", words.Records(t.Steps[step].Records), words.Duration(float64(t.StepMs)/1000), words.Time(t.StartMs+int64(step)*t.StepMs))
}

// DistinctKeys returns that number, and says if it is an estimate.
func DistinctKeys(s *stats.Sums) string {
	return words.When(s.KeysEstimated, "about ") + words.Comma(s.DistinctKeys)
}

func keys(s *stats.Summary) string {
	text := DistinctKeys(&s.Sums) + " distinct, " + words.Comma(s.NullKeys) + " null; " + words.Count(s.Tombstones, "tombstone", "tombstones")
	switch {
	case s.KeysEstimated:
		text += ". " + estimateNote + ", and the top keys are left out; raise --memory."
	case s.DistinctKeys > 1 && !hasRepeatedKey(s):
		text += "; no key repeats"
	}
	return text
}

const estimateNote = "The keys exceed the memory budget, so their number is an estimate"

func hasRepeatedKey(s *stats.Summary) bool { return len(s.TopKeys) > 0 && s.TopKeys[0].Records > 1 }

func codecs(s *stats.Summary) string {
	var parts []string
	for _, c := range s.Codecs {
		text := words.Comma(c.Count) + " with " + c.Codec.String() + ", which"
		switch saved := c.PlainBytes - c.StoredBytes; {
		case c.Codec == batch.None:
			text = words.Comma(c.Count) + " without compression"
		case saved < 0:
			text += " adds " + words.Bytes(-saved) + " (" + Share(-saved, c.PlainBytes) + ")"
		default:
			text += " saves " + words.Bytes(saved) + " (" + Share(saved, c.PlainBytes) + ")"
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

func transactions(s *stats.Sums) string {
	if s.Committed+s.Aborted+s.Open+s.Undecided == 0 {
		return ""
	}
	text := fmt.Sprintf("%s committed, %s aborted, %s open", words.Records(s.Committed), words.Comma(s.Aborted), words.Comma(s.Open))
	return text + words.When(s.Undecided > 0, ", "+words.Comma(s.Undecided)+" with an unknown outcome")
}

func spreads(s *stats.Summary) []string {
	t := terminal.Table{Header: []string{"", ">total", ">median", ">99%", ">largest"}}
	add := func(name, total string, spread stats.Spread) {
		percentile := func(n int64) string { return words.When(n > stats.ExactUpTo, "~") + words.Comma(n) }
		t.Add(name, total, percentile(spread.Median), percentile(spread.P99), words.Comma(spread.Largest))
	}
	if s.NullKeys < s.Records {
		add("bytes of keys", words.Bytes(s.KeyBytes), s.KeySizes)
	}
	if s.Tombstones < s.Records {
		add("bytes of values", words.Bytes(s.ValueBytes), s.ValueSizes)
	}
	add("bytes of headers", words.Bytes(s.HeaderBytes), s.HeaderSizes)
	add("records in a batch", "", s.BatchRecords)
	return t.Lines("")
}

// Share returns a part of a whole in percent. It says neither 0% nor 100% unless that is exact.
func Share(part, whole int64) string {
	percent := 100 * ratio(part, whole)
	switch {
	case part == 0:
		return "0%"
	case part == whole:
		return "100%"
	case percent < 0.1:
		return "<0.1%"
	case percent > 99.9 && part < whole:
		return ">99.9%"
	}
	return fmt.Sprintf("%.1f%%", percent)
}

func ratio(part, whole int64) float64 { return float64(part) / float64(max(whole, 1)) }

// Top is a frequent key or producer.
type Top struct {
	stats.Count
	Label string // escaped
	// Key is nil for a producer.
	Key      []byte
	Producer int64
}

// Tops returns the top keys and producers of a summary. Keys are left out if none repeats.
func (st Style) Tops(s *stats.Summary) (tops []Top) {
	if hasRepeatedKey(s) {
		for _, k := range lists.Head(s.TopKeys, st.rows(shownKeys)) {
			tops = append(tops, Top{Count: k.Count, Label: "key " + st.key(s.Topic, k.Stored), Key: k.Stored})
		}
	}
	for _, p := range lists.Head(s.TopProducers, st.rows(shownProducers)) {
		tops = append(tops, Top{Count: p.Count, Label: words.If(p.ID == -1, "no producer id", fmt.Sprint("producer ", p.ID)), Producer: p.ID})
	}
	return tops
}

// TopsHeading is the heading of their labels.
const TopsHeading = "top keys and producers"
