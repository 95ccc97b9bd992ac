package logdir

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"kafsck/format/archive"
	"kafsck/internal/lazy"
	"kafsck/internal/visible"
)

// This file holds the rule for what discovery does not use: a PATH, and anything that may hold a
// broker or records, goes to Case.Errors. All else is clutter and is only listed as unknown.

// leftOut is something that may hold records and was not loaded.
type leftOut struct {
	host string
	PathError
}

func (d *discovery) leaveOut(f *folder, name string, why error) {
	if d.Opener != nil {
		d.leftOut = append(d.leftOut, leftOut{f.in.hostPath(f.nameOf(name)), PathError{f.shownOf(name), why}})
	}
}

// isSetAside reports whether a folder is never searched. Such folders come from a repair, a file system check, or a zip
// archive made on macOS.
func isSetAside(name string) bool {
	return name == "lost+found" || name == "__MACOSX" || repairFolder().MatchString(name)
}

// remoteObject matches the name of a segment in tiered storage, which has a base offset and a segment id. Such a file
// is not misplaced, and kafsck learns about it from __remote_log_metadata.
var remoteObject = lazy.Regexp(`^\d{20}-[-\w]{22}\.log$`)

// checkUnused applies the rule to an entry that has no place in the case.
func (d *discovery) checkUnused(f *folder, e *entry) {
	isSearched := d.Opener != nil && !d.readsOnlyKnownNames(f)
	if !isSearched || e.standsFor != "" || remoteObject().MatchString(e.name) {
		return
	}
	if c := d.inspect(f, e); c.segment {
		if !d.redundant(f, e) {
			d.leaveOut(f, e.name, strayRecords(e.name, cmp.Or(f.in.hostPath(f.nameOf(e.name)), f.shownOf(e.name)), c))
		}
	} else if holds, err := d.holdsRecords(f, e, 0); err != nil {
		d.leaveOut(f, e.name, plainError(err))
	} else if holds {
		d.leaveOut(f, e.name, errors.New("contains segments, but is not where a broker keeps them; give it as a PATH of its own"))
	}
}

func strayRecords(name, path string, c content) error {
	what := "holds records"
	if c.compressed {
		what = "holds compressed records"
	}
	return fmt.Errorf("%s, but a broker ignores this file name. If they belong in the log, restore the file as %020d.log; otherwise move it away. To see them: %s",
		what, baseOf(name, c), visible.Command("kafsck", "dump", path))
}

// holdsRecords searches a directory or an archive for a segment that is not empty.
func (d *discovery) holdsRecords(f *folder, e *entry, depth int) (holds bool, err error) {
	var below *folder
	switch c := d.inspect(f, e); {
	case e.info == nil || e.link || isSetAside(e.name) || remoteObject().MatchString(e.name):
		return false, nil
	case !e.isDir() && !c.archive:
		return c.segment || depth > 0 && e.info.Size() > 0 && parseFileName(e.ownName()).kind == KindLog, nil
	case depth > maxDepth || d.folders > d.maxFolders:
		return false, errors.New("nested too deeply, or too many folders to search; give it as a PATH of its own")
	case c.archive:
		if below, err = d.enter(f, e); err != nil {
			return false, err
		}
	default:
		below = d.listChild(f, e)
	}
	d.folders++
	for i := range below.entries {
		if holds, err = d.holdsRecords(below, &below.entries[i], depth+1); holds || err != nil {
			return holds, err
		}
	}
	return false, below.err
}

var (
	anyNumber  = lazy.Regexp(`\d+`)
	brokerName = lazy.Regexp(`(?i)^(broker|kafka|node|controller)[-_]?\d+$`)

	// Bundles store this text as the only sign of such a folder, so it must not change.
	errNoLogDir = errors.New("no log directory in it; is the volume mounted, and did the copy finish?")
)

// HasNoLogDir reports whether the path is a folder without a log directory in it, such as a mount point.
func (e PathError) HasNoLogDir() bool { return errors.Is(e.Err, errNoLogDir) }

// checkEmptyBrokers reports folders and archives without a log directory that are named like their siblings which have
// one, such as an empty broker-1 beside broker-2.
func (d *discovery) checkEmptyBrokers(f *folder, used map[string]bool, children map[string]*folder) {
	pattern := func(name string) string { return anyNumber().ReplaceAllString(archive.Stem(name), "0") }
	patterns, stems := map[string]bool{}, map[string]bool{}
	for name := range used {
		patterns[pattern(name)], stems[archive.Stem(name)] = true, true
	}
	for i := range f.entries {
		e := &f.entries[i]
		child := children[e.name]
		searched := child != nil && child.err == nil && child.kind() == plainFolder
		if len(used) == 0 || stems[archive.Stem(e.name)] || !searched && !d.inspect(f, e).archive {
			continue
		}
		mountPoint := searched && (len(child.entries) == 0 && brokerName().MatchString(e.name) || len(child.entries) == 1 && child.entry("lost+found") != nil)
		if mountPoint || patterns[pattern(e.name)] {
			d.leaveOut(f, e.name, errNoLogDir)
		}
	}
}

// reportUnused ends the discovery. It runs last, because something that was left out in one place may also have been
// given as a PATH.
func (d *discovery) reportUnused() {
	for _, l := range d.leftOut {
		if !slices.ContainsFunc(d.inputs, func(in *input) bool { return in.host == l.host }) {
			d.Errors = append(d.Errors, l.PathError)
		}
	}
	if len(d.dirs) > 0 && d.Opener != nil { // else the caller says that there is nothing at all
		d.Errors = append(d.Errors, d.emptyPaths...)
	}
	if len(d.appleDoubles) > 0 {
		d.note(NoteName, d.appleDoubles[:1], "files named ._* were made by macOS and are ignored (%d, such as %q); delete them before a broker starts on this copy", len(d.appleDoubles), d.appleDoubles[0])
	}
	if len(d.compressed) > 0 {
		d.note(NoteName, d.compressed, "decompressed for reading: %s; a broker cannot read such files until you decompress them", quoted(d.compressed))
	}
}

// describeOrigin records what the content of a partition's file has shown.
func (d *discovery) describeOrigin(f *folder, e *entry, file *File) {
	name, compressed := uncompressedName(e.name)
	switch {
	case e.replacedBy != "":
		file.Kind, file.Why = KindOther, fmt.Sprintf("empty; its records are in %q", e.replacedBy)
	case e.standsFor == "":
		if strings.HasPrefix(e.name, "._") && d.inspect(f, e).appleDouble {
			file.Kind, file.Why = KindOther, "made by macOS to keep the attributes of another file"
			d.appleDoubles = append(d.appleDoubles, file.Path)
		}
	case !compressed || name != e.standsFor || f.entry(name) != nil:
		file.Renamed = true
	case e.err == nil:
		d.compressed = append(d.compressed, file.Path)
	}
}
