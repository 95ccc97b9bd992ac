package cli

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

	"github.com/spf13/cobra"

	"kafsck/internal/rofs"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/manifest"
	"kafsck/report"
	"kafsck/segment"
)

type manifestOptions struct {
	out    string
	verify string
}

func newManifestCommand(a *app) *cobra.Command {
	o := &manifestOptions{}
	cmd := &cobra.Command{
		Use:   "manifest PATH... [--out FILE | --verify FILE]",
		Short: "Record or verify the SHA-256 of every input file",
		Long: `List every file below the PATHs with its SHA-256, in the format of sha256sum, so
that what was copied can be told from what was changed later. With --verify the
files are held against such a list. An archive is listed as one file; write
copies.tgz/ for its members.

Names are relative to PATH, and begin with its base name when there are several:
"cd copies && sha256sum -c ../evidence.sha256" checks the same. Symbolic links and
what else is no file have no checksum and are never followed: they stand in comments
of the list, as empty folders do, with where they lead, and --verify tells of a change.
Give what they lead to as a PATH of its own. A file that is
written to while it is read has no checksum: stop its broker, or copy first.` + exitHelp(
			"0  done; with --verify every file is as listed",
			"1  with --verify: a file is changed, missing, or not in the list",
			"2  something could not be read, changed while it was read, or is a link or no file (3: both)",
			"4  FILE exists, or lies below a PATH"),
		Example: `  kafsck manifest copies/ --out evidence.sha256
  kafsck manifest copies/ --verify evidence.sha256`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("verify") && o.verify == "" {
				return usagef("--verify needs the name of a list")
			}
			if o.out != "" && o.verify != "" {
				return usagef("--out and --verify are two things; give one of them")
			}
			if o.out != "" && a.json {
				return usagef("--out writes a list for sha256sum, --json prints lines; give one of them")
			}
			return runManifest(cmd.Context(), a, args, o)
		},
	}
	cmd.Flags().StringVar(&o.out, "out", "", "write the list to the new `FILE` instead of standard output")
	cmd.Flags().StringVar(&o.verify, "verify", "", "hold the files against the list in `FILE`")
	return cmd
}

// tree is one PATH of a manifest.
type tree struct {
	fsys   rofs.FS
	prefix string // of the names in the list, "" or "name/"
}

// listed is a file with the tree that it lies in.
type listed struct {
	tree *tree
	name string // in the list
	file manifest.File
}

func runManifest(ctx context.Context, a *app, args []string, o *manifestOptions) error {
	var entries []manifest.Entry
	if o.verify != "" {
		var err error
		if entries, _, err = a.readManifest("--verify", o.verify); err != nil {
			return err
		}
	}
	files, others, closeAll, err := a.openTrees(args, entries)
	defer closeAll()
	if err != nil {
		return err
	}
	if o.verify != "" {
		return a.verifyManifest(ctx, files, others, o.verify, entries)
	}
	if len(files)+len(others) == 0 && a.bits == 0 {
		a.complain("no file below the PATHs: the list is empty")
	}
	if o.out == "" {
		return a.printManifest(ctx, files, others)
	}
	a.left = nothingWritten
	f, err := createFile(o.out, args)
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
		err = refuseExisting(o.out, f.Commit())
	}
	if a.finished = err == nil; err != nil || a.quiet {
		return err
	}
	return report.ManifestWritten(a.stdout, o.out, n.files, n.bytes, leftOut(others), args)
}

// leftOut counts the names that may hide data: what they lead to has no checksum.
func leftOut(others []listed) int {
	n := 0
	for i := range others {
		if !others[i].file.Other.EmptyFolder() {
			n++
		}
	}
	return n
}

// openTrees lists the files of all PATHs, and what is none: links, pipes, empty folders. What cannot
// be looked at is complained about.
func (a *app) openTrees(args []string, entries []manifest.Entry) (files, others []listed, closeAll func(), err error) {
	var open []rofs.FS
	closeAll = func() {
		for _, fsys := range open {
			rofs.Close(fsys)
		}
	}
	names := map[string]bool{}
	for _, arg := range args {
		opener := a.opener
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
			return nil, nil, closeAll, usagef("two of the PATHs are called %s, so that their files could not be told apart in the list", strings.TrimSuffix(name, "/")).
				hint("give the folder above them, or one PATH at a time")
		} else {
			names[name] = true
		}
		found := []manifest.File{{Path: only, Size: info.Size(), ModTime: info.ModTime()}}
		if only == "" {
			found = manifest.Tree(fsys, ".", func(name string, err error) {
				a.cannotRead(path.Join(t.prefix, name), err)
			})
		}
		for _, f := range found {
			l := listed{t, t.prefix + f.Path, f}
			if f.Other != "" {
				others = append(others, l)
				if !f.Other.EmptyFolder() {
					a.cannotRead(l.name, fmt.Errorf("it is %s, never followed: no checksum", f.Other.Text()))
				}
				continue
			}
			files = append(files, l)
		}
	}
	return files, others, closeAll, nil
}

// isWholeFile reports whether a PATH, even an archive, gets one checksum. The members of an archive
// are summed when it is written with a slash, or verified against a list that does not name it.
func isWholeFile(arg string, entries []manifest.Entry) bool {
	if info, err := os.Stat(arg); err != nil || info.IsDir() {
		return false
	}
	return len(entries) == 0 || slices.ContainsFunc(entries, func(e manifest.Entry) bool { return path.Base(e.Path) == filepath.Base(arg) })
}

// cannotRead keeps a failed read for the JSON lines and complains about it.
func (a *app) cannotRead(name string, err error) {
	a.fail(exitIncomplete)
	err = segment.PlainCause(err)
	a.unread = append(a.unread, logdir.PathError{Path: name, Err: err})
	a.complain("%s: %v", name, err)
}

func (a *app) printManifest(ctx context.Context, files, others []listed) error {
	if a.json && !a.quiet {
		j := a.jsonWriter("manifest")
		n, err := a.sums(ctx, files, func(l *listed, sum string) error {
			j.InputFile(&report.InputFile{Path: l.name, File: &l.file, SHA256: sum})
			return j.Err()
		})
		for i := range others {
			j.InputFile(&report.InputFile{Path: others[i].name, File: &others[i].file})
		}
		return a.endManifest(j, n, err)
	}
	w := a.stdout
	if a.quiet {
		w = io.Discard
	}
	_, err := writeList(ctx, a, w, isTerminal(a.rawOut), files, others)
	return err
}

// writeList writes the manifest. sha256sum needs the names unchanged; on a terminal they are escaped.
func writeList(ctx context.Context, a *app, w io.Writer, escape bool, files, others []listed) (total, error) {
	write := func(l *listed, sum string) error {
		line := manifest.Entry{Path: l.name, SHA256: sum, Other: l.file.Other}.Line()
		_, err := fmt.Fprintln(w, words.If(escape, visible.Escape(line), line))
		return err
	}
	n, err := a.sums(ctx, files, write)
	for i := 0; i < len(others) && err == nil; i++ {
		err = write(&others[i], "")
	}
	return n, err
}

func (a *app) endManifest(j *report.JSON, n total, err error) error {
	if err != nil {
		return err
	}
	j.Errors(a.unread)
	j.Summary(&report.Scope{Bytes: n.bytes, Errors: len(a.unread)}, a.bits, false)
	return j.Err()
}
