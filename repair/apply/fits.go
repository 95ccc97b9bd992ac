package apply

import "kafsck/repair/plan"

// Fits checks, without reading any file, that Run would accept a plan both as it is and with its actions confirmed. It
// returns the first action that is invalid by itself, and the reason. action is "" if only the plan as a whole is
// invalid. Actions that are alternatives to each other are not an error.
func Fits(p *plan.Plan) (action string, err error) {
	if len(p.Actions) == 0 {
		return "", nil
	}
	try := func(ids ...string) error {
		q := editable(p)
		if len(ids) > 0 {
			if err := q.Select(ids, nil); err != nil {
				return err
			}
		}
		_, err := newLayout(q)
		return err
	}
	if together := p.Inseparable(); len(together) > 0 {
		return "", try(together...)
	}
	// Bisect instead of trying each action alone, because a plan can have thousands and each try reads the entire plan.
	var first func(ids []string) (string, error)
	first = func(ids []string) (string, error) {
		if len(ids) == 0 {
			return "", nil
		}
		err := try(ids...)
		switch {
		case err == nil:
			return "", nil
		case len(ids) == 1:
			return ids[0], err
		}
		half := len(ids) / 2
		if id, err := first(ids[:half]); err != nil {
			return id, err
		}
		return first(ids[half:])
	}
	whole := try()
	var asked []string
	for i := range p.Actions {
		if a := &p.Actions[i]; whole != nil || (a.Confirm && !a.Confirmed) {
			asked = append(asked, a.ID)
		}
	}
	if id, err := first(asked); err != nil {
		return id, err
	}
	return "", whole
}
