package repair

import (
	"context"
	"errors"

	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/repair/epochfile"
)

// EpochOptions says which evidence [PlanEpochs] uses.
type EpochOptions = epochfile.EpochOptions

// PlanEpochs regenerates the leader-epoch-checkpoint of one copy of p. An error is a failed read, or an
// *epochfile.NoRemoteEpochs.
func PlanEpochs(ctx context.Context, p *model.Partition, c *model.Copy, opt EpochOptions) (*epochfile.EpochPlan, error) {
	return epochfile.PlanEpochs(ctx, p, c, opt)
}

// RegeneratedEpochs returns the leader epochs that a repair would write for a copy, for predictions. If the repair needs
// more inputs for a remote part, they are those of the local part.
func RegeneratedEpochs(ctx context.Context, p *model.Partition, c *model.Copy) (epoch.Cache, error) {
	plan, err := PlanEpochs(ctx, p, c, EpochOptions{})
	if _, refused := errors.AsType[*epochfile.NoRemoteEpochs](err); refused {
		plan, err = PlanEpochs(ctx, p, c, EpochOptions{HeadersOnly: true})
	}
	if err != nil {
		return nil, err
	}
	return plan.Cache(), nil
}
