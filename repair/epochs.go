package repair

import (
	"context"
	"errors"

	"kafsck/epoch"
	"kafsck/incident"
	"kafsck/repair/epochfile"
)

// NoRemoteEpochs is the error of PlanEpochs for a tiered log whose remote epochs no input has.
type NoRemoteEpochs = epochfile.NoRemoteEpochs

// Remote is the source of an entry that Kafka recorded for a remote segment.
const Remote = epochfile.Remote

// RegeneratedEpochs returns the leader epochs that a repair would write for a copy, for predictions. If the repair needs
// more inputs for a remote part, they are those of the local part.
func RegeneratedEpochs(ctx context.Context, p *incident.Partition, c *incident.Copy) (epoch.Cache, error) {
	plan, err := PlanEpochs(ctx, p, c, EpochOptions{})
	if _, refused := errors.AsType[*NoRemoteEpochs](err); refused {
		plan, err = PlanEpochs(ctx, p, c, EpochOptions{HeadersOnly: true})
	}
	if err != nil {
		return nil, err
	}
	return plan.Cache(), nil
}
