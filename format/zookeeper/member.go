package zookeeper

import (
	"slices"
	"strings"
	"unicode"

	"kafsck/internal/lists"
)

// Dir is a version-2 directory.
type Dir struct {
	Path  string // as shown to the user
	Files []File // files of other kinds are ignored
}

// Member holds the files of one ZooKeeper server.
type Member struct {
	Dirs            []string // the paths of its dataDir and, if that is separate, its dataLogDir
	Snapshots, Logs []File   // oldest first
	// Epochs are the epoch files by name. A standalone server has none.
	Epochs map[string]File
}

func (m *Member) dataDir() string {
	if len(m.Dirs) == 0 {
		return "."
	}
	return m.Dirs[0]
}

// Members groups directories by server. Nothing in a dataLogDir names its server, so a directory
// with only logs, or with nothing, is joined to the dataDir whose path is most like its own.
func Members(dirs []Dir) []Member {
	var members, logsOnly, empty []Member
	for _, d := range dirs {
		m := Member{Dirs: []string{d.Path}, Epochs: map[string]File{}}
		for _, f := range d.Files {
			switch kind, _ := ParseName(f.Name); kind {
			case SnapshotFile:
				m.Snapshots = append(m.Snapshots, f)
			case LogFile:
				m.Logs = append(m.Logs, f)
			default:
				if IsEpochFile(f.Name) {
					m.Epochs[f.Name] = f
				}
			}
		}
		for _, files := range [][]File{m.Snapshots, m.Logs} {
			lists.SortStableBy(files, File.Zxid)
		}
		switch {
		case len(m.Snapshots)+len(m.Epochs) > 0:
			members = append(members, m)
		case len(m.Logs) > 0:
			logsOnly = append(logsOnly, m)
		default:
			empty = append(empty, m)
		}
	}
	// An empty directory is the other half of a server only if the paths have the same numbers.
	logsOnly = join(members, logsOnly, 0)
	empty = join(members, empty, sameNumbers)
	logsOnly = join(empty, logsOnly, sameNumbers) // ZooKeeper 3.4 runs without a snapshot at first
	if len(empty) > 1 {
		empty = append(empty[:1], join(empty[:1], empty[1:], sameNumbers)...)
	}
	return slices.Concat(members, empty, logsOnly)
}

// join gives members a dataLogDir whose path has at least some likeness, and returns the directories that are left.
func join(members, logsOnly []Member, least int) (left []Member) {
	// The closest pairs are joined first, so that a server without a partner does not take another's.
	type pair struct{ member, logs, likeness int }
	var pairs []pair
	for i, m := range members {
		for j, l := range logsOnly {
			// A dataDir can still hold the logs from before dataLogDir was set.
			if len(m.Logs) == 0 || len(l.Logs) > 0 && lists.Last(m.Logs).Zxid() < l.Logs[0].Zxid() {
				pairs = append(pairs, pair{i, j, likeness(m.Dirs[0], l.Dirs[0])})
			}
		}
	}
	lists.SortStableBy(pairs, func(p pair) int { return -p.likeness })
	joined := make([]bool, len(logsOnly))
	for _, p := range pairs {
		if m, l := &members[p.member], logsOnly[p.logs]; len(m.Dirs) == 1 && !joined[p.logs] && p.likeness >= least {
			m.Dirs, m.Logs, joined[p.logs] = append(m.Dirs, l.Dirs...), append(m.Logs, l.Logs...), true
		}
	}
	for j, l := range logsOnly {
		if !joined[j] {
			left = append(left, l)
		}
	}
	return left
}

// sameNumbers is the lowest likeness of two paths that have the same numbers in them.
const sameNumbers = 1 << 20

// likeness scores how similar two paths are. Paths with the same numbers in them, such as data-1
// and datalog-1, score highest. Among those, the score grows with the length of the common prefix
// and suffix.
func likeness(a, b string) int {
	numbers := func(path string) []string {
		return strings.FieldsFunc(path, func(r rune) bool { return !unicode.IsDigit(r) })
	}
	var prefix, suffix int
	for prefix < min(len(a), len(b)) && a[prefix] == b[prefix] {
		prefix++
	}
	for suffix < min(len(a), len(b))-prefix && a[len(a)-1-suffix] == b[len(b)-1-suffix] {
		suffix++
	}
	if slices.Equal(numbers(a), numbers(b)) {
		return sameNumbers + prefix + suffix
	}
	return prefix + suffix
}
