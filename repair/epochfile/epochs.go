package epochfile

import (
	"context"
	"slices"
	"time"

	"kafsck/epoch"
	"kafsck/format/checkpoint"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/logread"
)

// Source says what an entry of leader-epoch-checkpoint is taken from.
type Source string

// The sources of an entry, best first.
const (
	Headers  Source = "headers"  // the batches of this log
	File     Source = "file"     // its existing leader-epoch-checkpoint
	Sibling  Source = "sibling"  // another replica
	Metadata Source = "metadata" // the cluster metadata
	Remote   Source = "remote"   // the metadata or the epoch index of a remote segment
)

// EpochEntry is one line of the new file.
type EpochEntry struct {
	epoch.Entry
	Source Source
	Broker *model.BrokerRef // set if the source is a sibling
	Said   string           // the evidence, in one sentence
}

// RefusedEntry is an entry of some source that the new file omits.
type RefusedEntry struct {
	epoch.Entry
	Source Source
	Broker *model.BrokerRef // set if the source is a sibling
	// EmptyTail marks the normal entry that a leader has at its log end if it wrote nothing.
	EmptyTail bool
	Why       string
}

// OldFile is the existing leader-epoch-checkpoint.
type OldFile struct {
	Absent    bool
	Path      string                // shown path, even if the file is absent
	Written   []epoch.Entry         // lines that parse, in file order
	Malformed *checkpoint.Malformed // nil: Kafka accepts the file
	// Loaded is the epoch cache that Kafka would hold after loading this log, or nil if the file is malformed or
	// absent. An impossible value in log-start-offset-checkpoint is ignored.
	Loaded epoch.Cache
}

// Input is a file that a plan was made from, so that a change is noticed.
type Input struct {
	Path    string // shown path
	Size    int64  // bytes; -1: the file did not exist
	SHA256  string // hexadecimal; "" if only size and time were recorded (.log files)
	ModTime time.Time

	Partition *logdir.Partition // the directory that the file belongs to
	File      *logdir.File      // nil: the file did not exist
}

// EpochPlan is the new leader-epoch-checkpoint of one replica, with the evidence for it. It is only data; nothing has
// been written.
type EpochPlan struct {
	Partition string // "t-0"
	TopicID   string // "" if unknown
	Broker    model.BrokerRef
	State     replica.State
	Dir       string // shown path of the partition directory
	HostDir   string // Dir as a path on this machine; "" if the tree is not on disk
	Live      bool   // a running process holds the lock of the log directory

	LogStart, LogEnd int64 // offsets; end exclusive

	Old     OldFile
	Entries []EpochEntry // the new file, ascending
	Refused []RefusedEntry
	Unknown []string // what cannot be known from these inputs
	// Undetermined are the offsets without batches at which another epoch may have begun than the new file says.
	Undetermined []replica.Span
	Notes        []string // other remarks, such as that the old file is a sibling's
	// Warning says why the new file may not be installed on a broker, or is "".
	Warning string

	// Changed is set if Kafka would hold different epochs with the new file than with the old one. Lines that Kafka
	// drops on loading, such as a leader's empty tail, do not count.
	Changed bool
	Inputs  []Input
}

// EpochOptions configures PlanEpochs.
type EpochOptions struct {
	// HeadersOnly derives the entries from the batches alone.
	HeadersOnly bool
	// KeepEmptyTail keeps the entry of a leader that has written nothing yet: an
	// epoch that starts at the log end.
	KeepEmptyTail bool

	// ownFilesOnly leaves the log directory's checkpoint out of Inputs: Build hashes it once.
	ownFilesOnly bool
}

// Cache returns the entries of the new file.
func (p *EpochPlan) Cache() epoch.Cache {
	c := make(epoch.Cache, 0, len(p.Entries))
	for _, e := range p.Entries {
		c = append(c, e.Entry)
	}
	return c
}

// Text is the new file as Kafka's LeaderEpochCheckpointFile writes it on Unix.
func (p *EpochPlan) Text() []byte { return checkpoint.FormatEpochs(p.Cache()) }

// Change is one line of the difference between the old file and the new one.
type Change struct {
	Op byte // ' ' in both, '-' in the old file only, '+' in the new file only
	epoch.Entry
	Why string // the line's source, or why it is removed
}

// Changes is the difference from the old file to the new one, line by line in
// order of start offsets.
func (p *EpochPlan) Changes() (out []Change) {
	isFresh, isWritten := lists.SetOf(p.Cache()), lists.SetOf(p.Old.Written)
	for _, e := range p.Old.Written {
		if !isFresh[e] {
			out = append(out, Change{'-', e, p.whyRemoved(e)})
		}
	}
	for _, e := range p.Entries {
		op := byte('+')
		if isWritten[e.Entry] {
			op = ' '
		}
		out = append(out, Change{op, e.Entry, e.Said})
	}
	lists.SortStableBy(out, func(a Change) int64 { return a.StartOffset })
	return out
}

func (p *EpochPlan) whyRemoved(e epoch.Entry) string {
	for _, r := range p.Refused {
		if r.Source == File && r.Entry == e {
			return r.Why
		}
	}
	return "below the log start offset; Kafka removes such entries"
}

// PlanEpochs regenerates the leader-epoch-checkpoint of one copy of p, which must have been read without error. The
// other directories of p are its siblings. The error is a failed read, or a *NoRemoteEpochs.
func PlanEpochs(ctx context.Context, p *model.Partition, c *model.Copy, opt EpochOptions) (*EpochPlan, error) {
	out, refusal, err := regenerate(ctx, p, c, opt)
	if refusal != nil {
		return nil, refusal
	}
	return out, err
}

// regenerate is PlanEpochs. With a refusal, the plan describes only the local part of the log, and must not be written.
func regenerate(ctx context.Context, p *model.Partition, c *model.Copy, opt EpochOptions) (out *EpochPlan, refusal *NoRemoteEpochs, err error) {
	read := &logread.Reader{Ctx: ctx}
	own := newFacts(read, p, c, !opt.HeadersOnly)
	if err := read.Err(); err != nil {
		return nil, nil, err
	}
	dir := c.Log.Partition
	out = &EpochPlan{
		Partition: p.Name, TopicID: p.TopicID, Broker: c.Broker, State: c.State, Dir: c.Dir, HostDir: dir.HostPath,
		Live:     dir.LogDir.Live,
		LogStart: own.start, LogEnd: own.end,
		Old: own.oldFile(),
	}
	read.Check(out.addInputs(own, opt))
	d := &draft{facts: own, cut: own.cutOffset()}
	if own.endsAtStart() {
		d.cut = own.start
	}
	if own.invalidStart != "" {
		d.note("%s", own.invalidStart)
	}
	d.addOwn(opt.KeepEmptyTail)
	if !opt.HeadersOnly {
		d.addFromSiblings(p, siblings(p, c))
		for _, s := range d.siblings {
			read.Check(out.addInputs(s.facts, opt))
		}
		refusal = d.addRemote(p)
		if opt.KeepEmptyTail {
			d.tailFromMetadata(p)
		}
		d.noteCopiedFile(&out.Old)
	}
	d.addFromDamagedBatches()
	if err := read.Err(); err != nil {
		return nil, nil, err
	}
	d.extendEpochZero()
	out.Entries, out.Refused = d.entries, d.refused
	out.Changed = out.Old.Malformed != nil || !slices.Equal(own.load(out.Cache()), out.Old.Loaded)
	if out.Changed && own.start == own.end && own.file != nil && own.file.Malformed == nil && len(own.file.Entries) == 0 {
		d.note("the log starts and ends at offset %d. A broker that restarts with an empty log forgets its last epoch, so an empty file may be normal", own.end)
	}
	d.listUnknowns(p)
	out.Undetermined = d.undetermined
	out.Notes, out.Unknown = d.notes, d.unknowns
	out.LogStart = d.start
	out.Warning = d.warning(p)
	return out, refusal, nil
}

// siblings returns the partition's other live and future directories.
func siblings(p *model.Partition, c *model.Copy) []*model.Copy {
	return lists.Filter(p.Copies, func(o *model.Copy) bool { return o != c && o.State.Served() })
}

// Regenerates reports whether a broker uses, or will use, the leader-epoch-checkpoint of this copy.
func Regenerates(c *model.Copy) bool {
	return c.State.Served() || c.State == replica.Stray
}

// ForNewLog returns the entries for a new log with offsets [start, end) that follows the history of chosen. It applies
// the rules of PlanEpochs. startLine says whether the log gets a line in log-start-offset-checkpoint.
func ForNewLog(read *logread.Reader, p *model.Partition, chosen *model.Copy, lineage epoch.Lineage, start, end int64, startLine bool) (epoch.Cache, error) {
	own := newFacts(read, p, chosen, true)
	if own == nil {
		return nil, read.Err()
	}
	own.lineage, own.end, own.start = lineage, end, start
	if !startLine {
		own.line = 0
	}
	d := &draft{facts: own, cut: own.cutOffset()}
	d.addOwn(false)
	d.addFromSiblings(p, slices.DeleteFunc(siblings(p, chosen), func(c *model.Copy) bool { return !c.Readable() }))
	if refusal := d.addRemote(p); refusal != nil {
		return nil, refusal
	}
	d.extendEpochZero()
	return (&EpochPlan{Entries: d.entries}).Cache(), nil
}

// ForRepair is PlanEpochs as part of a whole repair plan. With a refusal, the result must not be written.
func ForRepair(ctx context.Context, p *model.Partition, c *model.Copy) (*EpochPlan, *NoRemoteEpochs, error) {
	return regenerate(ctx, p, c, EpochOptions{KeepEmptyTail: true, ownFilesOnly: true})
}
