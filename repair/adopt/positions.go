package adopt

import (
	"slices"
	"strings"
	"unicode/utf8"

	"kafsck/incident"
	"kafsck/repair/plan"
)

// positions returns the groups' committed offsets in a partition of the old topic, whose adopted log ends at end.
// Compaction may have removed those commits since, so an earlier copy is searched too.
func (b *planner) positions(t *topic, number int32, end int64) (list []plan.Position) {
	for _, inc := range []*incident.Incident{b.inc, b.opt.Earlier} {
		if inc == nil {
			continue
		}
		for _, c := range inc.Groups(b.Ctx).LastPositions(t.Topic, t.id, number) {
			p := plan.Position{Group: strings.ToValidUTF8(c.Group, "\uFFFD"), Partition: number, Offset: min(c.Offset, end)}
			if !utf8.ValidString(c.Group) {
				p.GroupBytes = []byte(c.Group)
			}
			if !slices.ContainsFunc(list, func(known plan.Position) bool { return known.Group == p.Group }) {
				list = append(list, p)
			}
		}
	}
	return list
}
