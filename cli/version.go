package cli

import (
	"fmt"
	"runtime/debug"
)

// releaseVersion is set by the linker in release builds (.goreleaser.yaml).
var releaseVersion string

// build identifies the source that a binary was built from.
type build struct {
	version, commit, date string
}

// buildOf reads what the go command recorded. It records no commit for "go run",
// or outside a git checkout.
func buildOf(info *debug.BuildInfo, ok bool) build {
	b := build{version: "dev", commit: "unknown", date: "unknown"}
	if !ok {
		return b
	}
	if releaseVersion != "" {
		b.version = releaseVersion
	} else if v := info.Main.Version; v != "" && v != "(devel)" {
		b.version = v
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			b.commit = fmt.Sprintf("%.12s", s.Value)
		case "vcs.time":
			b.date = s.Value
		}
	}
	return b
}

func (b build) String() string {
	return fmt.Sprintf("%s (commit %s, date %s)", b.version, b.commit, b.date)
}

func thisBuild() build { return buildOf(debug.ReadBuildInfo()) }

// version is what JSON output, plans and exports name as their writer.
func version() string { return thisBuild().version }
