package apply

import (
	"kafsck/repair"
)

// Fits reports whether Run would take a plan, without a look at any file: as it is, and with its actions
// confirmed. It returns the first action that does not fit by itself, and why; "" where only the plan as a
// whole does not. Actions that do not go together, as alternatives, do fit.
func Fits(p *repair.Plan) (action string, err error) {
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
	// Actions that fit together are not tried alone: a plan has thousands, and each try reads all of it.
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
		if a := &p.Actions[i]; whole != nil || a.Confirm && !a.Confirmed {
			asked = append(asked, a.ID)
		}
	}
	if id, err := first(asked); err != nil {
		return id, err
	}
	return "", whole
}
