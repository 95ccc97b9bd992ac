package historytest

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
)

// The traces of a lost record. Only the last leaves it open which records are lost.
const (
	traceCopy              = "copy"
	traceSetAside          = "set-aside"
	tracePrestartCopy      = "prestart-copy"
	traceWatermark         = "watermark"
	tracePrestartWatermark = "prestart-watermark"
	traceMetadata          = "metadata"
)

// trace says what the files of a shape show of a lost record, or returns "" if they show nothing.
func (h *History) trace(shape Shape, p *Partition, record int) (string, error) {
	r := p.Records[record]
	var found []string
	for _, b := range p.Brokers {
		if shape == Without(b.ID) {
			continue
		}
		isCopied := shape != Newest || r.Offset >= b.ActiveBase
		if isCopied && slices.Contains(b.Stored, record) {
			return traceCopy, nil
		}
		if shape == Renamed {
			continue
		}
		kept, err := isKept(b.Root(h.Disks), r)
		switch {
		case err != nil:
			return "", err
		case kept:
			found = append(found, tracePrestartCopy)
		case isCopied && slices.Contains(b.SetAside, record):
			found = append(found, traceSetAside)
		case slices.Contains(b.BelowWatermark, record):
			found = append(found, traceWatermark)
		case slices.Contains(b.ShownToPrestart, record):
			found = append(found, tracePrestartWatermark)
		}
	}
	switch {
	case len(found) > 0:
		return slices.Min(found), nil
	case shape.hasMetadata() && r.DroppedAt >= h.MetadataStart:
		return traceMetadata, nil
	}
	return "", nil
}

// isKept reports whether a file of prestart on a broker has the batch of a record. Those files have batches as Kafka wrote them.
func isKept(root string, r Record) (bool, error) {
	for _, pattern := range []string{"prestart-*", "d?/prestart-*"} {
		files, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil {
			return false, err
		}
		for _, file := range files {
			content, err := os.ReadFile(file)
			if err != nil || hasBatch(content, r.BatchHeader) {
				return err == nil, err
			}
		}
	}
	return false, nil
}

// hasBatch reports whether a header is followed by the bytes that its length and its CRC ask for.
func hasBatch(content, header []byte) bool {
	const lengthAt, lengthEnd, crcAt = 8, 12, 17
	size := lengthEnd + int(binary.BigEndian.Uint32(header[lengthAt:])) - len(header)
	_, rest, found := bytes.Cut(content, header)
	return found && len(rest) >= size && crc32.Checksum(rest[:size], crc32.MakeTable(crc32.Castagnoli)) == binary.BigEndian.Uint32(header[crcAt:])
}
