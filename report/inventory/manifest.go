package inventory

import (
	"fmt"
	"io"
	"strings"

	"kafsck/format/manifest"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
)

// InputFile is one file of the inputs with its checksum.
type InputFile struct {
	Path   string         // as written in the manifest
	File   *manifest.File // nil if the file is missing
	SHA256 string         // "" if the file was not read
	Listed string         // the checksum in the manifest that the file was compared with, or ""
	Was    manifest.Other // its type in that manifest, unless it was a regular file
	State  manifest.State // "" if not compared
}

// changed describes a change of file type, or returns "".
func (f *InputFile) changed() string {
	of := func(o manifest.Other) string {
		if o == "" {
			return "a file"
		}
		return o.Text()
	}
	if f.File == nil || f.State != manifest.Changed || f.Was == f.File.Other {
		return ""
	}
	return ": was " + of(f.Was) + ", is " + of(f.File.Other)
}

// Verified is the result of comparing the inputs with a manifest.
type Verified struct {
	List       string // the manifest's name as it was typed
	Same       int
	Different  []InputFile // changed, missing and added files, ordered by path
	LeftOut    int         // links and special files, whose contents are not compared
	Incomplete bool        // something could not be read
}

// Add counts a compared file.
func (v *Verified) Add(f InputFile) {
	if f.State == manifest.Same {
		v.Same++
		return
	}
	v.Different = append(v.Different, f)
}

// Print writes the verdict, then a line for each file that differs.
func (v *Verified) Print(w io.Writer) error {
	n := map[manifest.State]int{}
	for _, f := range v.Different {
		n[f.State]++
	}
	same := words.Count(v.Same, "file is", "files are") + " as listed in " + visible.Escape(v.List)
	switch {
	case len(v.Different) > 0:
		fmt.Fprintf(w, "DIFFERENT  %s changed, %s missing, %s not in the list; %s\n", words.Comma(n[manifest.Changed]), words.Comma(n[manifest.Missing]), words.Comma(n[manifest.Added]), same)
	case v.LeftOut > 0:
		fmt.Fprintf(w, "INCOMPLETE  %s; %s\n", same, noFiles(v.LeftOut))
	case v.Incomplete:
		fmt.Fprintf(w, "INCOMPLETE  %s, but not everything could be read\n", same)
	default:
		fmt.Fprintf(w, "OK     %s, and there are no other files\n", same)
	}
	for _, f := range v.Different {
		if _, err := fmt.Fprintf(w, "%-8s  %s%s\n", f.State, visible.Escape(f.Path), visible.Escape(f.changed())); err != nil {
			return err
		}
	}
	if v.otherPaths() {
		return page.Write(w, page.Wrap("", "The missing and the unlisted files differ only in their first folder. Give the same PATHs as when the list was made."))
	}
	return nil
}

// otherPaths reports whether the manifest was made from different PATHs, so that its names match the inputs except for
// a leading folder.
func (v *Verified) otherPaths() bool {
	added := map[string]bool{}
	short := map[string]bool{} // names in the manifest without their first folder
	missing := map[string]bool{}
	for _, f := range v.Different {
		switch f.State {
		case manifest.Added:
			added[f.Path] = true
		case manifest.Missing:
			missing[f.Path] = true
			if _, rest, ok := strings.Cut(f.Path, "/"); ok {
				short[rest] = true
			}
		}
	}
	for name := range added {
		_, rest, ok := strings.Cut(name, "/")
		if !short[name] && !(ok && missing[rest]) {
			return false
		}
	}
	return len(added) > 0
}

// noFiles counts the entries that have no checksum.
func noFiles(n int) string {
	return words.Count(n, "entry is not a regular file and has", "entries are not regular files and have") + " no checksum, see above"
}

// ManifestWritten says where a new manifest is and how to verify it. leftOut counts the entries that are not regular
// files.
func ManifestWritten(w io.Writer, name string, files, bytes int64, leftOut int, args []string) error {
	left := ""
	if leftOut > 0 {
		left = "; " + noFiles(leftOut)
	}
	_, err := fmt.Fprintf(w, "%s: %s, %s bytes%s\nCheck later that nothing changed: %s\n", visible.Escape(name), words.Quantity(files, "file"), words.Comma(bytes), left,
		visible.Command(append([]string{"kafsck", "manifest", "--verify", name}, args...)...))
	return err
}
