package model

import (
	"slices"

	"kafsck/broker/processes"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// These types describe the life of a broker process.
type (
	Process = processes.Process
	Moment  = processes.Moment
	Run     = processes.Run
)

// Never is the Moment of an event that the cluster state does not record.
var Never = processes.Never

// The kinds of evidence that can show what a crash lost. They are the values of Crash.SettledBy, and appear in JSON
// output.
const (
	SettledByAcks       = "acks"        // the producers' acknowledgement log covers the time of the crash
	SettledByTruncation = "server-log"  // a server log shows what was truncated after the crash
	SettledByCleanStart = "clean-start" // a server log shows that the leader had shut down cleanly
	SettledByMinISR     = "min-isr"     // the ISR was below min.insync.replicas, so nothing was committed after the surviving end
	SettledByMount      = "same-mount"  // the kernel kept running, and the file system stayed mounted
	SettledByFlush      = "flush"       // flush.messages=1 was in force
)

// Crash records that all in-sync replicas of a partition went down without a clean shutdown. If only the processes
// were killed, nothing is lost. If the machines went down, unflushed records are lost. Kafka's files look the same
// in both cases.
type Crash struct {
	// Processes are the broker processes that crashed, sorted by broker id. They identify the crash; see Same.
	Processes []Process
	// TimeMs is when the controller noticed the crash. If Recorded is false, it is the time of the newest metadata,
	// or -1 if those were rebuilt.
	TimeMs int64
	// LeadMs is how long before TimeMs the controller had noticed that the first of Processes was gone.
	LeadMs int64
	// Down says when the controller noticed that each of Processes was gone. It lacks those of which it has no record.
	Down []Downtime `cbor:",omitempty"`
	// NoticedLate is set if the controllers were down too, and noticed the crash only after their own start. LeadMs then
	// reaches back to their last sign of life, and the crash lies between FirstMs and TimeMs.
	NoticedLate bool
	// Recorded is false if the controllers went down too and the metadata still name a leader.
	Recorded bool
	// MaybeRestored is set if ZooKeeper's data is older than the partition's logs. A ZooKeeper that was restored from a
	// backup expires the sessions in that backup, which looks the same as a crash.
	MaybeRestored bool
	// Pending is set if no leader has been elected since the crash, so that no replica has truncated its log yet.
	Pending bool
	// MayLead lists the brokers that Kafka may elect while the crash is Pending. An election is certain only after
	// all brokers in Awaited have started. See controller.Outlook.
	MayLead, Awaited []int32
	// Shortest is the broker in MayLead with the shortest log, provided that the crash has shortened any log.
	// Partition.Losses then lists what this broker's log lacks; see Partition.LossBaseline.
	Shortest *BrokerRef
	// Leader is the broker that led after the crash, and LeaderEpoch is its epoch. Both are -1 while the crash is
	// Pending.
	Leader, LeaderEpoch int32
	// Resumed is set if Leader is one of the in-sync replicas that crashed. InPlace is set if Leader also led
	// before the crash and kept its leader epoch, because the controller never replaced it.
	Resumed, InPlace bool
	// End is the log end offset after the crash. It comes from the longest replica while the crash is Pending, and from
	// the new leader afterwards. It is nil if that replica is not among the inputs, or if none of them has the history of
	// an uncleanly elected leader.
	End *int64
	// Single is set if the partition has only one replica.
	Single bool
	// AcksGiven is set if the user gave an acknowledgement log, even if it does not cover this crash.
	AcksGiven bool
	// AcksComplete is set if the user declared that log to be complete.
	AcksComplete bool
	// SettledBy names the evidence that shows what the crash lost. It is empty if there is none.
	SettledBy string
	// Past is set if the crash belongs to an earlier incident, whose folder is closed.
	Past bool
}

// FirstMs returns when the crash began.
func (c *Crash) FirstMs() int64 { return c.TimeMs - c.LeadMs }

// Open reports whether it is still unknown what the crash lost.
func (c *Crash) Open() bool { return c.SettledBy == "" }

// Same reports whether a list of processes, in the form of Process.String, describes this crash. One process in
// common is enough, because a process can crash only once. The lists can differ if one copy was taken before the
// restart and one after it.
func (c *Crash) Same(processes []string) bool {
	return slices.ContainsFunc(c.Processes, func(p Process) bool { return slices.Contains(processes, p.String()) })
}

// OpenCrash returns the latest crash for which it is unknown what was lost, or nil.
func (p *Partition) OpenCrash() *Crash {
	for i := range slices.Backward(p.Crashes) {
		if p.Crashes[i].Open() {
			return &p.Crashes[i]
		}
	}
	return nil
}

// PendingCrash returns the crash after which no leader has been elected yet, or nil. Ruling.Leader may still name
// the broker that led before the crash, but another one may be elected.
func (p *Partition) PendingCrash() *Crash {
	if c := lists.LastOrNil(p.Crashes); c != nil && c.Pending {
		return c
	}
	return nil
}

// CrashBefore returns the crash that removed the records of a loss from the end of the log, or nil.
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

// LossBaseline returns the log against which Partition.Losses were found. That is the leader's log or, while a
// crash is pending, the shortest log that Kafka may elect. It is nil if there is neither.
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

// AwaitsStart reports whether a loss can still be prevented before the brokers start. That requires that all
// in-sync replicas have crashed. In addition, either the records are in a replica that is longer than the one Kafka
// may elect, or they may be in a replica that is not among the inputs.
func (p *Partition) AwaitsStart(l *Loss) bool {
	crash, short := p.PendingCrash(), p.LossBaseline()
	if crash != nil && l.Cause == CauseCrash && len(l.AskFor) > 0 {
		return true
	}
	if crash == nil || !short.Readable() || l.From == nil {
		return false
	}
	// A power cut can keep the length of a file and lose its last pages. The batches there are damaged, not absent.
	// It can also take the end of a segment that was just rolled, which leaves a gap.
	isGap := (l.Cause == CauseMissingRange || l.Cause == CauseUnknown) && *l.From < SegmentBase(short.Log, short.Log.LogEndOffset)
	torn := (l.Cause == CauseDamage || isGap) && *l.From >= unflushedFrom(short.Log)
	if !torn && (crash.Shortest == nil || *l.From < short.Log.LogEndOffset) {
		return false
	}
	return slices.ContainsFunc(p.ReadableLive(), func(c *Copy) bool {
		return (torn || Continues(c, short)) && slices.ContainsFunc(l.Copies, func(r CopyRef) bool { return r.Broker == c.Broker && r.State == replica.Live })
	})
}

// unflushedFrom returns the base offset of the first segment that a broker rereads when it starts after a crash.
func unflushedFrom(l *replica.Log) int64 {
	if l.RecoveryPoint == nil {
		return 0
	}
	return SegmentBase(l, *l.RecoveryPoint)
}

// LostSoFar returns the losses that have already happened. It leaves out those that will happen
// only when the brokers start.
func (p *Partition) LostSoFar() []Loss {
	return lists.Without(p.Losses, func(l Loss) bool { return p.AwaitsStart(&l) })
}

// NeedsExtension reports whether the shorter replicas must be extended before the brokers start, to prevent a loss.
// See AwaitsStart.
func (p *Partition) NeedsExtension() bool {
	return slices.ContainsFunc(p.Losses, func(l Loss) bool { return l.Counts() && p.AwaitsStart(&l) })
}
