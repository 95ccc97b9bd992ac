package input

import (
	"errors"
	"os"
	"path/filepath"

	"kafsck/cli/internal/console"
	"kafsck/internal/base/lists"
	"kafsck/internal/formats/properties"
	"kafsck/internal/formats/serverprops"
	"kafsck/logdir"
)

// LogDirsOf returns the directories among the arguments, and those that the properties files among them name. It does
// not check the other settings, which are Kafka's to refuse.
func LogDirsOf(a *console.App, args []string) (dirs []string, failed []logdir.PathError) {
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
		logs, metadata := settings.Dirs()
		if err == nil && len(logs) == 0 {
			err = errors.New("it does not set log.dirs, or sets it to a variable; give the log directories instead")
		}
		if err != nil {
			failed = append(failed, logdir.PathError{Path: arg, Err: err})
			continue
		}
		dirs = lists.AppendNew(dirs, append(logs, metadata)...)
	}
	return dirs, failed
}
