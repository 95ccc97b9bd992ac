package repair

import (
	"kafsck/repair/actions"
	"kafsck/repair/plan"
)

// Leaders gives a plan the batches of the running leaders. It is defined as [kafsck/repair/actions.Leaders].
type Leaders = actions.Leaders

// Unpatched is a log that those batches cannot repair. It is defined as [kafsck/repair/plan.Unpatched].
type Unpatched = plan.Unpatched

// LeaderDamaged is the cause after which fetching the entire log would not help either.
const LeaderDamaged = plan.LeaderDamaged

// ErrLeaderChanged is the error of Build if there was an election since the cluster was asked.
var ErrLeaderChanged = actions.ErrLeaderChanged
