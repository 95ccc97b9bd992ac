package folder

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/cli/repairrun"
	"kafsck/format/archive"
	"kafsck/format/incidentdir"
	"kafsck/incident"
	"kafsck/internal/exit"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// namedFiles is how many files a message names.
const namedFiles = 3

// Verify holds the evidence against its inventories, and finds the rounds that are older than their number says. A start
// and the closing check both rely on the evidence, so a file that is absent or changed ends the command.
func (f *Folder) Verify(c Command) error {
	recorded, err := f.readInventories()
	if err != nil {
		return err
	}
	if err := f.verifyNumbers(recorded); err != nil {
		return err
	}
	memo := f.newMemo(c.Closes)
	checkNewest := memo.checkBundle
	if opener := c.App.Opener; opener != nil {
		opener.Memo = memo
		checkNewest = checkAndKeepOpen(opener)
	}
	for i := range f.Rounds {
		r := &f.Rounds[i]
		r.recorded = recorded[r.number]
		if i == len(f.Rounds)-1 {
			r.scan(checkNewest, memo.checkBundle)
		} else {
			r.scan(memo.checkBundle, memo.checkBundle)
		}
		if err := f.verifyFiles(r, c); err != nil {
			return err
		}
		// The first release recorded no inventories, and a closed folder gets none.
		if f.Closed() && len(recorded) > 0 && r.hasNewFiles() {
			return exit.Refusedf("%s is closed, and %s has files that came later. Move them out of the folder, and run kafsck on them there", f.Path, r.Dir)
		}
		if err := f.identify(r, c); err != nil {
			return err
		}
		r.isOlder = slices.ContainsFunc(f.Rounds[:i], func(earlier Round) bool { return r.seen.Moment.isBefore(earlier.seen.Moment) }) && !f.followsPlan(r)
	}
	return nil
}

// lacks returns the error for evidence that is no longer as it was.
func (f *Folder) lacks(what string) error {
	return fmt.Errorf("%s. Without that evidence, no start is known to be safe and the incident cannot be closed. "+
		"Put it back as it was; newer evidence goes into %s. If it is gone for good, move %s to another directory, and begin again with new bundles or copies",
		what, f.NextRound(), f.Path)
}

// verifyNumbers checks that no round has disappeared.
func (f *Folder) verifyNumbers(recorded map[int]*inventory) error {
	var wanted []int
	for number, x := range recorded {
		if !x.Replaceable {
			wanted = append(wanted, number)
		}
	}
	for _, path := range f.Files(roundPrefix + "*.kept*") {
		var number int
		if _, err := fmt.Sscanf(filepath.Base(path), roundPrefix+"%d.kept", &number); err == nil {
			wanted = append(wanted, number)
		}
	}
	if len(f.Rounds) > 0 {
		wanted = append(wanted, 1)
	}
	slices.Sort(wanted)
	for _, number := range wanted {
		f.lastRound = max(f.lastRound, number)
		if !slices.ContainsFunc(f.Rounds, func(r Round) bool { return r.number == number }) {
			return f.lacks(f.roundDir(number) + " is absent or empty")
		}
	}
	return nil
}

// verifyFiles checks that a round has all that it had. A damaged supplement is left out, so that another can replace it.
func (f *Folder) verifyFiles(r *Round, c Command) error {
	r.leftOut = nil
	var faulty []string
	for _, path := range r.damaged {
		if slices.Contains(r.kept, filepath.Dir(path)) {
			return damagedKept(path)
		}
		if strings.Contains(filepath.Base(path), ".tails") {
			r.leftOut = append(r.leftOut, path)
		}
	}
	for _, name := range r.changedFiles() {
		if r.recorded != nil && r.recorded.Files[name].Supplement {
			r.leftOut = append(r.leftOut, r.pathOf(name))
		} else if !slices.Contains(r.leftOut, r.pathOf(name)) {
			faulty = append(faulty, r.pathOf(name))
		}
	}
	slices.Sort(r.leftOut)
	r.leftOut = slices.Compact(r.leftOut)
	mayChange := r.recorded != nil && r.recorded.Replaceable && !f.Closed()
	if len(faulty) == 0 || mayChange || f.canKeepAgain(r, faulty, c) {
		return nil
	}
	for i, path := range faulty {
		faulty[i] += words.If(exists(path), " has changed", " is absent")
	}
	return f.lacks(words.Few(faulty, namedFiles))
}

// changedFiles returns the names of the files that are absent or have changed. A bundle may have got another name.
func (r *Round) changedFiles() (names []string) {
	if r.recorded == nil {
		for _, listed := range r.Bundles {
			name := r.nameOf(filepath.Join(r.Dir, listed[:max(strings.LastIndexByte(listed, ' '), 0)]))
			hasSize := func(e entry) bool { return strings.HasSuffix(listed, fmt.Sprint(" ", e.Size)) }
			if !slices.ContainsFunc(slices.Collect(maps.Values(r.seen.Files)), hasSize) {
				names = append(names, name)
			}
		}
		return names
	}
	for _, name := range slices.Sorted(maps.Keys(r.recorded.Files)) {
		was := r.recorded.Files[name]
		switch {
		case r.seen.Files[name] == was:
		case isBundle(name) && r.hasBundle(name, was):
		case !isBundle(name) && was.isStartOf(r.pathOf(name)):
		default:
			names = append(names, name)
		}
	}
	return names
}

// hasBundle reports whether the round's own folder has a bundle of it under any name.
func (r *Round) hasBundle(name string, was entry) bool {
	own := r.nameOf(r.Dir) + "/"
	for other, e := range r.seen.Files {
		if e == was && strings.HasPrefix(name, own) && strings.HasPrefix(other, own) {
			return true
		}
	}
	return false
}

func (r *Round) hasNewFiles() bool {
	return r.recorded == nil || len(r.seen.Files) > len(r.recorded.Files)
}

// canKeepAgain reports whether only the kept folders are gone, and the originals are still as they were.
func (f *Folder) canKeepAgain(r *Round, faulty []string, c Command) bool {
	isOwn := func(path string) bool { return !strings.HasPrefix(path, r.Dir+".kept") }
	if r.HasKept() || !r.IsOutside() || slices.ContainsFunc(faulty, isOwn) {
		return false
	}
	inc, err := c.peek(r.Paths())
	if err != nil {
		return false
	}
	defer c.release(inc)
	return digestOf(inc) == r.Digest
}

// identify finds the nodes and the moment of a round, and checks its cluster.
func (f *Folder) identify(r *Round, c Command) error {
	if r.recorded != nil {
		files := r.seen.Files
		r.seen = *r.recorded
		r.seen.Files = files
	}
	isUnkept := len(r.Outside) > 0 && !r.HasKept()
	if r.isRecorded() && !isUnkept {
		return nil
	}
	if isUnkept && !r.IsOutside() {
		return f.lacks(r.Dir + ".kept is absent, and the directories that it would stand for cannot be read here")
	}
	if len(r.Outside) > 0 && r.HasKept() {
		r.seen.Moment = r.Moment
		r.seen.Nodes = slices.Sorted(maps.Keys(r.keptBundles()))
		return nil
	}
	inc, err := c.peek(r.Paths())
	if err != nil {
		return err
	}
	defer c.release(inc)
	r.describe(inc)
	if err := f.verifyCluster(inc, r.Paths()); err != nil {
		return err
	}
	// The closing check would compare the new logs with themselves.
	if isUnkept && StartedSince(inc, r.Moment, -1) {
		return f.lacks(r.Dir + ".kept is absent, and a broker has started on the directories that it would stand for")
	}
	return nil
}

func (f *Folder) verifyCluster(inc *incident.Incident, paths []string) error {
	for _, cl := range inc.Clusters {
		if cl.ID != "" && f.ClusterID != "" && cl.ID != f.ClusterID {
			return exit.Usagef("%s has inputs of the cluster %q, but the incident is of %q", strings.Join(paths, ", "), cl.ID, f.ClusterID).Hint("move them out of the incident's folder")
		}
	}
	return nil
}

// followsPlan reports whether a round was taken after a plan. A repair can shorten or replace the metadata.
func (f *Folder) followsPlan(r *Round) bool {
	return slices.ContainsFunc(incidentdir.Plans(f.Path), func(name string) bool {
		p, err := repairrun.ReadPlan(name)
		return err == nil && guessRoundOfPlan(p) < r.number && changesMetadata(p)
	})
}

func changesMetadata(p *plan.Plan) bool {
	return p.ReplacesMetadata() || slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return strings.HasPrefix(a.Partition, logdir.MetadataTopic) })
}

// RefusePlainRead returns an error if inputs are the folder of an incident that cannot be used as one. Its rounds would
// be mixed, and the steps would begin again.
func RefusePlainRead(c *logdir.Case) error {
	for _, path := range c.Inputs {
		if exists(filepath.Join(path, roundPrefix+"1", sourceFile)) && !Is(path) {
			return fmt.Errorf("%s is the folder of an incident, but its %s is absent. Copy the folder again", path, incidentdir.Header)
		}
	}
	hasHeader := slices.ContainsFunc(c.Unknown, func(u *logdir.File) bool { return filepath.Base(u.Path) == incidentdir.Header })
	hasRound := slices.ContainsFunc(c.Unknown, func(u *logdir.File) bool { return strings.Contains(u.Path, roundPrefix+"1") })
	for _, path := range c.Inputs {
		if _, _, isPacked := archive.Split(path); isPacked && hasHeader && hasRound {
			return exit.Usagef("%s has the folder of an incident, which has to be unpacked", path).Hint("unpack it, and give the folder as the PATH")
		}
	}
	return nil
}
