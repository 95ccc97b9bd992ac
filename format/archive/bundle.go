package archive

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"

	"kafsck/format/bundle"
	"kafsck/internal/rofs"
)

// scanBundle builds the directory tree of the files that a bundle lists. A supplement gets no tree.
func (o *Opener) scanBundle(a *Archive, file *io.SectionReader) (err error) {
	if a.Bundle, err = bundle.OpenWith(file, filepath.Base(a.Path), o.Memo); err != nil {
		return err
	}
	a.Bundle.Path = a.Path
	if a.Bundle.Prestart {
		return a.scanEnds(file)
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
				if err := a.addListing(l, ref); err != nil {
					return err
				}
			}
		}
		if err := o.readFormerListings(d); err != nil {
			return err
		}
	}
	return nil
}

// readFormerListings reads the listings that describe no directory, and so are not in the tree.
func (o *Opener) readFormerListings(d *bundle.LogDir) error {
	for _, ref := range d.Former {
		l, err := d.ReadListing(ref)
		if err = errors.Join(err, o.interrupted()); err != nil {
			return err
		}
		d.Bundle.Errors = append(d.Bundle.Errors, l.Errors...)
		d.FormerListings = append(d.FormerListings, l)
	}
	return nil
}

// addListing adds a listed directory to the tree. The file list of a partition directory stays in
// the bundle until it is needed, because a cluster has millions of files.
func (a *Archive) addListing(l *bundle.Listing, ref bundle.Ref) error {
	dir, files := newDir(""), l.Files
	if l.Self != nil && l.Self.Type == "dir" {
		dir = a.memberOf(l.Self)
	}
	a.listings[l.Path], l.Files, l.State, l.Self = l, nil, "", nil
	if l.Facts != 0 {
		dir.listing = &listingRef{l.LogDir, ref}
	}
	err := a.add(l.Path, dir)
	for i := 0; i < len(files) && err == nil; i++ {
		f := &files[i]
		if f.Chunks != nil {
			err = a.budget.addSize(f.Name, f.Size)
		}
		if dir.listing == nil {
			err = errors.Join(err, a.add(l.Path+"/"+f.Name, a.memberOf(f)))
		} else {
			err = errors.Join(err, a.budget.addName(len(f.Name)))
		}
	}
	return err
}

type listingRef struct {
	dir *bundle.LogDir
	ref bundle.Ref
}

// childrenOf returns the entries of a directory. It caches the entries of the directory most
// recently read from a bundle.
func (a *Archive) childrenOf(dir *member) (map[string]*member, error) {
	if dir.listing == nil {
		return dir.children, nil
	}
	if last := a.lastListed.Load(); last != nil && last.listing == dir.listing {
		return last.children, nil
	}
	l, err := dir.listing.dir.ReadListing(dir.listing.ref)
	if err != nil {
		return nil, err
	}
	children := make(map[string]*member, len(l.Files))
	for i, f := range l.Files {
		name := f.Name
		if name != path.Base(name) || !fs.ValidPath(name) || name == "." {
			return nil, bundle.Malformed(fmt.Errorf("a file named %q", name))
		}
		children[name] = a.memberOf(&l.Files[i])
	}
	a.lastListed.Store(&member{listing: dir.listing, children: children})
	return children, nil
}

func (a *Archive) memberOf(f *bundle.File) *member {
	m := &member{name: f.Name, size: max(f.Size, 0), modified: f.ModifiedUs, mode: fs.FileMode(f.Perm).Perm(), source: a.Bundle.Content(f)}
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
	}
	return m
}

// BundleOf returns the bundle that fsys lies in, or nil.
func BundleOf(fsys rofs.FS) *bundle.Bundle {
	if a := Of(fsys); a != nil {
		return a.Bundle
	}
	return nil
}

// ListingOf returns a bundle's listing of a directory, or nil if the directory is not in a bundle.
func ListingOf(fsys rofs.FS, dir string) *bundle.Listing {
	if t, ok := fsys.(tree); ok {
		return t.archive.listings[path.Join(t.dir, dir)]
	}
	return nil
}
