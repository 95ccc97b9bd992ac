package repairs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/report/page"
	"kafsck/verdict/planverdict"
)

// examples is how many partitions, ids or groups a sentence names.
const examples = 3

// crashRows says what a plan does after a crash of all in-sync replicas, in a few lines for any number of partitions.
func crashRows(p *plan.Plan) (out page.Lines) {
	after := p.AfterCrash
	row := func(label, format string, args ...any) {
		out.Row(2, label, fmt.Sprintf(format, args...))
	}
	var replicas int
	var records, bytes int64
	partitions := map[string]bool{}
	for action := range lists.Pointers(p.Actions) {
		if x := action.Extended; x != nil && x.Bytes > 0 {
			replicas, records, bytes = replicas+1, records+x.Records, bytes+x.Bytes
			partitions[action.Partition] = true
		}
	}
	if replicas > 0 {
		row("extended", "%s of %s, with %s (%s) from the longest copies", words.Quantity(replicas, "replica"),
			words.Partitions(len(partitions)), words.Records(records), words.Bytes(bytes))
	}
	if list := transactionsEndedBy(after.Transactions, plan.ByPlan); len(list) > 0 {
		commits := len(lists.Without(list, func(t plan.CrashTxn) bool { return !t.Committed() }))
		row("markers", "recreated for %s (%s committed). No disk has these markers, but other files prove the outcome",
			words.Transactions(len(list)), words.Comma(commits))
	}
	if list := transactionsEndedBy(after.Transactions, plan.ByCoordinator); len(list) > 0 {
		row("open", "%s, which the coordinator still knows and ends by itself", words.Transactions(len(list)))
	}
	if list := transactionsEndedBy(after.Transactions, plan.ByOperator); len(list) > 0 {
		row("hanging", "%s, to be ended after the start", words.Transactions(len(list)))
	}
	if ids := expiredIDs(after); len(ids) > 0 {
		row("expired", "transactional %s %s. The coordinator's log is out of date, so the partitions would reject the coordinator's markers",
			words.Plural(len(ids), "id", "ids"), words.Few(ids, examples))
	}
	if n := len(after.Missing); n > 0 {
		var offsets int64
		for _, m := range after.Missing {
			offsets += m.To - m.From
		}
		label := "on no disk"
		if slices.ContainsFunc(after.Unextended, func(u plan.Unextended) bool { return u.Reason == "absent" }) {
			label = "not here"
		}
		row(label, "at least %s at the end of %s, such as %s of %s. Unlike the verdict, this counts markers and internal topics too", words.Quantity(offsets, "committed offset"),
			words.Partitions(n), words.Offsets(after.Missing[0].From, after.Missing[0].To), after.Missing[0].Partition)
	}
	return append(out, unextendedRows(after)...)
}

// unextendedWhy describes each reason why a replica is not extended.
var unextendedWhy = map[string]string{
	"absent":     "not among the inputs. If Kafka elects it, the other replicas are truncated to its length",
	"running":    "the broker is running, so no replica is extended",
	"forked":     "it has diverged from the other replicas",
	"unreadable": "it could not be read. If Kafka elects it, the other replicas are truncated to its length",
	"disordered": "it needs another repair first, or a start may truncate the other replicas to its length",
}

func unextendedRows(after *plan.AfterCrash) (out []string) {
	type key struct {
		broker int32
		reason string
	}
	groups := map[key][]string{}
	for _, u := range after.Unextended {
		lists.AppendAt(groups, key{u.Broker, u.Reason}, u.Partition)
	}
	var rows words.Phrases
	for _, k := range slices.SortedFunc(maps.Keys(groups), func(a, b key) int { return cmp.Or(cmp.Compare(a.broker, b.broker), cmp.Compare(a.reason, b.reason)) }) {
		rows.Addf("broker %d in %s: %s", k.broker, words.Few(groups[k], examples), cmp.Or(unextendedWhy[k.reason], k.reason))
	}
	return page.LabelRows("NOT EXTENDED", rows, maxCautions, "--json")
}

func transactionsEndedBy(open []plan.CrashTxn, by plan.EndedBy) []plan.CrashTxn {
	return lists.Without(open, func(t plan.CrashTxn) bool { return t.EndedBy != by })
}

func expiredIDs(after *plan.AfterCrash) (ids []string) {
	for _, s := range after.StaleIDs {
		if s.Expired {
			ids = append(ids, s.TransactionalID)
		}
	}
	return ids
}

// crashVerdict returns the headline of a plan that extends replicas.
func (t *RepairPlan) crashVerdict(cost *planverdict.RepairCost) []string {
	p := t.Plan
	head := words.Quantity(len(p.Actions), "action") + words.When(len(p.AfterCrash.OtherBrokers) > 0, " on this broker")
	out := page.Wrap("PLAN  ", fmt.Sprintf("%s; no record is dropped. All in-sync replicas of %s crashed, and Kafka may elect the shortest one.",
		head, words.Partitions(p.AfterCrash.Partitions)))
	if cost.AtRisk.Partitions > 0 {
		out = append(out, page.Wrap("      ", "It saves "+cost.AtRisk.Phrase()+" that are at risk.")...)
	}
	return append(out, alreadyLost(cost)...)
}

// crashSummary replaces the list of actions, since nearly every replica has one after a crash.
func (t *RepairPlan) crashSummary() []string {
	var kinds words.Phrases
	for _, group := range t.groupActions(actionKind) {
		kinds.Add(words.Comma(len(group)) + " " + string(group[0].Kind))
	}
	return append(page.LabelRow(2, "actions", words.List(kinds)+words.When(t.Paths.TakeSteps == nil, "; --full lists all, and --partition lists those of one partition")), notRepaired(t.Plan, false)...)
}

// repairsHotCopy reports whether the plan changes a root that was copied from a running broker.
func (t *RepairPlan) repairsHotCopy() bool {
	return slices.ContainsFunc(t.Plan.Actions, func(a plan.Action) bool {
		id := t.Plan.Roots[a.Root].Broker
		return slices.ContainsFunc(t.Scope.HotCopies, func(h model.HotCopy) bool { return id == nil || *id == h.Broker.ID })
	})
}
