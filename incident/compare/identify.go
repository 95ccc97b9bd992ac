package compare

import (
	"fmt"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// Identify finds out which copies belong together, and which of them leads. The error is a failed read.
func Identify(inc *model.Inputs, p *model.Partition) error {
	if err := findUnrelated(p); err != nil {
		return err
	}
	c, isNamed := lists.Find(p.Copies, func(c *model.Copy) bool { return c.State == replica.Live && inc.Options.LeaderDirs[c.Dir] })
	if !isNamed {
		return FindLeader(inc, p)
	}
	r := &p.Ruling
	r.Leader = new(c.Broker)
	r.Basis = model.LeaderByFlag
	r.Why = "chosen with --leader"
	switch {
	case !c.Readable():
		r.Reason = fmt.Sprintf("the log of the leader, %s, could not be read: %v", c.Broker.Label(), c.Err)
	case c.Extra:
		r.Reason = fmt.Sprintf("--leader names %s, but the inputs have a newer copy of %s; leave that out", c.Dir, c.Broker.Label())
	default:
		r.Judged = true
		r.LeaderCopy = c
	}
	return nil
}
