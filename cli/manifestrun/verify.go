package manifestrun

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/format/archive"
	"kafsck/format/manifest"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/report"
	"kafsck/report/inventory"
)

// readManifest reads the manifest that a flag names. It also returns the SHA-256 of the manifest
// file itself.
func readManifest(a *console.App, flag, name string) (entries []manifest.Entry, sum string, err error) {
	// Opening a pipe without a writer would block forever.
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return nil, "", exit.Usagef("%s %s: it is not a regular file", flag, visible.Word(name))
	}
	list, err := input.OpenSide(a, name)
	if err != nil {
		return nil, "", err
	}
	hash := sha256.New()
	entries, err = manifest.Parse(io.TeeReader(list, hash))
	list.Close()
	if err != nil {
		if _, bad := errors.AsType[*manifest.Bad](err); bad {
			return nil, "", exit.Usagef("%s, %v", name, err).Hint("give a list written by kafsck manifest or sha256sum")
		}
		return nil, "", fmt.Errorf("%s: %w", name, err)
	}
	return entries, hex.EncodeToString(hash.Sum(nil)), nil
}

// compareWithList returns the state of every name in the list or the inputs. It reports and skips what it
// cannot read.
func compareWithList(ctx context.Context, a *console.App, files, others []treeFile, name string, entries []manifest.Entry) ([]inventory.InputFile, total, error) {
	if len(entries)+len(files)+len(others) == 0 {
		return nil, total{}, exit.Usagef("%s is empty, and there are no files below the PATHs: nothing was compared", name)
	}
	byName := make(map[string]*treeFile, len(files))
	found := make([]manifest.File, len(files))
	for i := range files {
		byName[files[i].name] = &files[i]
		found[i] = files[i].file
		found[i].Path = files[i].name
	}
	for i := range others {
		f := others[i].file
		f.Path = others[i].name
		found = append(found, f)
	}
	pairs, twice := manifest.Match(manifest.Align(entries, found), found)
	// A list that was written into the tree cannot hold its own checksum.
	if self, err := a.Opener.Stat(name); err == nil {
		pairs = slices.DeleteFunc(pairs, func(p manifest.Pair) bool {
			l := byName[p.Path]
			if l == nil || path.Base(p.Path) != self.Name() {
				return false
			}
			info, err := l.tree.fsys.Lstat(l.file.Path)
			return err == nil && archive.SameFile(self, info)
		})
	}
	for _, t := range twice {
		a.Complain("%s appears in %s more than once; the last line is used", visible.Word(t), visible.Word(name))
	}
	var read []treeFile
	listed := map[string]string{}
	for _, p := range pairs {
		if p.File != nil && p.Listed != "" && p.File.Other == "" {
			read, listed[p.Path] = append(read, *byName[p.Path]), p.Listed
		}
	}
	sums := make(map[string]string, len(read))
	n, err := hashFiles(ctx, a, read, func(l *treeFile, sum string) error {
		if l.bad == nil || sum == listed[l.name] { // with bad sectors, a different checksum does not prove that the file changed
			sums[l.name] = sum
		}
		return nil
	})
	if err != nil {
		return nil, n, err
	}
	var out []inventory.InputFile
	for p := range lists.Pointers(pairs) {
		if sum, ok := sums[p.Path]; ok || p.File == nil || p.Listed == "" || p.File.Other != "" {
			out = append(out, inventory.InputFile{Path: p.Path, File: p.File, SHA256: sum, Listed: p.Listed, Was: p.Was, State: p.State(sum)})
		}
	}
	return out, n, nil
}

// verifyManifest prints how the files differ from a list.
func verifyManifest(ctx context.Context, a *console.App, files, others []treeFile, name string, entries []manifest.Entry) error {
	compared, n, err := compareWithList(ctx, a, files, others, name, entries)
	if err != nil {
		return err
	}
	v := &inventory.Verified{List: name, LeftOut: leftOut(others)}
	var j *report.JSON
	if a.JSON && !a.Quiet {
		j = a.JSONWriter("manifest")
	}
	for _, f := range compared {
		v.Add(f)
		if j != nil {
			j.InputFile(&f)
		}
	}
	if len(v.Different) > 0 {
		a.Fail(exit.Findings)
	}
	v.Incomplete = a.Bits&exit.Incomplete != 0
	switch {
	case j != nil:
		return endManifest(a, j, n, nil)
	case a.Quiet:
		return nil
	}
	return v.Print(a.Stdout)
}

// Cite verifies the PATHs against the list of --manifest, and returns an error if they differ. It returns nil for an
// empty name.
func Cite(ctx context.Context, a *console.App, name string, args []string) (*manifest.Citation, error) {
	if name == "" {
		return nil, nil
	}
	entries, sum, err := readManifest(a, "--manifest", name)
	if err != nil {
		return nil, err
	}
	files, others, closeAll, err := openTrees(a, args, entries)
	defer closeAll()
	if err != nil {
		return nil, err
	}
	unread := len(a.Unread)
	compared, _, err := compareWithList(ctx, a, files, others, name, entries)
	if err != nil {
		return nil, err
	}
	verified := func(e logdir.PathError) bool {
		return slices.ContainsFunc(compared, func(f inventory.InputFile) bool { return f.Path == e.Path && f.State == manifest.Same })
	}
	if len(lists.Without(a.Unread[unread:], verified)) > 0 {
		return nil, &exit.Failure{Bits: exit.Incomplete, Err: fmt.Errorf("not all inputs could be verified against %s; omit --manifest to continue without verification", visible.Word(name))}
	}
	if i := slices.IndexFunc(compared, func(f inventory.InputFile) bool { return f.State != manifest.Same }); i >= 0 {
		return nil, exit.Refusedf("the inputs do not match %s (%s: %s). Give the same PATHs that the list was made from. To see all differences, run: %s",
			visible.Word(name), visible.Word(compared[i].Path), compared[i].State, visible.Command(append([]string{"kafsck", "manifest", "--verify", name}, args...)...))
	}
	return &manifest.Citation{File: name, SHA256: sum, Files: len(compared)}, nil
}
