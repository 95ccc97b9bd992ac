package historytest

import (
	"errors"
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
		kept, errKept := isKept(b.Root(h.Disks), r)
		isSetAside, errSetAside := h.isSetAside(shape, p, b, record)
		switch err := errors.Join(errKept, errSetAside); {
		case err != nil:
			return "", err
		case kept:
			found = append(found, tracePrestartCopy)
		case isSetAside:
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

// isSetAside reports whether a shape has a record in a .deleted file, or in a -stray or -delete directory. The shape Newest
// leaves out files by their names, which do not say how far they reach.
func (h *History) isSetAside(shape Shape, p *Partition, b Broker, record int) (bool, error) {
	found := slices.Contains(b.SetAside, record)
	if !found || shape != Newest {
		return found, nil
	}
	return isInFolders([]string{b.Root(filepath.Join(h.Scratch, string(shape)))}, p.Name, p.Records[record])
}
