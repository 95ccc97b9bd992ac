package cli

import (
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/internal/archive"
	"kafsck/internal/visible"
	"kafsck/logdir"
)

// needsDisk reports whether a verb makes or applies a plan, which refers to real directories.
func needsDisk(verb []string, hasFlag func(name string) bool) bool {
	return len(verb) > 0 && (verb[0] == "repair" || verb[0] == "salvage" && (hasFlag("out") || hasFlag("plan")))
}

func unpackFirst(file string) error {
	return usagef("%s is an archive, and a repair needs directories: unpack it first", file).
		hint("tar -xf and unzip keep the file times, which kafsck uses")
}

// archivesOf returns the archives that hold log directories of c.
func archivesOf(c *logdir.Case) (list []*archive.Archive) {
	var add func(a *archive.Archive)
	add = func(a *archive.Archive) {
		if a != nil && !slices.Contains(list, a) {
			add(a.Outer) // it is unpacked first
			list = append(list, a)
		}
	}
	for _, b := range c.Brokers {
		for _, d := range b.Dirs {
			add(archive.Of(d.FS))
		}
	}
	return list
}

// again is againOf, with the steps that unpack archives in front of a verb that needs directories.
func (s *session) again(cmd *cobra.Command, args []string) func(verb string, extra ...string) string {
	plain, packed := againOf(cmd, args), archivesOf(s.c)
	if len(packed) == 0 {
		return plain
	}
	u := planUnpacking(packed, typedPaths(s.c.Inputs))
	paths := u.paths(s.c, args)
	return func(verb string, extra ...string) string {
		if !needsDisk([]string{verb}, func(name string) bool { return slices.Contains(extra, "--"+name) }) {
			return plain(verb, extra...)
		}
		words := againWords(cmd, verb, extra)
		if i := slices.Index(words, "--manifest"); i >= 0 {
			words = slices.Delete(words, i, i+2) // it lists the archives
		}
		for i := 1; i < len(words); i++ {
			if id, dir, ok := strings.Cut(words[i], "="); ok && words[i-1] == "--broker" {
				words[i] = id + "=" + u.placeOf(dir)
			}
		}
		return strings.Join(u.steps, " && ") + " && " + visible.Command(append(words, paths...)...)
	}
}

// unpacking is the shell commands that unpack archives into one new folder.
type unpacking struct {
	folder string
	steps  []string
	places []unpacked // outer archives first
}

type unpacked struct{ archive, dir string }

func planUnpacking(packed []*archive.Archive, typed func(host string) (string, bool)) *unpacking {
	// The folder is named after these very archives, so that two incidents are never mixed in it.
	id := crc32.NewIEEE()
	for _, a := range packed {
		if info, err := os.Stat(a.Path); err == nil {
			fmt.Fprintln(id, a.Path, info.Size(), info.ModTime().UnixNano())
		}
	}
	u := &unpacking{folder: fmt.Sprintf("unpacked-%08x", id.Sum32())}
	mkdir := []string{"mkdir", "-p"}
	for i, a := range packed {
		file := u.placeOf(a.Path)
		if short, ok := typed(a.Path); ok && a.Outer == nil && !strings.Contains(short, ":") { // to tar, a:b is on host a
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
		mkdir, u.steps, u.places = append(mkdir, dir), append(u.steps, step), append(u.places, unpacked{a.Path, dir})
	}
	u.steps = slices.Insert(u.steps, 0, visible.Command(mkdir...))
	return u
}

// placeOf returns where a path is after the unpacking.
func (u *unpacking) placeOf(name string) string {
	host, _ := archive.RealPath(name)
	for _, p := range slices.Backward(u.places) {
		if rest, err := filepath.Rel(p.archive, host); err == nil && filepath.IsLocal(rest) {
			return filepath.Join(p.dir, rest)
		}
	}
	return name
}

// paths returns the PATHs that stand for args after the unpacking.
func (u *unpacking) paths(c *logdir.Case, args []string) (paths []string) {
	whole := false
	for _, arg := range args {
		_, rest, packed := archive.Split(arg)
		holdsArchive := slices.ContainsFunc(u.places, func(p unpacked) bool { return within(p.archive, arg) })
		holdsDir := slices.ContainsFunc(c.Brokers, func(b *logdir.Broker) bool {
			return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return !d.Archived() && within(d.HostPath, arg) })
		})
		if whole = whole || holdsArchive; holdsDir || !holdsArchive && (!packed || rest != ".") {
			paths = append(paths, notFlag(u.placeOf(arg)))
		}
	}
	if whole {
		paths = append(paths, u.folder)
	}
	return paths
}
