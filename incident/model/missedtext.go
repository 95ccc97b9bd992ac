package model

import (
	"fmt"
	"strconv"
	"strings"

	"kafsck/internal/words"
)

// Summary says what the holder has missed, and what consumers meet because of that. It is not escaped.
func (m *Missed) Summary() string {
	text := m.cause() + ". " + words.Capital(m.consequence())
	if m.IsStatedDeleted {
		return text + ". --disputed rules out a loss"
	}
	if m.MayBeLoss {
		text += fmt.Sprintf(". Or %s has lost %s; the files cannot tell which", m.Witness.Label(), words.Plural(m.Records, "this record", "these records"))
	}
	return text
}

// cause names the holder, and what it has missed.
func (m *Missed) cause() string {
	what := words.Plural(m.Records, "a tombstone", "tombstones")
	if m.Effect != KeysReturn {
		what = words.Plural(len(m.Transactions), "a transaction marker", "transaction markers")
	}
	holder := m.Holder.Broker.Label()
	if !m.IsReplica() {
		return fmt.Sprintf("the %s directory on %s may have missed %s", m.Holder.State, holder, what)
	}
	switch {
	case m.Pending && m.MayBeLoss:
		return holder + " may miss " + what + " when it catches up"
	case m.Pending:
		return holder + " will miss " + what + " when it catches up"
	case m.MayBeLoss:
		return holder + " may have missed " + what
	case m.Effect == KeysReturn:
		return holder + " has probably missed " + what
	}
	return holder + " has missed " + what
}

// consequence says what consumers meet while the holder leads.
func (m *Missed) consequence() string {
	records := words.Records(m.Records)
	if !m.IsReplica() {
		return "it has " + records + " that may have been deleted or aborted"
	}
	when := words.If(m.Leads, words.If(IsDisputed(m), "it leads, so in that case ", "it leads, so "), "if it leads, ")
	switch m.Effect {
	case KeysReturn:
		verb := words.Plural(m.Records, " comes back", " come back")
		if m.Leads {
			verb = words.Plural(m.Records, " has come back", " have come back")
		}
		return when + m.deletedKeys() + verb
	case AbortedReadable:
		return when + "read_committed consumers get " + records + " that may have been aborted" + words.When(len(m.Keys) > 0, ", with "+m.namedKeys())
	case ConsumersStop:
		return when + fmt.Sprintf("the transaction hangs, and read_committed consumers stop at offset %d", m.Transactions[0].First)
	}
	return when + "a later abort hides " + records + " that may have been committed"
}

func (m *Missed) deletedKeys() string {
	if len(m.Keys) == 0 {
		return words.Quantity(m.Records, "deleted key")
	}
	return "the deleted " + m.namedKeys()
}

// namedKeys names the first keys of Values, and counts the others.
func (m *Missed) namedKeys() string {
	const named = 3
	var count int64
	for _, s := range m.Values {
		count += s.To - s.From
	}
	var names []string
	for _, key := range m.Keys[:min(len(m.Keys), named)] {
		isDecoded := strings.HasPrefix(key, `{"`) && strconv.CanBackquote(key)
		names = append(names, words.If(isDecoded, key, strconv.Quote(key)))
	}
	if more := count - int64(len(names)); more > 0 {
		names = append(names, words.Comma(more)+" more")
	}
	return words.Plural(count, "key ", "keys ") + words.List(names)
}

// Evidence says what shows that the holder can have missed something.
func (m *Missed) Evidence() string {
	holder := m.Holder.Broker.Label()
	text := fmt.Sprintf("the cleaner has removed records at %s from %s, and %s lacks them too", words.Offsets(m.Gap.From, m.Gap.To), m.Witness.Label(), holder)
	if m.WitnessHasTombstone {
		text = fmt.Sprintf("%s has a tombstone at offset %d, and %s has only an earlier value of its key", m.Witness.Label(), m.Gap.From, holder)
	}
	if m.Away == (Period{}) {
		return text + ". The inputs do not show whether it was out of sync for longer than delete.retention.ms"
	}
	text += fmt.Sprintf(". It was out of sync for %s from %s", words.Millis(m.Away.ToMs-m.Away.FromMs), words.Time(m.Away.FromMs))
	if m.RetentionMs < 0 {
		return text + ", and server.properties may set a shorter delete.retention.ms"
	}
	return text + ", and delete.retention.ms is " + words.Millis(m.RetentionMs)
}
