package plan

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// Validate refuses a plan with paths outside a root, pieces that no input has, conflicting edits or missing
// dependencies. It reads no files. The error is a *Malformed.
func (p *Plan) Validate() error {
	v := &validator{Plan: p, files: make(map[FileKey]*PlanInput, len(p.Inputs)), actions: map[string]*Action{}, kept: map[string]bool{}, folders: map[FileKey]bool{}}
	for _, step := range []func() error{v.checkHeader, v.checkRoots, v.checkInputs, v.checkActions, v.checkDependencies, v.checkConflicts, v.checkPromises} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// FileKey is a file of a root.
type FileKey struct {
	root int
	file string
}

// At returns the key of a file below a root.
func At(root int, file string) FileKey { return FileKey{root, file} }

type validator struct {
	*Plan
	files   map[FileKey]*PlanInput
	folders map[FileKey]bool // directories that contain inputs
	actions map[string]*Action
	kept    map[string]bool // names below lost+found
}

func (v *validator) checkHeader() error {
	p := v.Plan
	switch {
	case p.Type != PlanType:
		return malformed("type", "%q is not %q", abbreviate(p.Type), PlanType)
	case p.Version != PlanVersion:
		return malformed("version", "the plan has version %d, but this kafsck knows version %d", p.Version, PlanVersion)
	case len(p.ID) != 16 || !isHex(p.ID):
		return malformed("id", "%q: expected 16 hexadecimal digits", abbreviate(p.ID))
	}
	if _, err := broker.ParseVersion(p.Kafka); err != nil {
		return malformed("kafka", "%q is not a Kafka release", abbreviate(p.Kafka))
	}
	if p.Quorum != nil {
		if why := p.Quorum.problem(); why != "" {
			return malformed("quorum", "%s", why)
		}
	}
	if p.Rebuilt != nil {
		if why := p.Rebuilt.problem(); why != "" {
			return malformed("rebuilt", "%s", why)
		}
	}
	return nil
}

func isHex(s string) bool { return strings.Trim(s, "0123456789abcdef") == "" }

// ReservedNames are names beside the roots in an output directory.
var ReservedNames = []string{"lost+found", "repair.json", "gaps.json", "SHA256SUMS"}

func (v *validator) checkRoots() error {
	roots := v.Roots
	for i := range roots {
		r, at := &roots[i], fmt.Sprintf("root %d", i)
		name := r.Name
		switch {
		case r.New && (r.Path != "" || r.Source):
			return malformed(at, "a new root cannot have a path or be a source")
		case r.New && r.Broker == nil && v.ReplacesMetadata():
			return malformed(at, "the new root of a controller needs its node id under \"broker\"")
		case r.Place != "" && !r.New, r.Earlier && !r.Source:
			return malformed(at, "only a new root can have a place, and only a source can be from an earlier copy")
		case r.Path == "" && !r.New:
			return malformed(at, "no path")
		case r.File && (!r.Source || r.Partition || r.New):
			return malformed(at, "a root that is a file must be a source")
		case r.Bundle && (!r.Source || r.Partition || r.File):
			return malformed(at, "a root that is a bundle must be a source")
		case r.Fetched && (!r.Source || r.Partition || r.File || r.Bundle):
			return malformed(at, "a root with a leader's batches must be a source")
		case name == "." && r.Partition:
		case !IsRelative(name):
			return malformed(at, "name %q is not a path below the output", name)
		case slices.Contains(ReservedNames, strings.Split(name, "/")[0]):
			return malformed(at, "name %q is reserved", name)
		}
		for j := range i {
			o := &roots[j]
			if o.Name == name || !o.Source && !r.Source && (IsBelow(o.Name, name) || IsBelow(name, o.Name)) {
				return malformed(at, "name %q is the same as that of root %d, or one is inside the other", name, j)
			}
		}
	}
	return nil
}

// IsRelative reports whether a slash-separated path stays below its starting directory on every operating system.
func IsRelative(name string) bool {
	return fs.ValidPath(name) && name != "." && !strings.ContainsAny(name, "\x00") && !hasLongPart(name)
}

func hasLongPart(name string) bool {
	return len(name) > maxName && slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool { return len(part) > maxName })
}

// maxName is the longest file name, in bytes, on the file systems that brokers use.
const maxName = 255

// IsBelow reports whether a path lies inside a directory.
func IsBelow(name, dir string) bool { return dir == "." || strings.HasPrefix(name, dir+"/") }

func (v *validator) checkInputs() error {
	for i, c := range v.Closed {
		if !v.hasRoot(c.Root) || !IsRelative(c.Before) || strings.Count(c.Before, "/") != 1 {
			return malformed(fmt.Sprint("closed ", i), "%q is not a name in a partition directory of root %d", abbreviate(c.Before), c.Root)
		}
	}
	for i := range v.Inputs {
		in, at := &v.Inputs[i], fmt.Sprintf("input %d", i)
		root := in.Root
		file := in.File
		switch {
		case !v.hasRoot(root):
			return malformed(at, "there is no root %d", root)
		case v.Roots[root].New:
			return malformed(at, "root %d is new and cannot have inputs", root)
		case !v.inside(root, file):
			return malformed(at, "file %q is not a path below root %d", file, root)
		case in.Size < 0:
			return malformed(at, "size %d", in.Size)
		case len(in.SHA256) != 64 || !isHex(in.SHA256):
			return malformed(at, "sha256 %q: expected 64 hexadecimal digits", in.SHA256)
		case in.TailSHA256 != "" && (len(in.TailSHA256) != 64 || !isHex(in.TailSHA256) || in.Size < TailBytes):
			return malformed(at, "tailSha256 %q: expected 64 hexadecimal digits, for a file of at least %d bytes", abbreviate(in.TailSHA256), TailBytes)
		case v.input(root, file) != nil:
			return malformed(at, "file %q of root %d appears twice", file, root)
		}
		v.files[At(root, file)] = in
		for dir := path.Dir(file); dir != "."; dir = path.Dir(dir) {
			v.folders[FileKey{root, dir}] = true
		}
	}
	return nil
}

// inside reports whether a path is valid below a root. For a partition root, the path must begin with the partition's
// directory.
func (v *validator) inside(root int, file string) bool {
	return IsRelative(file) && (!v.Roots[root].Partition || strings.Count(file, "/") > 0) && (!v.Roots[root].File || strings.Count(file, "/") == 0)
}

func (v *validator) hasRoot(root int) bool { return root >= 0 && root < len(v.Roots) }

// input returns the entry of a file among the plan's inputs, or nil.
func (v *validator) input(root int, file string) *PlanInput { return v.files[At(root, file)] }

var kinds = []Kind{RewriteEpochs, RebuildIndex, RebuildTimeIndex, RebuildTxnIndex, RebuildSnapshot, CutTail, Truncate, Quarantine, TakeRange, Extend, Reorder, SplitSegment, FixLine, RewriteOffsets, KeepDeletion,
	WritePartitionMeta, WriteMetaProperties, WriteQuorumState, FinishCleaning, UndoCleaning, FinishRename, LowerRecovery, RemoveFile, MoveAside, Refetch, SalvageLog, WriteDirectory, RestoreMetadata, Adopt, RebuildMetadata}

func (v *validator) checkActions() error {
	for i := range v.Actions {
		a := &v.Actions[i]
		at := "action " + a.ID
		if a.ID == "" {
			return malformed(fmt.Sprintf("action %d", i), "no id")
		}
		if v.actions[a.ID] != nil {
			return malformed(at, "the id appears twice")
		}
		v.actions[a.ID] = a
		switch {
		case slices.Contains(kinds, Kind(a.ID)):
			return malformed(at, "an id cannot be the name of an action kind")
		case !slices.Contains(kinds, a.Kind):
			return malformed(at, "unknown kind %q", abbreviate(string(a.Kind)))
		case !v.hasRoot(a.Root):
			return malformed(at, "there is no root %d", a.Root)
		case v.Roots[a.Root].Source:
			return malformed(at, "root %d is a read-only source, so no action can write to it", a.Root)
		case a.Dir != "" && !IsRelative(a.Dir):
			return malformed(at, "dir %q is not a path below the root", a.Dir)
		case a.Does == "" || a.Why == "":
			return malformed(at, "it needs the fields \"does\" and \"why\"")
		case len(a.Edits) == 0:
			return malformed(at, "it has no edits")
		case a.Confirmed && !a.Confirm:
			return malformed(at, "it is marked as confirmed, but needs no confirmation")
		case len(a.Loses) > 0 && !a.Confirm:
			return malformed(at, "it loses records, so \"confirm\" must be true")
		case a.Kind == Refetch && (!a.Confirm || slices.ContainsFunc(a.Edits, a.exceedsRefetch)):
			return malformed(at, "it must be confirmed, and may only remove its directory and %s, and empty %s", CleanerOffsets, CleanMarker)
		case a.HasEffect(KeysReturn) && !a.Confirm:
			return malformed(at, "it brings deleted keys back, so \"confirm\" must be true")
		}
		for j, e := range a.Effects {
			if !slices.Contains(effectKinds, e.Kind) {
				return malformed(fmt.Sprintf("%s, effect %d", at, j), "unknown kind %q", abbreviate(string(e.Kind)))
			}
		}
		for j, l := range a.Loses {
			if l.From < 0 || l.To <= l.From || l.Records != nil && (*l.Records < 0 || *l.Records > l.To-l.From) {
				return malformed(fmt.Sprintf("%s, loss %d", at, j), "invalid range of offsets: from %d to %d", l.From, l.To)
			}
		}
		for j := range a.Edits {
			e := &a.Edits[j]
			if why := v.checkEdit(a, e); why != "" {
				return malformed(fmt.Sprintf("%s, edit %d, file %q", at, j, e.File), "%s", why)
			}
		}
	}
	return nil
}

func (a *Action) mayMoveEmptyFolder() bool { return a.MovesForeignFolders() || a.Kind == Refetch }

// exceedsRefetch reports whether an edit does more than a refetch needs.
func (a *Action) exceedsRefetch(e Edit) bool {
	if e.Op == Write {
		return e.File != CleanMarker || e.Text == nil || *e.Text != ""
	}
	if e.Op == Line {
		return e.File != CleanerOffsets || e.Line == nil || e.Line.Offset != nil
	}
	isMetadataFile := a.Dir == logdir.MetadataDir && path.Dir(e.File) == a.Dir
	isAllowed := e.File == a.Dir || e.File == CleanerOffsets || isMetadataFile
	return e.Op != Remove || !isAllowed
}

// opFields lists the optional fields of Edit that each op may have.
var opFields = map[Op][]string{Compose: {"pieces", "stamp"}, Write: {"text"}, Rebuild: {"logs", "snapshot", "interval", "keepBelow"},
	Remove: {}, Rename: {"to"}, Line: {"line"}, Keep: {"pieces", "kept"}, Generate: {"batches"}, WriteMetadata: {}}

// checkEdit returns what is wrong with an edit, or "".
func (v *validator) checkEdit(a *Action, e *Edit) string {
	op := e.Op
	if opFields[op] == nil {
		return fmt.Sprintf("unknown op %q", op)
	}
	present := []bool{e.To != "", e.Pieces != nil, e.Text != nil, e.Logs != nil, e.Snapshot != "", e.Interval != 0, e.Line != nil, e.Kept != nil, e.Batches != nil, e.Stamp != nil, e.KeepBelow != 0}
	for i, name := range []string{"to", "pieces", "text", "logs", "snapshot", "interval", "line", "kept", "batches", "stamp", "keepBelow"} {
		if present[i] && !slices.Contains(opFields[op], name) {
			return fmt.Sprintf("%s has no field %q", op, name)
		}
	}
	switch known := v.input(a.Root, e.File) != nil; {
	case op == Keep:
		return v.checkKeep(a, e)
	case !v.inside(a.Root, e.File):
		return fmt.Sprintf("not a path below root %d", a.Root)
	case op == Write && e.Text == nil, op == Line && e.Line == nil:
		return fmt.Sprintf("%s needs the field %q", op, opFields[op][0])
	case op == Write && len(*e.Text) > MaxTextFile:
		return "the text is too long"
	case !known && (op == Rename || op == Remove && !v.folders[At(a.Root, e.File)] && !a.mayMoveEmptyFolder()):
		return "there is no such input file to " + string(op)
	case op == Rename && !v.inside(a.Root, e.To):
		return fmt.Sprintf("the new name %q is not a path below root %d", e.To, a.Root)
	case e.To == e.File:
		return "\"to\" is the same as the file's name"
	case e.Stamp != nil && (a.Kind != Adopt || e.Stamp.LeaderEpoch < 0 || e.Stamp.AddToProducerID < 0 || path.Ext(e.File) != ".log"):
		return "only an \"adopt\" action can have a stamp, whose numbers cannot be negative, and only in a .log"
	case op == WriteMetadata && v.Quorum != nil:
		if a.Kind != RestoreMetadata || v.Quorum.Voters() == nil || path.Base(e.File) != v.Quorum.LogName() {
			return "only a \"restore-metadata\" action can write the voters under \"quorum\", and the file must be named after the offset there"
		}
	case op == WriteMetadata:
		r, name := v.Rebuilt, path.Base(e.File)
		if a.Kind != RebuildMetadata || r == nil || name != r.SnapshotName() && name != r.LogName() {
			return "only a \"rebuild-metadata\" action can write metadata, and the file must be named after the offset and epoch under \"rebuilt\""
		}
	case op == Compose:
		return v.checkPieces(a, e)
	case op == Generate:
		return checkGenerate(a, e)
	case op == Rebuild:
		return v.checkRebuild(a, e)
	case op == Line:
		return e.Line.problem(e.File)
	}
	return ""
}

// checkKeep returns what is wrong with a Keep edit, or "".
func (v *validator) checkKeep(a *Action, e *Edit) string {
	switch {
	case len(e.Pieces) != 1 || e.Kept == nil:
		return "a \"keep\" edit needs exactly one piece, and the field \"kept\""
	case e.Kept.Why == "":
		return "it must say why the bytes are not in the result"
	}
	if why := v.checkPieces(a, e); why != "" {
		return why
	}
	x := e.Pieces[0]
	if r := &v.Roots[x.Root]; !r.Source {
		return fmt.Sprintf("root %d is not a source; when an edit removes bytes from that root, they are kept automatically", x.Root)
	} else if want := KeptAs(r, x, v.input(x.Root, x.File).Size); e.File != want {
		return fmt.Sprintf("the file for the kept bytes must be named %q", want)
	}
	if v.kept[e.File] {
		return "these bytes are already kept"
	}
	v.kept[e.File] = true
	return ""
}

// offsetFiles are the checkpoints with one line for each partition.
var offsetFiles = []string{HighWatermarks, RecoveryPoints, LogStarts, CleanerOffsets}

func (l *OffsetLine) problem(file string) string {
	switch {
	case !slices.Contains(offsetFiles, file):
		return "not an offset checkpoint"
	case l.Topic == "" || strings.ContainsAny(l.Topic, " \t\r\n\v\f"):
		return fmt.Sprintf("topic %q would make the checkpoint file invalid", l.Topic)
	case l.Partition < 0 && l.Offset != nil:
		return fmt.Sprintf("partition %d", l.Partition)
	case l.Offset != nil && *l.Offset < 0:
		return fmt.Sprintf("offset %d", *l.Offset)
	}
	return ""
}

func (v *validator) checkPieces(a *Action, e *Edit) string {
	// The verification of the result checks that reordered batches ascend.
	reorders := slices.Contains(a.Findings, string(finding.DuplicateOffsets)) || slices.Contains(a.Findings, string(finding.BaseOffsetOutOfLine))
	taken := map[FileKey][]Piece{}
	for i, x := range e.Pieces {
		if i > 0 && e.Op == Compose && !reorders {
			if before := e.Pieces[i-1]; before.Root == x.Root && before.File == x.File && before.Position > x.Position && !v.Roots[x.Root].Source {
				return fmt.Sprintf("piece %d comes before the previous piece in %q, but batches must stay in order", i, x.File)
			}
		}
		in := v.input(x.Root, x.File)
		switch {
		case in == nil:
			return fmt.Sprintf("piece %d: root %d has no input %q", i, x.Root, x.File)
		case x.Position < 0 || x.Length <= 0 || x.Position > in.Size || x.Length > in.Size-x.Position:
			return fmt.Sprintf("piece %d: %d bytes at position %d are outside %q, which has %d bytes", i, x.Length, x.Position, x.File, in.Size)
		}
		lists.AppendAt(taken, FileKey{x.Root, x.File}, x)
	}
	for at, list := range taken {
		lists.SortBy(list, func(a Piece) int64 { return a.Position })
		for i := 1; i < len(list); i++ {
			if list[i].Position < list[i-1].Position+list[i-1].Length {
				return fmt.Sprintf("byte %d of %q is used twice", list[i].Position, at.file)
			}
		}
	}
	return ""
}

func (v *validator) checkRebuild(a *Action, e *Edit) string {
	switch {

	case !slices.Contains([]string{".index", ".timeindex", ".txnindex", ".snapshot"}, path.Ext(e.File)):
		return "only .index, .timeindex, .txnindex and .snapshot can be rebuilt"
	case e.Interval < 0:
		return fmt.Sprintf("interval %d", e.Interval)
	}
	if path.Ext(e.File) == ".snapshot" && len(e.Logs) == 0 && e.Snapshot == "" {
		return "a snapshot is built from logs, from another snapshot, or from both"
	}
	if ext := path.Ext(e.File); ext == ".txnindex" && len(e.Logs) == 0 {
		return "rebuilding a .txnindex needs its .log and all earlier ones since the snapshot"
	} else if (ext == ".index" || ext == ".timeindex") && (len(e.Logs) != 1 || e.Snapshot != "") {
		return "an index needs exactly one log and no snapshot"
	}
	for _, l := range e.Logs {
		if !v.inside(a.Root, l) || path.Ext(l) != ".log" || path.Dir(l) != path.Dir(e.File) {
			return fmt.Sprintf("%q is not a .log in the same directory", l)
		}
	}
	if e.Snapshot != "" && (!v.inside(a.Root, e.Snapshot) || path.Ext(e.Snapshot) != ".snapshot" || e.Snapshot == e.File) {
		return fmt.Sprintf("%q is not another .snapshot", e.Snapshot)
	}
	return ""
}

// checkDependencies checks the dependencies that the actions list in After.
func (v *validator) checkDependencies() error {
	for a := range lists.Pointers(v.Actions) {
		for _, id := range a.After {
			b := v.actions[id]
			switch {
			case b == nil:
				return malformed("action "+a.ID, "it needs action %s, which is not in the plan", id)
			case a.Carried() && !b.Carried():
				return malformed("action "+a.ID, "it needs action %s, which is not confirmed", id)
			}
		}
	}
	seen := map[string]int{} // 1 under way, 2 done
	var walk func(id string) error
	walk = func(id string) error {
		switch seen[id] {
		case 1:
			return malformed("action "+id, "it depends on itself")
		case 2:
			return nil
		}
		seen[id] = 1
		for _, next := range v.actions[id].After {
			if err := walk(next); err != nil {
				return err
			}
		}
		seen[id] = 2
		return nil
	}
	for action := range lists.Pointers(v.Actions) {
		if err := walk(action.ID); err != nil {
			return err
		}
	}
	return nil
}

// checkPromises checks Left and Promises.
func (v *validator) checkPromises() error {
	p := v.Plan
	for i, l := range p.Left {
		if l.Root != nil && !v.hasRoot(*l.Root) {
			return malformed(fmt.Sprintf("left %d", i), "there is no root %d", *l.Root)
		}
	}
	promised := map[FileKey]bool{}
	for i, x := range p.Promises {
		at := fmt.Sprintf("promise %d", i)
		switch {
		case !v.hasRoot(x.Root) || !IsRelative(x.Dir):
			return malformed(at, "invalid root %d or dir %q", x.Root, x.Dir)
		case promised[FileKey{x.Root, x.Dir}]:
			return malformed(at, "\"promises\" already has an entry for %q", x.Dir)
		case x.Records != nil && *x.Records < 0:
			return malformed(at, "%d records", *x.Records)
		}
		promised[FileKey{x.Root, x.Dir}] = true
	}
	return nil
}

// claim is a file that an edit changes.
type claim struct {
	action *Action
	edit   *Edit
}

// checkConflicts refuses edits that change the same file, or a file in a removed directory. It considers only actions
// that will be carried out.
func (v *validator) checkConflicts() error {
	claims := map[FileKey][]claim{}
	gone := map[FileKey]claim{}
	for a := range v.Carried() {
		for e := range lists.Pointers(a.Edits) {
			if e.Op == Keep {
				continue
			}
			c := claim{a, e}
			if e.Op == Remove && v.input(a.Root, e.File) == nil {
				gone[FileKey{a.Root, e.File}] = c
			}
			names := []string{e.File}
			if e.Op == Rename {
				if v.input(a.Root, e.To) != nil && !v.isVacated(a.Root, e.To) {
					return c.conflict("the new name %q is already used by an input file", e.To)
				}
				names = append(names, e.To)
			}
			if e.Op == Line { // a file has thousands of such edits, and only those of one partition can conflict
				if first := claims[FileKey{a.Root, e.File}]; len(first) > 0 && first[0].edit.Op == Line {
					names = nil
				}
				names = append(names, e.File+" for "+e.Line.Dir())
			}
			for _, name := range names {
				for _, o := range claims[FileKey{a.Root, name}] {
					if !c.compatible(o, name) {
						return c.conflict("action %s edits %q too", o.action.ID, name)
					}
				}
				lists.AppendAt(claims, FileKey{a.Root, name}, c)
			}
		}
	}
	for at, list := range claims {
		for dir := path.Dir(at.file); dir != "."; dir = path.Dir(dir) {
			if g, removed := gone[FileKey{at.root, dir}]; removed {
				return list[0].conflict("action %s removes the directory %q", g.action.ID, g.edit.File)
			}
		}
	}
	return nil
}

// isVacated reports whether an action that will be carried out removes or renames an input, so that its name is free.
func (v *validator) isVacated(root int, file string) bool {
	for a := range v.Carried() {
		if a.Root == root && slices.ContainsFunc(a.Edits, func(e Edit) bool { return e.File == file && (e.Op == Remove || e.Op == Rename) }) {
			return true
		}
	}
	return false
}

func (c claim) conflict(format string, args ...any) error {
	return malformed(fmt.Sprintf("action %s, file %q", c.action.ID, c.edit.File), format, args...)
}

// compatible reports whether two edits of one name can both be carried out.
func (c claim) compatible(o claim, name string) bool {
	a, b := c.edit, o.edit
	switch {
	case a.Op == Remove && b.Op == Remove:
		return true
	case a.Op == Rename && b.Op == Remove || a.Op == Remove && b.Op == Rename:
		// One edit frees the name, and the other reuses it.
		return a.To == name || b.To == name
	case a.Op == Rename && b.Op == Rename:
		return a.To == name && b.File == name || b.To == name && a.File == name
	case a.Op == Write && b.Op == Write:
		return *a.Text == *b.Text
	case a.Op != Line || b.Op != Line:
		return false
	}
	x, y := a.Line.Offset, b.Line.Offset
	return x == nil && y == nil || x != nil && y != nil && *x == *y
}
