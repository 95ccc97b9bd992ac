package archive

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"path/filepath"

	"kafsck/internal/bundle"
	"kafsck/internal/rofs"
)

// scanBundle makes a tree of what a bundle lists. A supplement has none.
func (o *Opener) scanBundle(a *Archive, file *io.SectionReader) (err error) {
	if a.Bundle, err = bundle.Open(file, filepath.Base(a.Path)); err != nil {
		return err
	}
	a.listings = map[string]*bundle.Listing{}
	for _, d := range a.Bundle.LogDirs {
		for _, ref := range d.Listings {
			l, err := d.ReadListing(ref)
			if err = errors.Join(err, o.interrupted()); err != nil {
				return err
			}
			a.Bundle.Errors = append(a.Bundle.Errors, l.Errors...)
			if o.bundles.Add(l); !a.Bundle.Supplement {
				if err := a.addListing(l); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (a *Archive) addListing(l *bundle.Listing) error {
	a.listings[l.Path] = l
	if err := a.add(l.Path, newDir("")); err != nil {
		return err
	}
	for i := range l.Files {
		f := &l.Files[i]
		m := &member{size: max(f.Size, 0), modified: f.ModifiedUs, mode: fs.FileMode(f.Perm).Perm(), source: a.Bundle.Content(f)}
		switch f.Type {
		case "":
		case "dir":
			m.mode |= fs.ModeDir
		default:
			m.mode |= fs.ModeIrregular
		}
		if f.Owner != nil {
			m.uid, m.gid, m.hasOwner = f.Owner[0], f.Owner[1], true
		}
		if m.source != nil {
			m.extents = []extent{{0, m.size, 0}}
			if err := a.budget.addSize(f.Name, m.size); err != nil {
				return err
			}
		}
		if err := a.add(l.Path+"/"+f.Name, m); err != nil {
			return err
		}
	}
	l.Files, l.State = nil, "" // 100,000 listings stay in memory
	return nil
}

// BundleOf returns the bundle that fsys lies in, or nil.
func BundleOf(fsys rofs.FS) *bundle.Bundle {
	if a := Of(fsys); a != nil {
		return a.Bundle
	}
	return nil
}

// ListingOf returns what a bundle says about a directory; nil if it lies in none.
func ListingOf(fsys rofs.FS, dir string) *bundle.Listing {
	if t, ok := fsys.(tree); ok {
		return t.archive.listings[path.Join(t.dir, dir)]
	}
	return nil
}
