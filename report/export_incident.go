package report

import "kafsck/records/receipt"

type lostPartitionLine struct {
	Type string `json:"type"`
	receipt.ExportedPartition
}

type removedPartitionLine struct {
	Type string `json:"type"`
	receipt.RemovedPartition
}

type confirmationLine struct {
	Type string `json:"type"`
	receipt.Confirmation
}

// LostPartition writes the line of an export that lists the lost ranges of a partition.
func (j *JSON) LostPartition(p *receipt.ExportedPartition) {
	j.Line(lostPartitionLine{receipt.ExportedPartitionType, *p})
}

// RemovedPartition writes the line of an export that says how Kafka had removed a partition's records.
func (j *JSON) RemovedPartition(p *receipt.RemovedPartition) {
	j.Line(removedPartitionLine{receipt.RemovedPartitionType, *p})
}

func (j *JSON) Confirmation(arguments []string) { j.ConfirmationOf(arguments, 0) }

// ConfirmationOfUnproved is ConfirmationOf for an export of records whose outcome no file proves.
func (j *JSON) ConfirmationOfUnproved(arguments []string, paths int) {
	j.Line(confirmationLine{receipt.ConfirmationType, receipt.Confirmation{Arguments: arguments, Paths: paths, Unproved: true}})
}

// ConfirmationOf is Confirmation for arguments that end with the given number of paths.
func (j *JSON) ConfirmationOf(arguments []string, paths int) {
	j.Line(confirmationLine{receipt.ConfirmationType, receipt.Confirmation{Arguments: arguments, Paths: paths}})
}
