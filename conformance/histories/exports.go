package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"kafsck/internal/historytest"
	"kafsck/records/receipt"
)

// lostExport stands among the shapes for the laws of "export --lost".
const lostExport historytest.Shape = "export"

// export is a file of "kafsck export".
type export struct {
	records    []historytest.ExportedRecord
	partitions []receipt.ExportedPartition
	commits    []receipt.CommittedTransaction
}

func readExport(file string) (x export, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return x, err
	}
	out := historytest.Output{Stdout: string(text)}
	var errs [3]error
	x.records, errs[0] = historytest.Lines[historytest.ExportedRecord](out, "record")
	x.partitions, errs[1] = historytest.Lines[receipt.ExportedPartition](out, receipt.ExportedPartitionType)
	x.commits, errs[2] = historytest.Lines[receipt.CommittedTransaction](out, receipt.CommittedTransactionType)
	return x, errors.Join(errs[:]...)
}

func (x export) provesCommit(r historytest.ExportedRecord) bool {
	return slices.ContainsFunc(x.commits, func(t receipt.CommittedTransaction) bool {
		return t.Partition == r.Partition && t.Has(r.ProducerID, r.ProducerEpoch, r.Offset, r.LeaderEpoch)
	})
}

// exported returns the records in all exports on the desk, by partition. One whose content is wrong breaks a law.
func (o *operator) exported(truth *historytest.Truth) (map[string][]int, error) {
	found := map[string][]int{}
	onDesk, errDesk := filepath.Glob(filepath.Join(o.desk, "*.jsonl"))
	inFolders, errFolders := filepath.Glob(filepath.Join(o.desk, "*", "*.jsonl"))
	for _, file := range slices.Concat(onDesk, inFolders) {
		x, err := readExport(file)
		if err != nil {
			return nil, err
		}
		for _, r := range x.records {
			p := truth.Partition(r.Partition)
			if p == nil || r.Control || isInternal(r.Partition) {
				continue
			}
			i := p.Identify(r)
			if i < 0 {
				o.result.Violate("step/export", "no producer has sent offset %d of epoch %d of %s, as %s has it", r.Offset, r.LeaderEpoch, p.Name, filepath.Base(file))
				continue
			}
			found[p.Name] = append(found[p.Name], p.Original(i))
		}
	}
	return found, errors.Join(errDesk, errFolders)
}
