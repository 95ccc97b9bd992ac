package logdir

import (
	"slices"
	"strconv"
	"strings"

	"kafsck/internal/lazy"
)

var (
	// nodeName matches the names that say that their number is a node's: broker-3, b3, prod-kafka-3, 3. The number of a
	// ticket, as in incident-4711, is none.
	nodeName = lazy.Regexp(`(?i)^((.*(broker|node|controller)s?|(.*[-_.])?[bnk])[-_ ]?[0-9]+|(.*(kafka|server|host)[-_ ]?)?[0-9]{1,3})$`)
	// numberAtEnd does not match the last part of a version (kafka-3.9.2).
	numberAtEnd = lazy.Regexp(`^(|.*[^0-9.])([0-9]{1,10})$`)
	dateAtEnd   = lazy.Regexp(`[0-9]{4}-[0-9]{2}-[0-9]{2}$`)
)

func splitNumber(name string) (stem string, number int32, ok bool) {
	m := numberAtEnd().FindStringSubmatch(name)
	if m == nil || dateAtEnd().MatchString(name) {
		return "", 0, false
	}
	n, err := strconv.ParseInt(m[2], 10, 32)
	return m[1], int32(n), err == nil
}

// identifyByNames takes a missing id from a folder's name, if that is a node's, or one of a series such as vm1 and vm2.
func identifyByNames(all []member) {
	first := map[string]int32{}
	isSeries := map[string]bool{}
	for _, m := range all {
		if stem, number, ok := splitNumber(m.is.name); ok {
			if _, seen := first[stem]; !seen {
				first[stem] = number
			}
			isSeries[stem] = isSeries[stem] || number != first[stem]
		}
	}
	for i := range all {
		is := &all[i].is
		stem, number, ok := splitNumber(is.name)
		namesNode := ok && (isSeries[stem] || nodeName().MatchString(is.name))
		if namesNode && !is.known && !is.isTyped {
			is.id = number
			is.known = true
			is.source = "folder name"
		}
	}
}

// nameReplicasApart gives their own names to unidentified directories that are named like the disks of one folder, but
// have a partition in common. They are the copies of several brokers.
func nameReplicasApart(all []member) {
	disks := slices.DeleteFunc(slices.Clone(all), func(m member) bool { return m.is.known || !m.is.disk })
	hasReplicas := map[string]bool{}
	for i, m := range disks {
		hasReplicas[m.is.name] = hasReplicas[m.is.name] ||
			slices.ContainsFunc(disks[:i], func(other member) bool { return other.is.name == m.is.name && shared(m, other) != "" })
	}
	for i, m := range all {
		if !m.is.known && m.is.disk && hasReplicas[m.is.name] {
			below := m.fd.name[strings.LastIndex(m.fd.name, "/"+m.is.name)+1:]
			all[i].is.name = strings.ReplaceAll(below, "/", "-") // it becomes part of file names
		}
	}
}
