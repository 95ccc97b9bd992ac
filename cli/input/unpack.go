package input

import (
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/cli/console"
	"kafsck/format/archive"
	"kafsck/format/bundle"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict"
)

// NeedsDisk reports whether a verb makes or applies a plan. A plan refers to real directories, so
// such a verb cannot work on archives.
func NeedsDisk(verb []string, hasFlag func(name string) bool) bool {
	return len(verb) > 0 && (verb[0] == "repair" || verb[0] == "salvage" && (hasFlag("out") || hasFlag("plan")))
}

// RefuseArchives returns an error if one of the paths is an archive or lies in one. It unpacks none.
func RefuseArchives(paths []string) error {
	var packed []*archive.Archive
	for _, p := range paths {
		file, _, is := archive.Split(p)
		if is && !strings.HasSuffix(file, bundle.Extension) && !slices.ContainsFunc(packed, func(a *archive.Archive) bool { return a.Path == file }) {
			packed = append(packed, &archive.Archive{Path: file, Zip: strings.EqualFold(filepath.Ext(file), ".zip")})
		}
	}
	return unpackFirst(packed, func(string) (string, bool) { return "", false })
}

// unpackFirst returns an error that gives the commands for unpacking the archives, or nil if there
// are none.
func unpackFirst(packed []*archive.Archive, typed func(host string) (string, bool)) error {
	if len(packed) == 0 {
		return nil
	}
	u := PlanUnpacking(packed, typed)
	hasTar := slices.ContainsFunc(packed, func(a *archive.Archive) bool { return !a.Zip })
	return exit.Usagef("%s is an archive, and a repair needs directories: unpack it first", packed[0].Path).
		Hint("%s", strings.Join(u.Steps, " && ")).
		Hint("then use the directories in %s instead%s", u.folder, words.When(hasTar, "; sparse files and zstd need GNU tar"))
}

// ArchivesOf returns the archives that hold log directories of c.
func ArchivesOf(c *logdir.Case) (list []*archive.Archive) {
	var add func(a *archive.Archive)
	add = func(a *archive.Archive) {
		if a != nil && !slices.Contains(list, a) {
			add(a.Outer) // the outer archive must be unpacked first
			list = append(list, a)
		}
	}
	for _, d := range c.LogDirs() {
		add(archive.Of(d.FS))
	}
	return list
}

// Unpacking holds the shell commands that unpack archives into one new folder.
type Unpacking struct {
	folder string
	Steps  []string
	places []unpacked // outer archives first
}

type unpacked struct{ archive, dir string }

// PlanUnpacking returns the commands that unpack archives. typed converts an absolute path to the
// form in which the user gave it.
func PlanUnpacking(packed []*archive.Archive, typed func(host string) (string, bool)) *Unpacking {
	// The folder's name is a hash of the archives, so that the files of two incidents are never
	// mixed in one folder.
	id := crc32.NewIEEE()
	for _, a := range packed {
		if info, err := os.Stat(a.Path); err == nil {
			fmt.Fprintln(id, a.Path, info.Size(), info.ModTime().UnixNano())
		}
	}
	u := &Unpacking{folder: fmt.Sprintf("unpacked-%08x", id.Sum32())}
	mkdir := []string{"mkdir", "-p"}
	for i, a := range packed {
		file := u.PlaceOf(a.Path)
		if short, ok := typed(a.Path); ok && a.Outer == nil && !strings.Contains(short, ":") { // tar would read a:b as file b on host a
			file = short
		}
		dir := filepath.Join(u.folder, archive.Stem(filepath.Base(a.Path)))
		if slices.Contains(mkdir, dir) {
			dir = filepath.Join(u.folder, strconv.Itoa(i)+"-"+filepath.Base(dir)+".d", filepath.Base(dir))
		}
		step := visible.Command("tar", "-xf", file, "-C", dir)
		if a.Zip {
			step = visible.Command("unzip", "-qo", file, "-d", dir)
		}
		mkdir, u.Steps, u.places = append(mkdir, dir), append(u.Steps, step), append(u.places, unpacked{a.Path, dir})
	}
	u.Steps = slices.Insert(u.Steps, 0, visible.Command(mkdir...))
	return u
}

// PlaceOf returns where a path is after the unpacking.
func (u *Unpacking) PlaceOf(name string) string {
	host, _ := archive.RealPath(name)
	for _, p := range slices.Backward(u.places) {
		if rest, err := filepath.Rel(p.archive, host); err == nil && filepath.IsLocal(rest) {
			return filepath.Join(p.dir, rest)
		}
	}
	return name
}

// Paths returns the PATH arguments that replace args after the unpacking.
func (u *Unpacking) Paths(c *logdir.Case, args []string) (paths []string) {
	whole := false
	for _, arg := range args {
		_, rest, packed := archive.Split(arg)
		holdsArchive := slices.ContainsFunc(u.places, func(p unpacked) bool { return console.Within(p.archive, arg) })
		holdsDir := slices.ContainsFunc(c.LogDirs(), func(d *logdir.LogDir) bool { return !d.Archived() && console.Within(d.HostPath, arg) })
		if whole = whole || holdsArchive; holdsDir || !holdsArchive && (!packed || rest != ".") {
			paths = append(paths, NotFlag(u.PlaceOf(arg)))
		}
	}
	if whole {
		paths = append(paths, u.folder)
	}
	return paths
}

// Unpacked is how a command line changes once its archives are unpacked.
type Unpacked struct {
	Steps, Paths []string
	BrokerDirs   map[string]string // the new place of each directory that --broker names
}

// UnpackedInputs returns the commands that unpack the inputs, and the paths to use afterwards. It
// returns nil if no input is an archive.
func UnpackedInputs(c *logdir.Case, args []string, brokers BrokerFlag) *Unpacked {
	packed := ArchivesOf(c)
	if len(packed) == 0 || verdict.BundleScope(c) != "" { // a bundle cannot be unpacked
		return nil
	}
	plan := PlanUnpacking(packed, TypedPaths(c.Inputs))
	u := &Unpacked{Steps: plan.Steps, Paths: plan.Paths(c, args), BrokerDirs: map[string]string{}}
	for _, b := range brokers {
		u.BrokerDirs[b.Path] = plan.PlaceOf(b.Path)
	}
	return u
}
