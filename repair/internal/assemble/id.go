package assemble

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"kafsck/repair/internal/plan"
)

// SetContentID gives a plan an ID that follows from its content: what it would write, for which
// release, and from which bytes. A salvage makes its plan anew in each run. By this the one that was
// stopped and the one that goes on with it are the same plan, and name the same folder. Where the
// inputs lie, when the plan was made and what it says to people do not count.
func SetContentID(p *plan.Plan) error {
	type action struct {
		Kind  plan.Kind
		Root  int
		Dir   string
		Edits []plan.Edit
	}
	content := struct {
		Version int
		Kafka   string
		Roots   []plan.Root
		Inputs  []plan.PlanInput
		Actions []action
	}{Version: p.Version, Kafka: p.Kafka, Inputs: p.Inputs}
	for _, r := range p.Roots {
		r.Path = ""
		content.Roots = append(content.Roots, r)
	}
	for i := range p.Actions {
		a := &p.Actions[i]
		content.Actions = append(content.Actions, action{a.Kind, a.Root, a.Dir, a.Edits})
	}
	h := sha256.New()
	if err := json.NewEncoder(h).Encode(&content); err != nil {
		return err
	}
	p.ID = hex.EncodeToString(h.Sum(nil)[:8])
	return nil
}
