package main

import (
	"errors"
	"hash/crc32"
	"strings"

	"kafsck/internal/historytest"
)

// These stand among the shapes for the laws on a damaged offset checkpoint. The script decides which fault the first one takes.
const (
	oneCheckpoint  historytest.Shape = "checkpoint"
	eachCheckpoint historytest.Shape = "each-checkpoint"
)

func checkCheckpoints(h *historytest.History, shape historytest.Shape) (result historytest.Result, err error) {
	faults, err := historytest.CheckpointFaults(h.Disks)
	if shape == oneCheckpoint && len(faults) > 0 {
		at := int(crc32.ChecksumIEEE([]byte(strings.Join(h.Script, "\n")))>>1) % len(faults)
		faults = faults[at : at+1]
	}
	for _, f := range faults {
		err = errors.Join(err, h.CheckCheckpoint(&result, f))
	}
	return result, err
}
