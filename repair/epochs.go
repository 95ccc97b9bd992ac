package repair

import (
	"context"

	"kafsck/epoch"
	"kafsck/incident"
)

// RegeneratedEpochs returns the leader epochs that a repair would write for a copy.
func RegeneratedEpochs(ctx context.Context, p *incident.Partition, c *incident.Copy) (epoch.Cache, error) {
	plan, err := PlanEpochs(ctx, p, c, EpochOptions{})
	if err != nil {
		return nil, err
	}
	return plan.Cache(), nil
}
