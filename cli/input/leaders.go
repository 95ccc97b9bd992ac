package input

import (
	"path/filepath"
	"slices"

	"kafsck/format/archive"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// LeaderCopies returns the live logs that the paths of --leader name, at most one of each partition.
func LeaderCopies(c *logdir.Case, paths []string) (copies []*logdir.Partition, err error) {
	byName := map[string]*logdir.Partition{}
	for _, path := range paths {
		named := logsAt(c, path)
		live := lists.Filter(named, func(p *logdir.Partition) bool { return p.State == logdir.Live })
		switch {
		case len(named) == 0:
			return nil, exit.Usagef("--leader %s: no log among the inputs has this path", path).Hint("want PARTITION=ID, such as orders-0=2, or a path that is also given as a PATH")
		case len(live) == 0:
			return nil, exit.Usagef("--leader %s: a -%s directory cannot lead", path, named[0].State).Hint("to treat it as the leader's log, copy it under another name")
		}
		for _, p := range live {
			if other := byName[p.Name()]; other != nil && other != p {
				return nil, exit.Usagef("--leader %s: %s and %s are copies of one partition, and only one can lead", path, other.Dir, p.Dir)
			}
			byName[p.Name()] = p
		}
		copies = append(copies, live...)
	}
	return copies, nil
}

// logsAt returns the logs that a path is, contains or is a file of.
func logsAt(c *logdir.Case, path string) []*logdir.Partition {
	host, err := archive.RealPath(path)
	return lists.Filter(slices.Collect(c.AllPartitions()), func(p *logdir.Partition) bool {
		for f := range p.AllFiles() {
			isThisPipe := p.HostPath == "" && f.Path == path
			if isThisPipe || filepath.Join(p.HostPath, f.Name) == host {
				return true
			}
		}
		rest, outside := filepath.Rel(host, p.HostPath)
		return err == nil && outside == nil && filepath.IsLocal(rest)
	})
}
