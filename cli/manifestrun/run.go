package manifestrun

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/format/manifest"
	"kafsck/internal/exit"
	"kafsck/internal/rofs"
	"kafsck/internal/spans"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report"
	"kafsck/report/inventory"
	"kafsck/report/page"
	"kafsck/segment"
)

type Options struct {
	Out    string
	Verify string
}

// tree is the directory of one PATH argument.
type tree struct {
	fsys   rofs.FS
	prefix string // precedes each name in the manifest: "" or "name/"
}

// treeFile is a file with the tree that it lies in.
type treeFile struct {
	tree *tree
	name string // the file's name in the manifest
	file manifest.File
	bad  *rofs.BadSectors // the bad sectors found while hashing, or nil
}

func (f *treeFile) addBadSector(_ string, r rofs.Range) bool {
	if f.bad == nil {
		f.bad = new(rofs.BadSectors)
	}
	f.bad.Ranges = spans.Append(f.bad.Ranges, r)
	return true
}

// Run prints, writes or verifies the manifest of args.
func Run(ctx context.Context, a *console.App, args []string, o *Options) error {
	var entries []manifest.Entry
	if o.Verify != "" {
		var err error
		if entries, _, err = readManifest(a, "--verify", o.Verify); err != nil {
			return err
		}
	}
	files, others, closeAll, err := openTrees(a, args, entries)
	defer closeAll()
	if err != nil {
		return err
	}
	if o.Verify != "" {
		return verifyManifest(ctx, a, files, others, o.Verify, entries)
	}
	if len(files)+len(others) == 0 && a.Bits == 0 {
		a.Complain("the PATHs contain no files, so the list is empty")
	}
	if o.Out == "" {
		return printManifest(ctx, a, files, others)
	}
	a.Aftermath = console.NothingWritten
	f, err := console.CreateFile(o.Out, args)
	if err != nil {
		return err
	}
	defer f.Discard()
	w := bufio.NewWriter(f)
	n, err := writeList(ctx, a, w, false, files, others)
	if err == nil {
		err = w.Flush()
	}
	if err == nil {
		err = console.RefuseExisting(o.Out, f.Commit())
	}
	if a.Finished = err == nil; err != nil || a.Quiet {
		return err
	}
	return inventory.ManifestWritten(a.Stdout, o.Out, n.files, n.bytes, leftOut(others), args)
}

// leftOut counts the entries that have no checksum but may lead to data, such as symbolic links.
func leftOut(others []treeFile) int {
	n := 0
	for i := range others {
		if !others[i].file.Other.EmptyFolder() {
			n++
		}
	}
	return n
}

// openTrees lists the regular files of all PATHs, and separately links, pipes and empty folders. It reports
// what it cannot read.
func openTrees(a *console.App, args []string, entries []manifest.Entry) (files, others []treeFile, closeAll func(), err error) {
	var open []rofs.FS
	closeAll = func() {
		for _, fsys := range open {
			rofs.Close(fsys)
		}
	}
	names := map[string]bool{}
	for _, arg := range args {
		opener := a.Opener
		if isWholeFile(arg, entries) {
			opener = nil
		}
		info, err := opener.Stat(arg)
		if err != nil {
			return nil, nil, closeAll, fmt.Errorf("%s: %w", arg, segment.PlainCause(err))
		}
		dir, only := arg, ""
		if !info.IsDir() {
			dir, only = filepath.Dir(arg), filepath.Base(arg)
		}
		fsys, err := opener.Dir(dir)
		if err != nil {
			return nil, nil, closeAll, err
		}
		open = append(open, fsys)
		t := &tree{fsys: fsys}
		if len(args) > 1 && only == "" {
			abs, err := filepath.Abs(arg)
			if err != nil {
				return nil, nil, closeAll, err
			}
			t.prefix = filepath.Base(abs) + "/"
		}
		if name := t.prefix + only; names[name] {
			return nil, nil, closeAll, exit.Usagef("two of the PATHs are called %s, so the names in the list would be ambiguous", strings.TrimSuffix(name, "/")).
				Hint("give their parent folder, or one PATH at a time")
		} else {
			names[name] = true
		}
		found := []manifest.File{{Path: only, Size: info.Size(), ModTime: info.ModTime()}}
		if only == "" {
			found = manifest.Tree(fsys, ".", func(name string, err error) {
				cannotRead(a, path.Join(t.prefix, name), err)
			})
		}
		for _, f := range found {
			l := treeFile{tree: t, name: t.prefix + f.Path, file: f}
			if f.Other != "" {
				others = append(others, l)
				if !f.Other.EmptyFolder() {
					cannotRead(a, l.name, fmt.Errorf("it is %s, so it gets no checksum", f.Other.Text()))
				}
				continue
			}
			files = append(files, l)
		}
	}
	return files, others, closeAll, nil
}

// isWholeFile reports whether a PATH is a file that gets a single checksum, even if it is an
// archive. The members of an archive get their own checksums if the PATH ends with a slash, or if
// it is verified against a manifest that does not name the archive itself.
func isWholeFile(arg string, entries []manifest.Entry) bool {
	if info, err := os.Stat(arg); err != nil || info.IsDir() {
		return false
	}
	return len(entries) == 0 || slices.ContainsFunc(entries, func(e manifest.Entry) bool { return path.Base(e.Path) == filepath.Base(arg) })
}

// cannotRead reports a failed read on stderr, and records it for the JSON output and the exit code.
func cannotRead(a *console.App, name string, err error) {
	a.Fail(exit.Incomplete)
	err = segment.PlainCause(err)
	a.Unread = append(a.Unread, logdir.PathError{Path: name, Err: err})
	a.Complain("%s: %v", name, err)
}

func printManifest(ctx context.Context, a *console.App, files, others []treeFile) error {
	if a.JSON && !a.Quiet {
		j := a.JSONWriter("manifest")
		n, err := hashFiles(ctx, a, files, func(l *treeFile, sum string) error {
			j.InputFile(&inventory.InputFile{Path: l.name, File: &l.file, SHA256: sum})
			return j.Err()
		})
		for i := range others {
			j.InputFile(&inventory.InputFile{Path: others[i].name, File: &others[i].file})
		}
		return endManifest(a, j, n, err)
	}
	_, err := writeList(ctx, a, a.Output(), console.IsTerminal(a.RawOut), files, others)
	return err
}

// writeList writes the manifest. Names are escaped only for a terminal, because sha256sum needs
// them unchanged.
func writeList(ctx context.Context, a *console.App, w io.Writer, escape bool, files, others []treeFile) (total, error) {
	write := func(l *treeFile, sum string) error {
		line := manifest.Entry{Path: l.name, SHA256: sum, Other: l.file.Other}.Line()
		if l.bad != nil {
			fmt.Fprintf(w, "# %s of the next file could not be read; %s\n", l.bad.Bytes(), zerosNote)
		}
		_, err := fmt.Fprintln(w, words.If(escape, visible.Escape(line), line))
		return err
	}
	n, err := hashFiles(ctx, a, files, write)
	for i := 0; i < len(others) && err == nil; i++ {
		err = write(&others[i], "")
	}
	return n, err
}

func endManifest(a *console.App, j *report.JSON, n total, err error) error {
	if err != nil {
		return err
	}
	j.Errors(a.Unread)
	j.Summary(&page.Scope{Bytes: n.bytes, Errors: len(a.Unread)}, a.Bits, false)
	return j.Err()
}
