// Package serverprops reads a Kafka node's server.properties, and checks the settings that kafsck uses
// as Kafka's ConfigDef does. Other settings may be secrets, and never appear in a message.
package serverprops

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"kafsck/format/properties"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
)

// Settings are the keys and values of one node's file. The file may be an excerpt, so a missing key
// proves nothing.
type Settings map[string]string

// entry is one line of a file.
type entry struct {
	Key, Value string
	Line       int
}

// ErrOtherFile says that a file is not the configuration of a Kafka node.
var ErrOtherFile = errors.New("it has no Kafka broker settings; give a server.properties")

var (
	// brokerKey matches settings by which a broker's configuration differs from any other file.
	brokerKey = lazy.Regexp(`^(node|broker|process|controller|log|num|zookeeper|offsets|advertised|default|replica|auto\.create)\.|^listeners$`)
	// variable matches a reference to a config provider, or a placeholder of a template.
	variable = lazy.Regexp(`\$\{.*\}|\{\{.*\}\}`)
)

// Parse reads a server.properties file. It refuses a file with which Kafka would not start, or in which Kafka would
// silently ignore a setting and use the default. check validates the keys for which DescribesNode is false. It returns
// "" for a valid value, and otherwise describes what Kafka expects.
func Parse(data []byte, check func(file map[string]string, key string) (want string)) (Settings, error) {
	f, last := Settings{}, map[string]entry{} // a repeated key has its last value
	var malformed error
	ofBroker := false
	for _, p := range properties.Parse(data) {
		if p.Err != nil && malformed == nil {
			malformed = fmt.Errorf(`line %d: %w. Kafka does not start with it: write a backslash as \\`, p.Line, p.Err)
		}
		f[p.Key], last[p.Key] = trim(p.Value), entry{p.Key, trim(p.Value), p.Line}
		ofBroker = ofBroker || isUsed(p.Key) || brokerKey().MatchString(p.Key)
	}
	for _, s := range slices.SortedFunc(maps.Values(last), func(a, b entry) int { return cmp.Compare(a.Line, b.Line) }) {
		meant := intendedKey(s.Key)
		if _, set := last[meant]; !set && isUsed(meant) {
			return nil, fmt.Errorf("line %d: Kafka ignores %s in a properties file; if the setting was in force, spell it %s", s.Line, s.Key, meant)
		}
		want := check(f, s.Key)
		if DescribesNode(s.Key) {
			want = ofNode[s.Key](s.Value)
		}
		if want != "" && !f.IsVariable(s.Key) {
			return nil, refusal(s, want)
		}
	}
	if !ofBroker {
		return nil, ErrOtherFile
	}
	if malformed != nil {
		return nil, malformed
	}
	return f, nil
}

// intendedKey converts the spelling that container images use, such as KAFKA_CFG_NODE_ID, to
// Kafka's key.
func intendedKey(key string) string {
	key = strings.ReplaceAll(strings.ToLower(key), "_", ".")
	return strings.TrimPrefix(strings.TrimPrefix(key, "kafka."), "cfg.")
}

func refusal(s entry, want string) error {
	hint := ""
	switch {
	case strings.Contains(s.Value, "#"):
		hint = ": # begins a comment only at the start of a line"
	case strings.ContainsAny(s.Value, `"'`):
		hint = ": quotes are part of a value"
	}
	return fmt.Errorf("line %d: %s=%s is not %s. Kafka does not start with it%s", s.Line, s.Key, s.Value, want, hint)
}

// trim is Java's String.trim.
func trim(s string) string { return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' }) }

func list(value string) (items []string) {
	if value != "" {
		for item := range strings.SplitSeq(value, ",") {
			items = append(items, trim(item))
		}
	}
	return items
}

// IsVariable reports whether the value of one of the keys is a variable, which only the node can resolve.
func (f Settings) IsVariable(keys ...string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return variable().MatchString(f[key]) })
}

// Variables returns the keys that kafsck uses and whose value is a variable, in ascending order.
func (f Settings) Variables() []string {
	return slices.DeleteFunc(lists.SortedKeys(f), func(key string) bool { return !isUsed(key) || !f.IsVariable(key) })
}

// Get returns the value of a key, or "" if it is not set or is a variable.
func (f Settings) Get(key string) string {
	if f.IsVariable(key) {
		return ""
	}
	return trim(f[key])
}

// Number returns the id that a key sets. ok is false if the key is not set to a number of 0 or
// more.
func (f Settings) Number(key string) (id int32, ok bool) {
	n, err := strconv.ParseInt(f.Get(key), 10, 32)
	return int32(n), err == nil && n >= 0
}

// ID returns the node's id and the key that sets it, or an empty key if there is none. Kafka
// accepts node.id and broker.id interchangeably.
func (f Settings) ID() (id int32, key string) {
	for _, key := range []string{NodeID, BrokerID} {
		if id, ok := f.Number(key); ok {
			return id, key
		}
	}
	return 0, ""
}

// HasRole reports whether process.roles names "broker" or "controller".
func (f Settings) HasRole(role string) bool { return slices.Contains(list(f.Get(Roles)), role) }

// Only reports whether process.roles names one role and not the other.
func (f Settings) Only(role string) bool {
	return f.HasRole(role) && f.HasRole(Broker) != f.HasRole(Controller)
}

// UsesZooKeeper reports whether the node is configured for ZooKeeper. A migrating controller has
// zookeeper.connect too.
func (f Settings) UsesZooKeeper() bool {
	return trim(f[ZooKeeper]) != "" && trim(f[Roles]) == ""
}

// Voters returns the ids of controller.quorum.voters in ascending order.
func (f Settings) Voters() (ids []int32) {
	for _, entry := range list(f.Get(Voters)) {
		id, _ := voterID(entry)
		ids = append(ids, id)
	}
	return lists.Distinct(ids)
}

// Dirs returns the log directories and the directory of the metadata log, or nothing if the file does not
// say which they are.
func (f Settings) Dirs() (logs []string, metadata string) {
	if f.IsVariable(LogDirs, MetadataDir) {
		return nil, ""
	}
	for _, dir := range list(cmp.Or(f.Get(LogDirs), f.Get(LogDir))) {
		if dir != "" {
			logs = lists.AppendNew(logs, cleanDir(dir))
		}
	}
	switch own := f.Get(MetadataDir); {
	case len(logs) == 0:
		return nil, ""
	case own != "":
		return logs, cleanDir(own)
	}
	return logs, logs[0]
}

func cleanDir(dir string) string { return path.Clean(strings.ReplaceAll(dir, `\`, "/")) }
