package statistics

import (
	"encoding/json"
	"math"
	"unicode/utf8"

	"kafsck/internal/visible"
	"kafsck/records/stats"
	"kafsck/report"
	"kafsck/report/jsonline"
)

type count struct {
	Records int64 `json:"records"`
	Bytes   int64 `json:"bytes"`
}

type batches struct {
	Count       int64 `json:"batches"`
	Records     int64 `json:"recordsInBatches"`
	StoredBytes int64 `json:"storedBytes"`
	PlainBytes  int64 `json:"uncompressedBytes"`
}

type sums struct {
	count
	KeyBytes      int64 `json:"keyBytes"`
	ValueBytes    int64 `json:"valueBytes"`
	HeaderBytes   int64 `json:"headerBytes"`
	DistinctKeys  int64 `json:"distinctKeys"`
	KeysEstimated bool  `json:"distinctKeysEstimated"`
	NullKeys      int64 `json:"nullKeys"`
	Tombstones    int64 `json:"tombstones"`
	batches
	Committed int64   `json:"committedRecords"`
	Aborted   int64   `json:"abortedRecords"`
	Open      int64   `json:"openRecords"`
	Undecided int64   `json:"unknownOutcomeRecords"`
	Damaged   int64   `json:"damagedRecords"`
	NoTime    int64   `json:"recordsWithoutTimestamp"`
	First     *string `json:"firstTimestamp"`
	FirstMs   *int64  `json:"firstTimestampMs"`
	Last      *string `json:"lastTimestamp"`
	LastMs    *int64  `json:"lastTimestampMs"`
}

func sumsOf(s *stats.Sums) sums {
	x := sums{
		count: count(s.Count), KeyBytes: s.KeyBytes, ValueBytes: s.ValueBytes, HeaderBytes: s.HeaderBytes,
		DistinctKeys: s.DistinctKeys, KeysEstimated: s.KeysEstimated, NullKeys: s.NullKeys, Tombstones: s.Tombstones, batches: batches(s.Batches),
		Committed: s.Committed, Aborted: s.Aborted, Open: s.Open, Undecided: s.Undecided, Damaged: s.Damaged, NoTime: s.NoTime,
	}
	x.First, x.FirstMs = jsonline.Timestamp(s.FirstMs)
	x.Last, x.LastMs = jsonline.Timestamp(s.LastMs)
	return x
}

type spread struct {
	Median  int64 `json:"median"`
	P99     int64 `json:"p99"`
	Largest int64 `json:"largest"`
}

type codec struct {
	Codec string `json:"codec"`
	batches
}

type partition struct {
	Name string `json:"partition"`
	count
	FirstOffset *int64 `json:"firstOffset"`
	LastOffset  *int64 `json:"lastOffset"`
}

type topKey struct {
	Key    string `json:"key"`
	Format string `json:"format"`
	count
}

type topProducer struct {
	ID int64 `json:"producerId"`
	count
}

type traffic struct {
	StartMs int64   `json:"startMs"`
	StepMs  int64   `json:"stepMs"`
	Records []int64 `json:"records"`
	Bytes   []int64 `json:"bytes"`
}

type topicLine struct {
	Type  string  `json:"type"`
	Topic *string `json:"topic"`
	sums
	KeySizes     spread        `json:"keySizes"`
	ValueSizes   spread        `json:"valueSizes"`
	HeaderSizes  spread        `json:"headerSizes"`
	BatchRecords spread        `json:"recordsPerBatch"`
	Codecs       []codec       `json:"codecs"`
	Skew         float64       `json:"skew"`
	Partitions   []partition   `json:"partitions"`
	TopKeys      []topKey      `json:"topKeys"`
	Producers    *int64        `json:"distinctProducers"`
	TopProducers []topProducer `json:"topProducers"`
	Traffic      *traffic      `json:"traffic"`
}

type totalLine struct {
	Type   string `json:"type"`
	Topics int    `json:"topics"`
	sums
}

type groupLine struct {
	Type   string `json:"type"`
	By     string `json:"by"`
	Group  any    `json:"group"`
	Format string `json:"format"`
	count
	Share      float64 `json:"share"`
	BytesShare float64 `json:"bytesShare"`
}

func fitsJSON(b []byte) bool { return utf8.Valid(b) && visible.IsText(b) }

// WriteJSON writes the lines of the topics, of their sum, and of the groups.
func (st Style) WriteJSON(j *report.JSON, r *stats.Result) {
	for _, s := range r.Topics {
		j.Line(st.TopicJSON(s))
	}
	if len(r.Topics) > 1 {
		j.Line(totalLine{"stats-total", len(r.Topics), sumsOf(&r.Total)})
	}
	if r.By == nil {
		return
	}
	for g := range r.Groups(math.MaxInt) {
		d := st.datumOfGroup(r.By, g.Value, fitsJSON)
		j.Line(groupLine{"stats-group", r.By.Text(), d.json(), d.format, count(g.Count), ratio(g.Records, r.Total.Records), ratio(g.Bytes, r.Total.Bytes)})
	}
}

func (d datum) json() any {
	switch d.format {
	case formatNull:
		return nil
	case formatScalar:
		return json.RawMessage(d.text)
	}
	return d.text
}

// TopicJSON returns the line of a topic.
func (st Style) TopicJSON(s *stats.Summary) any {
	line := topicLine{
		Type: "stats", Topic: jsonline.Text(s.Topic), sums: sumsOf(&s.Sums), Codecs: []codec{}, Producers: jsonline.AtLeast0(s.Producers),
		KeySizes: spread(s.KeySizes), ValueSizes: spread(s.ValueSizes), HeaderSizes: spread(s.HeaderSizes), BatchRecords: spread(s.BatchRecords),
	}
	_, _, line.Skew = s.Skew()
	for _, c := range s.Codecs {
		line.Codecs = append(line.Codecs, codec{c.Codec.String(), batches(c.Batches)})
	}
	for _, p := range s.Partitions {
		line.Partitions = append(line.Partitions, partition{p.Name, count(p.Count), jsonline.AtLeast0(p.FirstOffset), jsonline.AtLeast0(p.LastOffset)})
	}
	if !s.KeysEstimated {
		line.TopKeys = []topKey{}
	}
	for _, k := range s.TopKeys {
		d := st.datumOf(k.Stored, fitsJSON)
		line.TopKeys = append(line.TopKeys, topKey{d.text, d.format, count(k.Count)})
	}
	if s.Producers >= 0 {
		line.TopProducers = []topProducer{}
	}
	for _, p := range s.TopProducers {
		line.TopProducers = append(line.TopProducers, topProducer{p.ID, count(p.Count)})
	}
	if t := &s.Traffic; len(t.Steps) > 0 {
		line.Traffic = &traffic{StartMs: t.StartMs, StepMs: t.StepMs}
		for _, c := range t.Steps {
			line.Traffic.Records = append(line.Traffic.Records, c.Records)
			line.Traffic.Bytes = append(line.Traffic.Bytes, c.Bytes)
		}
	}
	return line
}
