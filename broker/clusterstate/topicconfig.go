package clusterstate

import (
	"fmt"
	"slices"
	"strconv"

	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// TopicConfig resolves the settings of one topic in Kafka's order of precedence: the topic's own
// setting, the broker's dynamic setting, the cluster's dynamic default, the broker's server.properties,
// and Kafka's default. Its methods return modified copies, so a TopicConfig can be shared.
type TopicConfig struct {
	state      *State
	files      []Properties
	topic      string
	at         int64
	node       int32
	controller bool
	overrides  map[string]string
}

// NewTopicConfig resolves the newest settings of a topic, on no particular broker. state and files
// may be nil; the values that they could have set are then marked as assumed.
func NewTopicConfig(state *State, files []Properties, topic string) TopicConfig {
	return TopicConfig{state: state, files: files, topic: topic, at: Now, node: NoBroker}
}

// At resolves the settings as they were after the change at an offset of the cluster state.
func (c TopicConfig) At(offset int64) TopicConfig {
	c.at = offset
	return c
}

// OnBroker resolves the settings as one broker applies them. A negative id means no particular broker.
func (c TopicConfig) OnBroker(id int32) TopicConfig {
	c.node, c.controller = max(id, NoBroker), false
	return c
}

// OnController resolves the settings as the active controller applies them. That matters for
// unclean.leader.election.enable, which the controller reads from its own configuration.
func (c TopicConfig) OnController() TopicConfig {
	c.node, c.controller = NoBroker, true
	return c
}

// With resolves the settings as if the topic had been given these values. Check them with [Validate] first.
func (c TopicConfig) With(overrides map[string]string) TopicConfig {
	c.overrides = overrides
	return c
}

// Validate returns an error unless name is a known topic setting and value has its syntax.
func Validate(name, value string) error {
	def := definitionOf(name)
	if def.brokerOnly {
		if topicName := settingOfBrokerKey(name); topicName != "" && topicName != name {
			return fmt.Errorf("%s is a broker setting; the topic setting is %s", name, topicName)
		}
		return fmt.Errorf("%q is not a topic setting that kafsck knows", name)
	}
	if _, ok := def.parse(name, value); !ok {
		return fmt.Errorf("%s must be %s, not %q", name, syntax[def.valueType], value)
	}
	return nil
}

// Get returns the value of a topic setting such as retention.ms, or of a broker setting such as
// log.cleaner.enable. A local retention limit of -2 is replaced by the total limit, as in Kafka.
func (c TopicConfig) Get(name string) Setting {
	s := c.resolve(name)
	if totalName, isLocal := totalLimits[name]; isLocal && s.Value == sameAsRetention {
		total := c.resolve(totalName)
		total.Name, total.Assumed = name, total.Assumed || s.Assumed
		return total
	}
	return s
}

func (c TopicConfig) resolve(name string) Setting {
	def := definitionOf(name)
	s := Setting{Name: name, Broker: NoBroker}
	// found tries the keys at one level of configuration, and fills in s if one has a valid value.
	found := func(origin Origin, keys []string, lookup func(key string) (string, bool)) bool {
		for _, key := range keys {
			raw, set := lookup(key)
			if !set {
				continue
			}
			if value, valid := def.parse(key, raw); valid {
				s.Value, s.Origin, s.Key = value, origin, key
				return true
			}
			if s.Invalid == "" {
				s.Invalid = key + "=" + raw
			}
		}
		return false
	}

	if !def.brokerOnly {
		own := []string{name}
		if found(Overridden, own, inMap(c.overrides)) || found(TopicLevel, own, c.inState(kraft.ResourceTopic, c.topic)) {
			return s
		}
		// If the state does not know the topic, the topic may have settings that we cannot see.
		s.Assumed = c.state == nil || len(c.state.TopicByName(c.topic)) == 0
		if s.Assumed && found(KafkaDefault, own, inMap(internalTopicSettings[c.topic])) {
			return s
		}
	}
	node := c.nodeID()
	if node != NoBroker && found(BrokerLevel, def.brokerKeys, c.inState(kraft.ResourceBroker, strconv.Itoa(int(node)))) {
		s.Broker = node
		return s
	}
	if found(ClusterLevel, def.brokerKeys, c.inState(kraft.ResourceBroker, "")) {
		return s
	}
	if len(def.brokerKeys) > 0 {
		file, applies := c.fileFor(node, def.brokerKeys)
		s.File, s.Assumed = file.File, s.Assumed || !applies || c.state == nil
		if found(ServerProperties, def.brokerKeys, inMap(file.Values)) {
			return s
		}
	}
	s.Value, s.Origin, s.Key = def.defaultValue, KafkaDefault, name
	s.Assumed = s.Assumed || s.Invalid != "" // the invalid value may be a variable, which could expand to anything
	return s
}

// nodeID returns the node whose configuration applies, or NoBroker.
func (c TopicConfig) nodeID() int32 {
	if c.controller && c.state != nil {
		return c.state.ControllerAt(c.at)
	}
	return c.node
}

// fileFor chooses the server.properties to read for a node. It prefers the node's own file, then a
// file of a node with the same role. applies is false if the choice is only a guess: no such file was
// given, or the file names another node, or the files that could apply disagree about the keys.
func (c TopicConfig) fileFor(node int32, keys []string) (file Properties, applies bool) {
	var candidates []Properties
	for _, f := range c.files {
		hasRole := f.IsBroker()
		if c.controller {
			hasRole = f.IsController()
		}
		if !hasRole {
			continue
		}
		if node != NoBroker && f.NodeID() == node {
			return f, true
		}
		candidates = append(candidates, f)
	}
	if len(candidates) == 0 {
		return Properties{}, false
	}
	// A file without a node id is a template for all nodes.
	file = candidates[max(0, slices.IndexFunc(candidates, func(f Properties) bool { return f.NodeID() == NoBroker }))]
	ofAnotherNode := node != NoBroker && file.NodeID() != NoBroker
	disagree := slices.ContainsFunc(candidates, func(other Properties) bool {
		return slices.ContainsFunc(keys, func(key string) bool { return other.Values[key] != file.Values[key] })
	})
	return file, !ofAnotherNode && !disagree
}

func inMap(values map[string]string) func(string) (string, bool) {
	return func(key string) (string, bool) {
		value, set := values[key]
		return value, set
	}
}

func (c TopicConfig) inState(resourceType int8, resource string) func(string) (string, bool) {
	return func(key string) (string, bool) {
		if c.state == nil {
			return "", false
		}
		return c.state.Config(c.at, resourceType, resource, key)
	}
}

// Changed returns the settings that are not at Kafka's defaults, by name. They include those of the topic that this package
// does not know.
func (c TopicConfig) Changed() (list []Setting) {
	for name, def := range definitions {
		if s := c.resolve(name); !def.brokerOnly && s.Origin != KafkaDefault {
			list = append(list, s)
		}
	}
	if c.state != nil {
		for _, x := range c.state.SettingsAt(c.at) {
			isOwn := x.ResourceType == kraft.ResourceTopic && x.ResourceName == c.topic
			if isOwn && !slices.ContainsFunc(list, func(s Setting) bool { return s.Name == x.Name }) {
				list = append(list, Setting{Name: x.Name, Value: *x.Value, Origin: TopicLevel, Key: x.Name, Broker: NoBroker})
			}
		}
	}
	lists.SortBy(list, func(s Setting) string { return s.Name })
	return list
}
