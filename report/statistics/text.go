package statistics

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/stats"
	"kafsck/report/terminal"
)

// So many rows leave a summary or a table on one screen.
const (
	shownKeys      = 5
	shownProducers = 3
	shownRows      = 20
)

// Print writes the groups if there are any, and else the summary of one topic, or a row for each of several.
// isIncomplete means that some input could not be read.
func (st Style) Print(w io.Writer, r *stats.Result, isIncomplete bool) error {
	var lines []string
	switch topics := r.WithRecords(); {
	case len(topics) == 0:
		lines = []string{words.If(isIncomplete, "No records were counted.", "No records.")}
	case r.By != nil:
		lines = st.groupLines(r, topics)
	case len(topics) == 1:
		lines = st.summaryLines(topics[0])
	default:
		lines = st.topicLines(r, topics)
	}
	if isIncomplete {
		lines = append([]string{"INCOMPLETE Records may be missing from these counts; the messages say why."}, lines...)
	}
	_, err := fmt.Fprintln(w, strings.Join(lines, "\n"))
	return err
}

func (st Style) rows(usual int) int {
	if st.Full {
		return math.MaxInt
	}
	return usual
}

func (st Style) summaryLines(s *stats.Summary) []string {
	t := countTable(TopsHeading)
	for _, top := range st.Tops(s) {
		t.Rows = append(t.Rows, countRow(top.Count, s.Count, top.Label))
	}
	lines := slices.Concat(terminal.Wrap("", Name(s)+": "+Extent(&s.Sums)), Facts(s, words.Width()))
	if len(t.Rows) == 0 {
		return lines
	}
	return slices.Concat(lines, []string{""}, t.Lines(""))
}

// countTable has its labels last, where a long one does not push the numbers aside.
func countTable(heading string) *terminal.Table {
	return &terminal.Table{Header: []string{">records", ">share", ">bytes", ">share", heading}}
}

func countRow(c, all stats.Count, escapedLabel string) []string {
	return []string{words.Comma(c.Records), Share(c.Records, all.Records), words.Bytes(c.Bytes), Share(c.Bytes, all.Bytes), escapedLabel}
}

func (st Style) groupLines(r *stats.Result, topics []*stats.Summary) []string {
	name, topic := words.Topics(len(topics)), ""
	if len(topics) == 1 {
		name, topic = Name(topics[0]), topics[0].Topic
	}
	t := countTable(visible.Escape(r.By.Text()))
	rest := r.Total.Count
	for g := range r.Groups(st.rows(shownRows)) {
		t.Rows = append(t.Rows, countRow(g.Count, r.Total.Count, st.group(r.By, topic, g.Value)))
		rest.Records -= g.Records
		rest.Bytes -= g.Bytes
	}
	if more := r.GroupCount() - len(t.Rows); more > 0 {
		t.Rows = append(t.Rows, countRow(rest, r.Total.Count, "… in "+words.Count(more, "further group", "further groups")+"; --full lists all"))
	}
	headline := fmt.Sprintf("%s: %s, %s, in %s", name, words.Records(r.Total.Records), words.Bytes(r.Total.Bytes), words.Count(r.GroupCount(), "group", "groups"))
	return append(terminal.Wrap("", headline), t.Lines("")...)
}

// LargestFirst sorts topics by their size on disk.
func LargestFirst(topics []*stats.Summary) {
	lists.SortStableBy(topics, func(s *stats.Summary) int64 { return -s.Batches.StoredBytes })
}

func (st Style) topicLines(r *stats.Result, topics []*stats.Summary) []string {
	LargestFirst(topics)
	t := &terminal.Table{Header: []string{"topic", ">partitions", ">records", ">bytes", ">on disk", ">keys", ">tombstones", ">skew", "newest"}}
	for _, s := range lists.Head(topics, st.rows(shownRows)) {
		_, _, timesMean := s.Skew()
		t.Add(topicName(s), words.Comma(len(s.Partitions)), words.Comma(s.Records), words.Bytes(s.Bytes), words.Bytes(s.Batches.StoredBytes),
			DistinctKeys(&s.Sums), words.Comma(s.Tombstones), fmt.Sprintf("%.1f", timesMean), words.TimeOr(s.LastMs, ""))
	}
	terminal.Fit(t, words.Width(), "newest", ">skew", ">partitions", ">tombstones")
	lines := append(terminal.Wrap("", words.Topics(len(topics))+": "+Extent(&r.Total)), t.Lines("")...)
	if more := len(topics) - len(t.Rows); more > 0 {
		lines = append(lines, "… and "+words.Count(more, "smaller topic", "smaller topics")+"; --full lists all")
	}
	if r.Total.KeysEstimated {
		lines = append(lines, terminal.Wrap("", estimateNote+` where it says "about"; raise --memory.`)...)
	}
	return append(lines, "Details: add --topic NAME")
}
