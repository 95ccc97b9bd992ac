package apply

import (
	"fmt"
	"io/fs"

	"kafsck/repair/plan"
)

type (
	// Done is the record of a run, as written to repair.json.
	Done    = plan.Done
	NotDone = plan.NotDone
)

// lostManifest is lost+found/manifest.json.
type lostManifest struct {
	Type    string         `json:"type"`
	Version int            `json:"version"`
	Plan    string         `json:"plan"`
	Dropped []plan.Dropped `json:"dropped"`
}

func (d *drop) told() plan.Dropped {
	t := plan.Dropped{Root: d.root.Path, File: d.file, From: d.from, To: d.to, Kept: d.kept(), SHA256: d.sum}
	if info := d.root.infos[d.file]; info != nil && d.to == info.Size() {
		t.HoleBytes = min(holeBytes(info), d.to-d.from)
	}
	if d.action != nil {
		t.Action = d.action.ID
	}
	if k := d.said; k != nil {
		t.FromOffset, t.ToOffset, t.Epoch, t.Why = k.From, k.To, k.Epoch, k.Why
	}
	return t
}

// holeBytes returns how much of a file occupies no disk space. info may be nil.
func holeBytes(info fs.FileInfo) int64 {
	if info == nil {
		return 0
	}
	allocated, _ := mayOverwrite(info)
	return max(info.Size()-allocated, 0)
}

// count adds a file to one of the counters of the record.
func (x *run) count(counter *int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	*counter++
}

func (x *run) note(format string, args ...any) {
	x.done.Notes = append(x.done.Notes, fmt.Sprintf(format, args...))
}

// countBytes adds up the files that were made. Of a segment that is changed in place, only the new bytes count.
func (x *run) countBytes() {
	for _, t := range x.l.files {
		if t.splice != nil {
			x.done.Files.Bytes += t.splice.New
		} else if !x.stays(t) {
			x.done.Files.Bytes += t.size - holeBytes(t.root.infos[t.from])
		}
	}
}
