package report

import (
	"io"

	"kafsck/report/diagnosis"
)

type (
	// LossCSV writes the rows of kafsck loss --csv.
	LossCSV = diagnosis.LossCSV
	// DiffRecords gathers the records that kafsck diff --records shows.
	DiffRecords = diagnosis.DiffRecords
)

// NewLossCSV begins with the header.
func NewLossCSV(w io.Writer) *LossCSV { return diagnosis.NewLossCSV(w) }
