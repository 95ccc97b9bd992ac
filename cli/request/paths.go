package request

import (
	"os"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/place"
	"kafsck/cli/statement"
	"kafsck/logdir"
	"kafsck/verdict"
)

// This file applies package place to the PATHs of a command.

// fileRule says which files the verb takes for their directories. The verbs that show files take them as they are.
func (r *Request) fileRule() (rule place.Rule, applies bool) {
	switch r.Verb {
	case "dump", "grep", "stats":
		return place.AllEntries, false
	case "salvage", "repair plan", "repair epochs", "tui":
		return place.AllEntries, true
	case "export":
		return place.AllSegments, true
	case "loss":
		return place.AnySegment, true
	}
	if r.Keep != "" {
		return place.AllEntries, true
	}
	return place.Checkpoints, true
}

// resolveFiles replaces the files among the PATHs that stand for directories.
func (r *Request) resolveFiles(a *console.App) (err error) {
	given := r.Paths
	if r.Paths, err = input.FromProperties(a, r.Paths); err != nil {
		return err
	}
	if !slices.Equal(given, r.Paths) {
		r.properties = listedDirs{file: given[0], dirs: r.Paths}
	}
	rule, applies := r.fileRule()
	if !applies || len(r.Paths) == 0 {
		return nil
	}
	finder := place.Finder{Opener: a.Opener}
	var onlyNodeFiles bool
	typed := r.Paths
	r.Paths, onlyNodeFiles = finder.Directories(r.Paths, rule)
	r.NamedFiles = slices.DeleteFunc(slices.Clone(typed), func(path string) bool { return slices.Contains(r.Paths, path) })
	if rule == place.AllSegments {
		r.SegmentsOf = finder.ReplacedSegments(typed, r.Paths)
	}
	// The ends of the logs show whether an offset checkpoint is right.
	canBeQuick := r.Takes(statement.Quick) && r.Stated.Last(statement.Quick) == ""
	r.Quick = r.Quick || (onlyNodeFiles && canBeQuick)
	return nil
}

// Discover lists the PATHs, and some further ones. A partition directory selects that partition in its log directory, and
// the rest of that is evidence.
func (r *Request) Discover(a *console.App, more ...string) (*logdir.Case, error) {
	c, err := r.discover(a, more...)
	if err == nil {
		r.properties.mark(c)
	}
	return c, err
}

func (r *Request) discover(a *console.App, more ...string) (*logdir.Case, error) {
	paths := slices.Concat(r.Paths, more)
	finder := place.Finder{Opener: a.Opener}
	s := finder.Select(paths)
	if len(s.Parts) == 0 || slices.ContainsFunc(s.Parts, r.takesAlone) {
		return input.DiscoverSelected(a, paths, r.listed())
	}
	// A filter would also select in the other inputs, so beside those only the metadata are evidence.
	isFilter := !finder.AddsReplica(s) && !slices.ContainsFunc(s.Parts, isInUnlistedDir)
	if !isFilter || len(s.Others) > 0 {
		c, err := input.DiscoverWithMetadata(a, paths, &r.Input)
		if err != nil || !isFilter || hasOtherLogs(c, len(s.Parts)) {
			return c, err
		}
		c.Close()
	}
	r.logDirs = s.Paths
	r.Input.SelectParts(s.Parts)
	return input.DiscoverSelected(a, s.Paths, r.listed())
}

// listed returns the partitions that the discovery has to list. Only a view can do without the others. Folders and shards
// identify their inputs by all files.
func (r *Request) listed() *input.Options {
	in := r.Input
	isView := r.IsView || (r.logDirs != nil && r.readsOnlyParts())
	in.ListsAll = !isView || r.Folder != nil || r.Shard.Count > 0
	return &in
}

// readsOnlyParts reports whether the verb can answer for named partition directories without the files of the others.
func (r *Request) readsOnlyParts() bool {
	return r.Keep == "" && slices.Contains([]string{"", "verdict", "check", "export", "ls", "txns"}, r.Verb)
}

// takesAlone reports whether the verb gives a named directory another meaning than --partition has.
func (r *Request) takesAlone(p place.Place) bool {
	switch r.Verb {
	case "diff", "epochs":
		return p.Name.State != logdir.Live
	case "groups":
		return verdict.IsInternal(p.Name.Topic)
	}
	return p.Name.TopicCut
}

func isInUnlistedDir(p place.Place) bool {
	dir, err := os.Open(p.LogDir)
	if err == nil {
		dir.Close()
	}
	return os.IsPermission(err)
}

// hasOtherLogs reports whether the inputs have more than the named partition directories and their evidence.
func hasOtherLogs(c *logdir.Case, named int) bool {
	for p := range c.AllPartitions() {
		if !p.OnlyEvidence {
			named--
		}
	}
	return named < 0
}

// Unfiltered returns a copy whose commands answer for all partitions of the log directories.
func (r *Request) Unfiltered() *Request {
	c := r.Without(statement.Topic, statement.Partition)
	if r.logDirs != nil {
		c.Paths = r.logDirs
	}
	return c
}
