package narrate

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// MissedCause says once why replicas can lack a tombstone or a marker.
func MissedCause(list []verdict.Refetch) string {
	isDisputed := slices.ContainsFunc(list, func(x verdict.Refetch) bool { return x.IsDisputed })
	return "a replica that is away for longer than delete.retention.ms never gets the tombstones and transaction markers of that time" +
		words.When(isDisputed, ". Or the other replica has lost records")
}

// MissedReplica says why a replica must not be elected.
const MissedReplica = "a replica may have missed a tombstone or a transaction marker. The verdict says whether it has to fetch the partition again before it leads"

// MissedRows returns the evidence that a replica has missed something, and the remedy.
func MissedRows(m *model.Missed) (rows Lines) {
	rows.Add("why", m.Evidence())
	if model.IsDisputed(m) {
		rows.Add("remedy", undecided)
	} else if m.IsReplica() {
		rows.Add("remedy", missedRemedy(m)+words.When(m.RefusesAcks, acksRefused))
	}
	return rows
}

const undecided = "none until the owners of the data say whether those records were deleted or lost"

const acksRefused = ". Meanwhile acks=all is refused, because of min.insync.replicas"

// RefetchSummary is the remedy for all replicas that have missed something.
func RefetchSummary(list []verdict.Refetch) string {
	var holders, toElect []model.BrokerRef
	decided := lists.Without(list, func(x verdict.Refetch) bool { return x.IsDisputed })
	if len(decided) == 0 {
		return undecided
	}
	for _, x := range decided {
		holders = verdict.Union(holders, x.Broker)
		if x.Source != nil && !x.SourceLeads {
			toElect = verdict.Union(toElect, *x.Source)
		}
	}
	text := Brokers(holders) + words.Plural(len(holders), " has", " have") + " to fetch the affected partitions again"
	text += words.When(len(decided) < len(list), ", apart from those in which the records may be lost instead")
	if len(toElect) > 0 {
		text = "elect " + Brokers(toElect) + " first. Then " + text
	}
	return text + words.When(slices.ContainsFunc(list, func(x verdict.Refetch) bool { return x.RefusesAcks }), acksRefused)
}

func missedRemedy(m *model.Missed) string {
	refetch := m.Holder.Broker.Label() + " has to fetch the partition again"
	switch {
	case m.Source == nil:
		return refetch + ", once an intact in-sync replica leads that has missed nothing. Never elect one uncleanly for this"
	case m.SourceLeads:
		return refetch + ", while " + m.Source.Label() + " leads"
	case m.Effect == model.ConsumersStop && m.Leads:
		return "elect " + m.Source.Label() + ", which unblocks the consumers, and do not abort the transaction. Then " + refetch
	}
	return "elect " + m.Source.Label() + ". Then " + refetch
}
