// Package processes decides how each process of a broker has ended. The cluster metadata give the first answer. Disks, server
// logs and files of kafsck prestart then make it more exact.
package processes

import (
	"fmt"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
)

// Process identifies one broker process, from its registration with the controller until it ends.
type Process struct {
	Broker      int32
	BrokerEpoch int64
}

// String returns the broker id and broker epoch as they appear in JSON, such as "3@247".
func (p Process) String() string { return fmt.Sprintf("%d@%d", p.Broker, p.BrokerEpoch) }

// Moment is the offset and time of an event in the cluster state. Offset is -1 if the event has not happened.
type Moment struct{ Offset, TimeMs int64 }

// Never is the Moment of an event that the cluster state does not record.
var Never = Moment{-1, -1}

// Recorded reports whether the cluster state records the event.
func (m Moment) Recorded() bool { return m.Offset >= 0 }

// Ending says how a process has ended. Only Flushed proves that its records are on its disk, and only Crashed proves that it
// did not flush them.
type Ending int

// The endings, from the best to the worst.
const (
	Running       Ending = iota // nothing shows that it has ended
	Flushed                     // it completed a clean shutdown
	BeganShutdown               // it began one, and the power may have failed before the flush
	Unknown                     // no controller could have recorded a shutdown
	Crashed
)

// Run is the life of one broker process, as the cluster state records it.
type Run struct {
	Process
	Registered Moment
	// Stopping is when the process began a controlled shutdown. Down is when it was last fenced or, if it never
	// was, when it was replaced. Replaced is when the broker's next process registered.
	Stopping, Down, Replaced Moment
	// Interrupted is set if the next start found that the process had not completed a shutdown.
	Interrupted bool
	// SeemedCrashed is set if the next start found a clean shutdown that the metadata lack, as for a broker that led nothing.
	SeemedCrashed bool
	// Ending is what is known without the history of a partition; see Replicas.Ending.
	Ending Ending
}

// ShutDown reports whether the process began a controlled shutdown, and nothing shows that it ended before the flush.
func (r *Run) ShutDown() bool { return r.Stopping.Recorded() && !r.Interrupted }

// MayHaveRestartedUncleanly reports whether another process has followed, and nothing shows a shutdown in between.
func MayHaveRestartedUncleanly(r Run) bool { return r.Replaced.Recorded() && r.Ending > BeganShutdown }

// Left reports whether kafsck prestart kept an end between this process and the next one.
func (r *Run) Left(end *bundle.LogEnd) bool {
	writtenUs := end.CheckpointUs
	if last := lists.LastOrNil(end.Segments); last != nil && writtenUs == 0 {
		writtenUs = last.ModifiedUs
	}
	return end.IsFromStart() && r.Registered.TimeMs < writtenUs/1000 && writtenUs/1000 < r.Replaced.TimeMs
}
