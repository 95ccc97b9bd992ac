package historytest

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
)

// trace says what the files of a shape show of a lost record, or returns "" if they show nothing.
func (h *History) trace(shape Shape, record int) (string, error) {
	r := h.Records[record]
	for _, b := range h.Brokers {
		if shape == Without(b.ID) {
			continue
		}
		isCopied := shape != Newest || r.Offset >= b.ActiveBase
		switch {
		case isCopied && slices.Contains(b.Stored, record):
			return "copy", nil
		case shape == Renamed:
			continue
		case slices.Contains(b.BelowWatermark, record):
			return "watermark", nil
		case slices.Contains(b.ShownToPrestart, record):
			return "prestart-watermark", nil
		}
		kept, err := isKept(b.Dir(h.Disks), r)
		if kept || err != nil {
			return "prestart-copy", err
		}
	}
	if shape.hasMetadata() && r.DroppedAt >= h.MetadataStart {
		return "metadata", nil
	}
	return "", nil
}

// isKept reports whether a file of prestart has the batch of a record. Those files have batches as Kafka wrote them.
func isKept(logDir string, r Record) (bool, error) {
	files, err := filepath.Glob(filepath.Join(logDir, "prestart-*"))
	if err != nil {
		return false, err
	}
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil || bytes.Contains(content, r.BatchHeader) {
			return err == nil, err
		}
	}
	return false, nil
}
