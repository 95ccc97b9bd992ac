package runbook

import (
	"cmp"
	"fmt"
	"strings"
)

// rebuildWith returns the command that plans new metadata for some voters, and a sentence on its placeholder if it has one.
func (r *facts) rebuildWith(voters []int32) (command, placeholder string) {
	q := &r.Metadata.Quorum
	var values []string
	for _, id := range voters {
		value := fmt.Sprint(id)
		if q.Dynamic {
			value = cmp.Or(q.Addressed[id], value+"@HOST:PORT")
			if q.Addressed[id] == "" {
				placeholder = " HOST:PORT is the address of the controller's listener."
			}
		}
		values = append(values, value)
	}
	return r.Again("repair", "plan", "--rebuild-metadata", "--controller", strings.Join(values, ","), "--out", r.Out(planFile)), placeholder
}
