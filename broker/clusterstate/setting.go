package clusterstate

import (
	"strconv"
	"strings"
)

// Origin is the level of configuration that supplied a value. The values are stable, for use in JSON.
type Origin string

// The origins, from the highest precedence to the lowest.
const (
	Overridden       Origin = "override"          // the caller's own value; see TopicConfig.With
	TopicLevel       Origin = "topic"             // set on the topic
	BrokerLevel      Origin = "broker"            // a dynamic setting of one broker
	ClusterLevel     Origin = "cluster"           // a dynamic default of all brokers
	ServerProperties Origin = "server-properties" // a static setting in a node's file
	KafkaDefault     Origin = "default"           // nothing that we can see sets it
)

// Setting is the value of one setting, and where it came from.
type Setting struct {
	Name string // the name that was asked for, such as "retention.ms"
	// Value is in the unit of Name, even if it was set through a synonym with another unit. It is
	// empty if the setting is not set and this package knows no default for it.
	Value  string
	Origin Origin
	Key    string // the key that supplied the value, such as "log.retention.hours"
	Broker int32  // the broker, if Origin is BrokerLevel
	File   string // the server.properties that was consulted, if Origin is ServerProperties or KafkaDefault
	// Assumed is set if an input that we lack could override the value. That input is the cluster
	// state of the topic, or the node's own server.properties.
	Assumed bool
	// Invalid is the first "key=value" that was skipped because Kafka could not parse it, or empty.
	Invalid string
}

// Dynamic reports whether the value is stored in the cluster state.
func (s Setting) Dynamic() bool {
	return s.Origin == TopicLevel || s.Origin == BrokerLevel || s.Origin == ClusterLevel
}

// From describes the origin for people. The texts of the first four cases also appear in JSON, so
// they must not change.
func (s Setting) From() string {
	switch s.Origin {
	case TopicLevel:
		return "topic config"
	case BrokerLevel:
		return "broker " + strconv.Itoa(int(s.Broker)) + " config"
	case ClusterLevel:
		return "cluster default"
	case ServerProperties:
		return "--server-properties"
	case Overridden:
		return "--set"
	}
	return "Kafka's default"
}

// Int returns the value of a whole-number setting. For the limits of retention, -1 means no limit.
func (s Setting) Int() int64 {
	n, _ := strconv.ParseInt(s.Value, 10, 64) // the resolver has checked the syntax
	return n
}

// Float returns the value of a ratio.
func (s Setting) Float() float64 {
	f, _ := strconv.ParseFloat(s.Value, 64) // the resolver has checked the syntax
	return f
}

// Bool returns the value of a switch.
func (s Setting) Bool() bool { return strings.EqualFold(s.Value, "true") }

// Has reports whether a list, such as cleanup.policy, contains an item.
func (s Setting) Has(item string) bool { return listHas(s.Value, item) }
