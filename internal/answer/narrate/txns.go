package narrate

import (
	"fmt"

	"kafsck/incident"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/replica"
)

// EndedTransactions counts the transactions that have ended in a copy.
func EndedTransactions(c *incident.CopyTransactions) string {
	if c.Committed+c.Aborted+c.MarkerOnly == 0 {
		return "no transaction has ended" + TransactionAnomalies(c)
	}
	text := fmt.Sprintf("%s committed, %s aborted", words.Comma(c.Committed), words.Comma(c.Aborted))
	if c.MarkerOnly > 0 {
		text += ", " + words.Count(c.MarkerOnly, "marker without records", "markers without records")
	}
	return text + TransactionAnomalies(c)
}

// TransactionAnomalies are what no transaction of a healthy cluster shows, or few.
func TransactionAnomalies(c *incident.CopyTransactions) string {
	text := ""
	if c.AbortedByIndex > 0 {
		text += "; " + words.Count(c.AbortedByIndex, "aborted one is known from the .txnindex alone, its marker cannot", "aborted ones are known from the .txnindex alone, their markers cannot") + " be read"
	}
	if c.Doubtful > 0 {
		text += "; in " + words.Count(c.Doubtful, "of these", "of these") + " records may have been ended by another marker, which cannot be read: whether they were committed is not known (kafsck export marks them)"
	}
	if c.Spanned > 0 {
		text += "; " + words.Count(c.Spanned, "marker ended", "markers ended") + " records of two producer epochs: the older ones belong to a transaction that had hung"
	}
	if c.Regressed > 0 {
		text += "; " + words.Count(c.Regressed, "marker carries", "markers carry") + " a lower coordinator epoch than the one before (KAFKA-9144: harmless by itself)"
	}
	if c.Unknown > 0 {
		text += fmt.Sprintf("; %s that no release writes, the first at offset %d", words.Count(c.Unknown, "control batch of a producer is of a type", "control batches of producers are of types"), c.FirstUnknown)
	}
	if c.Overflow {
		text += "; more than 262,144 were open at a time: those beyond were not followed"
	}
	return text
}

// Hanging is the consequence of a hanging transaction.
const Hanging = "no marker will come, and read-committed consumers stop there"

// TransactionHeadline sums up the transactions of one copy.
func TransactionHeadline(all *incident.Transactions, c *incident.CopyTransactions) (Level, string) {
	hanging := 0
	for i := range c.Open {
		if c.Open[i].Hanging {
			hanging++
		}
	}
	text := fmt.Sprintf("Broker %s: %d open, %s. Read-committed consumers stop at offset %d of %d.",
		c.Copy.Broker.Name, len(c.Open), EndedTransactions(c), c.LastStable, c.Copy.Log.LogEndOffset)
	if len(all.Missing) > 0 {
		text += " " + words.Count(all.MissingCount, "marker is", "markers are") + " missing: " + MissingMarker(all, 0) + "."
	}
	switch {
	case hanging > 0:
		return LevelWarning, "HANGING: " + words.Count(hanging, "transaction", "transactions") + ": " + Hanging + ". " + text
	case all.Counts():
		return LevelWarning, "MARKERS DIFFER. " + text
	}
	return LevelOK, text
}

// MissingMarker describes entry i of all.Missing.
func MissingMarker(all *incident.Transactions, i int) string {
	m := &all.Missing[i]
	text := fmt.Sprintf("broker %s holds the records of producer %d from offset %d without the %s marker that broker %s has at offset %d, although its log reaches to %d: ",
		m.Lacks.Broker.Name, m.ProducerID, m.First, markerWords[m.State], m.Has.Broker.Name, m.Marker, m.Lacks.Log.LogEndOffset-1)
	if m.Open {
		return text + "there the transaction is still open"
	}
	return text + fmt.Sprintf("there the producer's next marker, at offset %d, ends it together with its next transaction", m.EndedAt)
}

// WhyOpen says why an open transaction hangs, or does not.
func WhyOpen(x *incident.OpenTransaction) string {
	return fmt.Sprintf("producer %d, offset %d: %s", x.ProducerID, x.First, x.Why) + words.Prefixed(". Uncertain: ", x.Uncertain)
}

// DoNotAbort is the warning for a hanging transaction that its coordinator committed.
func DoNotAbort(x *incident.OpenTransaction) string {
	return fmt.Sprintf("producer %d, offset %d: the coordinator committed it, so aborting it would hide records that were committed; look for a replica that has the marker (kafsck diff) and make it the leader", x.ProducerID, x.First)
}

// OpenTransaction describes an open transaction and, if it hangs, what to do.
func OpenTransaction(p *incident.Partition, all *incident.Transactions, x *incident.OpenTransaction) (out Lines) {
	out.At(max(LevelNote, LevelWarning.When(x.Hanging)), x.StateText(), WhyOpen(x))
	out.Add("coordinator", words.Prefixed("the marker is missing here; it decided to ", x.Decision))
	out.Add("coordinator", words.If(x.TransactionalID == "", all.CoordinatorUnknown, ""))
	switch {
	case x.Hanging && x.Decision == "commit":
		out.At(LevelWarning, "do not abort", DoNotAbort(x))
	case x.Hanging:
		out.Add("to end it", visible.Command(incident.AbortCommand(p, x)...))
	}
	return out
}

// EndedTransaction describes a committed or aborted transaction.
func EndedTransaction(t *replica.Transaction) (out Lines) {
	if t.First < 0 {
		out.Add(string(t.State), fmt.Sprintf("producer %d: only its marker at offset %d is in this copy", t.ProducerID, t.Marker))
	} else {
		out.Add(string(t.State), fmt.Sprintf("producer %d, epoch %d: %s at %s, %s marker at offset %d", t.ProducerID, t.ProducerEpoch,
			words.Count(t.Records, "record", "records"), words.Offsets(t.First, max(t.Last, t.First)+1), markerWords[t.State], t.Marker))
	}
	if t.State == replica.TransactionAborted {
		out.Add("", "read_committed consumers do not see its records; read_uncommitted ones do")
	}
	return out
}
