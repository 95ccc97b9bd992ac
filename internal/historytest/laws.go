package historytest

import (
	"maps"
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
	lost := 0
	result := Result{}
	for _, p := range h.partitionsIn(shape) {
		lost += p.countLost()
		if a.allowsMore(p) || a.reports(unknown) {
			result.Worsen(Doubt)
		}
		if err := h.deniesNoLoss(&result, shape, p, a); err != nil {
			return result, err
		}
		p.inventsNoLoss(&result, a)
		if shape == Complete {
			p.countsNoEqual(&result, a)
		} else {
			p.gradesAlike(&result, a, complete)
		}
	}
	result.Intact = lost == 0
	countsNoMore(&result, a, lost)
	h.inventsNoFinding(&result, shape, a)
	h.isQuietWithoutFault(&result, shape, a)
	if shape != Complete {
		isNoStronger(&result, shape, a, complete)
	}
	return result, nil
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
	if err != nil {
		return nil, err
	}
	switch shape {
	case Complete:
		h.complete = a
	case Renamed:
		a.assignTo(h.Orders())
	}
	return a, nil
}

// countLost counts the records that may be called committed and lost.
func (p *Partition) countLost() (lost int) {
	for _, r := range p.Records {
		if r.Committed && !r.OnLeader {
			lost++
		}
	}
	return lost
}

// deniesNoLoss is the law that no acknowledged record is missing under an answer that denies it. A doubt excuses only
// the records that no file shows, or any if the shape does not show what the leader has.
func (h *History) deniesNoLoss(result *Result, shape Shape, p *Partition, a *answer) error {
	for i, r := range p.Records {
		if !p.isLost(i) || p.isReplaced(i) {
			continue
		}
		grade := a.grade(p, r)
		if grade == no {
			result.Worsen(Silent)
			result.Violate("silent/never-committed", "%v of %s was acknowledged, but is called never committed: %v", r, p.Name, a)
		}
		result.Lost++
		if grade == yes || grade == unknown {
			result.Named++
		}
		if grade != "" {
			continue
		}
		trace, err := h.trace(shape, p, i)
		isShown := trace != "" && trace != traceMetadata && shape.showsLeader(p, r.Offset)
		switch {
		case err != nil:
			return err
		case shape.Kind() == Without(0).Kind() && trace != traceCopy && a.namesAsDamage(p, r): // the broker that was left out may have it
			result.Worsen(Doubt)
		case a.allowsMore(p) && isShown:
			result.Worsen(Silent)
			result.Violate("unnamed/"+trace, "%v of %s is lost, and a file shows it, but the answer only has a doubt: %v", r, p.Name, a)
		case a.allowsMore(p):
		case trace == "":
			result.Worsen(NoTrace)
		default:
			result.Worsen(Silent)
			result.Violate("silent/"+trace, "%v of %s is lost, but the answer allows for no such loss: %v", r, p.Name, a)
		}
	}
	return nil
}

// inventsNoLoss is the law that a record which is called committed and lost is both.
func (p *Partition) inventsNoLoss(result *Result, a *answer) {
	p.inventsNoEpoch(result, a)
	for _, l := range a.lossesOf(p) {
		if l.Committed != yes || l.From == nil || l.To == nil {
			continue
		}
		for offset := *l.From; offset < *l.To; offset++ {
			why := p.refute(l, offset)
			if why != "" {
				result.Worsen(FalseLoss)
				result.Violate("false-loss/"+why+"-"+l.Basis, "offset %d of %s is called committed and lost (%s): %v", offset, p.Name, l.Cause, a)
			}
		}
	}
}

// countsNoEqual is the law that a record is not counted as lost if the files show that the leader has its equal. The range
// of a loss may still span it.
func (p *Partition) countsNoEqual(result *Result, a *answer) {
	for _, l := range a.lossesOf(p) {
		if l.Basis != "copy" || l.Committed == no || l.AtRisk {
			continue
		}
		var covered, withEqual int
		for i, r := range p.Records {
			if !l.covers(r) {
				continue
			}
			covered++
			if p.hasEqualOnLeader(i) {
				withEqual++
			}
		}
		if withEqual > 0 && l.Records > covered-withEqual {
			result.Worsen(FalseLoss)
			result.Violate("false-loss/equal", "%d records at [%d, %d) of %s are called lost, but the leader has the equals of %d of those %d: %v",
				l.Records, *l.From, *l.To, p.Name, withEqual, covered, a)
		}
	}
}

// inventsNoEpoch is the law that the epochs which an answer states as certain for a lost range are those in which its
// records were written: each has a record there, and each offset has a record of one of them.
func (p *Partition) inventsNoEpoch(result *Result, a *answer) {
	for _, l := range a.lossesOf(p) {
		if !l.EpochsCertain || l.From == nil || l.To == nil {
			continue
		}
		written := map[int32]bool{}
		isNamed := map[int64]bool{}
		for _, r := range p.Records {
			if *l.From <= r.Offset && r.Offset < *l.To {
				written[r.Epoch] = true
				isNamed[r.Offset] = isNamed[r.Offset] || slices.Contains(l.Epochs, r.Epoch)
			}
		}
		namesOther := slices.ContainsFunc(l.Epochs, func(e int32) bool { return !written[e] })
		leavesOut := slices.Contains(slices.Collect(maps.Values(isNamed)), false)
		if namesOther || leavesOut {
			result.Violate("false-epoch/"+l.Basis, "offsets [%d, %d) of %s were not written in exactly the epochs %v: %v", *l.From, *l.To, p.Name, l.Epochs, a)
		}
	}
}

// countsNoMore is the same law for the totals.
func countsNoMore(result *Result, a *answer, lost int) {
	total := a.Lost.Committed
	isTooHigh := (total.UserRecords > lost && !total.About) || (a.reports(yes) && lost == 0)
	if isTooHigh && result.Outcome != FalseLoss {
		result.Worsen(FalseLoss)
		result.Violate("false-loss/count", "only %d committed records are lost: %v", lost, a)
	}
}

// refute says why an offset does not belong to a committed loss, or returns "" if it does.
func (p *Partition) refute(l loss, offset int64) string {
	why := "uncommitted"
	for _, r := range p.Records {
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
		result.Violate("alarm/loss", "a history without a fault has a loss: %v", a)
	case shape == Complete && a.code != 0 && !a.onlyWarnsOfAge() && !a.onlyHoldsStart():
		result.Violate("alarm/"+a.Class, "a history without a fault must exit with 0: %v", a)
	}
}

// gradesAlike and isNoStronger are the law that less evidence gives the same answer or a weaker one, and never the opposite.
func (p *Partition) gradesAlike(result *Result, a, complete *answer) {
	for _, r := range p.Records {
		less, all := a.gradeOfCopy(p, r), complete.gradeOfCopy(p, r)
		if (less == yes && all == no) || (less == no && all == yes) {
			result.Violate("opposite/grade", "%v of %s is committed: %s, but with all files: %s", r, p.Name, less, all)
		}
	}
}

func isNoStronger(result *Result, shape Shape, a, complete *answer) {
	if a.reports(yes) && (complete.Class == "ok" || complete.Class == "warning") {
		result.Violate("opposite/lost", "%v; but with all files: %v", a, complete)
	}
	// If files are left out, OK covers only the others, and deniesNoLoss judges whether those show the loss.
	if shape.hasAllFiles() && a.code == 0 && complete.reports(yes) {
		result.Violate("opposite/ok", "%v; but with all files: %v", a, complete)
	}
}
