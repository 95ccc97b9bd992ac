package txns

import (
	"context"

	"kafsck/incident/internal/model"
	"kafsck/incident/internal/topics"
)

// IsBlockedBy reports whether a partition blocks an id whose coordinator went back to a state at some time.
func IsBlockedBy(ctx context.Context, p *model.Partition, state *topics.LoggedTransaction, ms int64, hasCommitted bool) bool {
	c := &coordinated{LoggedTransaction: state, home: p, rewind: model.Period{FromMs: ms, ToMs: ms}, hasCommitted: hasCommitted}
	compareEpochs(ctx, p, map[producerOf]*coordinated{{p.Cluster, state.ProducerID}: c})
	return c.proof != ""
}
