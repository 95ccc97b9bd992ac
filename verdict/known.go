package verdict

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
)

// Known adds up the results that the --known files list. These results are not counted in any other
// total.
type Known struct {
	// Restored is the number of records that kafsck-restore has produced again, according to its receipts.
	Restored           int64
	RestoredPartitions int
	// Lost counts the listed losses that have not been restored.
	Lost Totals
	// AtRisk counts the listed records that can still be saved, by extending the replicas on the brokers in ExtendFirst.
	AtRisk      Totals
	ExtendFirst []model.BrokerRef
	// Undetermined is the number of partitions that would be undetermined without the files.
	Undetermined int
	// Harmless is the number of partitions in which an earlier run had found no loss.
	Harmless int
	// Receipts are the files that say what was restored.
	Receipts []string
	// Present is set if some of these results do not belong to a past incident.
	Present bool
}

// Add counts one partition.
func (k *Known) Add(p *model.Partition) {
	var lost, atRisk []model.Loss
	var restored, harmless bool
	for i := range p.Known.Losses {
		switch x := &p.Known.Losses[i]; x.State {
		case model.KnownRestored:
			k.Restored, restored = Sum(k.Restored, x.Restored), true
			if !slices.Contains(k.Receipts, x.File) {
				k.Receipts = append(slices.Clip(k.Receipts), x.File)
			}
		case model.KnownListed:
			if isListedAtRisk(p, x) {
				atRisk = append(atRisk, x.Loss)
			} else {
				lost = append(lost, x.Loss)
			}
		default:
			harmless = harmless || x.Loss.Counts()
		}
	}
	if restored { // a restore sends no markers
		lost = slices.DeleteFunc(lost, func(l model.Loss) bool { return l.DataRecords != nil && *l.DataRecords == 0 })
	}
	k.Present = k.Present || len(atRisk) > 0 || knowsPresent(p)
	k.Lost.Add(Total(p.Topic, lost))
	if len(atRisk) > 0 {
		k.AtRisk.Add(Total(p.Topic, atRisk))
		for _, c := range p.Live() {
			k.ExtendFirst = Union(k.ExtendFirst, c.Broker)
		}
	}
	if restored {
		k.RestoredPartitions++
	}
	if harmless {
		k.Harmless++
	}
	crashed := slices.ContainsFunc(p.Crashes, func(c model.Crash) bool { return c.SettledBy == model.SettledByKnown })
	if crashed || len(p.Known.Undetermined) > 0 || p.Known.Unsettled && leaderStatus(p) != 0 {
		k.Undetermined++
	}
}

func knowsPresent(p *model.Partition) bool {
	return slices.ContainsFunc(p.Known.Losses, func(k model.KnownLoss) bool { return !k.Past }) ||
		slices.ContainsFunc(p.Crashes, func(c model.Crash) bool { return c.SettledBy == model.SettledByKnown && !c.Past })
}

// isListedAtRisk reports whether a file lists records that are not gone yet. A start would still destroy them.
func isListedAtRisk(p *model.Partition, k *model.KnownLoss) bool {
	return k.State == model.KnownListed && k.Loss.Counts() && p.AwaitsStart(&k.Loss)
}

// Any reports whether the files of --known changed the verdict.
func (k *Known) Any() bool {
	return k.RestoredPartitions+k.Lost.Partitions+k.AtRisk.Partitions+k.Undetermined+k.Harmless > 0
}

// NothingLost returns the start of an OK headline. It says "nothing new" if --known lists losses.
func (k *Known) NothingLost() string {
	if k.Any() {
		return "nothing new is lost"
	}
	return "nothing is lost"
}

// leaderStatus returns the status that a missing or unknown leader would cause if --known did not list the
// partition.
func leaderStatus(p *model.Partition) Status {
	return StatusOf(AllLose(p), !p.Ruling.Judged || noEligibleCandidate(p))
}

// Unjudged reports whether a partition lacks a usable leader log to compare with. It returns false if a --known file
// already lists the partition as undetermined or leaderless.
func Unjudged(p *model.Partition) bool { return !p.Ruling.Judged && !p.Known.Unsettled }

// RepeatsKnown reports whether a note about a short log only repeats a loss that --known lists.
func RepeatsKnown(p *model.Partition, f *finding.Finding) bool {
	return f.Severity == finding.Note && check.Has(f.Code, check.ShortLog) && f.At.From >= 0 &&
		slices.ContainsFunc(p.Known.Losses, func(k model.KnownLoss) bool { return k.Loss.To == nil || *k.Loss.To > f.At.From })
}
