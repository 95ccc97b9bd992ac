package repair

import (
	"path"
	"slices"

	"kafsck/incident/finding"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// listUnrepaired adds each finding above a note that no action repairs to Plan.Left.
func (b *builder) listUnrepaired() {
	type key struct {
		code, partition, file string
		target                *assemble.Target
	}
	listed := map[key]bool{}
	replaced := map[plan.FileKey]*plan.Action{}
	p := b.Plan
	for i := range slices.Backward(p.Actions) { // the first action wins
		a := &p.Actions[i]
		for _, e := range a.Edits {
			if e.Op == plan.Rebuild || e.Op == plan.Remove {
				replaced[plan.At(a.Root, e.File)] = a
			}
		}
	}
	for _, x := range b.findings {
		if x.answered || x.Severity == 0 || answerByReplacement(x, replaced) {
			continue
		}
		l := plan.Left{Code: string(x.Code), Partition: x.At.Partition}
		if x.target != nil {
			l.Root = new(x.target.Index)
			l.File = relativeFile(x)
		}
		l.Why, l.Next = assemble.WhyLeft(x.Finding, x.refusal)
		if k := (key{l.Code, l.Partition, l.File, x.target}); !listed[k] {
			listed[k] = true
			p.Left = append(p.Left, l)
		}
	}
}

// answerByReplacement attributes a finding to the action that rebuilds or removes its only file, and reports
// whether there is one.
func answerByReplacement(x *locatedFinding, replaced map[plan.FileKey]*plan.Action) bool {
	if x.target == nil || !concernsOneFile(x) || !slices.Contains([]string{".index", ".timeindex", ".txnindex", ".snapshot"}, path.Ext(x.At.File)) {
		return false
	}
	if a := replaced[plan.At(x.target.Index, relativeFile(x))]; a != nil {
		// Replacing an index does not bring back missing records.
		if x.Code == finding.IndexOrphan || x.Code == finding.TxnDataWithoutMarker || x.Severity >= finding.Loss {
			return false
		}
		answer(a, x)
		return true
	}
	return false
}

// concernsOneFile reports whether all that a finding counts lies in the file that it names.
func concernsOneFile(x *locatedFinding) bool {
	if x.Count > 1 && x.Count > len(x.Evidence) && len(x.Places) < x.Count {
		return false
	}
	return !slices.ContainsFunc(x.Evidence, func(e finding.Evidence) bool { return e.Place.File != x.At.File }) &&
		!slices.ContainsFunc(x.Files, func(file string) bool { return file != x.At.File })
}

// relativeFile returns the finding's file relative to its root.
func relativeFile(x *locatedFinding) string {
	name := x.At.File
	root := x.target.Dir.Path
	switch {
	case x.dir != nil && (name == x.dir.Dir || plan.IsBelow(name, x.dir.Dir)):
		return path.Join(assemble.DirName(x.dir), name[len(x.dir.Dir):])
	case plan.IsBelow(name, root) && root != ".":
		return name[len(root)+1:]
	case name == root:
		return ""
	}
	return name
}
