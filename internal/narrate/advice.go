package narrate

import (
	"fmt"

	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// KeepStopped says which brokers must not be started, and why.
func KeepStopped(a verdict.Advice) string {
	starts, truncates, may := "it starts as a follower", "it truncates its log", "it may truncate its log"
	if len(a.KeepStopped) > 1 {
		starts, truncates, may = "they start as followers", "they truncate their logs", "they may truncate their logs"
	}
	result := truncates + " and " + words.Plural(len(a.KeepStopped), "drops", "drop") + " these records"
	if a.Uncertain {
		result = may + " and drop these records"
	}
	until := words.If(a.Guess, " until the leader is known", "")
	return fmt.Sprintf("Keep %s stopped%s: if %s of %s, %s.", Brokers(a.KeepStopped), until, starts, Brokers(a.Leaders), result)
}

// DumpCommand is the command that shows the records of the first loss that somebody
// holds, "" without one.
func DumpCommand(typed func(path string) string, x *incident.Partition) string {
	for _, grade := range LossGrades {
		for i := range x.Losses {
			if l := &x.Losses[i]; l.Committed == grade {
				if command := DumpLoss(typed, x, l); command != "" {
					return command
				}
			}
		}
	}
	return ""
}

// DumpLoss returns the command that prints the records of a loss, or "" if no copy holds them.
func DumpLoss(typed func(path string) string, x *incident.Partition, l *incident.Loss) string {
	if l.From == nil || l.To == nil {
		return ""
	}
	for _, c := range l.Copies {
		if files := holding(x, c, *l.From, *l.To); len(files) > 0 {
			parts := []string{"kafsck", "dump", "--offsets", fmt.Sprintf("%d..%d", *l.From, *l.To-1), "--records"}
			for _, f := range files {
				parts = append(parts, typed(f.Path))
			}
			return visible.Command(parts...)
		}
	}
	return ""
}

// holding returns the segment files of a copy in which [from, to) lies, at most
// the first three.
func holding(x *incident.Partition, ref incident.CopyRef, from, to int64) []*logdir.File {
	for _, c := range x.Copies {
		if c.Err != nil || c.Log == nil || c.Broker != ref.Broker || c.State != ref.State || len(c.Log.Segments) == 0 {
			continue
		}
		// A copy is named by its directory or, if it was set aside, by its first file.
		if c.Dir != ref.File && (len(c.Log.Segments) == 0 || c.Log.Segments[0].Log.Path != ref.File) {
			continue
		}
		var files []*logdir.File
		for i, s := range c.Log.Segments {
			last := i+1 == len(c.Log.Segments)
			if s.BaseOffset < to && (last || c.Log.Segments[i+1].BaseOffset > from) && len(files) < 3 {
				files = append(files, s.Log)
			}
		}
		return files
	}
	return nil
}
