package collect

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"

	"kafsck/format/bundle"
	"kafsck/replica"
)

// removedDir is a -delete directory that the broker has removed since its first bundle, as it does within a minute. The
// supplement records that it was looked for, or else the steps would ask for its records for ever.
type removedDir struct {
	dir      *logDir
	path     string
	requests []Request
}

// findRemoved returns the requested -delete directories that a log directory no longer has.
func (x *collection) findRemoved(d *logDir) (list []removedDir) {
	byName := map[string][]Request{}
	for _, r := range x.Ranges {
		if r.State == replica.Delete && r.LogDir == d.HostPath && r.isFor(d.Broker) {
			byName[r.Dir] = append(byName[r.Dir], r)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		if _, err := d.FS.Lstat(path.Join(d.Root, name)); errors.Is(err, fs.ErrNotExist) {
			list = append(list, removedDir{d, path.Join(d.Path, name), byName[name]})
		}
	}
	return list
}

// saveRemoved writes a listing that has the requested ranges, and no log.
func (x *collection) saveRemoved(gone removedDir) bundle.Ref {
	var facts bundle.Facts
	for _, r := range gone.requests {
		facts.Ranges = append(facts.Ranges, r.Range)
	}
	return x.AddListing(&bundle.Listing{Path: gone.path, ReadFromMs: now(), ReadToMs: now(), Facts: x.AddJSON(factsName, facts)})
}
