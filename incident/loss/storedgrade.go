package loss

import (
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// storedGrade repeats what kafsck prestart concluded about the truncated records in one of its files, once the metadata
// no longer reach back to them. That run saw a single broker, so any sign of a doubtful leader overrules it.
type storedGrade struct {
	p            *model.Partition
	leader, kept *model.Copy
	*bundle.Grade
}

func gradeStoredWith(c *model.Copy) *bundle.Grade {
	if origin := c.Log.Partition.Origin; origin != nil {
		return origin.Grade
	}
	return nil
}

func storedGradeWitnesses(p *model.Partition, leader *model.Copy, holders []*model.Copy) (witnesses commitment.Court) {
	for _, h := range holders {
		if grade := gradeStoredWith(h); grade != nil {
			witnesses = append(witnesses, storedGrade{p, leader, h, grade})
		}
	}
	return witnesses
}

func (w storedGrade) Cuts(from, to int64) (cuts []int64) {
	for _, r := range w.NeverCommitted {
		cuts = append(cuts, r.From, r.To)
	}
	return slices.DeleteFunc(cuts, func(offset int64) bool { return offset <= from || to <= offset })
}

func (w storedGrade) Testify(piece *commitment.Piece) (commitment.Evidence, bool) {
	if !slices.Contains(piece.Copies, w.kept.Index) || isInMetadata(w.p, piece.Epoch) {
		return commitment.Evidence{}, false
	}
	for _, r := range w.NeverCommitted {
		if r.From <= piece.From && piece.To <= r.To && !w.isDoubted(piece.Epoch) {
			return commitment.Evidence{Kind: commitment.CleanElectionKind, Says: commitment.No, Source: w.kept.Log.Partition.Origin.Path,
				Claim: "kafsck prestart saw in earlier metadata that " + r.Claim}, true
		}
	}
	return commitment.Evidence{}, false
}

// isDoubted reports whether other brokers' files show that the leader after epoch e may have lost records.
func (w storedGrade) isDoubted(e int32) bool {
	if loggedDoubt(w.p, e, lastToShorten(w.leader, e)) {
		return true
	}
	fork := model.StartOrLogEnd(w.leader, e+1)
	for _, c := range w.p.ReadableLive() {
		for _, end := range c.Log.Partition.Prestart {
			crashedAtFork := end.Origin.Stop == bundle.UncleanStop && end.Origin.Last.End == fork
			if crashedAtFork && w.AssumesFlush {
				return true
			}
		}
	}
	return false
}

// storedAsResent returns those of a holder's missing records that kafsck prestart has seen at other offsets of the log.
// The cleaner may have removed them there since.
func storedAsResent(holder *model.Copy, gone []diff.Gone) (resent []replica.Span) {
	if grade := gradeStoredWith(holder); grade != nil {
		for _, r := range grade.Resent {
			resent = append(resent, spans.Clip(diff.SpansOf(gone), r.From, r.To)...)
		}
	}
	return resent
}
