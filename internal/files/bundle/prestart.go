package bundle

import (
	"archive/zip"
	"errors"
	"fmt"
	"strings"
)

// PrestartPrefix begins the name of each file of kafsck prestart.
const PrestartPrefix = "prestart-"

// IsPrestartName reports whether kafsck prestart gives this name to a finished file.
func IsPrestartName(name string) bool {
	return strings.HasPrefix(name, PrestartPrefix) && strings.HasSuffix(name, Extension)
}

// Ends is the content of a file of kafsck prestart.
type Ends struct {
	Node string `json:"node"` // cluster id and node id
	// MetadataOffset is where the node's metadata log ended, or -1.
	MetadataOffset int64     `json:"metadataOffset"`
	Logs           []*LogEnd `json:"logs"`
}

// LogEnd is the end of one log, as it was before a start.
type LogEnd struct {
	File      string `json:"file"` // the name of the file that has the batches
	Partition string `json:"partition"`
	TopicID   string `json:"topicId,omitempty"`
	// Last identifies the last intact batch.
	Last LastBatch `json:"last"`
	// HighWatermark is from the checkpoint file that was written at CheckpointUs.
	HighWatermark *int64 `json:"highWatermark,omitempty"`
	CheckpointUs  int64  `json:"checkpointUs,omitempty"`
	// Segments are in ascending order. The first may lack its beginning.
	Segments []EndSegment `json:"segments,omitempty"`
	// LeftOut says why less was kept than the start could truncate. It is "" if nothing was left out.
	LeftOut string `json:"leftOut,omitempty"`
}

// LastBatch is the last intact batch of a log.
type LastBatch struct {
	End   int64  `json:"end"` // the offset after it
	Epoch int32  `json:"epoch"`
	CRC   uint32 `json:"crc"`
}

// EndSegment is a segment from some batch on.
type EndSegment struct {
	Base       int64 `json:"base"`
	Size       int64 `json:"size"`
	ModifiedUs int64 `json:"modifiedUs"`
	// Pieces have its bytes, in order. A bundle of kafsck collect has none.
	Pieces []Ref `json:"pieces,omitempty"`
}

// AddPiece stores bytes of a segment without compressing them.
func (w *Writer) AddPiece(data []byte) Ref {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.put(fmt.Sprintf("%d.raw", w.members), zip.Store, data, data)
}

// Piece returns the position and the size of a piece in the bundle's file.
func (b *Bundle) Piece(ref Ref) (at, size int64, err error) {
	if ref <= 0 || int(ref) >= len(b.members) {
		return 0, 0, Malformed(errors.New("a piece of a segment is missing"))
	}
	return b.members[ref].at, b.members[ref].size, nil
}
