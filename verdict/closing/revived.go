package closing

import (
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// findRevived finds the values that some replica had kept because it had missed their tombstones, and that are still the latest
// of their keys on a replica. The new inputs alone may not show that: a crash or a copy of running brokers leaves other
// explanations, and replicas that have fetched those values agree.
func (a *account) findRevived() {
	for _, m := range a.old.Missed {
		if a.recreated() || m.Effect != model.KeysReturn || a.AnswerOn(a.now) == model.WereLost {
			continue
		}
		found := model.Revived{Topic: a.now.Topic, Partition: a.now.Name, TopicID: a.now.TopicID, Missed: m}
		for _, c := range a.now.ReadableLive() {
			if values := a.latestValues(c, m); len(values) > 0 && !a.isRevived(c, values) {
				found.Holders = append(found.Holders, model.RevivedOn{Broker: c.Broker, Values: values})
			}
		}
		if len(found.Holders) > 0 {
			a.Revived = append(a.Revived, found)
		}
	}
}

// latestValues returns those of the missed values that a new copy has, and that no later record replaces there.
func (a *account) latestValues(c *model.Copy, m *model.Missed) []replica.Span {
	holder, found := lists.Find(a.old.ReadableLive(), func(old *model.Copy) bool { return old.Broker == m.Holder.Broker })
	if !found || !m.IsReplica() {
		return nil
	}
	offsets := spans.Clip(m.Values, c.Log.LogStartOffset, holder.Log.SharedEnd(c.Log))
	whole := []replica.Span{{From: c.Log.LogStartOffset, To: c.Log.LogEndOffset}}
	values, err := diff.Unreplaced(c.Content(), offsets, []diff.Witness{{Content: c.Content(), In: whole}})
	switch {
	case bundle.IsMissing(err):
		a.doubt(UnprovedDeletion, spans.Length(offsets))
	case err != nil:
		a.failed(c.Log, err)
	}
	return values
}

// isRevived reports whether an earlier entry has some values of a copy already.
func (a *account) isRevived(c *model.Copy, values []replica.Span) bool {
	return slices.ContainsFunc(a.Revived, func(r model.Revived) bool {
		return r.Partition == a.now.Name && len(spans.Without(values, r.ValuesOn(c.Broker))) == 0
	})
}
