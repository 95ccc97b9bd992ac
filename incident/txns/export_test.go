package txns

import (
	"context"
	"slices"

	"kafsck/incident/model"
	"kafsck/incident/topics"
)

// LacksOwnMarker reports whether no copy of the first partition has the own marker of some transaction.
func (t *Tracer) LacksOwnMarker(ctx context.Context) (bool, error) {
	parts, err := t.logs[0].parts(ctx, 0)
	return slices.ContainsFunc(parts, func(p *part) bool { return p.cutShort && p.markerMs < 0 }), err
}

// IsBlockedBy reports whether a partition blocks an id whose coordinator went back to a state at some time.
func IsBlockedBy(ctx context.Context, p *model.Partition, state *topics.LoggedTransaction, ms int64, hasCommitted bool) bool {
	c := &coordinated{LoggedTransaction: state, home: p, rewind: model.Period{FromMs: ms, ToMs: ms}, hasCommitted: hasCommitted}
	compareEpochs(ctx, p, map[producerOf]*coordinated{{p.Cluster, state.ProducerID}: c})
	return c.proof != ""
}
