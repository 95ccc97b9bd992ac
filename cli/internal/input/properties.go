package input

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"kafsck/checkpoint"
	"kafsck/cli/internal/console"
	"kafsck/incident"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/parse"
)

// maxProperties bounds a server.properties: they are a few kilobytes.
const maxProperties = 1 << 20

const minISRKey = "min.insync.replicas"

// usedProperties are the settings that kafsck reads, with Kafka's defaults.
var usedProperties = map[string]string{minISRKey: "1", "unclean.leader.election.enable": "false", "transaction.max.timeout.ms": "900000"}

// brokerKey matches settings by which a broker's configuration differs from any other file.
var brokerKey = regexp.MustCompile(`^(node|broker|process|controller|log|num|zookeeper|offsets|advertised|default|replica|auto\.create)\.|^listeners$`)

// ReadServerProperties reads the files of --server-properties, which must agree on usedProperties.
func ReadServerProperties(a *console.App, values []string, opt *incident.Options) error {
	files, err := sideFiles(a, values...)
	if err != nil {
		return exit.Usagef("--server-properties: %v", err)
	}
	first := ""
	for _, file := range files {
		if file.inFolder && !strings.Contains(strings.ToLower(filepath.Base(file.name)), ".properties") {
			continue
		}
		properties, err := brokerProperties(a, file.name)
		switch {
		case errors.Is(err, errNoBrokerSetting) && file.inFolder:
			continue
		case err != nil:
			return exit.Usagef("--server-properties: %v", err)
		case first == "":
			first, opt.ServerProperties = file.name, properties
		}
		opt.PropertyFiles = append(opt.PropertyFiles, incident.PropertiesFile{File: file.name, Values: properties})
		for _, key := range slices.Sorted(maps.Keys(usedProperties)) {
			if x, y := effective(opt.ServerProperties, key), effective(properties, key); x != y {
				return exit.Usagef("--server-properties: %s is %s by %s, but %s by %s", key, x, first, y, file.name).Hint("give only the file that applies")
			}
		}
	}
	if first == "" {
		return exit.Usagef("--server-properties: no broker's .properties file in %s", strings.Join(values, ", "))
	}
	value, set := opt.ServerProperties[minISRKey]
	if opt.MinISR, err = strconv.Atoi(effective(opt.ServerProperties, minISRKey)); err != nil || opt.MinISR < 1 {
		return exit.Usagef("--server-properties: %s: min.insync.replicas=%s is not a number above 0", first, value)
	}
	if opt.MinISRSource = first; !set {
		opt.MinISRSource += " (not set there: Kafka's default)"
	}
	return nil
}

func effective(properties map[string]string, key string) string {
	if value, set := properties[key]; set {
		return parse.Word(value)
	}
	return usedProperties[key]
}

var errNoBrokerSetting = errors.New("it has no setting of a Kafka broker; want a server.properties")

// brokerProperties refuses a file in which a setting would silently be taken for its default.
func brokerProperties(a *console.App, name string) (map[string]string, error) {
	data, err := readText(a, name, maxProperties)
	if err != nil {
		return nil, err
	}
	properties := checkpoint.ParseMetaProperties(data).Properties
	ofBroker := false
	for key := range properties {
		meant := strings.ReplaceAll(strings.ToLower(key), "_", ".")
		meant = strings.TrimPrefix(strings.TrimPrefix(meant, "kafka."), "cfg.")
		if _, set := properties[meant]; !set && usedProperties[meant] != "" {
			return nil, fmt.Errorf("%s: Kafka ignores %s in a properties file; if the setting was in force, spell it %s", name, key, meant)
		}
		ofBroker = ofBroker || usedProperties[key] != "" || brokerKey.MatchString(key)
	}
	if !ofBroker {
		return nil, fmt.Errorf("%s: %w", name, errNoBrokerSetting)
	}
	return properties, nil
}
