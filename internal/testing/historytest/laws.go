package historytest

import (
	"fmt"
	"path/filepath"
	"slices"
)

// History is a history on disk, and the program that is asked about it.
type History struct {
	Truth
	Disks   string // has a folder for each node
	Scratch string // gets a folder for each shape; it must be on the same file system
	Kafsck  Kafsck

	complete *answer
}

// Outcome classifies an answer.
type Outcome int

// The outcomes, from best to worst. The last two break a law.
const (
	Exact     Outcome = iota // it names every lost record as committed, if there is any, and has no doubt
	Doubt                    // it is true, but has a lower bound or a doubt
	NoTrace                  // it misses lost records of which the files show nothing
	Silent                   // it denies a loss that the files show
	FalseLoss                // it calls a record committed and lost that is not
)

// Violation is a broken law.
type Violation struct {
	Kind   string // the law and the way in which it is broken, such as "silent/copy"
	Detail string
}

// Result is the judgement of one answer.
type Result struct {
	Outcome Outcome
	// Intact says that the leader has every committed record, so that any doubt is needless.
	Intact     bool
	Violations []Violation
}

func (r *Result) worsen(outcome Outcome) { r.Outcome = max(r.Outcome, outcome) }

// violate keeps the first violation of each kind.
func (r *Result) violate(kind, format string, args ...any) {
	if !slices.ContainsFunc(r.Violations, func(v Violation) bool { return v.Kind == kind }) {
		r.Violations = append(r.Violations, Violation{kind, fmt.Sprintf(format, args...)})
	}
}

// Check asks for the verdict on one shape, and applies the laws to it.
func (h *History) Check(shape Shape) (Result, error) {
	a, err := h.answerTo(shape)
	if err != nil {
		return Result{}, err
	}
	complete, err := h.answerTo(Complete)
	if err != nil {
		return Result{}, err
	}
	result := Result{Intact: !slices.ContainsFunc(h.Records, mayBeCalledLost)}
	if a.allowsMore() || a.reports(unknown) {
		result.worsen(Doubt)
	}
	err = h.deniesNoLoss(&result, shape, a)
	h.inventsNoLoss(&result, a)
	h.isQuietWithoutFault(&result, shape, a)
	if shape != Complete {
		h.isNoStronger(&result, shape, a, complete)
	}
	return result, err
}

func (h *History) answerTo(shape Shape) (*answer, error) {
	if shape == Complete && h.complete != nil {
		return h.complete, nil
	}
	args, err := h.arrange(shape, filepath.Join(h.Scratch, string(shape)))
	if err != nil {
		return nil, err
	}
	a, err := ask(h.Kafsck, args)
	if shape == Complete {
		h.complete = a
	}
	return a, err
}

func mayBeCalledLost(r Record) bool { return r.Committed && !r.OnLeader }

// deniesNoLoss is the law that no acknowledged record is missing under an answer that denies it.
func (h *History) deniesNoLoss(result *Result, shape Shape, a *answer) error {
	for i, r := range h.Records {
		if !h.isLost(r) {
			continue
		}
		grade := a.grade(r)
		if grade == no {
			result.worsen(Silent)
			result.violate("silent/never-committed", "%v was acknowledged, but is called never committed: %v", r, a)
		}
		if grade != "" || a.allowsMore() {
			continue
		}
		trace, err := h.trace(shape, i)
		if err != nil {
			return err
		}
		result.worsen(NoTrace)
		if trace != "" {
			result.worsen(Silent)
			result.violate("silent/"+trace, "%v is lost, but the answer allows for no such loss: %v", r, a)
		}
	}
	return nil
}

// inventsNoLoss is the law that a record which is called committed and lost is both.
func (h *History) inventsNoLoss(result *Result, a *answer) {
	for _, l := range a.losses {
		if l.Committed != yes || l.From == nil || l.To == nil {
			continue
		}
		for offset := *l.From; offset < *l.To; offset++ {
			why := h.refute(l, offset)
			if why != "" {
				result.worsen(FalseLoss)
				result.violate("false-loss/"+why+"-"+l.Basis, "offset %d is called committed and lost (%s): %v", offset, l.Cause, a)
			}
		}
	}
	lost := 0
	for _, r := range h.Records {
		if mayBeCalledLost(r) {
			lost++
		}
	}
	total := a.Lost.Committed
	isTooHigh := (total.UserRecords > lost && !total.About) || (a.reports(yes) && lost == 0)
	if isTooHigh && result.Outcome != FalseLoss {
		result.worsen(FalseLoss)
		result.violate("false-loss/count", "only %d committed records are lost: %v", lost, a)
	}
}

// refute says why an offset does not belong to a committed loss, or returns "" if it does.
func (h *History) refute(l loss, offset int64) string {
	why := "uncommitted"
	for _, r := range h.Records {
		if r.Offset != offset || !l.covers(r) || !r.Committed {
			continue
		}
		if !r.OnLeader || l.AtRisk {
			return ""
		}
		why = "on-leader"
	}
	return why
}

// isQuietWithoutFault is the law that planned operation raises no alarm.
func (h *History) isQuietWithoutFault(result *Result, shape Shape, a *answer) {
	switch {
	case h.hasFault():
	case a.reports(yes) || a.reports(unknown):
		result.violate("alarm/loss", "a history without a fault has a loss: %v", a)
	case shape == Complete && a.code != 0 && !a.onlyWarnsOfAge():
		result.violate("alarm/"+a.Class, "a history without a fault must exit with 0: %v", a)
	}
}

// isNoStronger is the law that less evidence gives the same answer or a weaker one, and never the opposite.
func (h *History) isNoStronger(result *Result, shape Shape, a, complete *answer) {
	for _, r := range h.Records {
		less, all := a.gradeOfCopy(r), complete.gradeOfCopy(r)
		if (less == yes && all == no) || (less == no && all == yes) {
			result.violate("opposite/grade", "%v is committed: %s, but with all files: %s", r, less, all)
		}
	}
	if a.reports(yes) && (complete.Class == "ok" || complete.Class == "warning") {
		result.violate("opposite/lost", "%v; but with all files: %v", a, complete)
	}
	// If files are left out, OK covers only the others, and deniesNoLoss judges whether those show the loss.
	if shape.hasAllFiles() && a.code == 0 && complete.reports(yes) {
		result.violate("opposite/ok", "%v; but with all files: %v", a, complete)
	}
}
