package compare

import (
	"slices"
	"strings"

	"kafsck/format/serverlog"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// leaderByLogs uses the leader that the server logs name. It counts as a guess, because no metadata confirm it. If
// several brokers led in turn, the file times decide which of them led when the disks were copied. No leader is chosen
// if those times are unusable or if that broker's log is not among the inputs. Ruling.Why then repeats what the server
// logs say.
func leaderByLogs(p *model.Partition, because string) {
	reported := loggedLeaders(p)
	if len(reported) == 0 {
		return
	}
	r := &p.Ruling
	var says words.Phrases
	for _, l := range reported {
		if l.Leader < 0 {
			says.Addf("no leader in epoch %d (%s)", l.Epoch, l.Source())
			continue
		}
		says.Addf("broker %d in epoch %d (%s)", l.Leader, l.Epoch, l.Source())
	}
	last := lists.Last(reported)
	if len(reported) == 1 {
		for _, c := range p.ReadableLive() {
			if c.Broker.Is(last.Leader) {
				r.Leader, r.LeaderCopy, r.Guess = new(c.Broker), c, true
				r.Basis, r.Grounds = model.LeaderByGuess, "("+because+"): according to the server logs the leader was "+says[0]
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

// loggedLeaders returns the line of the server logs that names the leader at the time of the copy. If that time is
// unknown, it returns all lines that may be the right one, in order.
func loggedLeaders(p *model.Partition) (reported []*model.LogLine) {
	copied := copiedAt(p)
	for l := range lists.Pointers(p.ServerLines) {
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

// copiedAt returns a time, in milliseconds, just after the newest file on the disks of the live replicas. It returns -1
// if copying has changed the file times.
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
