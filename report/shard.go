package report

type shardLine struct {
	Type       string   `json:"type"`
	Shard      int      `json:"shard"`
	Of         int      `json:"of"`
	Partitions int      `json:"partitions"`
	Format     int      `json:"format"`
	Inputs     string   `json:"inputs"`
	Flags      []string `json:"flags"`
}

type shardStateLine struct {
	Type string `json:"type"`
	Data []byte `json:"data"`
}

type shardEndLine struct {
	Type   string `json:"type"`
	SHA256 string `json:"sha256"`
}

// Shard writes the line that identifies the run, and which shard of it this output is.
func (j *JSON) Shard(shard, of, partitions, format int, inputs string, flags []string) {
	j.Line(shardLine{"shard", shard, of, partitions, format, inputs, orEmpty(flags)})
}

// ShardState writes a piece of the state that kafsck merge reads.
func (j *JSON) ShardState(data []byte) { j.Line(shardStateLine{"shard-state", data}) }

// ShardEnd writes the checksum of all lines so far.
func (j *JSON) ShardEnd(sha256 string) { j.Line(shardEndLine{"shard-end", sha256}) }
