package serverprops

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"kafsck/internal/lazy"
	"kafsck/internal/lists"
)

// defaultLogDir is Kafka's default of log.dir.
const defaultLogDir = "/tmp/kafka-logs"

// providerVariable is ${provider:key}, or the same with an empty path before the key.
var providerVariable = lazy.Regexp(`\$\{([^}:]*)::?([^}:]*)\}`)

// DirsOnNode returns all directories that the node uses. Unlike Dirs, it is for a process with the node's environment.
func (f Settings) DirsOnNode(lookUpEnv func(string) (string, bool)) ([]string, error) {
	f = maps.Clone(f)
	logKey := LogDirs
	if trim(f[LogDirs]) == "" {
		logKey = LogDir
	}
	for _, key := range []string{logKey, MetadataDir} {
		f[key] = f.withEnvironment(f[key], lookUpEnv)
		if f.IsVariable(key) {
			return nil, fmt.Errorf("%s is %s, which the environment does not resolve; give the log directories instead", key, trim(f[key]))
		}
	}
	roles := list(f.Get("process.roles"))
	if slices.Contains(roles, "broker") || f.Get("zookeeper.connect") != "" {
		f[logKey] = cmp.Or(f.Get(logKey), defaultLogDir)
	}
	f[logKey] = cmp.Or(f.Get(logKey), f.Get(MetadataDir))
	logs, metadata := f.Dirs()
	if len(logs) == 0 {
		return nil, errors.New("it does not set log.dirs or metadata.log.dir; give the log directories instead")
	}
	return lists.AppendNew(logs, metadata), nil
}

// withEnvironment replaces the variables of EnvVarConfigProvider, whose usual alias is env.
func (f Settings) withEnvironment(value string, lookUpEnv func(string) (string, bool)) string {
	return providerVariable().ReplaceAllStringFunc(value, func(variable string) string {
		parts := providerVariable().FindStringSubmatch(variable)
		class := f.Get("config.providers." + parts[1] + ".class")
		readsEnvironment := strings.HasSuffix(class, ".EnvVarConfigProvider") || (class == "" && parts[1] == "env")
		if resolved, isSet := lookUpEnv(parts[2]); isSet && readsEnvironment {
			return resolved
		}
		return variable
	})
}
