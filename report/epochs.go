package report

import (
	"slices"

	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/report/jsonline"
)

type epochRangeLine struct {
	Epoch        int32 `json:"epoch"`
	From         int64 `json:"from"`
	To           int64 `json:"to"`
	InBatches    bool  `json:"inBatches"`
	InCheckpoint bool  `json:"inCheckpoint"`
	InMetadata   *bool `json:"inMetadata"`
}

type epochDifferenceLine struct {
	Kind        epoch.DifferenceKind `json:"kind"`
	Epoch       *int32               `json:"epoch"`
	StartOffset *int64               `json:"startOffset"`
	Want        *string              `json:"want"`
	Legitimate  bool                 `json:"legitimate"`
	Reason      string               `json:"reason"`
}

type unparsedLine struct {
	Line   int    `json:"line"`
	Reason string `json:"reason"`
}

type epochsLine struct {
	jsonline.Copy
	State          string                `json:"state"`
	LogStartOffset int64                 `json:"logStartOffset"`
	LogEndOffset   int64                 `json:"logEndOffset"`
	Truncated      bool                  `json:"truncated"`
	Ranges         []epochRangeLine      `json:"ranges"`
	Checkpoint     [][2]int64            `json:"checkpoint"`
	Malformed      *unparsedLine         `json:"malformed"`
	Loaded         [][2]int64            `json:"loaded"`
	Rebuilt        [][2]int64            `json:"rebuilt"`
	Agree          bool                  `json:"agree"`
	Differences    []epochDifferenceLine `json:"differences"`
	Suspects       []suspectLine         `json:"suspects"`
	Damaged        [][2]int64            `json:"damaged"`
}

type suspectLine struct {
	From    int64  `json:"from"`
	To      int64  `json:"to"`
	Written string `json:"written"`
	Taken   string `json:"taken"`
}

type epochPairLine struct {
	subject
	Brokers   [2]brokerID `json:"brokers"`
	Epoch     *int32      `json:"epoch"`
	CommonEnd int64       `json:"commonEnd"`
	Overlap   bool        `json:"overlap"`
	Parted    bool        `json:"parted"`
	Unproved  bool        `json:"unproved,omitempty"`
	Epochs    []int32     `json:"epochs"`
}

type electionLine struct {
	subject
	LeaderEpoch    int32   `json:"leaderEpoch"`
	Leader         int32   `json:"leader"`
	Unclean        bool    `json:"unclean"`
	Unwritten      bool    `json:"unwritten"`
	FromSnapshot   bool    `json:"fromSnapshot"`
	MetadataOffset int64   `json:"metadataOffset"`
	Time           *string `json:"time"`
	TimeMs         *int64  `json:"timeMs"`
}

// Epochs writes the leader epochs of a partition, with a line for each directory, each pair of live replicas and each
// election.
func (j *JSON) Epochs(p *model.Partition, e *model.Epochs) {
	for _, c := range e.Copies {
		l := epochsLine{Copy: jsonline.AboutCopy("epochs", p, c.Copy), State: string(c.Copy.State),
			LogStartOffset: c.Copy.Log.LogStartOffset, LogEndOffset: c.Copy.Log.LogEndOffset, Ranges: []epochRangeLine{},
			Rebuilt: jsonline.Epochs(c.Rebuilt), Agree: c.Agree, Differences: []epochDifferenceLine{}, Suspects: []suspectLine{}, Damaged: [][2]int64{}}
		for _, d := range c.Damaged {
			l.Damaged = append(l.Damaged, [2]int64{d.From, d.To})
		}
		l.Truncated = max(len(c.Ranges), len(c.Written), len(c.Loaded), len(c.Rebuilt)) > jsonline.MaxEpochs
		for _, r := range c.Ranges[:min(len(c.Ranges), jsonline.MaxEpochs)] {
			l.Ranges = append(l.Ranges, epochRangeLine(r))
		}
		for _, s := range c.Suspects {
			l.Suspects = append(l.Suspects, suspectLine(s))
		}
		if c.Written != nil {
			l.Checkpoint = jsonline.Epochs(c.Written)
		}
		if c.Malformed != nil {
			l.Malformed = &unparsedLine{c.Malformed.Line, c.Malformed.Reason}
		} else {
			l.Loaded = jsonline.Epochs(c.Loaded)
		}
		for _, d := range c.Differences {
			l.Differences = append(l.Differences, epochDifferenceLine{d.Kind, atLeast0(d.Epoch), atLeast0(d.StartOffset), text(d.Want), d.Legitimate, d.Reason})
		}
		j.Line(l)
	}
	for _, x := range e.Pairs {
		l := epochPairLine{subject: jsonline.AboutPartition("epoch-pair", p), Brokers: [2]brokerID{brokerOf(x.A.Broker), brokerOf(x.B.Broker)},
			Epoch: atLeast0(x.Epoch), CommonEnd: x.Offset, Overlap: x.Overlap, Parted: x.Parted, Unproved: x.Unproved, Epochs: []int32{}}
		if x.Parted {
			l.Epochs = x.Epochs[:]
		}
		j.Line(l)
	}
	for _, x := range e.Elections {
		l := electionLine{subject: jsonline.AboutPartition("election", p), LeaderEpoch: x.Epoch, Leader: x.Leader, Unclean: x.Unclean,
			Unwritten: slices.Contains(e.Unwritten, x.Epoch), FromSnapshot: x.FromSnapshot, MetadataOffset: x.Offset}
		l.Time, l.TimeMs = timestamp(x.TimeMs)
		j.Line(l)
	}
}
