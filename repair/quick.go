package repair

import (
	"fmt"

	"kafsck/incident/model"
)

// refuseSkippedDamage fails the plan if planning came across damage in a range that a quick read had skipped.
// No finding describes that damage, so the plan would not repair it properly.
func (b *builder) refuseSkippedDamage(p *model.Partition) {
	for _, c := range p.Copies {
		if c.Readable() && c.Log.NeedsFullRead() {
			b.Check(fmt.Errorf("%s has damage in a part that the quick run skipped; make the plan again without --quick", c.Dir))
		}
	}
}
