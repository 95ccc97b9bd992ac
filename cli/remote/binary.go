package remote

import (
	"crypto/sha256"
	binaryinfo "debug/buildinfo"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"kafsck/internal/buildinfo"
)

// Binary is a file of kafsck that can be copied to nodes.
type Binary struct {
	Path     string
	platform Platform
	build    string
}

// Platform has the values of GOOS and GOARCH.
type Platform struct{ OS, Arch string }

// Build identifies the source of this program in one plain word. All builds of one commit have the same.
func Build() string {
	info, _ := debug.ReadBuildInfo()
	path, _ := os.Executable()
	return buildOf(info, path)
}

func buildOf(info *debug.BuildInfo, path string) string {
	text, isExact := sourceOf(info)
	if stat, err := os.Stat(path); err == nil && !isExact {
		text += fmt.Sprint(stat.Size())
	}
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text)))
}

// sourceOf names the source of a binary. isExact is false if that name fits other sources too.
func sourceOf(info *debug.BuildInfo) (name string, isExact bool) {
	build := buildinfo.Of(info, info != nil)
	isModified := setting(info, "vcs.modified") == "true"
	if setting(info, "vcs.revision") != "" {
		return "commit " + build.Commit, !isModified
	}
	return "version " + build.Version, build.Version != "dev"
}

func setting(info *debug.BuildInfo, key string) string {
	if info != nil {
		for _, s := range info.Settings {
			if s.Key == key {
				return s.Value
			}
		}
	}
	return ""
}

// ReadBinary checks that a file is kafsck from the same source as this program, as far as both say.
func ReadBinary(path string) (*Binary, error) {
	info, err := binaryinfo.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if info.Path != "kafsck" {
		return nil, fmt.Errorf("%s is another program, %s", path, info.Path)
	}
	own, _ := debug.ReadBuildInfo()
	want, _ := sourceOf(own)
	if got, _ := sourceOf(info); got != want {
		return nil, fmt.Errorf("%s was built from %s, and this program from %s", path, got, want)
	}
	return &Binary{Path: path, platform: Platform{setting(info, "GOOS"), setting(info, "GOARCH")}, build: buildOf(info, path)}, nil
}

func ownBinary() *Binary {
	path, _ := os.Executable() // without it, only the copying fails
	return &Binary{Path: path, platform: Platform{runtime.GOOS, runtime.GOARCH}, build: Build()}
}

// Platform returns the platform of a node in Go's words.
func (a *Absent) Platform() Platform {
	system, machine, _ := strings.Cut(strings.ToLower(a.System), " ")
	goNames := map[string]string{"x86_64": "amd64", "aarch64": "arm64", "i386": "386", "i686": "386"}
	if name, differs := goNames[machine]; differs {
		machine = name
	}
	return Platform{system, machine}
}

// BinaryFor returns the binary that a node can run, or nil.
func (c *Client) BinaryFor(node Platform) *Binary {
	at := slices.IndexFunc(c.binaries, func(b *Binary) bool {
		runs32Bit := b.platform == Platform{node.OS, "386"} && node.Arch == "amd64"
		return b.platform == node || runs32Bit
	})
	if at < 0 {
		return nil
	}
	return c.binaries[at]
}
