package plan

import "slices"

// DoneVersion is the version of repair.json and of lost+found/manifest.json.
const DoneVersion = 1

// Done is the record of a run: repair.json, written by repair/apply.
type Done struct {
	Type    string `json:"type"` // "repair"
	Version int    `json:"version"`
	Kafsck  string `json:"kafsck"` // the kafsck version that ran the repair
	Out     string `json:"out"`    // as the user typed it; "" for an in-place repair
	// Backups are the folders with the originals of an in-place repair, one for each root.
	Backups []string  `json:"backups,omitempty"`
	Carried []string  `json:"carriedOut"` // ids of actions
	NotDone []NotDone `json:"notDone"`
	Files   DoneFiles `json:"files"`
	// Dropped is what lies in lost+found, or among the originals of an in-place repair.
	Dropped []Dropped `json:"dropped"`
	// Starts describe what each broker finds when it starts on the result.
	Starts []DoneStart `json:"starts"`
	Notes  []string    `json:"notes"`
	Plan   *Plan       `json:"plan"`
}

// Complete reports whether all actions were carried out and every broker starts on the result.
func (d *Done) Complete() bool { return d.OK() && len(d.NotDone) == 0 }

// OK reports whether every broker of the result starts on it.
func (d *Done) OK() bool {
	return !slices.ContainsFunc(d.Starts, func(s DoneStart) bool { return !s.OK })
}

// NotDone is an action that was not carried out.
type NotDone struct {
	ID  string `json:"id"`
	Why string `json:"why"`
}

// DoneFiles counts the files of the result by how they were made.
type DoneFiles struct {
	Copied   int   `json:"copied"`
	Cloned   int   `json:"cloned"` // the file system shares the blocks
	Linked   int   `json:"linked"` // one file with two names
	Resumed  int   `json:"resumed"`
	Composed int   `json:"composed"`
	Written  int   `json:"written"`
	Rebuilt  int   `json:"rebuilt"`
	Bytes    int64 `json:"bytes"` // of the result; for an in-place repair, of the new files
}

// Dropped is a run of bytes that an edit removed.
type Dropped struct {
	Root   string `json:"root"` // path of the input
	File   string `json:"file"` // path below Root
	From   int64  `json:"from"` // bytes [from, to)
	To     int64  `json:"to"`
	Kept   string `json:"kept"` // slash path below lost+found, or below the backup folder
	SHA256 string `json:"sha256,omitempty"`
	Action string `json:"action"`
	// FromOffset, ToOffset (exclusive), Epoch and Why are set for bytes that a salvage kept.
	FromOffset *int64 `json:"fromOffset,omitempty"`
	ToOffset   *int64 `json:"toOffset,omitempty"`
	Epoch      *int32 `json:"epoch,omitempty"`
	Why        string `json:"why,omitempty"`
	// HoleBytes is how many of the bytes occupy no disk space, such as the zeros of a preallocated index.
	HoleBytes int64 `json:"holeBytes,omitempty"`
}

// DoneStart describes what one broker finds when it starts on the result.
type DoneStart struct {
	Broker *int32   `json:"broker"`
	Roots  []string `json:"roots"` // the names of the broker's roots below OUT
	OK     bool     `json:"ok"`
	Why    string   `json:"why,omitempty"` // if not OK
	// Partitions are the verified promises of the plan.
	Partitions []DonePartition `json:"partitions"`
}

// DonePartition is the state in which a starting broker finds a repaired partition.
type DonePartition struct {
	Partition      string     `json:"partition"`
	Dir            string     `json:"dir"` // slash path below OUT
	LogStartOffset int64      `json:"logStartOffset"`
	LogEndOffset   int64      `json:"logEndOffset"`
	Epochs         [][2]int64 `json:"epochs"`
}
