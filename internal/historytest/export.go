package historytest

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// ExportedRecord is a line of the type "record".
type ExportedRecord struct {
	Partition                     string
	Offset, TimestampMs           int64
	LeaderEpoch                   int32
	Key, Value                    []byte
	Headers                       []Header
	ProducerID                    int64
	ProducerEpoch                 int16
	Control                       bool
	TransactionState, Mark, Cause string
	MarkOffset                    int64
}

// IsDuplicate reports whether the export says that the leader has the record at MarkOffset.
func (e ExportedRecord) IsDuplicate() bool { return e.Mark == "duplicate" }

// Identify returns the index of an exported record, or -1 if no producer has sent it like that.
func (p *Partition) Identify(e ExportedRecord) int {
	i := p.Find(e.Offset, e.LeaderEpoch)
	if i < 0 || p.Records[i].TimestampMs != e.TimestampMs || !p.Records[i].HasContent(e.Key, e.Value, e.Headers) {
		return -1
	}
	return i
}

// CheckExport applies the laws of "export --lost" to the complete disks, and to the folder that --keep makes of them.
func (h *History) CheckExport() (result Result, err error) {
	a, err := h.answerTo(Complete)
	if err != nil {
		return result, err
	}
	result.Intact = !h.HasLoss()
	direct, errDirect := h.exportLost(h.Disks)
	kept, errKept := h.exportKept()
	if err := errors.Join(errDirect, errKept); err != nil {
		return result, err
	}
	for _, p := range h.Partitions {
		if !p.Serving {
			continue
		}
		saved := p.identifyAll(&result, direct)
		savedLater := p.identifyAll(&result, kept)
		p.marksNoFalseDuplicate(&result, saved)
		for i, r := range p.Records {
			isOwed := p.isLost(i) && !p.isReplaced(i) && p.isStored(i)
			isNamed := a.gradeOfCopy(p, r) != "" // deniesNoLoss judges the others.
			if isOwed && isNamed && !p.isAmong(i, saved) {
				result.Violate("export/omitted", "%v of %s is lost, and the export lacks it: %v", r, p.Name, a)
			}
			if _, isSaved := saved[i]; isSaved && r.isPromised() && !p.isAmong(i, savedLater) {
				result.Violate("export/not-kept", "%v of %s is exported from the disks, but not from the folder of --keep: %v", r, p.Name, a)
			}
		}
	}
	if len(result.Violations) > 0 {
		result.Worsen(Silent)
	}
	return result, nil
}

func (h *History) exportLost(input string) ([]ExportedRecord, error) {
	out, err := h.Kafsck("export", "--lost", "--quiet", input)
	if err == nil && out.Code > 3 {
		err = fmt.Errorf("exit code %d, want an export of %s: %s", out.Code, input, out.Stderr)
	}
	if err != nil {
		return nil, err
	}
	return Lines[ExportedRecord](out, "record")
}

// exportKept removes the inputs of --keep before the export, because the start of a broker would change them.
func (h *History) exportKept() ([]ExportedRecord, error) {
	inputs := filepath.Join(h.Scratch, "before-keep")
	folder := filepath.Join(h.Scratch, "kept")
	if err := Link(h.Disks, inputs, nil); err != nil {
		return nil, err
	}
	if _, err := h.Kafsck("--keep", folder, inputs); err != nil {
		return nil, err
	}
	if err := os.RemoveAll(inputs); err != nil {
		return nil, err
	}
	return h.exportLost(folder)
}

// identifyAll returns the lines of a partition's user records, by their indexes.
func (p *Partition) identifyAll(result *Result, lines []ExportedRecord) map[int]ExportedRecord {
	found := map[int]ExportedRecord{}
	for _, e := range lines {
		if e.Partition != p.Name || e.Control || strings.HasPrefix(p.Name, "__") {
			continue
		}
		i := p.Identify(e)
		_, isRepeated := found[i]
		switch {
		case i < 0:
			result.Violate("export/content", "no producer has sent offset %d of epoch %d of %s, as the export has it", e.Offset, e.LeaderEpoch, p.Name)
		case isRepeated:
			result.Violate("export/twice", "the export has %v of %s twice", p.Records[i], p.Name)
		default:
			found[i] = e
		}
	}
	return found
}

func (p *Partition) isAmong(record int, saved map[int]ExportedRecord) bool {
	return slices.ContainsFunc(append(p.Equals(record), record), func(i int) bool {
		_, isSaved := saved[i]
		return isSaved
	})
}

// marksNoFalseDuplicate is the law that the leader has a duplicate where its mark says, and that this record stands for no
// other one of the same log. The restore sends no duplicate.
func (p *Partition) marksNoFalseDuplicate(result *Result, saved map[int]ExportedRecord) {
	stored := p.Brokers[p.Leader-1].Stored
	markedBy := map[int][]int{}
	for _, i := range slices.Sorted(maps.Keys(saved)) {
		e := saved[i]
		if !e.IsDuplicate() || !p.Records[i].isPromised() {
			continue
		}
		at := slices.IndexFunc(stored, func(own int) bool { return p.Records[own].Offset == e.MarkOffset })
		if at < 0 || !p.Records[stored[at]].Repeats(p.Records[i]) {
			result.Violate("export/false-duplicate", "%v of %s is marked as a duplicate, but the leader lacks it at offset %d", p.Records[i], p.Name, e.MarkOffset)
			continue
		}
		own := stored[at]
		isShared := slices.ContainsFunc(markedBy[own], func(other int) bool { return p.areInOneLog(other, i) && !p.Records[other].IsRetryOf(p.Records[i]) })
		if isShared || (p.isTakenByOther(own, i) && !p.Records[own].isEqualTo(p.Records[i])) {
			result.Violate("export/shared-duplicate", "%v of %s is marked as a duplicate, but offset %d of the leader stands for another record", p.Records[i], p.Name, e.MarkOffset)
		}
		markedBy[own] = append(markedBy[own], i)
	}
}
