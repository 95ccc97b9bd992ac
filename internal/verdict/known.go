package verdict

import (
	"slices"

	"kafsck/incident"
)

// Known totals what the files of --known list. None of it is in any other total.
type Known struct {
	// Restored is the number of records that receipts say are in the log again.
	Restored           int64
	RestoredPartitions int
	// Lost are the listed losses of which nothing was restored.
	Lost Totals
	// Undetermined is the number of partitions that would be undetermined without the files.
	Undetermined int
	// Harmless is the number of partitions in which an earlier run had found no loss.
	Harmless int
	// Receipts are the files that say what was restored.
	Receipts []string
}

// Add counts one partition.
func (k *Known) Add(p *incident.Partition) {
	var lost []incident.Loss
	var restored, harmless bool
	for i := range p.Known.Losses {
		switch x := &p.Known.Losses[i]; x.State {
		case incident.KnownRestored:
			k.Restored, restored = Sum(k.Restored, x.Restored), true
			if !slices.Contains(k.Receipts, x.File) {
				k.Receipts = append(slices.Clip(k.Receipts), x.File)
			}
		case incident.KnownListed:
			lost = append(lost, x.Loss)
		default:
			harmless = harmless || x.Loss.Counts()
		}
	}
	k.Lost.Add(Total(p.Topic, lost))
	if restored {
		k.RestoredPartitions++
	}
	if harmless {
		k.Harmless++
	}
	crashed := slices.ContainsFunc(p.Crashes, func(c incident.Crash) bool { return c.SettledBy == incident.SettledByKnown })
	if crashed || len(p.Known.Undetermined) > 0 || p.Known.Unsettled && leaderStatus(p) != 0 {
		k.Undetermined++
	}
}

// Any reports whether a verdict would have been worse without the files.
func (k *Known) Any() bool {
	return k.RestoredPartitions+k.Lost.Partitions+k.Undetermined+k.Harmless > 0
}

// NothingLost begins an all-clear, which must not deny the known losses.
func (k *Known) NothingLost() string {
	if k.Any() {
		return "nothing new is lost"
	}
	return "nothing is lost"
}

// leaderStatus is what a missing or unknown leader would set, were it not known.
func leaderStatus(p *incident.Partition) Status {
	return StatusOf(AllLose(p), !p.Ruling.Judged || noEligibleCandidate(p))
}

// Unjudged reports whether a partition cannot be judged and no file of --known says so.
func Unjudged(p *incident.Partition) bool { return !p.Ruling.Judged && !p.Known.Unsettled }
