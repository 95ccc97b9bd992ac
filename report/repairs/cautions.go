package repairs

import (
	"fmt"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/replica/transactions"
)

// cautions has the id of the action with which each kind of caution was printed. Later actions only add their offsets.
type cautions map[string]string

// first returns the id of the earlier action with a kind of caution, or "" if a is the first.
func (c cautions) first(kind string, a *plan.Action) string {
	id := c[kind]
	if id == "" {
		c[kind] = a.ID
	}
	return id
}

func (c cautions) effects(a *plan.Action) []string {
	said := a.EffectsSaid()
	if len(said) == 0 {
		return nil
	}
	var kinds, offsets []string
	for _, e := range a.Effects {
		kinds = lists.AppendNew(kinds, fmt.Sprint(e.Kind, e.Unsure))
		if e.From < e.To {
			offsets = lists.AppendNew(offsets, words.Offsets(e.From, e.To))
		}
	}
	if id := c.first(fmt.Sprint(kinds, a.Committed == nil), a); id != "" {
		return []string{"same as " + id + words.Prefixed(", for ", words.Few(offsets, 3))}
	}
	return said
}

func (c cautions) committed(a *plan.Action) string {
	x := a.Committed
	if id := c.first(fmt.Sprint("committed", x.HeldBy, x.Uncompared, x.Part), a); id != "" {
		text := "same as " + id + ", for committed " + words.Offsets(x.From, x.To)
		for _, o := range x.Others {
			text += fmt.Sprintf("; broker %d has different records at %s", o.Broker, words.Offsets(o.From, o.To))
		}
		return text
	}
	return x.Said()
}

// transaction describes the changed outcome of a transaction. What to do about a hanging one is said once.
func (c cautions) transaction(a *plan.Action, t *plan.PlanTxn) string {
	if t.Now != string(transactions.Open) {
		return t.Said()
	}
	if id := c.first("hanging "+t.Was, a); id != "" {
		return fmt.Sprintf("the transaction of producer %d at %s will hang too; see %s", t.ProducerID, words.Offsets(t.From, t.To), id)
	}
	return t.Said()
}
