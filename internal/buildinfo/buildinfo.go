// Package buildinfo says which source a binary was built from.
package buildinfo

import (
	"fmt"
	"runtime/debug"
)

// releaseVersion is set by the linker in release builds (.goreleaser.yaml).
var releaseVersion string

// Build identifies the source that a binary was built from.
type Build struct {
	Version, Commit, Date string
}

// Of returns the Build that the go command recorded in a binary. The go command records no commit
// for "go run", or outside a git checkout.
func Of(info *debug.BuildInfo, ok bool) Build {
	b := Build{Version: "dev", Commit: "unknown", Date: "unknown"}
	if !ok {
		return b
	}
	if releaseVersion != "" {
		b.Version = releaseVersion
	} else if v := info.Main.Version; v != "" && v != "(devel)" {
		b.Version = v
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			b.Commit = fmt.Sprintf("%.12s", s.Value)
		case "vcs.time":
			b.Date = s.Value
		}
	}
	return b
}

func (b Build) String() string {
	return fmt.Sprintf("%s (commit %s, date %s)", b.Version, b.Commit, b.Date)
}

// This returns the build of the running binary.
func This() Build { return Of(debug.ReadBuildInfo()) }
