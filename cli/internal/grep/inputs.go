package grep

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/cli/internal/dump"
	"kafsck/logdir"
)

// findLogs returns the files to search, and the remarks about them.
func (g *run) findLogs(ctx context.Context, in *dump.Inputs, paths []string, schemas *dump.Schemas) ([]dump.LogFile, []logdir.Note) {
	if g.opt.InFolder {
		files := g.findInFolder(ctx, in, paths, schemas)
		return append(files, in.PrestartLogs(schemas)...), nil
	}
	files, notes := in.Logs(paths, schemas)
	if !in.HasSegments && g.totals.Errors == 0 {
		g.failed(strings.Join(paths, " "), errors.New("found no log segment to search"))
	}
	return append(files, in.PrestartLogs(schemas)...), append(notes, in.UnreadPrestartFiles()...)
}

// findInFolder takes all evidence of an incident, because the lost records are not in the newest.
func (g *run) findInFolder(ctx context.Context, in *dump.Inputs, newest []string, schemas *dump.Schemas) []dump.LogFile {
	files, hasBundles, unmatched := in.EvidenceLogs(ctx, newest, schemas)
	if hasBundles {
		g.failed(strings.Join(newest, " "), errors.New("only the kept records of these bundles can be searched; for the others, run kafsck grep on a broker"))
	}
	for _, paths := range slices.Backward(g.opt.Earlier) {
		if len(paths) == 0 || slices.Equal(paths, newest) {
			continue
		}
		earlier, hasBundles, alsoUnmatched := in.EvidenceLogs(ctx, paths, schemas)
		for _, f := range earlier {
			f.Evidence = filepath.Base(paths[0])
			files = append(files, f)
		}
		if hasBundles && !g.app.Quiet {
			g.app.Complain("note: %s has bundles, so only its kept records are searched", paths[0])
		}
		unmatched = slices.DeleteFunc(unmatched, func(e logdir.PathError) bool {
			return !slices.ContainsFunc(alsoUnmatched, func(other logdir.PathError) bool { return other.Path == e.Path })
		})
	}
	for _, e := range unmatched {
		g.failed(e.Path, e.Err)
	}
	return files
}
