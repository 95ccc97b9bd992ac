package dump

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/internal/exit"
	"kafsck/logdir"
)

// SearchedLogs returns the files to search, and the remarks about them.
func (in *Inputs) SearchedLogs(ctx context.Context, paths []string, schemas *Schemas) ([]LogFile, []logdir.Note) {
	files, notes := in.findLogs(ctx, paths, schemas)
	return slices.DeleteFunc(files, func(f LogFile) bool {
		return !in.SelectsBroker(f.Heading.Broker) || (in.Lost && !in.LostRecords.mayBeIn(f))
	}), notes
}

func (in *Inputs) findLogs(ctx context.Context, paths []string, schemas *Schemas) ([]LogFile, []logdir.Note) {
	named, _ := in.split(paths)
	if in.InFolder || (in.Lost && len(named) == 0) { // bundles may have the lost records
		files := in.findInFolder(ctx, paths, schemas)
		return append(files, in.PrestartLogs(schemas)...), nil
	}
	files, notes := in.Logs(paths, schemas)
	if !in.HasSegments && in.Bits&exit.Incomplete == 0 {
		in.Failed(strings.Join(paths, " "), errors.New("found no log segment to search"))
	}
	return append(files, in.PrestartLogs(schemas)...), append(notes, in.UnreadPrestartFiles()...)
}

// findInFolder takes all evidence of an incident, because the lost records are not in the newest.
func (in *Inputs) findInFolder(ctx context.Context, newest []string, schemas *Schemas) []LogFile {
	files, hasBundles, unmatched := in.EvidenceLogs(ctx, newest, schemas)
	if hasBundles && !in.Lost {
		in.Failed(strings.Join(newest, " "), errors.New("only the kept records of these bundles can be searched; for the others, run kafsck grep on a broker"))
	}
	for _, paths := range slices.Backward(in.Earlier) {
		if len(paths) == 0 || slices.Equal(paths, newest) {
			continue
		}
		earlier, hasBundles, alsoUnmatched := in.EvidenceLogs(ctx, paths, schemas)
		for _, f := range earlier {
			f.Evidence = filepath.Base(paths[0])
			files = append(files, f)
		}
		if hasBundles && !in.Quiet && !in.Lost {
			in.Complain("note: %s has bundles, so only its kept records are searched", paths[0])
		}
		unmatched = slices.DeleteFunc(unmatched, func(e logdir.PathError) bool {
			return !slices.ContainsFunc(alsoUnmatched, func(other logdir.PathError) bool { return other.Path == e.Path })
		})
	}
	for _, e := range unmatched {
		in.Failed(e.Path, e.Err)
	}
	return files
}
