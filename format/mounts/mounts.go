// Package mounts is the file in which kafsck prestart notes on which kernel and file system a log directory was at each start.
package mounts

import (
	"encoding/json"
	"math"
	"slices"
)

// File is its name in the log directory.
const File = ".kafsck-mounts.json"

// MaxBytes is far above the size of any such file.
const MaxBytes = 1 << 20

// maxPeriods reaches further back than the metadata log of a cluster.
const maxPeriods = 100

// Mount identifies one mount of a file system under one running kernel, and a directory on it.
type Mount struct {
	BootID     string `json:"bootId"`
	FileSystem string `json:"fileSystem"`
	Inode      uint64 `json:"inode"`
}

// Period is a time throughout which a directory stayed on one Mount.
type Period struct {
	Mount
	// From and To are where the node's metadata log ended at the first and the last start in it. FromMs is the time of the first.
	From   int64 `json:"from"`
	To     int64 `json:"to"`
	FromMs int64 `json:"fromMs"`
}

// History has the periods, the oldest first.
type History []Period

// Parse returns nil for a damaged file, which then proves nothing.
func Parse(text []byte) (h History) {
	if json.Unmarshal(text, &h) != nil {
		return nil
	}
	return h
}

// WithStart returns the history with a start at which the node's metadata log ends at an offset.
func (h History) WithStart(m Mount, offset, ms int64) History {
	h = slices.Clone(h)
	switch last := len(h) - 1; {
	case last >= 0 && offset < h[last].To: // other files have taken the place of those that the periods describe
		h = nil
	case last >= 0 && h[last].Mount == m:
		h[last].To = offset
		return h
	}
	return append(h[max(len(h)+1-maxPeriods, 0):], Period{Mount: m, From: offset, To: offset, FromMs: ms})
}

// Until returns the history as it is seen from a directory's present mount. If that is still the last one, its period has no end.
func (h History) Until(present Mount) History {
	h = slices.Clone(h)
	if last := len(h) - 1; last >= 0 && h[last].Mount == present {
		h[last].To = math.MaxInt64
	}
	return h
}

// Covers reports whether one period lasted from before a broker process began until after it had ended. The process registered at a
// metadata offset, and no later than a time. prestart runs only between processes.
func (h History) Covers(offset, ms int64) bool {
	return slices.ContainsFunc(h, func(p Period) bool { return p.From <= offset && offset < p.To && p.FromMs <= ms })
}
