package shard

import (
	"errors"
	"io/fs"
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/check"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/unnamed"
	"kafsck/verdict"
)

// disks is what a shard has seen of full and failing disks, and of lost+found folders.
type disks struct {
	Full      []fullDisk
	Failing   []failingDisk
	LostFound []lostFolder
}

// place is a log directory, with what the steps say about it.
type place struct {
	Broker, Path, Origin       string
	IsBundle, IsLive, IsShared bool
	Space                      *logdir.Space
}

type fullDisk struct {
	// Disk lacks its Dir, which is the first of the places. The others are the remaining directories of that broker.
	Disk   check.FullDisk
	Places []place
}

type failingDisk struct {
	Place place
	Files []string
}

type lostFolder struct {
	Path string
	// Owner is nil unless the folder belongs to a log directory with Kafka's files.
	Owner             *place
	Err               string
	IsDenied, HasLogs bool
}

func placeOf(d *logdir.LogDir) place {
	p := place{Broker: d.Broker.String(), Path: d.Path, Origin: d.Origin(), IsBundle: d.Collected != nil, IsLive: d.Live}
	if d.Space.Full() { // the free space of other disks changes, and a shard that is run again should give the same bytes
		p.Space = d.Space
		p.IsShared = d.Space.Shared
	}
	return p
}

// in completes the directory of a place among the restored inputs, and returns it. It returns nil if they lack it.
func (p place) in(c *logdir.Case) *logdir.LogDir {
	d, found := lists.Find(c.LogDirs(), func(d *logdir.LogDir) bool { return d.Path == p.Path && d.Broker.String() == p.Broker })
	if !found {
		return nil
	}
	d.HostPath = p.Origin
	d.Live = p.IsLive
	d.Space = p.Space
	if p.Space != nil {
		d.Space.Shared = p.IsShared
	}
	if p.IsBundle {
		d.Collected = &bundle.Listing{LogDir: &bundle.LogDir{Source: p.Origin}}
	}
	return d
}

func saveDisks(seen verdict.Disks, folders []unnamed.Folder) (saved disks) {
	for _, x := range seen.Full {
		full := fullDisk{Disk: x, Places: []place{placeOf(x.Dir)}}
		full.Disk.Dir = nil
		for _, d := range x.Dir.Broker.Dirs {
			if d != x.Dir {
				full.Places = append(full.Places, placeOf(d))
			}
		}
		saved.Full = append(saved.Full, full)
	}
	for _, x := range seen.Failing() {
		saved.Failing = append(saved.Failing, failingDisk{placeOf(x.Dir), x.Files})
	}
	for _, f := range folders {
		x := lostFolder{Path: f.Path, IsDenied: f.NeedsRoot(), HasLogs: len(f.Logs) > 0}
		if f.Err != nil {
			x.Err = f.Err.Error()
		}
		if f.Dir != nil {
			x.Owner = new(placeOf(f.Dir))
		}
		saved.LostFound = append(saved.LostFound, x)
	}
	return saved
}

// add joins what another shard has seen.
func (s *disks) add(other disks) {
	if s.Full == nil {
		s.Full = other.Full
	}
	for _, x := range other.Failing {
		at := slices.IndexFunc(s.Failing, func(old failingDisk) bool {
			return old.Place.Broker == x.Place.Broker && old.Place.Path == x.Place.Path
		})
		if at < 0 {
			s.Failing = append(s.Failing, x)
		} else {
			s.Failing[at].Files = lists.Distinct(append(s.Failing[at].Files, x.Files...))
		}
	}
	for _, x := range other.LostFound {
		if !slices.ContainsFunc(s.LostFound, func(old lostFolder) bool { return old.Path == x.Path }) {
			s.LostFound = append(s.LostFound, x)
		}
	}
}

// restore also returns the lost+found folders that could not be read.
func (s *disks) restore(c *logdir.Case) (_ verdict.Disks, unread []unnamed.Folder) {
	var full []check.FullDisk
	for _, x := range s.Full {
		for _, p := range slices.Backward(x.Places) {
			x.Disk.Dir = p.in(c)
		}
		canJudge := x.Disk.Dir != nil && (x.Disk.Freed || x.Disk.Line != "" || x.Disk.Dir.Space != nil)
		if canJudge {
			full = append(full, x.Disk)
		}
	}
	var failing []logdir.FailingDir
	for _, x := range s.Failing {
		if d := x.Place.in(c); d != nil {
			failing = append(failing, logdir.FailingDir{Dir: d, Files: x.Files})
		}
	}
	var withLogs []string
	for _, x := range s.LostFound {
		f := unnamed.Folder{Path: x.Path, Err: errors.New(x.Err)}
		if x.IsDenied {
			f.Err = fs.ErrPermission
		}
		if x.Owner != nil {
			f.Dir = x.Owner.in(c)
		}
		if x.HasLogs {
			withLogs = append(withLogs, x.Path)
		} else {
			unread = append(unread, f)
		}
	}
	return verdict.StoredDisks(full, failing, withLogs), unread
}
