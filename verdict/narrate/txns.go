package narrate

import (
	"fmt"

	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/replica/transactions"
)

// EndedTransactions counts the transactions that have ended in a copy.
func EndedTransactions(c *txns.CopyTransactions) string {
	if c.Committed+c.Aborted+c.MarkerOnly == 0 {
		return "no transaction has ended" + TransactionAnomalies(c)
	}
	text := fmt.Sprintf("%s committed, %s aborted", words.Comma(c.Committed), words.Comma(c.Aborted))
	if c.MarkerOnly > 0 {
		text += ", " + words.Count(c.MarkerOnly, "marker without records", "markers without records")
	}
	return text + TransactionAnomalies(c)
}

// TransactionAnomalies lists what is unusual about the transactions of a copy. Each item begins with "; ".
func TransactionAnomalies(c *txns.CopyTransactions) string {
	text := ""
	if c.AbortedByIndex > 0 {
		text += "; " + words.Count(c.AbortedByIndex, "aborted transaction is known only from the .txnindex, because its marker cannot", "aborted transactions are known only from the .txnindex, because their markers cannot") + " be read"
	}
	if c.Doubtful > 0 {
		text += "; the outcome of " + words.Transactions(c.Doubtful) + " is uncertain, because a marker cannot be read (kafsck export marks the records)"
	}
	if c.Spanned > 0 {
		text += "; " + words.Count(c.Spanned, "marker ended", "markers ended") + " records of two producer epochs, so an earlier transaction had been hanging"
	}
	if c.Regressed > 0 {
		text += "; " + words.Count(c.Regressed, "marker carries", "markers carry") + " a lower coordinator epoch than the one before (KAFKA-9144: harmless by itself)"
	}
	if c.Unknown > 0 {
		text += fmt.Sprintf("; %s that no Kafka release writes, the first at offset %d", words.Count(c.Unknown, "control batch has a type", "control batches have types"), c.FirstUnknown)
	}
	if c.Overflow {
		text += "; more than 262,144 transactions were open at once, and kafsck did not track the rest"
	}
	return text
}

// Hanging says what a hanging transaction means for consumers.
const Hanging = "no marker will ever arrive, so read_committed consumers are blocked"

// TransactionHeadline sums up the transactions of one copy.
func TransactionHeadline(all *txns.Transactions, c *txns.CopyTransactions) (Level, string) {
	hanging := 0
	for i := range c.Open {
		if c.Open[i].Hanging {
			hanging++
		}
	}
	text := fmt.Sprintf("Broker %s: %d open, %s. Consumers with read_committed stop at offset %d; the log ends at %d.",
		c.Copy.Broker.Name, len(c.Open), EndedTransactions(c), c.LastStable, c.Copy.Log.LogEndOffset)
	if len(all.Missing) > 0 {
		text += " " + words.Count(all.MissingCount, "marker is", "markers are") + " missing: " + MissingMarker(all, 0) + "."
	}
	switch {
	case hanging > 0:
		return LevelWarning, "HANGING: " + words.Transactions(hanging) + ": " + Hanging + ". " + text
	case all.Counts():
		return LevelWarning, "MARKERS DIFFER. " + text
	}
	return LevelOK, text
}

// MissingMarker describes entry i of all.Missing.
func MissingMarker(all *txns.Transactions, i int) string {
	m := &all.Missing[i]
	text := fmt.Sprintf("broker %s has the records of producer %d from offset %d, but not the %s marker that broker %s has at offset %d. The log without the marker reaches offset %d, and ",
		m.Lacks.Broker.Name, m.ProducerID, m.First, markerWords[m.State], m.Has.Broker.Name, m.Marker, m.Lacks.Log.LogEndOffset-1)
	if m.Open {
		return text + "the transaction is still open in it"
	}
	return text + fmt.Sprintf("the producer's next marker, at offset %d, ends both this transaction and the next one", m.EndedAt)
}

// WhyOpen says why an open transaction hangs, or does not.
func WhyOpen(x *txns.OpenTransaction) string {
	return fmt.Sprintf("producer %d, offset %d: %s", x.ProducerID, x.First, x.Why) + words.Prefixed(". Uncertain: ", x.Uncertain)
}

// DoNotAbort is the warning for a hanging transaction that its coordinator committed.
func DoNotAbort(x *txns.OpenTransaction) string {
	text := fmt.Sprintf("producer %d, offset %d: the coordinator committed this transaction, so aborting it would hide committed records. ", x.ProducerID, x.First)
	if x.MarkerOnReplica {
		return text + "Find a replica that has the marker (kafsck diff) and make it the leader"
	}
	return text + "No current replica among these inputs has the marker, and no Kafka tool can write it. " +
		"If no other replica has it, only an abort unblocks the consumers: export the records first, and produce them again afterwards"
}

// MayBeCommitted is the warning for a hanging transaction whose marker an election may have removed, or "".
func MayBeCommitted(x *txns.OpenTransaction) string {
	if x.LostIn == "" || x.IsDeleted() {
		return ""
	}
	return fmt.Sprintf("producer %d, offset %d: this transaction may have been committed, and its marker lost in %s. An abort would then hide committed records. "+
		"To find out, add a copy of the former leader's disk from before it rejoined, or a copy of __transaction_state from that time. "+
		"Without one, ask the application, and export the records before you abort", x.ProducerID, x.First, x.LostIn)
}

// OpenTransaction describes an open transaction and, if it hangs, what to do.
func OpenTransaction(p *model.Partition, all *txns.Transactions, x *txns.OpenTransaction) (out Lines) {
	out.At(max(LevelNote, LevelWarning.When(x.Hanging)), x.StateText(), WhyOpen(x))
	out.Add("coordinator", words.Prefixed("the marker is missing from this log, but the coordinator decided to ", x.Decision))
	out.Add("coordinator", words.If(x.TransactionalID == "", all.CoordinatorUnknown, ""))
	switch {
	case x.Hanging && x.HasCommittedRecords():
		out.At(LevelWarning, "do not abort", DoNotAbort(x))
	case x.Hanging:
		out.At(LevelWarning, "check first", MayBeCommitted(x))
		out.Add("to end it", visible.Command(txns.AbortCommand(p, x)...))
	}
	return out
}

// EndedTransaction describes a committed or aborted transaction.
func EndedTransaction(t *transactions.Transaction) (out Lines) {
	if t.First < 0 {
		out.Add(string(t.State), fmt.Sprintf("producer %d: only its marker at offset %d is in this copy", t.ProducerID, t.Marker))
	} else {
		out.Add(string(t.State), fmt.Sprintf("producer %d, epoch %d: %s at %s, %s marker at offset %d", t.ProducerID, t.ProducerEpoch,
			words.Records(t.Records), words.Offsets(t.First, max(t.Last, t.First)+1), markerWords[t.State], t.Marker))
	}
	if t.State == transactions.Aborted {
		out.Add("", "read_committed consumers do not see its records; read_uncommitted ones do")
	}
	return out
}
