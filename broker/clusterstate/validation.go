package clusterstate

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"kafsck/broker"
)

// rule says which releases know a topic setting, and which of its values they accept.
type rule struct {
	// since is the first release that knows the setting, and removedIn the first that no longer does. Either
	// may be zero.
	since, removedIn broker.Version
	min, max         int64 // the bounds, if the value is a whole number
	// Starting with release raisedIn, the minimum is raisedMin. For the broker keys, that minimum starts with release
	// brokerRaisedIn.
	raisedIn, brokerRaisedIn broker.Version
	raisedMin                int64
	notZero                  bool
	choices                  []string // the allowed values of a string setting; nil allows any
}

func (d definition) between(lowest, highest int64) definition {
	d.min, d.max = lowest, highest
	return d
}

func (d definition) atLeast(lowest int64) definition { return d.between(lowest, math.MaxInt64) }

// intAtLeast is atLeast for a setting that has 32 bits.
func (d definition) intAtLeast(lowest int64) definition { return d.between(lowest, math.MaxInt32) }

func (d definition) raised(major, minor int, lowest int64) definition {
	d.raisedIn, d.raisedMin = broker.Version{Major: major, Minor: minor}, lowest
	return d
}

func (d definition) raisedForBrokers(major, minor int) definition {
	d.brokerRaisedIn = broker.Version{Major: major, Minor: minor}
	return d
}

func (d definition) butNotZero() definition {
	d.notZero = true
	return d
}

func (d definition) oneOf(choices ...string) definition {
	d.choices = choices
	return d
}

func (d definition) added(major, minor int) definition {
	d.since = broker.Version{Major: major, Minor: minor}
	return d
}

func (d definition) removed(major, minor int) definition {
	d.removedIn = broker.Version{Major: major, Minor: minor}
	return d
}

func reached(v, release broker.Version) bool {
	return release != broker.Version{} && !v.Before(release.Major, release.Minor)
}

func (d definition) knownTo(v broker.Version) bool {
	return !d.brokerOnly && !v.Before(d.since.Major, d.since.Minor) && !reached(v, d.removedIn)
}

func (d definition) lowest(v broker.Version) int64 {
	if reached(v, d.raisedIn) {
		return d.raisedMin
	}
	return d.min
}

// Knows reports whether a release has a topic setting. Its tools refuse any other name.
func Knows(v broker.Version, name string) bool { return definitionOf(name).knownTo(v) }

// Refusal returns what a release requires of a topic setting, such as "at least 1048576", if it refuses the value.
// Otherwise it returns "". Like a starting broker, it ignores a setting that the release does not know.
func Refusal(v broker.Version, name, raw string) (want string) {
	d := definitionOf(name)
	if !d.knownTo(v) {
		return ""
	}
	return d.refusal(v, name, raw)
}

// BrokerRefusal is Refusal for a key of a server.properties file.
func BrokerRefusal(v broker.Version, file map[string]string, key string) (want string) {
	name := settingOfBrokerKey(key)
	if name == "" {
		return ""
	}
	d := definitionOf(name)
	if v.Before(d.since.Major, d.since.Minor) {
		return ""
	}
	d.raisedIn = d.brokerRaisedIn
	if name == RetentionMs { // a broker treats any negative time as no limit
		d.min, d.notZero = math.MinInt64, true
	}
	// If another key overrides this one, Kafka only checks that its value parses.
	if slices.ContainsFunc(d.brokerKeys[:slices.Index(d.brokerKeys, key)], func(first string) bool { return file[first] != "" }) {
		d.min, d.notZero = math.MinInt64, false
	}
	if toMilliseconds(key, 1) > 1 { // settings in minutes or hours are 32-bit integers
		d.min, d.max = max(d.min, math.MinInt32), math.MaxInt32
	}
	return d.refusal(v, key, file[key])
}

// settingOfBrokerKey returns the setting to which a key of server.properties supplies a value, or "".
func settingOfBrokerKey(key string) string {
	for name := range definitions {
		if slices.Contains(definitionOf(name).brokerKeys, key) {
			return name
		}
	}
	return ""
}

// NeverStarts is BrokerRefusal for a value that both the oldest and the latest release refuse.
func NeverStarts(file map[string]string, key string) (want string) {
	if BrokerRefusal(broker.Latest, file, key) == "" {
		return ""
	}
	return BrokerRefusal(cmp.Or(definitionOf(settingOfBrokerKey(key)).since, broker.Version{Major: 2, Minor: 4}), file, key)
}

func (d definition) refusal(v broker.Version, key, raw string) (want string) {
	value, ok := d.parse(key, raw)
	n, _ := strconv.ParseInt(strings.TrimSpace(raw), 10, 64) // parse has checked the syntax of whole numbers
	switch {
	case !ok:
		return syntax[d.valueType]
	case d.choices != nil && !slices.Contains(d.choices, value):
		return "one of " + strings.Join(d.choices, ", ")
	case d.valueType == release:
		if named, err := broker.ParseVersion(value); err != nil || v.Before(named.Major, named.Minor) {
			return fmt.Sprintf("a Kafka release up to %s", v)
		}
	case d.valueType != integer && d.valueType != limit:
	case n < d.lowest(v):
		return fmt.Sprint("at least ", d.lowest(v))
	case n > d.max:
		return fmt.Sprint("at most ", d.max)
	case n == 0 && d.notZero:
		return "other than 0"
	}
	return ""
}

// Fit returns the value nearest to a stored one that every release from v on accepts. keep is false if the setting
// has to be left out. A name that no release of Apache Kafka has is kept, because another distribution may know it.
func Fit(v broker.Version, name, value string) (fitted string, keep bool) {
	d := definitionOf(name)
	switch {
	case d.brokerOnly:
		return value, true
	case name == maxDecompressedBytes && !v.Before(4, 2): // the patch releases 4.2.2 and 4.3.2 have it too
		return value, Refusal(broker.Latest, name, value) == ""
	case !d.knownTo(v) || !d.knownTo(broker.Latest):
		return "", false
	case cmp.Or(Refusal(v, name, value), Refusal(broker.Latest, name, value)) == "":
		return value, true
	}
	// A value that was never valid has no meaning to preserve.
	n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	if err != nil || n < d.min || n >= d.raisedMin || d.raisedIn == (broker.Version{}) {
		return "", false
	}
	return strconv.FormatInt(d.raisedMin, 10), true
}
