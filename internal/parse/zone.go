package parse

import (
	"strings"

	"kafsck/internal/lazy"
)

var (
	// The groups: the zone after a time of day.
	endingZone = lazy.Regexp(`(?i)\d:\d\d(?:[.,]\d+)? *([+-]\d\d(?::?\d\d)?|[a-z]+)\]?$`)
	onlyDay    = lazy.Regexp(`^\d{4}-\d\d-\d\d$`)
	endingTime = lazy.Regexp(`\d:\d\d(?:[.,]\d+)?\]?$`)
)

// zoneOf returns the offset with which a time ends, such as "+02", or "".
func zoneOf(s string) string {
	m := endingZone().FindStringSubmatch(s)
	switch {
	case m == nil:
		return ""
	case strings.ContainsAny(m[1], "+-"):
		return m[1]
	}
	return zones[strings.ToUpper(m[1])]
}

// shareZone gives the zone of one end of a range to the other, unless that has its own.
func shareZone(from, to string) (first, last string) {
	return inZone(from, zoneOf(to), "00:00"), inZone(to, zoneOf(from), "23:59")
}

// inZone adds a zone to a time that has none. A day first gets the time at which the range touches it.
func inZone(s, zone, timeOfDay string) string {
	switch {
	case zone == "" || zoneOf(s) != "":
		return s
	case onlyDay().MatchString(s):
		return s + " " + timeOfDay + zone
	case endingTime().MatchString(s):
		return strings.Trim(s, "[]") + zone
	}
	return s
}
