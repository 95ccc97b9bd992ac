package plan

import (
	"fmt"
	"math"

	"kafsck/batch"
	"kafsck/internal/wire"
)

// Quorum describes a plan that gives the voters of a KRaft quorum the newest copy of the metadata.
type Quorum struct {
	// Actions are the ids of the actions. They are carried out together or not at all.
	Actions []string `json:"actions"`
	// Source is that copy. Offset is its end, and TimeMs is the time of its last record.
	Source string `json:"source"`
	Offset int64  `json:"offset"`
	TimeMs int64  `json:"timeMs"`
	// Reached is the highest end that any copy is known to have had.
	Reached int64 `json:"reached"`
	// Epoch is above every raft epoch among the inputs.
	Epoch int32 `json:"epoch"`
	// VoterSets are the records that are appended to the copy. The last one has the new voters. There is none if the voters
	// stay as they are.
	VoterSets []VoterSet `json:"voterSets,omitempty"`
	// Nodes are those that have to start afterwards.
	Nodes []int32 `json:"nodes"`
	// Forgotten are the partitions on the disks that only another quorum knew.
	Forgotten []string `json:"forgotten,omitempty"`
}

// VoterSet is the content of a VotersRecord.
type VoterSet struct {
	Voters []Voter `json:"voters"`
}

// Voter is a member of a dynamic quorum.
type Voter struct {
	ID          int32      `json:"id"`
	DirectoryID wire.UUID  `json:"directoryId"`
	Endpoints   []Endpoint `json:"endpoints"`
}

// Endpoint is a listener of a voter.
type Endpoint struct {
	Name string `json:"name"`
	Host string `json:"host"`
	Port uint16 `json:"port"`
}

// Voters returns the new voters, or nil if they stay as they are.
func (q *Quorum) Voters() []Voter {
	if len(q.VoterSets) == 0 {
		return nil
	}
	return q.VoterSets[len(q.VoterSets)-1].Voters
}

// LogName is the name of the new segment.
func (q *Quorum) LogName() string { return fmt.Sprintf("%020d.log", q.Offset) }

// Log returns the content of that segment. It is one batch, so that no node can act on a set before the last. It has the
// time of the copy's last record, because the end of a metadata log shows when its node stopped.
func (q *Quorum) Log() []byte {
	var records []record
	for _, set := range q.VoterSets {
		records = append(records, record{controlKey(batch.ControlKRaftVoters), set.encode()})
	}
	h := batchHeader{attributes: controlBatch, offset: q.Offset, timeMs: q.TimeMs, leaderEpoch: q.Epoch, producerID: -1, producerEpoch: -1}
	return appendBatch(nil, h, records...)
}

func (s VoterSet) encode() []byte {
	m := message{}.int16(0).length(len(s.Voters))
	for _, v := range s.Voters {
		m = m.int32(v.ID).uuid(v.DirectoryID).length(len(v.Endpoints))
		for _, e := range v.Endpoints {
			m = m.text(e.Name).text(e.Host).int16(int16(e.Port)).end()
		}
		m = m.int16(0).int16(1).end().end() // the range of kraft.version that the voter supports
	}
	return m.end()
}

// problem returns what makes the new records unusable, or "".
func (q *Quorum) problem() string {
	if q.Offset <= 0 || q.Epoch <= 0 {
		return "offset and epoch must be positive"
	}
	for _, set := range q.VoterSets {
		if len(set.Voters) == 0 {
			return "a set of voters is empty"
		}
		seen := map[int32]bool{}
		for _, v := range set.Voters {
			if v.ID < 0 || seen[v.ID] || !v.isComplete() {
				return fmt.Sprintf("voter %d needs an id of its own, a directoryId, and endpoints with a name, a host and a port", v.ID)
			}
			seen[v.ID] = true
		}
	}
	return ""
}

func (v *Voter) isComplete() bool {
	isText := func(s string) bool { return s != "" && len(s) <= math.MaxInt16 }
	for _, e := range v.Endpoints {
		if !isText(e.Name) || !isText(e.Host) || e.Port == 0 {
			return false
		}
	}
	return len(v.Endpoints) > 0 && !v.DirectoryID.IsZero()
}

// MetadataContent returns the bytes that a WriteMetadata edit gives the file of that name.
func (p *Plan) MetadataContent(name string) []byte {
	switch {
	case p.Quorum != nil:
		return p.Quorum.Log()
	case name == p.Rebuilt.LogName():
		return p.Rebuilt.Log()
	}
	return p.Rebuilt.Snapshot()
}
