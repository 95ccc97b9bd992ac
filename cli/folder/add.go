package folder

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"kafsck/cli/input"
	"kafsck/cli/statement"
	"kafsck/format/archive"
	"kafsck/incident"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/verdict/nodes"
)

// Add adds inputs to a folder, which it creates if needed, and enters it.
// Bundles are copied, and directories stay where they are.
func Add(name string, paths []string, c Command) (*Run, error) {
	inc, err := c.peek(paths)
	if err != nil {
		return nil, err
	}
	defer inc.Case.Close()
	if err := RefusePlainRead(inc.Case); err != nil {
		return nil, err
	}
	if !CanKeep(inc, c.Stated) {
		return nil, exit.Usagef("--keep needs the entire log directories or the bundles of one cluster, without --broker, --topic and --partition")
	}
	source, bundles, err := sourceOf(inc, paths)
	if err != nil {
		return nil, err
	}
	if path, found := lists.Find(source.Outside, func(path string) bool { return !utf8.ValidString(path) }); found {
		return nil, exit.Usagef("--keep cannot record the path %q, because it is not UTF-8", path).Hint("rename that folder, or give bundles of kafsck collect")
	}
	var f *Folder
	if Is(name) {
		f, err = Open(name)
	} else {
		f, err = Create(name, inc.Clusters[0], paths)
	}
	if err != nil {
		return nil, err
	}
	if f.ClusterID != inc.Clusters[0].ID {
		return nil, exit.Usagef("--keep %s: that incident is of the cluster %q, and these inputs are of %q", name, f.ClusterID, inc.Clusters[0].ID).Hint("name a new folder")
	}
	if err := f.Verify(c); err != nil {
		return nil, err
	}
	latest := f.Latest()
	known := slices.IndexFunc(f.Rounds, func(r Round) bool { return r.hasContent(&source) })
	switch {
	case known >= 0 && &f.Rounds[known] != latest:
		r, err := f.enter(c, true)
		if err == nil {
			r.note("%s has these inputs already. This answer is from the newer %s", f.Rounds[known].Dir, latest.Dir)
		}
		return r, err
	case known >= 0:
		return f.enter(c, false)
	case f.Closed():
		_, next := Beside(filepath.Dir(f.Path), f.ClusterID)
		return nil, exit.Refusedf("%s is closed, and takes no new evidence. Give --keep %s instead", f.Path, next)
	case latest != nil && len(bundles) == 0 && latest.isAt(&source):
		// That round reads the directories as they are now. If brokers run on them, this may be the first command again.
		return f.enter(c, len(nodes.Of(inc).Locked()) > 0)
	case latest != nil && source.Moment.isBefore(latest.seen.Moment):
		return nil, exit.Usagef("these inputs are older than %s, so they do not show what to do now", latest.Dir).
			Hint("give newer bundles or copies of all nodes, or go on with %s", visible.Command("kafsck", f.Path))
	}
	if err := f.addRound(source, bundles); err != nil {
		return nil, err
	}
	if len(bundles) == 0 {
		c.opened = &openedDirs{source.Outside, inc}
		defer func() { *c.opened = openedDirs{} }() // the run outlives inc
	}
	if err := f.Verify(c); err != nil {
		return nil, err
	}
	return f.enter(c, false)
}

// sourceOf describes some inputs, and returns the bundles among them.
func sourceOf(inc *incident.Incident, paths []string) (Source, []string, error) {
	bundles, dirs := input.BundleFiles(inc.Case)
	source := Source{Moment: MomentOf(inc), Outside: dirs, Digest: digestOf(inc)}
	if len(bundles) == 0 {
		source.Outside = nil
		for _, path := range paths {
			host, err := archive.RealPath(path)
			if err != nil {
				return source, nil, err
			}
			source.Outside = append(source.Outside, host)
		}
	}
	source.Host, _ = os.Hostname()
	for _, path := range bundles {
		info, err := os.Stat(path)
		if err != nil {
			return source, nil, err
		}
		source.Bundles = append(source.Bundles, fmt.Sprint(filepath.Base(path), " ", info.Size()))
	}
	return source, bundles, nil
}

// digestOf identifies inputs by their moment, the checksums of their bundles, and the sizes of their logs.
func digestOf(inc *incident.Incident) string {
	lines := []string{fmt.Sprint(MomentOf(inc))}
	bundles, _ := input.BundleFiles(inc.Case)
	for _, path := range bundles {
		if info, err := os.Stat(path); err == nil {
			lines = append(lines, fmt.Sprint(fingerprintOf(path, info.Size())))
		}
	}
	for p := range inc.Case.AllPartitions() {
		lines = append(lines, fmt.Sprintln(p.LogDir.Broker, filepath.Base(p.Dir), p.LogBytes()))
	}
	slices.Sort(lines)
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(lines, "\n"))))
}

// isAt reports whether a round has the same directories outside the folder, which may have changed since.
func (r *Round) isAt(s *Source) bool {
	return slices.Equal(r.Outside, s.Outside) && (len(s.Outside) == 0 || r.Host == s.Host)
}

// hasContent reports whether a round was made from the same inputs with the same content.
func (r *Round) hasContent(s *Source) bool {
	if r.Digest == "" {
		return r.isAt(s) && r.Moment == s.Moment && slices.Equal(r.Bundles, s.Bundles)
	}
	return r.isAt(s) && r.Digest == s.Digest
}

// CanKeep reports whether a folder can stand for some inputs.
func CanKeep(inc *incident.Incident, stated statement.List) bool {
	selects := cmp.Or(stated.Last(statement.Broker), stated.Last(statement.Topic), stated.Last(statement.Partition)) != ""
	if len(inc.Clusters) != 1 || selects {
		return false
	}
	return len(inc.Case.Brokers) > 0 && !slices.ContainsFunc(inc.Case.Brokers, func(b *logdir.Broker) bool {
		return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Partial })
	})
}
