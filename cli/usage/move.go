package usage

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// movableSegments returns how many of the oldest segments may be moved away from the stopped
// broker. They must be committed, and due for deletion under settings that are known rather than
// assumed. The active segment always stays, because it holds the log end offset.
func (x *Replica) movableSegments() int {
	if x.Err != nil || x.Dir.State != logdir.Live || x.settings.Uploads() || x.Misdated > 0 || x.Sizes.Leftovers > 0 && x.swapping() {
		return 0
	}
	s, n := x.settings, x.Due.ByLogStart
	if !s.Policy.Assumed && (x.Due.BySize == 0 || !s.SizeLimit.Assumed) {
		if n += x.Due.BySize; !s.TimeLimit.Assumed {
			n += x.Due.ByTime
		}
	}
	committed := x.Dir.HighWatermark().Proved
	for n = min(n, len(x.log.Segments)-1); n > 0 && x.log.End(n-1) > committed; {
		n--
	}
	return max(n, 0)
}

func (x *Replica) swapping() bool {
	return slices.ContainsFunc(x.Disk.Leftovers, func(l *Leftover) bool { return l.Dir == x.Dir && l.Kind == InterruptedSwap })
}

// movableBytes is the size of the .log files of movableSegments.
func (x *Replica) movableBytes() int64 {
	if n := x.movableSegments(); n > 0 {
		return x.log.Bytes(0, n)
	}
	return 0
}

func (d *Disk) hasPartitions() bool { return len(d.Dir.Partitions) > 0 }

func (d *Disk) movableLeftovers() int64 {
	return sum(d.Leftovers, func(l *Leftover) int64 {
		if l.Movable() {
			return l.Bytes
		}
		return 0
	})
}

// MoveScript returns a shell script that moves leftovers and due segments to a new directory below target,
// which is an absolute path without links. It changes nothing itself.
func (r *Report) MoveScript(target string) (string, error) {
	if err := r.refuseMove(target); err != nil {
		return "", err
	}
	s, warning := &script{}, ""
	for i, d := range r.Disks {
		hostPath := d.Dir.HostPath
		s.disk = fmt.Sprintf("%d-%s", i+1, filepath.Base(hostPath))
		if d.hasPartitions() && sameFileSystem(hostPath, target) {
			warning += "echo " + shellWord("kafsck: "+visible.Escape(target)+" is on the same file system as "+visible.Escape(hostPath)+", so moving files there frees no space.") + " >&2\n"
		}
		for _, l := range d.Leftovers {
			if l.Movable() {
				s.move(d.Node, l.Dir, l.Files)
			}
		}
		for _, x := range r.Replicas {
			if n := x.movableSegments(); x.Disk == d && n > 0 {
				s.move(d.Node, x.Dir, filesOf(x.log.Files[:n]))
			}
		}
	}
	switch {
	case len(s.nodes) > 1:
		return "", exit.Usagef("--move-to: the PATHs hold files of brokers %s", words.Some(s.nodes, 5)).Hint("run it on one broker, with that broker's log directories")
	case len(s.nodes) == 0:
		return "echo 'kafsck: nothing can be moved safely; kafsck usage says why'\n", nil
	}
	// The commands are inside a shell function so that a truncated script does not run at all. Each
	// run moves into a new directory, so mv cannot overwrite anything, and the script can be
	// generated and run again after a failure.
	return "#!/bin/sh\n# Moves files that the broker does not need. Run it only while the broker is stopped.\nset -eu\nmove() {\n" +
		"to=$(mktemp -d " + shellWord(filepath.Join(target, "kafsck-moved.XXXXXX")) + ")\n" + s.text.String() +
		"echo \"The files are now in $to. " + r.howLongToKeep() + "\"\n" + warning + "}\nmove\n", nil
}

// howLongToKeep says when moved files may be deleted. Replication never replaces a -stray directory.
func (r *Report) howLongToKeep() string {
	for _, d := range r.Disks {
		if slices.ContainsFunc(d.Leftovers, func(l *Leftover) bool { return l.Kind == StrayDirectory }) {
			return "Do not delete the moved files: a -stray directory may be the only copy of its partition, even after the broker is back in sync."
		}
	}
	return "Keep the moved files until the broker is back in sync: they may be the last copy of lost records."
}

func (r *Report) refuseMove(target string) error {
	for _, d := range r.Disks {
		dir := d.Dir
		below, err := filepath.Rel(dir.HostPath, target)
		switch {
		case err == nil && filepath.IsLocal(below):
			return exit.Usagef("--move-to: the directory is inside the log directory %s", dir.HostPath).Hint("choose a directory on another disk")
		case !d.hasPartitions(): // this directory only supplies the cluster metadata
		case dir.Collected != nil || dir.Archived() || dir.HostPath == "":
			return exit.Usagef("--move-to needs the broker's own log directories, not a bundle or an archive")
		case dir.Partial || dir.Bare:
			return exit.Usagef("--move-to needs entire log directories, to see all segments and whether the broker runs").Hint("select partitions with --topic or --partition")
		case dir.Live:
			return exit.Refusedf("--move-to: a broker is running on %s; stop it first", dir.HostPath)
		}
	}
	return nil
}

// filesOf lists the files of segments in a safe order for moving them. A log without its oldest
// segments is valid at every step, and a starting broker removes indexes that have no .log.
func filesOf(segments []*logdir.Segment) (files []*logdir.File) {
	for _, s := range segments {
		files = append(files, s.Log, s.Index, s.TimeIndex, s.TxnIndex)
	}
	return slices.DeleteFunc(files, func(f *logdir.File) bool { return f == nil })
}

type script struct {
	text  strings.Builder
	disk  string // the target subdirectory for the current log directory
	nodes []string
}

// move adds the commands for some files of a directory, or for the directory itself if files is nil.
func (s *script) move(node *Node, dir *logdir.Partition, files []*logdir.File) {
	sources, to := []string{dir.HostPath}, s.disk
	if files != nil {
		sources, to = nil, filepath.Join(s.disk, filepath.Base(dir.HostPath))
		for _, f := range files {
			sources = append(sources, filepath.Join(dir.HostPath, f.Name))
		}
	}
	s.nodes = lists.AppendNew(s.nodes, node.Ref.Name)
	to = `"$to"/` + shellWord(to+"/")
	fmt.Fprintf(&s.text, "mkdir -p %s\n", to)
	for _, source := range sources {
		fmt.Fprintf(&s.text, "mv %s %s\n", shellWord(source), to)
	}
}

// shellWord quotes a word for any POSIX shell. Bytes that are unsafe for a terminal are written as octal escapes.
func shellWord(word string) string {
	if visible.Escape(word) == word {
		return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	var octal strings.Builder
	for _, b := range []byte(word) {
		fmt.Fprintf(&octal, `\%03o`, b)
	}
	return `"$(printf '` + octal.String() + `')"`
}

// moveCommand returns the --move-to command to suggest, with the given flags added.
func (r *Report) moveCommand(flags ...string) string {
	flags = append([]string{"--move-to", "OTHER_DISK"}, flags...)
	for _, change := range r.changes() {
		flags = append(flags, "--set", change)
	}
	return r.onBroker(flags...)
}

// onBroker returns a command for the broker's own machine. It names the current inputs only if they could be that
// broker's directories, with or without cluster metadata.
func (r *Report) onBroker(flags ...string) string {
	brokers := lists.Filter(r.Disks, (*Disk).hasPartitions)
	if !slices.ContainsFunc(brokers, func(d *Disk) bool {
		dir := d.Dir
		return d.Node != brokers[0].Node || dir.Collected != nil || dir.Archived() || dir.Partial || dir.Bare
	}) {
		return r.Again("usage", flags...)
	}
	// Repeat the filters in the command, because without them --set would apply to every topic.
	for _, topic := range r.Named {
		flags = append(flags, "--topic", topic)
	}
	for _, partition := range r.NamedPartitions {
		flags = append(flags, "--partition", partition)
	}
	if !slices.Contains(flags, "--server-properties") {
		flags = append(flags, "--server-properties", "server.properties")
	}
	return visible.Command(slices.Concat([]string{"kafsck", "usage"}, flags, []string{"LOGDIR"})...)
}
