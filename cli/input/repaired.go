package input

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/repair/apply"
	"kafsck/repair/plan"
)

// maxDocument is the size in bytes of the largest gaps.json or repair.json that is read.
const maxDocument = 64 << 20

// SalvageGaps reads the gaps.json that kafsck salvage leaves next to the log directories that it
// makes. The file only helps to explain findings, so a missing or invalid one is ignored.
func SalvageGaps(c *logdir.Case) map[string][]model.SalvageGap {
	lists := map[string]*plan.Salvaged{}
	out := map[string][]model.SalvageGap{}
	for p := range c.AllPartitions() {
		if p.HostPath == "" {
			continue
		}
		name := filepath.Join(filepath.Dir(filepath.Dir(p.HostPath)), "gaps.json")
		list, seen := lists[name]
		if !seen {
			list = readGapList(name)
			lists[name] = list
		}
		if list == nil {
			continue
		}
		if x := inGapList(list, p); x != nil {
			for _, g := range x.Gaps {
				out[p.HostPath] = append(out[p.HostPath], model.SalvageGap{From: g.From, To: g.To, Unproven: g.Why == plan.GapUnproven})
			}
		}
	}
	return out
}

// inGapList finds a partition directory in a gap list. The topic id decides between entries of the same name.
func inGapList(list *plan.Salvaged, p *logdir.Partition) *plan.SalvagedPartition {
	var found *plan.SalvagedPartition
	for i := range list.Partitions {
		x := &list.Partitions[i]
		if x.Dir != filepath.Base(p.HostPath) {
			continue
		}
		if p.HasTopicID && x.TopicID == p.TopicID.String() {
			return x
		}
		if found != nil {
			return nil
		}
		found = x
	}
	return found
}

func readGapList(name string) *plan.Salvaged {
	var list plan.Salvaged
	if !readDocument(name, &list) || list.Type != "salvage" || list.Version != 1 {
		return nil
	}
	return &list
}

// readDocument decodes a document that a repair or a salvage left beside its result, and reports whether there is one.
func readDocument(name string, into any) bool {
	info, err := os.Lstat(name)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	return json.NewDecoder(io.LimitReader(f, maxDocument)).Decode(into) == nil
}

// maxRootDepth is how many levels a log directory can lie below the output directory of a repair,
// as in OUT/broker-1/disk2.
const maxRootDepth = 3

// RepairedAfterCrash reports whether the inputs were repaired after a crash, and no node has started since. If the
// controllers crashed too, the uneven logs were the only evidence of the crash. The repair has made the logs equal, so
// without its report they would look like a snapshot of a healthy cluster.
func RepairedAfterCrash(c *logdir.Case) bool {
	var state []*logdir.File // every start writes to the cluster's state
	for _, z := range c.ZooKeeper {
		state = append(state, z.Files...)
	}
	var repaired time.Time
	repairs := NewCrashRepairs()
	for _, d := range c.LogDirs() {
		if d.InUse() {
			return false
		}
		if d.Metadata != nil {
			state = slices.AppendSeq(state, d.Metadata.AllFiles())
		}
		if at := repairs.Last(d); at.After(repaired) {
			repaired = at
		}
	}
	return !repaired.IsZero() && !slices.ContainsFunc(state, func(f *logdir.File) bool { return f.ModTime.After(repaired) })
}

// CrashRepairs finds the repairs after a crash. It reads each report once, because all log directories may share a large one.
type CrashRepairs struct {
	backups apply.Backups
	seen    map[string]time.Time // by the path of the report
}

// NewCrashRepairs returns a CrashRepairs that has read nothing yet.
func NewCrashRepairs() *CrashRepairs { return &CrashRepairs{seen: map[string]time.Time{}} }

// Last returns when a log directory was last repaired after a crash, or the zero time.
func (r *CrashRepairs) Last(d *logdir.LogDir) (last time.Time) {
	if d.Collected != nil && d.Collected.LogDir.RepairedMs > 0 {
		return time.UnixMilli(d.Collected.LogDir.RepairedMs)
	}
	if d.HostPath == "" || d.Archived() {
		return last
	}
	for _, name := range slices.Concat(r.backups.Reports(d.HostPath), reportsAbove(d.HostPath)) {
		at, known := r.seen[name]
		if info, err := os.Lstat(name); !known && err == nil {
			if done := readDone(name); done.Plan != nil && done.Plan.AfterCrash != nil {
				at = info.ModTime()
			}
		}
		if r.seen[name] = at; at.After(last) {
			last = at
		}
	}
	return last
}

// reportsAbove returns the paths at which a repair with --out may have left its report for a log directory.
func reportsAbove(logDir string) (paths []string) {
	for range maxRootDepth {
		logDir = filepath.Dir(logDir)
		paths = append(paths, filepath.Join(logDir, "repair.json"))
	}
	return paths
}

// readDone reads a repair.json. The result has no Plan if the file is missing or invalid.
func readDone(name string) *plan.Done {
	d := &plan.Done{}
	if !readDocument(name, d) || d.Version != plan.DoneVersion {
		d.Plan = nil
	}
	return d
}

// RepairNotes reports logs that a repair truncated below their high watermark. The repair lowered the
// checkpoint too, so only the repair.json above them still shows the loss.
func RepairNotes(c *logdir.Case, in *Options) (notes []logdir.Note) {
	read := map[string]*plan.Done{}
	for p := range c.AllPartitions() {
		if p.HostPath == "" || !in.Selects(p.Topic, p.Partition) {
			continue
		}
		for _, name := range reportsAbove(filepath.Dir(p.HostPath)) {
			if read[name] == nil {
				read[name] = readDone(name)
			}
			if gone := droppedCommitted(read[name], filepath.Dir(name), p); gone != nil {
				notes = append(notes, logdir.Note{Kind: logdir.NoteRepaired, Paths: []string{p.Dir}, Text: fmt.Sprintf(
					"%s was repaired and now ends at offset %d, but repair.json shows that offsets up to %d were committed. To see this loss, run kafsck loss on the original copies",
					p.Dir, gone.From, gone.To-1)})
				break
			}
		}
	}
	return notes
}

// droppedCommitted returns the committed offsets that a repair dropped from p, or nil. out is the repair's output
// directory.
func droppedCommitted(d *plan.Done, out string, p *logdir.Partition) *plan.PlanCommitted {
	if d.Plan == nil {
		return nil
	}
	for i := range d.Plan.Actions {
		a := &d.Plan.Actions[i]
		if a.Committed != nil && a.Root >= 0 && a.Root < len(d.Plan.Roots) &&
			filepath.Join(out, d.Plan.Roots[a.Root].Name, a.Dir) == p.HostPath && slices.Contains(d.Carried, a.ID) {
			return a.Committed
		}
	}
	return nil
}
