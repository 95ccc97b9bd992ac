package cli

import (
	"path/filepath"
	"slices"
	"sync"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/format/archive"
	"kafsck/logdir"
)

// namedDirectory returns the partition directory that is the only path, or nil.
func namedDirectory(c *logdir.Case, paths []string) *logdir.Partition {
	if len(paths) != 1 {
		return nil
	}
	named, err := archive.RealPath(paths[0])
	if err != nil {
		return nil
	}
	for _, d := range c.LogDirs() {
		for _, p := range append(slices.Clip(d.Partitions), d.Metadata) {
			if p != nil && p.HostPath == named {
				return p
			}
		}
	}
	return nil
}

// surroundings lists the directories that named segments lie in, for the browser's map. The verdict does not see them.
type surroundings struct {
	app   *console.App
	lock  sync.Mutex
	cases map[string]*logdir.Case
}

// of returns nil unless the files are in a partition directory that can be listed.
func (s *surroundings) of(named *logdir.Partition) *logdir.Partition {
	dir := named.HostPath
	if _, err := logdir.ParseDirName(filepath.Base(dir)); err != nil {
		return nil
	}
	s.lock.Lock()
	defer s.lock.Unlock()
	if s.cases[dir] == nil {
		c, err := logdir.Discover([]string{dir}, input.DiscoveryOptions(s.app, nil))
		if err != nil {
			return nil
		}
		s.cases[dir] = c
	}
	return namedDirectory(s.cases[dir], []string{dir})
}

func (s *surroundings) close() {
	s.lock.Lock()
	defer s.lock.Unlock()
	for _, c := range s.cases {
		c.Close()
	}
}
