// Package releases lists the releases of Kafka that kafsck knows. Its test names the other places that a new one affects.
package releases

import "fmt"

// Release is a release of Kafka. The other fields are empty before 3.3, which introduced metadata.version.
type Release struct {
	Major, Minor int
	// FirstLevel is the first level of metadata.version that it introduced, and DefaultLevel the one that
	// kafka-storage.sh format chooses.
	FirstLevel, DefaultLevel int16
	// Features are the other feature levels that the tool chooses from this release on, apart from
	// eligible.leader.replicas.version and kraft.version.
	Features map[string]int16
}

// NewestLevel is the highest level of metadata.version in the newest release.
const NewestLevel = 33

// All is oldest first. Before 3.3, it has only the releases that change a prediction and the last of each major version.
// The levels follow Kafka's MetadataVersion.
var All = []Release{
	{Minor: 8}, {Minor: 9}, {Minor: 10}, {Minor: 11},
	{Major: 1}, {Major: 1, Minor: 1},
	{Major: 2}, {Major: 2, Minor: 4}, {Major: 2, Minor: 8},
	{Major: 3},
	{3, 3, 4, 7, nil},
	{3, 4, 8, 8, nil},
	{3, 5, 9, 11, nil},
	{3, 6, 12, 14, nil},
	{3, 7, 15, 19, nil},
	{3, 8, 20, 20, nil},
	{3, 9, 21, 21, nil},
	{4, 0, 22, 25, map[string]int16{"group.version": 1, "transaction.version": 2}},
	{4, 1, 26, 27, nil},
	{4, 2, 28, 29, map[string]int16{"share.version": 1, "streams.version": 1}},
	{4, 3, 30, 30, nil},
	{4, 4, 31, NewestLevel, map[string]int16{"share.version": 2}},
}

// Newest is the last of All.
var Newest = All[len(All)-1]

func (r Release) String() string { return fmt.Sprint(r.Major, ".", r.Minor) }

// First returns the oldest release that knows a level of metadata.version. For a level above NewestLevel, that is the
// release after Newest. ok is false for a level from before 3.3.
func First(level int16) (first Release, ok bool) {
	if level > NewestLevel {
		return Release{Major: Newest.Major, Minor: Newest.Minor + 1}, true
	}
	for _, r := range All {
		if r.FirstLevel > 0 && r.FirstLevel <= level {
			first = r
		}
	}
	return first, first.FirstLevel > 0
}
