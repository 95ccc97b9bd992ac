package report

import (
	"kafsck/format/checkpoint"
	"kafsck/logdir"
	"kafsck/report/dumptext"
	"kafsck/report/jsonline"
	"kafsck/segment"
)

// NewDumpJSON returns a Dump that prints JSON Lines to out. [JSON.Record] explains the formats of values.
func NewDumpJSON(out *JSON, values dumptext.ValueFormat) dumptext.Dump {
	return &dumpJSON{out: out, values: values}
}

type dumpJSON struct {
	out    *JSON
	values dumptext.ValueFormat
	file   dumptext.DumpFile
	at     place
	pos    int64 // position of the last frame
	// ignored is true if a broker does not read this file.
	ignored bool
}

type place = jsonline.Place

func (d *dumpJSON) Err() error { return d.out.Err() }

func (d *dumpJSON) File(f *dumptext.DumpFile) {
	d.ignored = f.Ignored
	d.file = *f
	d.at = placeOfFile(f)
}

func placeOfFile(f *dumptext.DumpFile) place {
	return place{Partition: text(f.Partition), TopicID: text(f.TopicID), Broker: jsonline.BrokerOrNull(f.Broker), File: f.Path}
}

func (d *dumpJSON) Frame(f *segment.Frame) {
	d.pos = f.Pos
	d.out.Line(jsonline.FrameOf(d.at, f))
}

func (d *dumpJSON) Record(r *dumptext.DumpRecord) { d.out.Record(&d.file, r, d.values, nil) }

// undecodedLine says why the remaining records of a batch are missing.
type undecodedLine struct {
	Type string `json:"type"`
	place
	Position int64  `json:"batchPosition"`
	Limit    bool   `json:"limit"`
	Why      string `json:"why"`
}

func (d *dumpJSON) Undecoded(why string, limit bool) {
	d.out.Line(&undecodedLine{"undecoded", d.at, d.pos, limit, why})
}

type malformedLine struct {
	Line      int    `json:"line"`
	Text      string `json:"text"`
	Reason    string `json:"reason"`
	Unchecked bool   `json:"unchecked"`
	Kafka     string `json:"kafka"`
}

func (d *dumpJSON) malformedOf(kind string, m *checkpoint.Malformed) *malformedLine {
	r := dumptext.RefusalOf(kind, m, d.ignored)
	if r == nil {
		return nil
	}
	return &malformedLine{r.Line, r.Text, r.Reason, r.Unchecked, r.Consequence}
}

type epochFileLine struct {
	Type string `json:"type"`
	place
	Version   int            `json:"version"`
	Entries   [][2]int64     `json:"entries"`
	Malformed *malformedLine `json:"malformed"`
}

func (d *dumpJSON) Epochs(f *checkpoint.EpochFile) {
	l := epochFileLine{"epoch-checkpoint", d.at, f.Version, [][2]int64{}, d.malformedOf("leader-epoch-checkpoint", f.Malformed)}
	for _, e := range f.Entries {
		l.Entries = append(l.Entries, [2]int64{int64(e.Epoch), e.StartOffset})
	}
	d.out.Line(&l)
}

type offsetEntryLine struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
}

type offsetFileLine struct {
	Type string `json:"type"`
	Name string `json:"name"`
	place
	Version   int               `json:"version"`
	Entries   []offsetEntryLine `json:"entries"`
	Malformed *malformedLine    `json:"malformed"`
}

func (d *dumpJSON) Offsets(kind string, f *checkpoint.OffsetFile) {
	l := offsetFileLine{"offset-checkpoint", kind, d.at, f.Version, []offsetEntryLine{}, d.malformedOf(kind, f.Malformed)}
	for _, e := range f.Entries {
		l.Entries = append(l.Entries, offsetEntryLine{e.Topic, e.Partition, e.Offset})
	}
	d.out.Line(&l)
}

func (d *dumpJSON) PartitionMetadata(f *checkpoint.PartitionMetadata) {
	type line struct {
		Type string `json:"type"`
		place
		Version   int            `json:"version"`
		ID        *string        `json:"id"`
		Malformed *malformedLine `json:"malformed"`
	}
	d.out.Line(&line{"partition-metadata", d.at, f.Version, uuidText(f.TopicID), d.malformedOf("partition.metadata", f.Malformed)})
}

func (d *dumpJSON) MetaProperties(f *checkpoint.MetaProperties) {
	type line struct {
		Type string `json:"type"`
		place
		Version     int               `json:"version"`
		NodeID      *int32            `json:"nodeId"`
		ClusterID   *string           `json:"clusterId"`
		DirectoryID *string           `json:"directoryId"`
		Properties  map[string]string `json:"properties"`
		Malformed   *malformedLine    `json:"malformed"`
	}
	l := line{"meta-properties", d.at, f.Version, nil, text(f.ClusterID), text(f.DirectoryID), f.Properties, d.malformedOf("meta.properties", f.Malformed)}
	if f.HasNodeID {
		l.NodeID = &f.NodeID
	}
	if l.Properties == nil {
		l.Properties = map[string]string{}
	}
	d.out.Line(&l)
}

func (d *dumpJSON) QuorumState(f *checkpoint.QuorumState) {
	type line struct {
		Type string `json:"type"`
		place
		Version          *int16         `json:"version"`
		ClusterID        *string        `json:"clusterId"`
		LeaderID         *int32         `json:"leaderId"`
		LeaderEpoch      *int32         `json:"leaderEpoch"`
		VotedID          *int32         `json:"votedId"`
		VotedDirectoryID *string        `json:"votedDirectoryId"`
		AppliedOffset    *int64         `json:"appliedOffset"`
		Voters           []int32        `json:"voters"`
		Malformed        *malformedLine `json:"malformed"`
	}
	l := line{Type: "quorum-state", place: d.at, Version: known(f, "data_version", &f.Version), ClusterID: text(f.ClusterID),
		LeaderID: known(f, "leaderId", &f.LeaderID), LeaderEpoch: known(f, "leaderEpoch", &f.LeaderEpoch), VotedID: known(f, "votedId", &f.VotedID),
		AppliedOffset: known(f, "appliedOffset", &f.AppliedOffset), Voters: f.Voters, Malformed: d.malformedOf("quorum-state", f.Malformed)}
	l.VotedDirectoryID = uuidText(f.VotedDirectoryID)
	d.out.Line(&l)
}

// known returns a value from a quorum-state file, or nil if the file does not have the key.
func known[T any](f *checkpoint.QuorumState, key string, value *T) *T {
	if !f.Known[key] {
		return nil
	}
	return value
}

func (d *dumpJSON) CleanShutdown(f *checkpoint.CleanShutdown) {
	type line struct {
		Type string `json:"type"`
		place
		BrokerEpoch *int64 `json:"brokerEpoch"`
	}
	l := line{"clean-shutdown", d.at, nil}
	if f.HasBrokerEpoch {
		l.BrokerEpoch = &f.BrokerEpoch
	}
	d.out.Line(&l)
}

func (d *dumpJSON) Other(name, says string) {
	type line struct {
		Type string `json:"type"`
		Name string `json:"name"`
		place
		Says string `json:"says"`
	}
	d.out.Line(&line{"other-file", name, d.at, says})
}

func (d *dumpJSON) Failed(path string, err error) {
	d.out.Line(errorLine{"error", path, err.Error(), false})
}

func (d *dumpJSON) Notes(notes []logdir.Note) { d.out.Notes(notes) }

func (d *dumpJSON) Note(string, ...any) {}

func (d *dumpJSON) Summary(s *dumptext.DumpSummary) {
	type line struct {
		Type          string   `json:"type"`
		ExitCode      int      `json:"exitCode"`
		Files         int      `json:"files"`
		Batches       int64    `json:"batches"`
		BadCRC        int64    `json:"batchesBadCrc"`
		Flawed        int64    `json:"batchesFlawed"`
		Records       int64    `json:"records"`
		Shown         int64    `json:"recordsShown"`
		Unknown       int64    `json:"recordsUnknown"`
		Undecoded     int64    `json:"recordsUndecoded"`
		Bytes         int64    `json:"bytes"`
		BytesVerified int64    `json:"bytesVerified"`
		Other         int64    `json:"bytesInNoBatch"`
		Entries       int64    `json:"indexEntriesShown"`
		Errors        int      `json:"errors"`
		NotAsked      []string `json:"kindsNotAsked,omitempty"`
		Searched      *int64   `json:"recordsSearched,omitempty"`
		Untested      int64    `json:"recordsNotSearched,omitempty"`
		Unsearched    int64    `json:"bytesNotSearched,omitempty"`
	}
	d.out.Line(line{"summary", s.ExitCode, s.Files, s.Batches, s.BadCRC, s.Flawed, s.Records, s.Shown, s.Unknown, s.Undecoded, s.Bytes, s.Verified, s.Other, s.Entries, s.Failed, s.NotAsked,
		s.Searched, s.Untested, s.Unsearched})
}
