package check

import (
	"cmp"
	"fmt"

	"kafsck/format/serverlog"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

const (
	triesAgain = "Kafka tries again only when the partition gets a new leader, or when that broker is restarted. Before a restart, check that its other partitions have another replica in sync."
	keepLeader = "Do not stop the leader or force an unclean election, because this replica lacks records."
)

var failedPartitionCodes = codes(finding.PartitionMarkedFailed)

// fetcherMessages are those of a follower, or of a move between disks, that gives up a partition. They explain an excerpt, and the
// error before such a line. An entire log shows whether Kafka has tried again since.
var fetcherMessages = []Message{
	{"Message batch size is 1602745 bytes in append to partition t-0, which exceeds the maximum configured segment size", saying(`exceeds the maximum configured segment size`), failedPartitionCodes,
		"One append is larger than the topic's segment.bytes. A follower, or a move between disks, appends a whole fetch at once, and gives up the partition if that fails.",
		"Raise segment.bytes of the topic above the size in the message. " + triesAgain, keepLeader},
	{"Offset mismatch for partition t-0: fetched offset = 700, log end offset = 704", saying(`Offset mismatch for (partition|the future replica)`), failedPartitionCodes,
		"The fetcher of a follower, or of a move between disks, expected its log to end at another offset, and has given up the partition. A new fetcher begins at the true end.",
		triesAgain, keepLeader},
	markedFailed,
}

var markedFailed = Message{"Partition t-0 marked as failed",
	saying(`Partition \S+ marked as failed|error occurred while processing data for partition|error occurred during truncation for|has an older epoch \(\d+\) than the current leader`), failedPartitionCodes,
	"A follower, or a move between disks, has stopped fetching the partition. That is normal at a change of leader, where \"Added fetcher\" follows at once. Otherwise the ERROR before that line has the cause.",
	"Remove any cause that the error names. " + triesAgain, keepLeader}

// FailedPartition is a partition that a broker has given up since its last start, according to its server logs.
type FailedPartition struct {
	serverlog.FailedPartition
	// Writer is the name of that broker, or "".
	Writer string
	// Message is the row of the table for the error. Quote is the innermost line of that error, or "" if there is none.
	Message Message
	Quote   string
}

func failedPartitions(broker string, files []*serverlog.File) (list []FailedPartition) {
	for _, failed := range serverlog.FailedPartitions(files...) {
		x := FailedPartition{FailedPartition: failed, Writer: cmp.Or(broker, words.NumberOr(failed.Broker, "")), Message: markedFailed}
		if e := failed.Cause; e != nil {
			x.Quote = shortenBinary(lists.Last(e.Lines))
			if m, isKnown := rowFor(fetcherMessages, e); isKnown {
				x.Message = m
			}
		}
		list = append(list, x)
	}
	return list
}

// Source names the file and the line that marks the partition as failed.
func (x *FailedPartition) Source() string { return sourceOf(&x.Marked) }

// Summary says what Kafka has given up, when and why.
func (x *FailedPartition) Summary() string {
	return fmt.Sprintf("Kafka has given up %s%s, and does not try again by itself%s",
		words.If(x.IsMove, "moving "+x.Name()+" to another disk", "fetching "+x.Name()), words.Prefixed(" at ", words.TimeOr(x.Marked.TimeMs, "")),
		words.If(x.Quote == "", ". The log has no error before that line", ": "+x.Quote))
}

// Finding returns the finding about the replica at a place.
func (x *FailedPartition) Finding(at finding.Location) finding.Finding {
	f := raise(finding.PartitionMarkedFailed, warning, at, x.Summary(), says("marked as failed in %s", x.Source()))
	f.Next = x.Message.Do
	return f
}

// FindingWithoutFiles is Finding for a server log alone.
func (x *FailedPartition) FindingWithoutFiles() finding.Finding {
	return x.Finding(Subject{Partition: x.Name(), Broker: x.Writer}.At(x.Marked.File))
}
