package cli

import (
	"slices"

	"kafsck/logdir"
)

// rereads counts how often a verb has begun again, because a running broker may have replaced a file during the read.
type rereads int

// allowsAnother reports whether a verb whose read has failed begins again, and gives up its session if so.
func (n *rereads) allowsAnother(s *session) bool {
	if *n+1 >= logdir.ListAttempts || !slices.ContainsFunc(s.c.Brokers, (*logdir.Broker).IsLocked) {
		return false
	}
	*n++
	s.progress.Finish()
	s.app.Bits = 0
	return true
}
