package history

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// LostKnown is the outcome of an election whose losses the files of --known list.
const LostKnown Lost = "known"

// joinKnown corrects the elections whose losses --known has removed from x.
func (p *PartitionHistory) joinKnown(x *model.Partition) {
	for u := range lists.Pointers(p.Unclean) {
		epoch := p.Changes[u.Index].LeaderEpoch
		if len(x.Errors) > 0 || !slices.Contains(x.Known.Elections, epoch) || slices.ContainsFunc(u.Losses, func(l model.Loss) bool { return l.Counts() }) {
			continue
		}
		listed, found := lists.Find(x.Known.Losses, func(k model.KnownLoss) bool {
			crash := x.CrashBefore(&k.Loss)
			return k.State != model.KnownHarmless && (k.Loss.Election != nil && k.Loss.Election.Epoch == epoch || crash != nil && crash.LeaderEpoch == epoch)
		})
		switch {
		case found:
			u.Lost, u.Why = LostKnown, listed.File+" lists the loss as "+string(listed.State)
		case slices.ContainsFunc(x.Crashes, func(c model.Crash) bool { return c.SettledBy == model.SettledByKnown && c.LeaderEpoch == epoch }):
			u.Lost, u.Why = LostKnown, "this crash is listed in a --known file"
		case u.Lost == LostUnknown && !x.Ruling.Judged:
			continue
		case u.Lost != LostNothing:
			u.Lost, u.Why = LostNothing, "an earlier run, given with --known, found no loss"
		}
		if u.AskFor = nil; u.Lost == LostKnown {
			u.Losses = nil
		}
	}
}
