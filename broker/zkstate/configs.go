package zkstate

import (
	"encoding/json"
	"maps"
	"strings"

	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// config is the current content of a node under /config/topics or /config/brokers.
type config struct {
	zxid   int64
	values map[string]string
}

// setConfig records the settings in which a write differs from the node's last version. Like Kafka, it
// treats invalid data as an empty configuration.
func (r *replayer) setConfig(key nodeKey, w *write) {
	c := r.configs[key]
	if c == nil {
		c = &config{zxid: -1}
		r.configs[key] = c
	}
	if !w.supersedes(c.zxid) {
		return
	}
	var node struct{ Config map[string]string }
	if json.Unmarshal(w.data, &node) != nil {
		node.Config = nil
	}
	maps.DeleteFunc(node.Config, func(name, _ string) bool { return IsSecret(name) })

	change := kraft.ConfigChange{Offset: max(w.Zxid, c.zxid), TimeMs: w.TimeMs, FromSnapshot: w.fromSnapshot, ResourceType: kraft.ResourceTopic, ResourceName: key.name}
	if key.kind == BrokerConfigNode {
		change.ResourceType, change.ResourceName = kraft.ResourceBroker, strings.TrimPrefix(key.name, "<default>")
	}
	for _, name := range lists.SortedKeys(c.values) {
		if _, kept := node.Config[name]; !kept {
			change.Name, change.Value = name, nil
			r.State.Configs = append(r.State.Configs, change)
		}
	}
	for _, name := range lists.SortedKeys(node.Config) {
		if old, had := c.values[name]; !had || old != node.Config[name] {
			change.Name, change.Value = name, new(node.Config[name])
			r.State.Configs = append(r.State.Configs, change)
		}
	}
	c.zxid, c.values = w.Zxid, node.Config
}
