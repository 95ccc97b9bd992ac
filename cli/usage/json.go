package usage

import (
	"kafsck/report"
	"kafsck/report/jsonline"
	"kafsck/report/page"
)

type replicaLine struct {
	Type             string            `json:"type"`
	Partition        string            `json:"partition"`
	TopicID          *string           `json:"topicId"`
	Broker           jsonline.BrokerID `json:"broker"`
	Dir              string            `json:"dir"`
	State            string            `json:"state"`
	Bytes            int64             `json:"bytes"`
	ByKind           Sizes             `json:"byKind"`
	Reason           string            `json:"reason"`
	Held             bool              `json:"held"`
	Segments         int               `json:"segments"`
	DueSegments      int               `json:"dueSegments"`
	DueBytes         int64             `json:"dueBytes"`
	DueBytesBefore   *int64            `json:"dueBytesBefore,omitempty"`
	Misdated         int               `json:"misdated"`
	MovableBytes     int64             `json:"movableBytes"`
	OldestKept       *int64            `json:"oldestKept"`
	CleanupPolicy    string            `json:"cleanupPolicy"`
	RetentionMs      *int64            `json:"retentionMs"`
	RetentionBytes   *int64            `json:"retentionBytes"`
	Assumed          []string          `json:"assumed"`
	DirtyRatio       *float64          `json:"dirtyRatio,omitempty"`
	CompactableBytes *int64            `json:"compactableBytes,omitempty"`
}

type diskLine struct {
	Type       string            `json:"type"`
	Broker     jsonline.BrokerID `json:"broker"`
	Dir        string            `json:"dir"`
	Bytes      int64             `json:"bytes"`
	ByKind     Sizes             `json:"byKind"`
	DueBytes   int64             `json:"dueBytes"`
	Unmeasured []string          `json:"unmeasured"`
	OwnFiles   []ownFile         `json:"ownFiles"`
}

type ownFile struct {
	Path         string `json:"path"`
	Bytes        int64  `json:"bytes"`
	IsBackup     bool   `json:"backup"`
	IsUnfinished bool   `json:"unfinished"`
}

type leftoverLine struct {
	Type      string            `json:"type"`
	Partition string            `json:"partition"`
	Broker    jsonline.BrokerID `json:"broker"`
	Dir       string            `json:"dir"`
	Kind      string            `json:"kind"`
	Bytes     int64             `json:"bytes"`
	Movable   bool              `json:"movable"`
}

type nodeLine struct {
	Type         string            `json:"type"`
	Broker       jsonline.BrokerID `json:"broker"`
	Indexes      int               `json:"indexes"`
	NearMapLimit bool              `json:"nearMapLimit"`
}

type remedyLine struct {
	Type     string   `json:"type"`
	Topic    *string  `json:"topic"`
	Reason   *string  `json:"reason"`
	Bytes    int64    `json:"bytes"`
	AtMost   bool     `json:"atMost"`
	Deletes  bool     `json:"deletes"`
	What     string   `json:"what"`
	Cost     string   `json:"cost"`
	Commands []string `json:"commands"`
}

// WriteJSON writes all lines except notes, errors and the summary.
func (r *Report) WriteJSON(j *report.JSON) {
	for _, n := range r.Nodes {
		j.Line(nodeLine{"usage-broker", jsonline.BrokerOf(n.Ref), n.Indexes, n.NearMapLimit()})
	}
	for _, d := range r.Disks {
		id := jsonline.BrokerOf(d.Node.Ref)
		own := []ownFile{}
		for _, e := range d.Own {
			own = append(own, ownFile(e))
		}
		j.Line(diskLine{"usage-disk", id, d.Dir.Path, d.Sizes.Total(), d.Sizes, d.DueBytes, jsonline.OrEmpty(d.Unmeasured), own})
		for _, l := range d.Leftovers {
			j.Line(leftoverLine{"usage-leftover", l.Dir.Name(), id, l.Dir.Dir, string(l.Kind), l.Bytes, l.Movable()})
		}
	}
	for _, x := range r.Replicas {
		j.Line(x.line())
	}
	for _, m := range r.Remedies {
		j.Line(remedyLine{"usage-remedy", jsonline.Text(m.Topic), jsonline.Text(string(m.Reason)), m.Bytes, m.AtMost, m.Deletes, m.What, m.Cost, m.Commands})
	}
	j.Steps(r.Steps)
}

func (x *Replica) line() replicaLine {
	ms, bytes := x.settings.Limits()
	l := replicaLine{Type: "usage", Partition: x.Dir.Name(), Broker: jsonline.BrokerOf(x.Disk.Node.Ref), Dir: x.Dir.Dir, State: x.Dir.State.String(),
		Bytes: x.Sizes.Total(), ByKind: x.Sizes, Reason: string(x.Reason), Held: x.Held, Segments: x.Segments(),
		DueSegments: x.Due.Segments(), DueBytes: x.DueBytes, Misdated: x.Misdated, MovableBytes: x.movableBytes(),
		CleanupPolicy: x.settings.Policy.Value, RetentionMs: jsonline.AtLeast0(ms), RetentionBytes: jsonline.AtLeast0(bytes),
		Assumed: []string{}, CompactableBytes: jsonline.AtLeast0(x.Compactable)}
	if x.Dir.HasTopicID {
		l.TopicID = new(x.Dir.TopicID.String())
	}
	if x.settings.before != nil {
		l.DueBytesBefore = &x.DueBefore
	}
	if x.keptBytes() > 0 {
		l.OldestKept = &x.Rest.Segments[0].Base
	}
	if x.settings.Compact && x.Err == nil {
		l.DirtyRatio = new(x.Cleanable.Ratio())
	}
	for _, s := range x.assumed() {
		l.Assumed = append(l.Assumed, s.Name)
	}
	return l
}

// Segments counts the segments of the replica's log.
func (x *Replica) Segments() int { return mappedIndexes(x.Dir) / 2 }

// Count fills in the totals of the summary line.
func (r *Report) Count(s *page.Scope) {
	s.Replicas = len(r.Replicas)
	for _, t := range r.Topics {
		numbers := map[int32]bool{}
		for _, x := range t.Replicas {
			numbers[x.Dir.Partition] = true
			s.Segments, s.Bytes = s.Segments+x.Segments(), s.Bytes+x.Sizes.Records
		}
		s.Partitions += len(numbers)
	}
}
