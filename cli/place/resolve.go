package place

import (
	"path/filepath"
	"slices"

	"kafsck/format/archive"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// Rule says which files stand for their directory. All entries of a directory always do, as in LOGDIR/*.
type Rule uint8

// The rules. Each includes those before it.
const (
	AllEntries Rule = iota
	// AllSegments takes all segments of a partition for that partition. It adds no record.
	AllSegments
	// Checkpoints takes a checkpoint or an index for its directory, because only the log shows whether it is right.
	Checkpoints
	// AnySegment is for a question about entire partitions.
	AnySegment
)

// findAll takes a path that does not exist as Outside, so that the discovery reports it.
func (f *Finder) findAll(paths []string) (places []Place) {
	for _, path := range paths {
		p := f.Find(target(path))
		if p.Kind != Outside {
			if _, err := f.Opener.Stat(path); err != nil {
				p = Place{}
			}
		}
		p.Path = path
		places = append(places, p)
	}
	return places
}

// Directories replaces the files that stand for a directory by that directory. onlyNodeFiles is set if each path is a file
// of a log directory itself.
func (f *Finder) Directories(paths []string, rule Rule) (resolved []string, onlyNodeFiles bool) {
	places := f.findAll(paths)
	inLogDir := map[string][]Place{}
	inPartition := map[string][]Place{}
	for _, p := range places {
		lists.AppendAt(inLogDir, p.LogDir, p)
		lists.AppendAt(inPartition, p.Dir, p)
	}
	isTaken := map[string]bool{}
	for dir, list := range inLogDir {
		isTaken[dir] = dir != "" && f.standForLogDir(list, rule)
	}
	for dir, list := range inPartition {
		isTaken[dir] = dir != "" && f.standForPartition(list, rule)
	}
	onlyNodeFiles = rule >= Checkpoints
	isListed := map[string]bool{}
	for _, p := range places {
		onlyNodeFiles = onlyNodeFiles && p.Kind == NodeFile
		path := p.Path
		switch {
		case isTaken[p.LogDir]:
			path = p.LogDir
		case isTaken[p.Dir]:
			path = p.Dir
		case p.Kind == NodeFile && rule >= Checkpoints && slices.ContainsFunc(inLogDir[p.LogDir], isOfPartition):
			continue // it is read with those partitions
		}
		if path == p.Path || !isListed[path] {
			resolved = append(resolved, path)
		}
		isListed[path] = true
	}
	return resolved, onlyNodeFiles
}

func isOfPartition(p Place) bool { return p.Kind == Partition || p.Kind == PartitionFile }

func hasKind(list []Place, kind Kind) bool {
	return slices.ContainsFunc(list, func(p Place) bool { return p.Kind == kind })
}

func (f *Finder) standForLogDir(list []Place, rule Rule) bool {
	if !hasKind(list, NodeFile) {
		return false
	}
	areNodeFiles := !slices.ContainsFunc(list, func(p Place) bool { return p.Kind != NodeFile })
	return (rule >= Checkpoints && areNodeFiles) || f.areAll(list, list[0].LogDir, nil)
}

func (f *Finder) standForPartition(list []Place, rule Rule) bool {
	switch {
	case hasKind(list, Partition):
		return false
	case rule == AllEntries || hasKind(list, Leftover) || list[0].IsOfMetadata():
		return f.areAll(list, list[0].Dir, nil)
	case rule == AnySegment, rule == Checkpoints && hasKind(list, PartitionFile):
		return true
	}
	// A broker would load a .swap file in place of named segments, so such a file is not optional.
	isOptional := func(name string) bool {
		return kindInPartition(name) != Segment && (rule != AllSegments || logdir.SuffixOf(name) != logdir.Swap)
	}
	return f.areAll(list, list[0].Dir, isOptional)
}

// ReplacedSegments returns the real paths of the partition directories that Directories has put in place of segments.
func (f *Finder) ReplacedSegments(typed, resolved []string) (dirs []string) {
	stays := map[string]bool{}
	for _, path := range resolved {
		stays[path] = true
	}
	for _, p := range f.findAll(typed) {
		if p.Kind != Segment || stays[p.Path] {
			continue
		}
		if real, err := archive.RealPath(absolute(p.Dir)); err == nil {
			dirs = append(dirs, real)
		}
	}
	return lists.Distinct(dirs)
}

// areAll reports whether some paths are all entries of a folder, apart from the optional ones.
func (f *Finder) areAll(list []Place, dir string, isOptional func(name string) bool) bool {
	isNamed := map[string]bool{}
	for _, p := range list {
		isNamed[filepath.Base(p.Path)] = true
	}
	names, err := f.names(dir)
	if isOptional != nil {
		names = slices.DeleteFunc(names, isOptional)
	}
	return err == nil && !slices.ContainsFunc(names, func(name string) bool { return !isNamed[name] })
}

// Selection is some PATHs, with each partition directory replaced by its log directory.
type Selection struct {
	Paths []string
	// Parts are those partition directories, and Others are the PATHs that stay.
	Parts  []Place
	Others []string
}

// Select returns the log directories in which some PATHs select partitions.
func (f *Finder) Select(paths []string) (s Selection) {
	places := f.findAll(paths)
	isPart := func(p Place) bool { return p.Kind == Partition && !p.IsOfMetadata() }
	s.Parts = lists.Filter(places, isPart)
	isListed := map[string]bool{}
	for _, p := range s.Parts {
		isListed[absolute(p.LogDir)] = false
	}
	for _, p := range places {
		dir := absolute(p.LogDir)
		wasListed, hasPart := isListed[dir]
		switch {
		case p.Kind != Partition || !hasPart:
			s.Paths = append(s.Paths, p.Path)
			s.Others = append(s.Others, p.Path)
		case !wasListed:
			s.Paths = append(s.Paths, p.LogDir)
			isListed[dir] = true
		}
	}
	return s
}

// AddsReplica reports whether a log directory has a replica of a selected partition that no PATH names.
func (f *Finder) AddsReplica(s Selection) bool {
	var dirs, names []string
	isNamed := map[string]bool{}
	for _, p := range s.Parts {
		name := (&logdir.Partition{Topic: p.Name.Topic, Partition: p.Name.Partition}).Name()
		dirs = append(dirs, absolute(p.LogDir))
		names = append(names, name)
		isNamed[absolute(p.Dir)] = true
	}
	names = lists.Distinct(names)
	for _, dir := range lists.Distinct(dirs) {
		for _, name := range names {
			if path := filepath.Join(dir, name); !isNamed[path] {
				if _, err := f.Opener.Stat(path); err == nil {
					return true
				}
			}
		}
	}
	return false
}
