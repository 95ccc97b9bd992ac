package historytest

import "slices"

// This file has the laws for an operator who has the disks of one broker, and the address of the running cluster.

// Question describes a verdict of that operator.
type Question struct {
	Broker int
	// Earlier and Exported are what the operator has seen and saved before. They are nil unless the command has --known.
	Earlier  []Output
	Exported map[string][]int
}

// CheckAsked applies the laws of an answer to the verdict in an output, if it has one. h has the truth and the disks of that moment.
func (h *History) CheckAsked(q Question, out Output) (Result, error) {
	var result Result
	a, err := answerIn(out)
	if a == nil || err != nil {
		return result, err
	}
	earlier, err := answersIn(q.Earlier)
	if err != nil {
		return result, err
	}
	lost := 0
	for _, p := range h.Partitions {
		lost += p.countLost()
		given := Given{Brokers: []int{q.Broker}}.of(p)
		given.Records = slices.Clone(p.Records)
		for i, r := range p.Records {
			isNamed := slices.ContainsFunc(earlier, func(e *answer) bool { return e.namesAsLost(p, r) })
			if isNamed || slices.Contains(q.Exported[p.Name], i) {
				given.Records[i].Missing = false // A receipt accounts for it.
			}
		}
		if err := h.deniesNoLoss(&result, asked, given, a); err != nil {
			return result, err
		}
		p.inventsNoLoss(&result, a)
	}
	countsNoMore(&result, a, lost)
	h.inventsNoFinding(&result, asked, a)
	h.isQuietWithoutFault(&result, asked, a)
	return result, nil
}

// JudgeStart applies the law that a start which kafsck has offered costs no acknowledged record that a leader was serving.
// Neither the twin nor a restore excuses that. after is the cluster when the steps have ended.
func (l *Loop) JudgeStart(result *Result, after *Truth) {
	for _, before := range l.Partitions {
		now := after.Partition(before.Name)
		for i, r := range before.Records {
			wasServed := before.Serving && !r.Missing && r.isPromised()
			isGone := now.Records[i].Missing && !now.Records[i].Removed && !now.isServedAsEqual(i)
			if wasServed && isGone {
				result.Violate("start-costs", "%s: broker %d served %v before the steps, and after the start its leader lacks it", now.Name, before.Leader, r)
			}
		}
	}
}
