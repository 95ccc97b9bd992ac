package input

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/cli/console"
	"kafsck/format/serverprops"
	"kafsck/incident"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
)

// maxProperties limits the size of a server.properties file. Real ones are a few kilobytes.
const maxProperties = 1 << 20

const minISRKey = "min.insync.replicas"

// clusterWide lists the settings for which kafsck uses one value for all nodes. Each has Kafka's
// default, and a test for the role of the nodes that apply it.
var clusterWide = []struct {
	key, fallback string
	applies       func(clusterstate.Properties) bool
}{
	{minISRKey, "1", clusterstate.Properties.IsBroker},
	{"transaction.max.timeout.ms", "900000", clusterstate.Properties.IsBroker},
	{"unclean.leader.election.enable", "false", clusterstate.Properties.IsController},
}

// ReadServerProperties reads the files of --server-properties, which must agree on clusterWide.
func ReadServerProperties(a *console.App, values []string, opt *incident.Options) error {
	files, err := sideFiles(a, values...)
	if err != nil {
		return exit.Usagef("--server-properties: %v", err)
	}
	for _, file := range files {
		if file.inFolder && !strings.Contains(strings.ToLower(filepath.Base(file.name)), ".properties") {
			continue
		}
		settings, err := readSettings(a, file.name)
		switch {
		case errors.Is(err, serverprops.ErrOtherFile) && file.inFolder:
			continue
		case err != nil:
			return exit.Usagef("--server-properties: %v", err)
		}
		opt.PropertyFiles = append(opt.PropertyFiles, clusterstate.Properties{File: file.name, Values: settings})
	}
	if len(opt.PropertyFiles) == 0 {
		return exit.Usagef("--server-properties: no broker's .properties file in %s", strings.Join(values, ", "))
	}
	for _, s := range clusterWide {
		value := func(f clusterstate.Properties) string { return parse.Word(cmp.Or(f.Values[s.key], s.fallback)) }
		applying := preferred(opt.PropertyFiles, s.applies)
		for _, other := range applying[1:] {
			if x, y := value(applying[0]), value(other); x != y {
				return exit.Usagef("--server-properties: %s is %s in %s, but %s in %s", s.key, x, applying[0].File, y, other.File).Hint("give only the file that applies")
			}
		}
	}
	ofBroker := preferred(opt.PropertyFiles, clusterstate.Properties.IsBroker)[0]
	opt.ServerProperties = ofBroker.Values
	switch value, set := ofBroker.Values[minISRKey]; {
	case !set:
		opt.MinISR, opt.MinISRSource = 1, ofBroker.File+" (not set there: Kafka's default)"
	case !serverprops.Settings(ofBroker.Values).IsVariable(minISRKey):
		opt.MinISR, _ = strconv.Atoi(value) // the parser has checked it
		opt.MinISRSource = ofBroker.File
	}
	return nil
}

// preferred returns the files for which hasRole is true, or all files if there is no such file.
func preferred(files []clusterstate.Properties, hasRole func(clusterstate.Properties) bool) []clusterstate.Properties {
	if !slices.ContainsFunc(files, hasRole) {
		return files
	}
	return slices.DeleteFunc(slices.Clone(files), func(f clusterstate.Properties) bool { return !hasRole(f) })
}

func readSettings(a *console.App, name string) (serverprops.Settings, error) {
	data, err := ReadText(a, name, maxProperties)
	if err != nil {
		return nil, err
	}
	settings, err := serverprops.Parse(data, clusterstate.NeverStarts)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return settings, nil
}
