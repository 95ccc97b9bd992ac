package model

import (
	"fmt"
	"slices"

	"kafsck/replica"
)

// Process identifies one run of a broker, from its registration to its end.
type Process struct {
	Broker      int32
	BrokerEpoch int64
}

// String is the form in JSON, such as "3@247".
func (p Process) String() string { return fmt.Sprintf("%d@%d", p.Broker, p.BrokerEpoch) }

// Moment is a place in the metadata log. Offset is -1 for something that has not happened.
type Moment struct{ Offset, TimeMs int64 }

// Never is the Moment of something that the metadata do not record.
var Never = Moment{-1, -1}

// Recorded reports whether m is in the metadata.
func (m Moment) Recorded() bool { return m.Offset >= 0 }

// Run is what the metadata record of a process.
type Run struct {
	Process
	Registered Moment
	// Stopping is when it began a controlled shutdown, Down when it was fenced for the last time
	// or replaced, and Replaced when the broker's next process registered.
	Stopping, Down, Replaced Moment
}

// Evidence that settles a crash, as in JSON.
const (
	SettledByAcks       = "acks"        // the acknowledgements cover the time of the crash
	SettledByTruncation = "server-log"  // a server log shows what was truncated after it
	SettledByCleanStart = "clean-start" // a server log shows that the leader had shut down cleanly
)

// Crash is the end of all in-sync replicas of a partition without a clean shutdown. A killed
// process loses nothing, and a machine that goes down loses what it had not flushed. Kafka's files
// cannot tell the two apart.
type Crash struct {
	// Processes are those that ended, by broker. They identify the crash: see Same.
	Processes []Process
	// TimeMs is when the controller noticed it or, if it is not Recorded, when the metadata end.
	TimeMs int64
	// Recorded is false if the controllers went down too and the metadata still name a leader.
	Recorded bool
	// Pending means that nobody has led since, so that every replica still has its whole log.
	Pending bool
	// MayLead are the brokers that Kafka may elect for a Pending crash, and Awaited those that must
	// all have started before it is sure to elect one; see controller.Outlook.
	MayLead, Awaited []int32
	// Shortest is the possible leader with the shortest log, if the crash has cut a log. Partition.Losses
	// are then what that log lacks: see Partition.LossBaseline.
	Shortest *BrokerRef
	// Leader took the partition over in LeaderEpoch; both are -1 while the crash is Pending.
	Leader, LeaderEpoch int32
	// Resumed means that Leader is one of the in-sync replicas, and InPlace that the controller
	// did not even replace it, so that its epoch went on.
	Resumed, InPlace bool
	// End is where the log ends that the crash left: the longest while it is Pending, else the
	// leader's. It is nil without that log.
	End *int64
	// Single marks a partition with one replica, for which nobody expects to survive a crash.
	Single bool
	// AcksGiven means that the run had acknowledgements, whether or not they settle it.
	AcksGiven bool
	// AcksComplete means that they were declared complete.
	AcksComplete bool
	// SettledBy is the evidence that shows what was lost, or "".
	SettledBy string
}

// Open reports whether the crash leaves undetermined what the partition lost.
func (c *Crash) Open() bool { return !c.Single && c.SettledBy == "" }

// Same reports whether processes, in their JSON form, are of this crash. A process ends only
// once, so one in common is enough. Copies taken before and after the start need not list the
// same ones.
func (c *Crash) Same(processes []string) bool {
	return slices.ContainsFunc(c.Processes, func(p Process) bool { return slices.Contains(processes, p.String()) })
}

// OpenCrash returns the latest crash that leaves the partition undetermined, or nil.
func (p *Partition) OpenCrash() *Crash {
	for i := len(p.Crashes) - 1; i >= 0; i-- {
		if p.Crashes[i].Open() {
			return &p.Crashes[i]
		}
	}
	return nil
}

// PendingCrash returns the crash after which the partition has not had a leader yet, or nil.
// Ruling.Leader may still name one: that broker has crashed, and need not lead again.
func (p *Partition) PendingCrash() *Crash {
	if n := len(p.Crashes); n > 0 && p.Crashes[n-1].Pending {
		return &p.Crashes[n-1]
	}
	return nil
}

// CrashBefore returns the crash that removed the end of the log in which a loss lay, or nil.
func (p *Partition) CrashBefore(l *Loss) *Crash {
	for i := len(p.Crashes) - 1; i >= 0 && l.From != nil; i-- {
		c := &p.Crashes[i]
		later := !c.Pending && len(l.Epochs) > 0 && slices.Min(l.Epochs) >= c.LeaderEpoch
		if c.End != nil && *c.End <= *l.From && !later && (c.Pending || c.Resumed) {
			return c
		}
	}
	return nil
}

// LossBaseline returns the log that lacks Losses: the leader's or, before the start after a crash,
// the shortest that Kafka may elect. It is nil if there is neither.
func (p *Partition) LossBaseline() *Copy {
	if c := p.PendingCrash(); c != nil && c.Shortest != nil {
		for _, live := range p.ReadableLive() {
			if live.Broker == *c.Shortest {
				return live
			}
		}
	}
	return p.Ruling.LeaderCopy
}

// AwaitsStart reports whether l is only lost if the brokers start as they are: all in-sync replicas
// have crashed, and a replica that is longer than the one Kafka may elect still has the records, or
// one that is not among the inputs may have them.
func (p *Partition) AwaitsStart(l *Loss) bool {
	crash, short := p.PendingCrash(), p.LossBaseline()
	if crash != nil && l.Cause == CauseCrash && len(l.AskFor) > 0 {
		return true
	}
	if crash == nil || crash.Shortest == nil || short == nil || l.From == nil || *l.From < short.Log.LogEndOffset {
		return false
	}
	return slices.ContainsFunc(p.ReadableLive(), func(c *Copy) bool {
		return Continues(c, short) && slices.ContainsFunc(l.Copies, func(r CopyRef) bool { return r.Broker == c.Broker && r.State == replica.Live })
	})
}

// LostSoFar returns the losses without those that only a start would cause.
func (p *Partition) LostSoFar() []Loss {
	return slices.DeleteFunc(slices.Clone(p.Losses), func(l Loss) bool { return p.AwaitsStart(&l) })
}

// NeedsExtension reports whether the brokers must not start as they are: see AwaitsStart.
func (p *Partition) NeedsExtension() bool {
	return slices.ContainsFunc(p.Losses, func(l Loss) bool { return l.Counts() && p.AwaitsStart(&l) })
}

// Continues reports whether long goes on where short ends, in the same history.
func Continues(long, short *Copy) bool {
	end := short.Log.LogEndOffset
	if long.Log.LogEndOffset <= end {
		return false
	}
	mine, theirs := short.EpochAt(end-1), long.EpochAt(end-1)
	return mine < 0 || theirs < 0 || mine == theirs
}
