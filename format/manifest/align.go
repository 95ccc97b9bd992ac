package manifest

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// Align rewrites the names of a list that was made from another directory than the root of files:
// by "find ." or "find /mnt/copies", or inside the top folder of an archive. It drops leading
// folders that all entries share, or adds some that all files share, whichever matches most names.
func Align(entries []Entry, files []File) []Entry {
	present := make(map[string]bool, len(files))
	for i := range files {
		present[files[i].Path] = true
	}
	blankEnds := slices.ContainsFunc(files, func(f File) bool { return strings.TrimRight(f.Path, " \t") != f.Path })
	names := make([]string, len(entries))
	for i, e := range entries {
		if names[i] = path.Clean(e.Path); !blankEnds {
			names[i] = strings.TrimRight(names[i], " \t") // left by copying from a terminal
		}
	}
	var drop, add string
	most, additions := 0, sharedFolders(slices.Collect(maps.Keys(present)))
	for _, d := range sharedFolders(names) {
		for _, a := range additions {
			if a != "" && d != "" || most == len(names) {
				break // one folder is never taken for another
			}
			matches := 0
			for _, name := range names {
				if present[a+name[len(d):]] {
					matches++
				}
			}
			if matches > most {
				most, drop, add = matches, d, a
			}
		}
	}
	aligned := slices.Clone(entries)
	for i, name := range names {
		aligned[i].Path = add + name[len(drop):]
	}
	return aligned
}

// sharedFolders returns "", "a/" and "a/b/" for names that all start with a/b/.
func sharedFolders(names []string) []string {
	shared := []string{""}
	if len(names) == 0 {
		return shared
	}
	first, last := slices.Min(names), slices.Max(names)
	for i := 0; i < min(len(first), len(last)) && first[i] == last[i]; i++ {
		if first[i] == '/' {
			shared = append(shared, first[:i+1])
		}
	}
	return shared
}
