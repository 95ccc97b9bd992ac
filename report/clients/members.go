package clients

import (
	"cmp"
	"fmt"
	"strings"

	"kafsck/format/internaltopic"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
)

// head returns the heading of a group, with its kind, state, and generation or epoch.
func (t *Groups) head(v *topics.GroupView) string {
	s := visible.Clip(visible.Escape(v.Group), 2*page.MaxCell)
	if v.Group == "" {
		s = `"" (the empty group id)`
	}
	if t.Clusters > 1 {
		s += " (cluster " + v.Cluster.ID + ")"
	}
	st := v.State
	if st == nil {
		return s + ": committed offsets only, no record of members"
	}
	s += ": " + string(st.Kind) + " group"
	s += words.Prefixed(", ", st.State)
	if st.State == "Dead" && v.Live() > 0 {
		s += " (the group was deleted, but its committed offsets remain)"
	}
	if st.Kind == internaltopic.ClassicGroup {
		if st.Epoch >= 0 {
			s += fmt.Sprintf(", generation %d", st.Epoch)
		}
		if st.ProtocolType != "" {
			s += ", protocol " + st.ProtocolType + words.Prefixed("/", st.Protocol)
		}
	} else if st.Epoch >= 0 {
		s += fmt.Sprintf(", group epoch %d", st.Epoch)
		if st.TargetEpoch >= 0 && st.TargetEpoch != st.Epoch {
			s += fmt.Sprintf(" (target assignment of epoch %d)", st.TargetEpoch)
		}
	}
	if n := len(st.Members); n > 0 {
		s += ", " + words.Quantity(n, "member")
	}
	return s
}

// shownMembers is how many members are named without --members.
const shownMembers = 4

func (t *Groups) members(v *topics.GroupView) []string {
	if v.State == nil || len(v.State.Members) == 0 {
		return nil
	}
	if !t.Members {
		var names words.Phrases
		for _, m := range v.State.Members {
			names.Add(m.ClientID + " (" + strings.TrimPrefix(m.ClientHost, "/") + ")")
		}
		return page.Wrap("  members: ", strings.Join(words.First(names, shownMembers), ", "))
	}
	tab := page.Table{Header: []string{"MEMBER", "CLIENT", "HOST", ">MEMBER EPOCH", "ASSIGNED"}, Wrap: true}
	for m := range lists.Pointers(v.State.Members) {
		name := m.ID
		if m.InstanceID != "" {
			name += " (instance " + m.InstanceID + ")"
		}
		if m.Leader {
			name += " (leader)"
		}
		tab.Add(name, m.ClientID, strings.TrimPrefix(m.ClientHost, "/"), words.NumberOr(m.Epoch, "-"), assignment(m))
		if m.Regex != "" {
			tab.Note("subscribed to the pattern " + visible.Escape(m.Regex))
		}
	}
	return tab.Lines("  ")
}

func assignment(m *topics.GroupMember) string {
	var parts words.Phrases
	for _, a := range m.Assigned {
		name := a.Topic
		if a.Topic == "" {
			name = "topic id " + a.TopicID.String()
		}
		parts.Add(name + " " + partitionNumbers(a.Partitions))
	}
	return cmp.Or(strings.Join(parts, ", "), "nothing")
}

// partitionNumbers formats partition numbers, with consecutive ones as ranges: 0–3, 7.
func partitionNumbers(list []int32) string {
	return strings.Join(words.Runs(list, "", len(list)), ", ")
}
