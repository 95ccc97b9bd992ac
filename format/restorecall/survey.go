package restorecall

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// WantSurvey is the value of Flag that asks about one broker. The Question is the first value on the standard input.
const WantSurvey = "survey"

// The time limits of a survey.
const (
	// AnswerTime is how long one request may take.
	AnswerTime = 10 * time.Second
	// SessionTime is how long the cluster gets to notice that a broker is down. A session lasts 9 seconds by default, and 18
	// with ZooKeeper.
	SessionTime = 30 * time.Second
	// ProgressTime is how long a broker that is catching up gets to fetch something.
	ProgressTime = 5 * time.Second
	// SurveyTime limits all of it.
	SurveyTime = 90 * time.Second
)

// AnyStopped stands for each broker that has replicas and does not answer.
const AnyStopped = -1

// Question asks what the running cluster knows about one broker.
type Question struct {
	// ClusterID is "" if the disks do not show it. Another cluster answers only with its id.
	ClusterID string
	// Broker is AnyStopped if the disks do not show its id.
	Broker int32
	// Starts has the partitions on the broker's disks, each with the base offset of its first segment.
	Starts map[string]int64
	// AwaitsSession is set if the broker is down, and the cluster is able to notice that.
	AwaitsSession bool
}

// Survey is the answer to a Question.
type Survey struct {
	ClusterID string
	Broker    int32
	// Brokers are registered and not fenced. Silent are those of them that do not answer.
	Brokers, Silent []int32
	// Addresses has the advertised HOST:PORT of each silent broker.
	Addresses map[int32]string `json:",omitempty"`
	// Partitions has those of the question and those that are assigned to the broker, if the user may see them.
	Partitions map[string]*Partition
	// Leaderless are the other partitions without a leader that answers.
	Leaderless []string
	// MayHideTopics is set unless the user has seen the topic of every log that the running brokers have.
	MayHideTopics bool `json:",omitempty"`
	// OfflineDirs are the log directories that the broker has taken offline, if it runs and the user may describe the cluster.
	OfflineDirs []string `json:",omitempty"`
	// UsesZooKeeper is set only if a broker has shown that.
	UsesZooKeeper bool `json:",omitempty"`
	// Quorum is nil with ZooKeeper, without a quorum, and if the user may not describe the cluster.
	Quorum *Quorum
}

// IsUp reports whether a broker is registered and answers.
func (s *Survey) IsUp(id int32) bool {
	return slices.Contains(s.Brokers, id) && !slices.Contains(s.Silent, id)
}

// IsLedElsewhere reports whether another broker leads a partition, and has described its log.
func (s *Survey) IsLedElsewhere(partition string) bool {
	p := s.Partitions[partition]
	return p != nil && p.Log != nil && p.Leader != s.Broker
}

// LeadersBytes returns the size of a partition on its leader, or nil if that is not known.
func (s *Survey) LeadersBytes(partition string) *int64 {
	if p := s.Partitions[partition]; p != nil && p.Log != nil {
		return p.Log.Bytes
	}
	return nil
}

// Partition is the state of a partition.
type Partition struct {
	// TopicID is "" if the brokers are too old to report it.
	TopicID string `json:",omitempty"`
	// Leader is -1 if there is none.
	Leader, LeaderEpoch int32
	Replicas, ISR       []int32
	ELR                 []int32 `json:",omitempty"`
	IsELRUnknown        bool    `json:",omitempty"`
	// LastLeader is set if there is no leader. Kafka elects that broker once the ELR is empty, whatever its log has.
	LastLeader *int32 `json:",omitempty"`
	// Offline are the replicas whose broker is down, or has taken their log directory offline.
	Offline []int32 `json:",omitempty"`
	// Settings is nil if those of the topic could not be read.
	Settings *Settings `json:",omitempty"`
	// Log is nil if there is no leader, or if it has not answered. Failure then says why not. A Failure beside the Leader -1
	// means that the leader is unknown.
	Log     *Log   `json:",omitempty"`
	Failure string `json:",omitempty"`
	// StuckAt is where the log of the running broker ends, if none of its replicas that are behind has grown within ProgressTime.
	StuckAt *int64 `json:",omitempty"`
	// OwnEnd is where the log of the running broker ended after the leader had answered, or 0 if it has not said that.
	OwnEnd int64 `json:",omitempty"`
	// Ends has the log end offset of each running replica, if there is no leader.
	Ends map[int32]int64 `json:",omitempty"`
}

// HasNoLeader reports whether the cluster has said that no broker leads the partition.
func (p *Partition) HasNoLeader() bool { return p.Leader < 0 && p.Failure == "" }

// Settings are those of a topic. A value that Kafka has not given is zero.
type Settings struct {
	// CleanupPolicy is cleanup.policy, such as "compact,delete".
	CleanupPolicy string `json:",omitempty"`
	// SegmentBytes is segment.bytes.
	SegmentBytes int64 `json:",omitempty"`
	// IsTiered is remote.storage.enable.
	IsTiered bool `json:",omitempty"`
	// AllowsUnclean is unclean.leader.election.enable. SetsUnclean is set if the topic overrides the brokers' default.
	AllowsUnclean *bool `json:",omitempty"`
	SetsUnclean   bool  `json:",omitempty"`
	// IsUncleanFromBroker is set if that value is neither the topic's nor the cluster-wide dynamic one. The controller decides
	// on an election by its own file, which may have another value.
	IsUncleanFromBroker bool `json:",omitempty"`
	// Throttles names the lists of throttled replicas that the topic has, if they throttle the broker as a follower.
	Throttles []string `json:",omitempty"`
}

// Compacts reports whether the cleaner works on the topic.
func (s *Settings) Compacts() bool { return strings.Contains(s.CleanupPolicy, "compact") }

// Deletes reports whether retention applies to the topic.
func (s *Settings) Deletes() bool { return strings.Contains(s.CleanupPolicy, "delete") }

// Log is the log of a leader, with the offsets [Start, End). End is not limited by the high watermark.
type Log struct {
	Start, End int64
	// HighWatermark is nil if the leader has not given it. After its election, it gives none until that has reached its own epoch.
	HighWatermark *int64 `json:",omitempty"`
	// Epochs is its leader epoch cache, oldest first. LacksOldest is set if that has more entries than were asked for.
	Epochs      []Epoch
	LacksOldest bool `json:",omitempty"`
	// Bytes is nil if the user may not describe the cluster.
	Bytes *int64 `json:",omitempty"`
	// Retention is set if the broker's log starts later than this one, and the topic is not tiered.
	Retention *Retention `json:",omitempty"`
}

// Serves reports whether the leader has said that it gives consumers an offset.
func (l *Log) Serves(offset int64) bool { return l.HighWatermark != nil && offset < *l.HighWatermark }

// MayHaveCommittedFrom reports whether a replica that ends at an offset may lack committed records.
func (l *Log) MayHaveCommittedFrom(end int64) bool { return end < *cmp.Or(l.HighWatermark, &l.End) }

// Has reports whether the log has an offset in an epoch, or has had it and begins later now.
func (l *Log) Has(epoch int32, offset int64) bool {
	for i, e := range l.Epochs {
		end := l.End
		if i+1 < len(l.Epochs) {
			end = l.Epochs[i+1].Start
		}
		if e.Epoch == epoch && offset < end {
			return true
		}
	}
	return offset < l.Start
}

// Epoch is where a leader epoch starts.
type Epoch struct {
	Epoch int32
	Start int64
}

// Retention says which records a replica may have deleted by itself.
type Retention struct {
	// Unexpired is the first offset that is younger than retention.ms, or the log end offset. Without retention, it is the log start.
	Unexpired int64
	// Bytes is retention.bytes, or -1.
	Bytes int64
}

// Quorum is the state of the KRaft quorum.
type Quorum struct {
	Voters []int32
	// Following are the leader, and the voters that have lately fetched all of its log.
	Following []int32
	// IsDynamic is set if the metadata log stores the voters, each with the id of its directory.
	IsDynamic bool `json:",omitempty"`
}
