package model

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/format/serverlog"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// Deletion is a rise of a partition's log start that a server log reports, or several in a row.
type Deletion struct {
	From, To int64                   // offsets [From, To); From is -1 if the logs do not show it
	Cause    serverlog.DeletionCause // "" if the logs do not show it
	Limit    int64                   // retention.ms or retention.bytes at that time, or -1
	// FirstMs and LastMs are the times of the first and the last rise by the broker's clock, or -1.
	FirstMs, LastMs int64
	// Line reports the last rise.
	Line *LogLine
}

// sameDeletionMs is how far apart a broker logs a new log start and the segments that it deletes for it.
const sameDeletionMs = 5_000

// Deletions returns each rise of the log start in the lines of one partition, in ascending order. Of the brokers that
// report the same offset, the first counts.
func Deletions(lines []LogLine) (list []Deletion) {
	var rises []Deletion
	for i := range lines {
		if lines[i].Kind == serverlog.LogStartMoved {
			rises = append(rises, DeletionAt(lines, i))
		}
	}
	follows := func(d Deletion) int { return BoolToInt(d.Cause == serverlog.ByLeader) }
	slices.SortStableFunc(rises, func(a, b Deletion) int { return cmp.Or(cmp.Compare(a.To, b.To), follows(a)-follows(b)) })
	for _, d := range rises {
		if before := lists.LastOrNil(list); before != nil {
			d.From = max(d.From, before.To)
		} else if d.From < 0 {
			d.From = lowestDeleted(lines, d.To)
		}
		if d.From < d.To {
			list = append(list, d)
		}
	}
	return list
}

// DeletionAt describes the rise at lines[at]. Retention gives its cause on the lines about the segments, which come
// before that line in some releases and after it in others.
func DeletionAt(lines []LogLine, at int) Deletion {
	rise := &lines[at]
	d := Deletion{From: -1, To: rise.Offset, FirstMs: rise.TimeMs, LastMs: rise.TimeMs, Line: rise}
	if d.Cause, d.Limit = rise.DeletionCause(); d.Cause != "" {
		return d
	}
	nearestMs := int64(sameDeletionMs)
	for _, step := range []int{1, -1} {
		for i := at + step; i >= 0 && i < len(lines); i += step {
			l := &lines[i]
			apartMs := max(l.TimeMs-rise.TimeMs, rise.TimeMs-l.TimeMs)
			if apartMs > sameDeletionMs || (l.File == rise.File && l.Kind == serverlog.LogStartMoved) {
				break
			}
			cause, limit := l.DeletionCause()
			base := l.FirstSegment()
			if l.File != rise.File || cause == "" || base >= d.To {
				continue
			}
			if apartMs < nearestMs {
				nearestMs = apartMs
				d.Cause = cause
				d.Limit = limit
			}
			if d.From < 0 || (0 <= base && base < d.From) {
				d.From = base
			}
		}
	}
	return d
}

// lowestDeleted returns the base offset of the oldest deleted segment, if that is below an offset, and otherwise -1.
func lowestDeleted(lines []LogLine, below int64) int64 {
	lowest := below
	for l := range lists.Pointers(lines) {
		if l.Kind == serverlog.SegmentsDeleted && l.FirstSegment() >= 0 {
			lowest = min(lowest, l.FirstSegment())
		}
	}
	if lowest == below {
		return -1
	}
	return lowest
}

// JoinDeletions joins neighbours that have the same cause and limit.
func JoinDeletions(list []Deletion) (joined []Deletion) {
	for _, d := range list {
		last := lists.LastOrNil(joined)
		if last == nil || last.Cause != d.Cause || last.Limit != d.Limit {
			joined = append(joined, d)
			continue
		}
		last.To = d.To
		last.LastMs = d.LastMs
		last.Line = d.Line
	}
	return joined
}

// Why gives the cause as a clause that follows a verb such as "deleted".
func (d *Deletion) Why() string {
	switch d.Cause {
	case serverlog.ByRetentionTime:
		return fmt.Sprintf("by retention time (retention.ms=%d)", d.Limit)
	case serverlog.ByRetentionSize:
		return fmt.Sprintf("by retention size (retention.bytes=%d)", d.Limit)
	case serverlog.ByRequest:
		return "by a client's request to delete records"
	case serverlog.ByLeader:
		return "because the leader had deleted them, and only its server log gives the reason"
	}
	return "for a reason that the server logs do not give"
}

// Says describes the deletion.
func (d *Deletion) Says() string {
	what := words.If(d.From < 0, fmt.Sprint("offsets below ", d.To), words.Offsets(d.From, d.To))
	return what + " deleted " + d.Why()
}

// RetentionSettings are the settings of a topic that limit how much it keeps.
var RetentionSettings = []string{"retention.ms", "retention.bytes"}

// SettingChanges returns the changes of some settings of a topic, oldest first.
func SettingChanges(state *clusterstate.State, topic *kraft.Topic, names ...string) []kraft.ConfigChange {
	if state == nil || topic == nil {
		return nil
	}
	return lists.Filter(state.ConfigsFor(topic.Name), func(c kraft.ConfigChange) bool {
		inLifetime := c.Offset >= topic.CreatedAt && (topic.RemovedAt < 0 || c.Offset < topic.RemovedAt)
		return inLifetime && c.ResourceType == kraft.ResourceTopic && slices.Contains(names, c.Name)
	})
}

// RetentionChanges returns the changes of the topic's RetentionSettings, oldest first.
func (p *Partition) RetentionChanges() []kraft.ConfigChange {
	return SettingChanges(p.Cluster.State, p.Metadata.Topic, RetentionSettings...)
}

// PolicyChanges returns the changes of the topic's cleanup.policy, oldest first.
func (p *Partition) PolicyChanges() []kraft.ConfigChange {
	return SettingChanges(p.Cluster.State, p.Metadata.Topic, clusterstate.CleanupPolicy)
}

// Deletions returns the rises of the partition's log start that the server logs report.
func (p *Partition) Deletions() []Deletion { return Deletions(p.ServerLines) }
