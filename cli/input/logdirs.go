package input

import (
	"os"
	"path/filepath"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/cli/console"
	"kafsck/format/properties"
	"kafsck/format/serverprops"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// LogDirsOf returns the directories among the arguments, and those that the properties files among them name. It does
// not check the other settings, which are Kafka's to refuse.
func LogDirsOf(a *console.App, args []string) (dirs []string, files []clusterstate.Properties, failed []logdir.PathError) {
	for _, arg := range args {
		if info, err := os.Stat(arg); err != nil || info.IsDir() {
			dirs = lists.AppendNew(dirs, filepath.Clean(arg))
			continue
		}
		text, err := ReadText(a, arg, maxProperties)
		settings := serverprops.Settings{}
		for _, p := range properties.Parse(text) {
			settings[p.Key] = p.Value
		}
		var named []string
		if err == nil {
			named, err = settings.DirsOnNode(os.LookupEnv)
		}
		if err != nil {
			failed = append(failed, logdir.PathError{Path: arg, Err: err})
			continue
		}
		dirs = lists.AppendNew(dirs, named...)
		files = append(files, clusterstate.Properties{File: arg, Values: settings})
	}
	return dirs, files, failed
}

// FromProperties returns the directories of a broker if the sole PATH is its configuration, and otherwise the PATHs.
func FromProperties(a *console.App, paths []string) ([]string, error) {
	if len(paths) != 1 || !strings.EqualFold(filepath.Ext(paths[0]), ".properties") || strings.Contains(filepath.Base(paths[0]), "meta.") {
		return paths, nil
	}
	dirs, files, failed := LogDirsOf(a, paths)
	if len(failed) > 0 {
		return nil, failed[0]
	}
	if len(files) == 0 {
		return paths, nil
	}
	if !a.Quiet {
		a.Complain("note: %s stands for %s", paths[0], words.List(dirs))
	}
	return dirs, nil
}
