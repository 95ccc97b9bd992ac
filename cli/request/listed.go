package request

import (
	"slices"

	"kafsck/format/archive"
	"kafsck/logdir"
)

// listedDirs are the directories for which a broker's configuration stands as the PATH.
type listedDirs struct {
	file string
	dirs []string
	// haveCommonLog is set if two of them have the same partition. Only the file then shows that both are in use, so
	// further commands have to name it too.
	haveCommonLog bool
}

// mark notes in a case which of its directories the file lists.
func (l *listedDirs) mark(c *logdir.Case) {
	var paths []string
	for _, dir := range l.dirs {
		if path, err := archive.RealPath(dir); err == nil { // The discovery has reported the others.
			paths = append(paths, path)
		}
	}
	seen := map[string]bool{}
	for _, d := range c.LogDirs() {
		if !slices.Contains(paths, d.HostPath) {
			continue
		}
		d.IsListed = true
		for _, p := range d.Partitions {
			if p.State == logdir.Live {
				l.haveCommonLog = l.haveCommonLog || seen[p.Name()]
				seen[p.Name()] = true
			}
		}
	}
}
