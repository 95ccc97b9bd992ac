package report

import (
	"kafsck/internal/formats/receipt"
)

type lostPartitionLine struct {
	Type string `json:"type"`
	receipt.ExportedPartition
}

type confirmationLine struct {
	Type string `json:"type"`
	receipt.Confirmation
}

// LostPartition writes the line of an export that lists the lost ranges of a partition.
func (j *JSON) LostPartition(p *receipt.ExportedPartition) {
	j.Line(lostPartitionLine{receipt.ExportedPartitionType, *p})
}

// Confirmation writes the line of an export that holds the arguments of the confirming command.
func (j *JSON) Confirmation(arguments []string) {
	j.Line(confirmationLine{receipt.ConfirmationType, receipt.Confirmation{Arguments: arguments}})
}
