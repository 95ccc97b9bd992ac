package quorum

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/format/serverprops"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// locatedDirs relates the directories that a node is configured with to those among the inputs. The inputs
// are often copies under other names, so a path that differs proves nothing by itself.
type locatedDirs struct {
	logs       []string
	metadata   string
	configured []string // logs and metadata
	disks      []*logdir.LogDir
	// path is the configured path of each disk whose own path shows it.
	path map[*logdir.LogDir]string
}

func locateDirs(f serverprops.Settings, b *logdir.Broker) *locatedDirs {
	l := &locatedDirs{path: map[*logdir.LogDir]string{}}
	l.logs, l.metadata = f.Dirs()
	if l.configured = l.logs; l.metadata != "" && !slices.Contains(l.logs, l.metadata) {
		l.configured = append(slices.Clone(l.logs), l.metadata)
	}
	l.disks = lists.Without(b.Dirs, func(d *logdir.LogDir) bool { return d.MetaFile == nil })
	closest := func(d *logdir.LogDir) string {
		return onlyBest(l.configured, func(c string) int { return commonEnd(d, c) })
	}
	for _, d := range l.disks {
		if c := closest(d); c != "" && onlyBest(l.disks, func(o *logdir.LogDir) int { return commonEnd(o, c) }) == d {
			l.path[d] = c
		}
	}
	return l
}

// commonEnd counts the trailing path elements that a directory and a configured path have in common.
func commonEnd(d *logdir.LogDir, configured string) (n int) {
	a, b := strings.Split(filepath.ToSlash(d.HostPath), "/"), strings.Split(configured, "/")
	if d.HostPath == "" || d.Collected != nil {
		a = strings.Split(d.Path, "/")
	}
	for n < min(len(a), len(b)) && a[len(a)-1-n] == b[len(b)-1-n] {
		n++
	}
	return n
}

// onlyBest returns the item with the highest score above 0, or the zero value if several have it.
func onlyBest[T any](items []T, score func(T) int) (best T) {
	var none T
	highest := 0
	for _, item := range items {
		if s := score(item); s > highest {
			best, highest = item, s
		} else if s == highest {
			best = none
		}
	}
	return best
}

// allGiven reports whether the inputs hold as many directories as the node is configured with.
func (l *locatedDirs) allGiven() bool {
	return len(l.configured) > 0 && len(l.disks) >= len(l.configured)
}

// allDirsGiven reports whether a node's server.properties shows that none of its directories is left out.
func allDirsGiven(cl *model.Cluster, b *logdir.Broker) bool {
	f, _ := settingsOf(cl, b)
	return locateDirs(f, b).allGiven()
}

// unmatched returns the configured paths that no input is known to be.
func (l *locatedDirs) unmatched() []string {
	return lists.Without(l.configured, func(c string) bool {
		return slices.ContainsFunc(l.disks, func(d *logdir.LogDir) bool { return l.path[d] == c })
	})
}

// notCompared says what the inputs leave open about the configured directories, or returns "".
func (l *locatedDirs) notCompared() string {
	switch names := words.Some(l.unmatched(), 4); {
	case names == "":
		return ""
	case l.allGiven():
		return "the inputs are assumed to be a copy of " + names
	default:
		return "the inputs lack " + l.notGiven() + ", and a missing or unformatted directory can stop the start"
	}
}

// notGiven names the configured directories that are not among the inputs, or returns "".
func (l *locatedDirs) notGiven() string {
	unmatched, n := l.unmatched(), len(l.configured)-len(l.disks)
	switch {
	case n <= 0:
		return ""
	case n < len(unmatched):
		return fmt.Sprintf("%d of %s", n, words.Some(unmatched, 4))
	}
	return words.Some(unmatched, 4)
}

func (l *locatedDirs) obstacle() obstacle {
	if len(l.configured) == 0 {
		return obstacle{}
	}
	const advice = "Correct log.dirs and metadata.log.dir. Do not remove __cluster_metadata-0."
	for _, d := range l.disks {
		switch at := l.path[d]; {
		case d.Metadata == nil:
		case at != "" && at != l.metadata:
			return obstacle{certain: l.allGiven() || commonEnd(d, at) > 1, advice: advice,
				why: "it makes " + l.metadata + " the metadata directory (metadata.log.dir, or else the first of log.dirs), but the metadata log is in " + at}
		case len(d.Partitions) > 0 && !slices.Contains(l.logs, l.metadata):
			return obstacle{advice: advice,
				why: fmt.Sprintf("it has metadata.log.dir=%s, which is not in log.dirs, but %s is in one directory with the partitions", l.metadata, d.Metadata.Dir)}
		}
	}
	if len(l.disks) <= len(l.configured) {
		return obstacle{}
	}
	var others []string
	for _, d := range l.disks {
		if l.path[d] == "" {
			others = append(others, d.Path)
		}
	}
	return obstacle{advice: "List every directory of the node in log.dirs, in the former order.",
		why: fmt.Sprintf("log.dirs and metadata.log.dir name %s, but the node has %d. It starts without the logs in %s%s",
			words.Count(len(l.configured), "directory", "directories"), len(l.disks), words.When(len(l.unmatched()) > 0, "some of "), words.Some(others, 4))}
}
