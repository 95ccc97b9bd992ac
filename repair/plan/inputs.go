package plan

import (
	"errors"
	"path"
	"strings"

	"kafsck/internal/rofs"
	"kafsck/internal/spans"
)

// ErrChanged says that an input has changed since the plan was made.
var ErrChanged = errors.New("changed since it was read")

// NotHashed is the SHA-256 of an input that was not read in full.
const NotHashed = "0000000000000000000000000000000000000000000000000000000000000000"

// TailBytes is how much is hashed at the end of an input. Kafka only appends to a file or replaces it, so the size and
// the end show whether a broker has changed it. Damage elsewhere fails a CRC when the bytes are used.
const TailBytes = 64 << 10

// PlanInput is a file of a root. Apply refuses if one changed, or files were added or removed. A file that no action
// touches is never read, so it has only a size.
type PlanInput struct {
	Root   int    `json:"root"`   // index of Plan.Roots
	File   string `json:"file"`   // slash path below the root: "t-0/00000000000000000000.log"
	Size   int64  `json:"size"`   // bytes
	SHA256 string `json:"sha256"` // hexadecimal, or NotHashed
	// TailSHA256 is the hash of the last TailBytes of a larger file.
	TailSHA256 string `json:"tailSha256,omitempty"`
	// ModifiedUs replaces the hash if the file is known only from a bundle that lacks its content.
	ModifiedUs int64 `json:"modifiedUs,omitempty"`
	// Unreadable lists the bad sectors that the planner met, and read as zeros. It is nil if there were none, and a
	// pointer so that PlanInput stays comparable.
	Unreadable *[]rofs.Range `json:"unreadable,omitempty"`
}

// ReadsAsZeros reports whether a bad sector of the input may be read as zeros. For a file with records, that is allowed
// only if the planner also read the sector as zeros.
func (in *PlanInput) ReadsAsZeros(bad rofs.Range) bool {
	ext := path.Ext(in.File)
	return in.Unreadable != nil && spans.Contains(*in.Unreadable, bad.From, bad.To) || ext != ".log" && ext != ".swap" && ext != ".checkpoint"
}

// Footprint is what some actions read or change.
type Footprint struct {
	files   map[FileKey]bool
	folders map[FileKey]bool // directly below a root
}

// Add records the files that an action names, and the partitions whose checkpoint lines it edits.
func (f *Footprint) Add(a *Action) {
	if f.files == nil {
		f.files, f.folders = map[FileKey]bool{}, map[FileKey]bool{}
	}
	add := func(root int, names ...string) {
		for _, name := range names {
			top, _, _ := strings.Cut(name, "/")
			f.files[At(root, name)], f.folders[At(root, top)] = true, true
		}
	}
	for _, e := range a.Edits {
		add(a.Root, e.File, e.To, e.Snapshot)
		add(a.Root, e.Logs...)
		if e.Line != nil {
			add(a.Root, e.Line.Dir())
		}
		for _, x := range e.Pieces {
			add(x.Root, x.File)
		}
	}
}

// Touches reports whether the actions use anything in the top-level folder of name, such as its partition directory.
// A file directly in the root counts as its own folder.
func (f *Footprint) Touches(root int, name string) bool {
	top, _, _ := strings.Cut(name, "/")
	return f.folders[At(root, top)]
}

// Uses reports whether the actions read or change a file, or were derived from it.
func (f *Footprint) Uses(root int, file string) bool {
	switch path.Base(file) {
	case HighWatermarks, RecoveryPoints, LogStarts, CleanerOffsets, CleanMarker, "meta.properties":
		return true
	case "leader-epoch-checkpoint", "partition.metadata", "quorum-state":
		return f.Touches(root, file)
	}
	return f.files[At(root, file)]
}
