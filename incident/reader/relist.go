package reader

import (
	"cmp"
	"slices"

	"kafsck/incident/model"
	"kafsck/logdir"
)

// Attempts is how often a partition is read if a running broker keeps replacing its files.
const Attempts = logdir.ListAttempts

// Replaced reports whether reading a partition has failed, and a running broker has replaced some of its files since.
func Replaced(p *model.Partition) bool {
	return len(p.Errors) > 0 && listAgain(p.Dirs) != nil
}

// current returns the directories as they are now. The inputs may have been listed long before a partition's turn.
func (g *PartitionDirs) current() *PartitionDirs {
	dirs := listAgain(g.dirs)
	if dirs == nil {
		return g
	}
	again := *g
	again.dirs = dirs
	return &again
}

// listAgain lists the directories of running brokers again. It returns nil unless compaction or retention has replaced
// files in one of them.
func listAgain(dirs []model.ReplicaDir) []model.ReplicaDir {
	list := slices.Clone(dirs)
	replaced := false
	for i, m := range dirs {
		if now, isReplaced := logdir.ListAgain(m.Dir); now != m.Dir {
			replaced = replaced || isReplaced
			list[i].Dir = now
			list[i].FirstListing = cmp.Or(m.FirstListing, m.Dir)
		}
	}
	if !replaced {
		return nil
	}
	return list
}
