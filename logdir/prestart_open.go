package logdir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"kafsck/format/archive"
	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
)

// prestartFile is a file of kafsck prestart among the inputs.
type prestartFile struct {
	*bundle.Bundle
	in    *input
	shown string
	owner Owner
}

// openPrestartFiles opens those of a folder.
func (d *discovery) openPrestartFiles(f *folder) {
	if d.Opener == nil || d.IgnorePrestart {
		return
	}
	for _, name := range f.prestart {
		var owner Owner
		if info, err := f.in.fsys.Lstat(f.nameOf(name)); err == nil {
			owner = OwnerOf(info)
		}
		top, err := d.enter(f, &entry{name: name})
		if errors.Is(err, fs.ErrPermission) {
			err = privateTo(owner)
		}
		if err != nil {
			d.fail(f.shownOf(name), err)
			continue
		}
		for file := range lists.Pointers(d.prestart) {
			if file.Bundle == archive.BundleOf(top.in.fsys) {
				file.owner = owner
				d.readLostList(f, bundle.LostListName(name), file.Ends)
			}
		}
	}
}

func privateTo(o Owner) error {
	owner := "the broker's user"
	if o.Known {
		owner = fmt.Sprintf("the user with id %d", o.UID)
	}
	return fmt.Errorf("%w: it has records that kafsck prestart kept, and is private to %s; run kafsck as that user", fs.ErrPermission, owner)
}

// readLostList fills in LogEnd.Lost.
func (d *discovery) readLostList(f *folder, name string, ends *bundle.Ends) {
	text, err := rofs.ReadFile(f.in.fsys, f.nameOf(name), bundle.MaxMember)
	var lost map[string]*bundle.LostRange
	if err == nil {
		err = json.Unmarshal(text, &lost)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		d.note(NotePrestart, []string{f.shownOf(name)}, "%q lists what a start has truncated, but could not be read: %v", f.shownOf(name), plainError(err))
	}
	for _, l := range ends.Logs {
		l.Lost = lost[l.Partition]
	}
}

// notePrestartFile remembers an input if it is a file of kafsck prestart, under whatever name.
func (d *discovery) notePrestartFile(in *input, shown string) {
	b := archive.BundleOf(in.fsys)
	if b == nil || !b.Prestart || (in.host != "" && in.host != b.Path) { // a PATH inside it is an ordinary partition
		return
	}
	if !slices.ContainsFunc(d.prestart, func(f prestartFile) bool { return f.Bundle == b }) {
		d.prestart = append(d.prestart, prestartFile{Bundle: b, in: in, shown: shown})
	}
}

// ErrPrestartDamaged is the error of a damaged file of kafsck prestart, for a verb that needs all of its records.
var ErrPrestartDamaged = errors.New("it is damaged, so some of its records may not have been read; kafsck salvage --scan finds every intact batch in it")

// listPrestartFilesAlone takes each file for a log directory, if there is no real one.
func (d *discovery) listPrestartFilesAlone() {
	if !d.PrestartAlone || len(d.dirs) > 0 {
		return
	}
	for _, f := range d.prestart {
		d.logDir(d.list(f.in, ".", f.shown, f.in.info, false), nil)
		if f.Ends.Damaged {
			d.fail(f.shown, ErrPrestartDamaged)
		}
	}
	d.prestart = nil
}
