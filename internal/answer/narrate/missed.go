package narrate

import (
	"kafsck/incident"
)

// MissedCause says once why replicas can lack a tombstone or a marker.
const MissedCause = "a replica that is away for longer than delete.retention.ms never gets the tombstones and transaction markers of that time"

// MissedReplica says why a replica must not be elected.
const MissedReplica = "a replica has missed a tombstone or a transaction marker, and should not lead until it has fetched the partition again"

// MissedRows returns the evidence that a replica has missed something, and the remedy.
func MissedRows(m *incident.Missed) (rows Lines) {
	rows.Add("why", m.Evidence())
	if m.IsReplica() {
		rows.Add("remedy", missedRemedy(m))
	}
	return rows
}

func missedRemedy(m *incident.Missed) string {
	refetch := m.Holder.Broker.Label() + " has to fetch the partition again"
	switch {
	case m.Source == nil:
		return refetch + ", once an intact in-sync replica leads that has missed nothing. Never elect one uncleanly for this"
	case m.SourceLeads:
		return refetch + ", while " + m.Source.Label() + " leads"
	case m.Effect == incident.ConsumersStop && m.Leads:
		return "elect " + m.Source.Label() + ", which unblocks the consumers, and do not abort the transaction. Then " + refetch
	}
	return "elect " + m.Source.Label() + ". Then " + refetch
}
