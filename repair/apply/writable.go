package apply

import (
	"path/filepath"

	"kafsck/repair/plan"
)

// Unwritable returns a directory that a repair in place has to change but this user cannot, or "".
func Unwritable(plan *plan.Plan) string {
	for i := range plan.Actions {
		a := &plan.Actions[i]
		root := &plan.Roots[a.Root]
		if !a.Carried() || root.Collected || root.New {
			continue
		}
		for _, dir := range []string{root.Path, filepath.Join(root.Path, a.Dir)} {
			if mayNotWrite(dir) {
				return dir
			}
		}
	}
	return ""
}
