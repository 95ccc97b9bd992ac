package logmap

import (
	"fmt"
	"strings"

	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// describe adds the file to each damage, and the leader to each epoch.
func (m *Map) describe(segments []*logdir.Segment, changes []kraft.Change) {
	previous := m.firstEpoch
	for e := range lists.Pointers(m.Events) {
		switch {
		case e.Kind == Damage && e.Segment >= 0 && e.Segment < len(segments):
			e.Text += fmt.Sprintf(": %s, position %d (%s)", ShortName(segments[e.Segment].Log.Name), e.Position, words.Bytes(e.length))
		case e.Kind == NewEpoch:
			e.Text += words.Prefixed("; ", describeElection(changes, previous, e.epoch))
			previous = e.epoch
		}
	}
}

// ShortName leaves out the zeros before a segment's offset: "…180.log".
func ShortName(file string) string {
	rest := strings.TrimLeft(file, "0")
	if strings.HasPrefix(rest, ".") && rest != file {
		rest = "0" + rest
	}
	return words.If(rest == file, file, "…"+rest)
}

// describeElection names the leader of an epoch, and an unclean election since the previous epoch of the log. It returns
// "" if the metadata show neither.
func describeElection(changes []kraft.Change, previous, epoch int32) string {
	var leader, unclean *kraft.Change
	for c := range lists.Pointers(kraft.ChangesBetween(changes, min(previous, epoch), epoch)) {
		if isElection := c.LeaderWritten && c.Leader >= 0 && !c.Uncertain; !isElection {
			continue
		}
		if c.LeaderEpoch == epoch {
			leader = c
		}
		if c.Unclean && c.LeaderEpoch > previous {
			unclean = c
		}
	}
	var facts []string
	if leader != nil && leader != unclean {
		facts = append(facts, fmt.Sprintf("broker %d led it", leader.Leader))
	}
	if unclean != nil {
		facts = append(facts, fmt.Sprintf("broker %d was elected uncleanly", unclean.Leader)+
			words.When(unclean != leader, fmt.Sprintf(" in epoch %d", unclean.LeaderEpoch)))
	}
	return strings.Join(facts, ", after ")
}
