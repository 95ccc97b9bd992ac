package compare

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/internal/model"
	"kafsck/serverlog"
)

// leaderByLogs makes the leader that the server logs name the leader's, as a guess: no metadata confirm
// it. Where several led one after the other it depends on when the disks were copied: lines later than
// every file of these brokers do not count, and where a copy has changed the files' times nobody is taken,
// but what the logs say is in Ruling.Why, as it is where the leader's log is not among the inputs.
func leaderByLogs(p *model.Partition, because string) {
	reported := loggedLeaders(p)
	if len(reported) == 0 {
		return
	}
	r := &p.Ruling
	var says []string
	for _, l := range reported {
		if l.Leader < 0 {
			says = append(says, fmt.Sprintf("no leader in epoch %d (%s)", l.Epoch, l.Source()))
			continue
		}
		says = append(says, fmt.Sprintf("broker %d in epoch %d (%s)", l.Leader, l.Epoch, l.Source()))
	}
	last := reported[len(reported)-1]
	if len(reported) == 1 {
		for _, c := range p.ReadableLive() {
			if c.Broker.Known && c.Broker.ID == last.Leader {
				ref := c.Broker
				r.Leader, r.LeaderCopy, r.Guess = &ref, c, true
				r.Basis, r.Grounds = model.LeaderByGuess, fmt.Sprintf("(%s): according to the server logs the leader was %s", because, says[0])
				r.Why = "guess " + r.Grounds
				return
			}
		}
	}
	r.Why += "; according to the server logs the leader was " + strings.Join(says, ", then ")
	if len(reported) > 1 {
		r.Why += "; the file times do not show which of them was the leader when the disks were copied"
	}
}

// loggedLeaders are the lines of the server logs that name who led when the disks were copied: one, or,
// where the time of the copy is not known, all that can be, in order.
func loggedLeaders(p *model.Partition) []*model.LogLine {
	copied := copiedAt(p)
	var reported []*model.LogLine
	lines := p.ServerLines
	for i := range lines {
		l := &lines[i]
		if l.Kind != serverlog.LeaderKnown || l.Leader == serverlog.NotSaid || l.Epoch < p.LatestEpoch() || l.TimeMs < 0 || copied >= 0 && l.TimeMs > copied {
			continue
		}
		switch n := len(reported); {
		case n == 0 || l.Epoch > reported[n-1].Epoch && l.Leader != reported[n-1].Leader:
			reported = append(reported, l)
		case l.Epoch > reported[n-1].Epoch:
			reported[n-1] = l
		}
	}
	if copied >= 0 && len(reported) > 1 {
		reported = reported[len(reported)-1:]
	}
	return reported
}

// copiedAt is by when the disks of the live replicas were copied, ms, by the newest of
// their files' times; -1 where a copy has changed these.
func copiedAt(p *model.Partition) int64 {
	at := int64(-1)
	cl := p.Cluster
	for _, b := range cl.Brokers {
		d := cl.Disks[b]
		if !slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool { return c.Disk == d }) {
			continue
		}
		if d.Newest.IsZero() || d.Window.Times.WhyNone != "" {
			return -1
		}
		at = max(at, d.Newest.UnixMilli()+model.CopySlack.Milliseconds())
	}
	return at
}
