package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"kafsck/internal/historytest"
)

// repairedEpochs stands among the shapes for the law that a leader-epoch-checkpoint which is written from all disks gives
// each record its epoch. Another replica can have the same bytes in another epoch.
const repairedEpochs historytest.Shape = "epochs"

type epochStart struct {
	epoch  int32
	offset int64
}

func checkRepairedEpochs(h *historytest.History) (historytest.Result, error) {
	result := historytest.Result{Intact: true}
	p := h.Orders()
	for _, b := range p.Brokers {
		if len(b.Stored) == 0 {
			continue
		}
		entries, err := repairEpochs(h, b)
		if errors.Is(err, fs.ErrNotExist) { // kafsck has refused.
			result.Worsen(historytest.Doubt)
			continue
		}
		if err != nil {
			return result, err
		}
		start, err := startAfterLoading(h, p, b)
		if err != nil {
			return result, err
		}
		for _, i := range b.Stored {
			r := p.Records[i]
			isServed := r.Offset >= start && !r.Deleted
			if isServed && epochAt(entries, r.Offset) != r.Epoch {
				result.Worsen(historytest.Silent)
				result.Violate("wrong-epoch", "broker %d has %v, but its repaired checkpoint has %v", b.ID, r, entries)
			}
		}
	}
	return result, nil
}

// startAfterLoading returns the offset below which a broker needs no epochs. A truncation can lower the log start before
// the checkpoint has it. The next start then takes the checkpoint's, and LogLoader cuts the epochs there.
func startAfterLoading(h *historytest.History, p *historytest.Partition, b historytest.Broker) (int64, error) {
	text, err := os.ReadFile(filepath.Join(h.Disks, filepath.Dir(b.Dir), "log-start-offset-checkpoint"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		var topic string
		var partition, start int64
		_, err := fmt.Sscan(line, &topic, &partition, &start)
		if err == nil && fmt.Sprint(topic, "-", partition) == p.Name && start < b.End {
			return max(start, b.Start), nil
		}
	}
	return b.Start, nil
}

// repairEpochs damages one broker's checkpoint in a copy of the disks, and returns the entries of the file that kafsck writes.
func repairEpochs(h *historytest.History, b historytest.Broker) ([]epochStart, error) {
	disks := filepath.Join(h.Scratch, fmt.Sprint(repairedEpochs, "-", b.ID))
	file := filepath.Join(disks, b.Dir, epochsFile)
	err := historytest.Link(h.Disks, disks, func(path string) bool { return path == filepath.Join(h.Disks, b.Dir, epochsFile) })
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(file, []byte("junk"), 0o644); err != nil {
		return nil, err
	}
	out, err := h.Kafsck("repair", "epochs", disks, "--json", "--out", disks+"-out")
	if err == nil && out.Code > exitRefused {
		err = fmt.Errorf("repair epochs exits with %d: %s", out.Code, out.Stderr)
	}
	if err != nil {
		return nil, err
	}
	lines, err := readLines(filepath.Join(disks+"-out", b.Dir, epochsFile))
	if err != nil {
		return nil, err
	}
	const headerLines = 2 // the version and the count
	entries := make([]epochStart, len(lines)-headerLines)
	for i, line := range lines[headerLines:] {
		if _, err := fmt.Sscan(line, &entries[i].epoch, &entries[i].offset); err != nil {
			return nil, err
		}
	}
	return entries, nil
}

// epochAt returns -1 below the first entry.
func epochAt(entries []epochStart, offset int64) int32 {
	epoch := int32(-1)
	for _, e := range entries {
		if e.offset <= offset {
			epoch = e.epoch
		}
	}
	return epoch
}
