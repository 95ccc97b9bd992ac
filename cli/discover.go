package cli

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/internal/archive"
	"kafsck/internal/visible"
	"kafsck/logdir"
)

// appKey finds the app in a command's context.
type appKey struct{}

// appOf returns the app that runs cmd.
func appOf(cmd *cobra.Command) *app {
	if ctx := cmd.Context(); ctx != nil {
		if a, ok := ctx.Value(appKey{}).(*app); ok {
			return a
		}
	}
	return &app{}
}

// addOpener gives every command --tmp-dir and an opener of archives.
func (a *app) addOpener(root *cobra.Command) {
	tmpDir := root.PersistentFlags().String("tmp-dir", "", "decompress archives into `DIR` (default: the system's temporary directory)")
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		if info, err := os.Stat(*tmpDir); *tmpDir != "" && (err != nil || !info.IsDir()) {
			return usagef("--tmp-dir %s: there is no such directory", *tmpDir)
		}
		cmd.SetContext(context.WithValue(cmd.Context(), appKey{}, a))
		a.verb = strings.Fields(cmd.CommandPath())[1:]
		a.needsDisk = needsDisk(a.verb, cmd.Flags().Changed)
		a.opener = &archive.Opener{Context: cmd.Context(), TmpDir: *tmpDir, Progress: func(name string, size int64) (func(int64), func()) {
			bar := a.newBar("decompressing "+visible.Escape(name), size, worthwhilePacked)
			return bar.add, bar.finish
		}}
		return nil
	}
}

// discoveryOptions are the same for every verb and the browser.
func (a *app) discoveryOptions(brokers []logdir.BrokerID) logdir.Options {
	verb := strings.Join(a.verb, " ")
	asBroker := a.needsDisk || verb == "salvage" || verb == "predict start"
	return logdir.Options{BrokerIDs: brokers, Opener: a.opener, AsBroker: asBroker, PreferUnpacked: a.needsDisk}
}

// discover looks at paths. What was not read is in the case's Errors and sets exit bit 2. An
// error means that there is nothing to go on with.
func (a *app) discover(paths []string, brokers []logdir.BrokerID) (*logdir.Case, error) {
	for _, p := range paths {
		if file, _, packed := archive.Split(p); packed && a.needsDisk {
			return nil, unpackFirst(file)
		}
		if _, err := os.Lstat(p); p == stdinName && err != nil {
			return nil, errStdinPath
		}
	}
	c, err := logdir.Discover(paths, a.discoveryOptions(brokers))
	if err != nil {
		return nil, err
	}
	if packed := archivesOf(c); len(packed) > 0 && a.needsDisk {
		c.Close()
		return nil, unpackFirst(packed[0].Path)
	}
	if a.unread = c.Errors; len(a.unread) > 0 {
		a.fail(exitIncomplete)
	}
	return c, nil
}

var errStdinPath = usagef("standard input cannot be a PATH").hint("save it to a file; only kafsck dump - reads a segment from a pipe")

// openArchivesEarly decompresses the archives among paths, and directly in them, while a progress
// bar can still be drawn. Discovery reports the failures.
func (a *app) openArchivesEarly(paths []string) {
	if a.opener == nil {
		return
	}
	for _, p := range paths {
		a.opener.Stat(p)
		entries, _ := os.ReadDir(p)
		for _, e := range entries {
			if e.Type().IsRegular() {
				a.opener.Stat(filepath.Join(p, e.Name()))
			}
		}
	}
	a.opener.Progress = nil
}
