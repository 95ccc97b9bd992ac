package diagnosis

import (
	"encoding/csv"
	"fmt"
	"io"

	"kafsck/incident/model"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/jsonline"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

var lossColumns = []string{"topic", "partition", "topicId", "verdict", "offsets", "records", "committedRecords", "recoverableRecords",
	"otherRecords", "precision", "firstTimestamp", "lastTimestamp", "heldBy", "cause", "electedLeader", "electionTime"}

// LossCSV writes the rows of kafsck loss --csv.
type LossCSV struct{ out *csv.Writer }

// NewLossCSV begins with the header.
func NewLossCSV(w io.Writer) *LossCSV {
	t := &LossCSV{csv.NewWriter(w)}
	t.write(lossColumns...)
	return t
}

// Add writes a row for each class and cause of loss that a partition has. One that could not be judged gets a row without numbers,
// because it would otherwise look intact.
func (t *LossCSV) Add(x *model.Partition) {
	write := func(class verdict.Class, cells ...string) {
		t.write(append([]string{visible.TextCell(visible.Escape(x.Topic)), fmt.Sprint(x.Number), visible.TextCell(x.TopicID), class.String()}, cells...)...)
	}
	var parts []verdict.Part
	for _, part := range verdict.Parts(x) {
		parts = append(parts, part.ByElection(x)...)
	}
	for _, part := range parts {
		r := narrate.LossRowOf(part)
		lost := r.Totals.Lost()
		precision := words.If(lost.About, "about", words.If(lost.AtLeast, words.If(lost.All() == 0, "unknown", "at least"), "exact"))
		leader, elected := "", ""
		if e := part.Losses[0].Election; e != nil {
			leader, elected = words.NumberOr(e.Leader, ""), words.When(!e.FromSnapshot, timestampCell(e.TimeMs))
		}
		write(r.Class, r.AllOffsets(), fmt.Sprint(lost.Records), fmt.Sprint(r.Totals.Committed.Records), fmt.Sprint(r.Totals.Recoverable.Records),
			fmt.Sprint(lost.All()-lost.Records), precision, timestampCell(r.FirstMs), timestampCell(r.LastMs), visible.TextCell(visible.Escape(r.Holders())),
			part.Losses[0].Cause, leader, elected)
	}
	if class := (verdict.Question{LossOnly: true}).Of(x).Class; len(parts) == 0 && class != verdict.OK {
		write(class)
	}
}

func timestampCell(ms int64) string {
	if text, _ := jsonline.Timestamp(ms); text != nil {
		return *text
	}
	return ""
}

func (t *LossCSV) write(cells ...string) {
	row := make([]string, len(lossColumns))
	copy(row, cells)
	_ = t.out.Write(row) // Flush reports the error.
}

// Flush ends the output, and returns the first error of any write.
func (t *LossCSV) Flush() error {
	t.out.Flush()
	return t.out.Error()
}
