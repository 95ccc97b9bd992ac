package model

import (
	"fmt"
	"slices"

	"kafsck/format/serverlog"
	"kafsck/incident/check"
	"kafsck/internal/lists"
)

// LogLine is a line of a server log about a partition.
type LogLine struct {
	serverlog.Event
	File string // the path as the user gave it
}

// Source returns the file name and line number, for use as evidence.
func (l *LogLine) Source() string { return fmt.Sprintf("%s line %d", l.File, l.Line) }

// ServerLines holds the relevant lines of all server logs, grouped by the partition that they mention.
type ServerLines struct {
	ByPartition  map[ClusterPartition][]LogLine
	Others       map[*Cluster][]LogLine // lines that mention no partition
	FailedStarts []check.FailedStart
	// FailedPartitions are the replicas that their brokers have given up, by the logs alone.
	FailedPartitions map[ClusterPartition][]check.FailedPartition
}

type ClusterPartition struct {
	Cluster *Cluster
	Name    string
}

// ServerLines returns the lines of the server logs that mention a partition, in order. It leaves out lines that
// name another topic id.
func (inc *Inputs) ServerLines(cl *Cluster, topic string, number int32, topicID string) []LogLine {
	list := inc.Lines.ByPartition[ClusterPartition{cl, fmt.Sprintf("%s-%d", topic, number)}]
	if topicID == "" {
		return list
	}
	return lists.Without(list, func(l LogLine) bool { return l.TopicID != "" && l.TopicID != topicID })
}

// CutByServerLog reports whether a server log shows a truncation of the partition.
func (inc *Inputs) CutByServerLog(cl *Cluster, topic string, number int32) bool {
	return slices.ContainsFunc(inc.ServerLines(cl, topic, number, ""), func(l LogLine) bool {
		switch l.Kind {
		case serverlog.Truncated, serverlog.TruncatedBelow, serverlog.TruncatedFully:
			return true
		}
		return false
	})
}
