package predict

import (
	"slices"

	"kafsck/diff"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// maxHoleKeys limits how many keys of missing records are reported.
const maxHoleKeys = 3

// findHoles finds the committed records that an in-sync follower lacks inside its log. It never
// fetches them again, and an ordinary failover makes it the leader.
func (w *leaderPrediction) findHoles(l *model.Leadership, c *model.Candidacy) error {
	leader := w.Ruling.LeaderCopy
	if leader == nil || l.Leader < 0 || !c.Eligible || c.Leads {
		return nil
	}
	var holes []replica.Span
	for piece := range model.Pieces(c.Losses) {
		if piece.Committed == commitment.Yes && piece.To != nil && *piece.To <= c.Copy.Log.LogEndOffset && piece.Records != nil && slices.Contains(piece.Copies, leader.Ref()) {
			c.Holes += *piece.Records
			holes = append(holes, replica.Span{From: *piece.From, To: *piece.To})
		}
	}
	if len(holes) == 0 || !w.Compacted() || leader.Log.RecordsHashed() {
		return nil
	}
	for r, err := range diff.Records(leader.Content(), lists.Head(holes, maxHoleKeys)) {
		if err != nil || len(c.HoleKeys) == maxHoleKeys {
			return err
		}
		if spans.Overlaps(holes, r.Offset, r.Offset+1) {
			c.HoleKeys = append(c.HoleKeys, string(r.Key))
		}
	}
	return nil
}
