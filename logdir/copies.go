package logdir

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// This file decides which logs are copies of one partition, where their names do not say so.

// CopyLayout says how to arrange copies so that nothing has to be assumed.
const CopyLayout = "put each copy into a folder of its own under the partition's name, as in broker-1/orders-0 and broker-2/orders-0"

// isOfBroker reports whether the directory has a broker's partitions, as opposed to a single log that somebody copied.
func (fd *found) isOfBroker() bool {
	return !fd.hasCopies && slices.ContainsFunc(fd.Partitions, func(p *Partition) bool { return !fd.Bare || p.Name() != fd.Partitions[0].Name() })
}

// looseLogs replaces each PATH that only holds renamed logs by the paths of those logs. If that is one log, labels has
// the PATH as its name.
func (d *discovery) looseLogs(paths []string) (logs []string, labels map[string]string) {
	hasOtherData := d.hasLogDirs || len(d.ZooKeeper)+len(d.bundles)+len(d.prestart) > 0
	isComplete := len(d.Errors)+len(d.tooDeep) == 0 && d.tooMany == ""
	if !d.recovers() || hasOtherData || !isComplete {
		return paths, nil
	}
	labels = map[string]string{}
	below := map[string][]string{}
	for _, in := range d.inputs {
		for _, host := range d.renamedBelow(in) {
			lists.AppendAt(below, in.given, filepath.Join(in.given, strings.TrimPrefix(host, in.host)))
		}
	}
	for _, p := range paths {
		switch list := below[p]; len(list) {
		case 0:
			logs = append(logs, p)
		case 1:
			labels[list[0]] = p
			fallthrough
		default:
			logs = append(logs, list...)
		}
	}
	return logs, labels
}

// renamedBelow returns the host paths of all logs in a folder or archive, if some were renamed and none is in a log
// directory.
func (d *discovery) renamedBelow(in *input) (hosts []string) {
	if in.top != nil {
		return nil
	}
	isIn := func(dir, host string) bool { return contains(filepath.ToSlash(dir), filepath.ToSlash(host)) }
	hasRenamed := false
	for _, fd := range d.dirs {
		if fd.in.given != in.given {
			continue
		}
		if !fd.Bare || fd.Metadata != nil {
			return nil
		}
		for _, p := range fd.Partitions {
			hosts = append(hosts, p.HostPath)
			hasRenamed = hasRenamed || p.Renamed || fd.hasCopies
		}
	}
	for _, l := range d.leftOut {
		if isIn(in.host, l.host) && !slices.ContainsFunc(hosts, func(dir string) bool { return isIn(dir, l.host) }) {
			hosts = append(hosts, l.host)
			hasRenamed = true
		}
	}
	if !hasRenamed {
		return nil
	}
	return hosts
}

// namedLog is a log that the user has named, with the partitions that its name may show.
type namedLog struct {
	*Partition
	dir      *found
	readings []DirName
}

// readingsOf returns the partitions that the name of a log may show, such as orders-0 for "orders-0 (copy)".
func readingsOf(p *Partition) (list []DirName) {
	if p.Partition >= 0 {
		return []DirName{{Topic: p.Topic, Partition: p.Partition}}
	}
	name := path.Base(p.Dir)
	for _, at := range slices.Backward(partitionNumber().FindAllStringIndex(name, -1)) {
		front := name[:at[1]]
		isOfSomethingElse := nodeName().MatchString(front) || kafkasPart().MatchString(front)
		if reading, err := ParseDirName(front); err == nil && !isOfSomethingElse {
			list = append(list, reading)
		}
	}
	return list
}

// mayBeCopyOf reports whether neither the topic ids nor the names show two logs to be different partitions.
func (a namedLog) mayBeCopyOf(b namedLog) bool {
	if a.HasTopicID && b.HasTopicID && a.TopicID != b.TopicID {
		return false
	}
	if a.Partition != b.Partition && areOfOneLostFound(a.HostPath, b.HostPath) {
		return false
	}
	return len(a.readings) == 0 || len(b.readings) == 0 || lists.ContainsAny(a.readings, b.readings)
}

// areOfOneLostFound reports whether two logs come from the same disk, which has only one replica of a partition.
func areOfOneLostFound(a, b string) bool {
	return IsLostFoundEntry(a) && IsLostFoundEntry(b) && filepath.Dir(a) == filepath.Dir(b)
}

// pairCopies gives one partition name to the logs that may be copies of each other, and of no further log.
func (d *discovery) pairCopies() {
	var logs []namedLog
	for _, fd := range d.dirs {
		for _, p := range fd.Partitions {
			if fd.Partial || !fd.isOfBroker() {
				logs = append(logs, namedLog{p, fd, readingsOf(p)})
				p.Requested = d.CompareLeftovers && p.State != Live
			}
		}
	}
	if d.PairCopies && !d.hasLogDirs {
		logs = d.pairByContent(logs)
	}
	taken := map[string]bool{}
	for _, l := range logs {
		if l.Partition.Partition >= 0 || l.Assumed {
			continue
		}
		group := lists.Filter(logs, l.mayBeCopyOf)
		if d.PairCopies && !d.hasLogDirs && isPairing(group, logs) {
			d.assume(group)
			continue
		}
		// Equal names would make replicas of them.
		for n := 2; taken[l.Topic]; n++ {
			l.Topic = fmt.Sprintf("%s (%d)", namelessLog(l.Dir).Topic, n)
		}
		taken[l.Topic] = true
		d.note(NoteName, []string{l.Dir}, "the name of %q is not TOPIC-PARTITION, so its partition is not known", l.Dir)
	}
}

// pairByContent pairs the logs outside any log directory whose batches refute their names. It returns the others.
func (d *discovery) pairByContent(logs []namedLog) []namedLog {
	var loose []*Partition
	for _, l := range logs {
		if l.dir.alone {
			loose = append(loose, l.Partition)
		}
	}
	for _, copies := range copiesByContent(loose) {
		d.assume(lists.Filter(logs, func(l namedLog) bool { return slices.Contains(copies, l.Partition) }))
	}
	return lists.Without(logs, func(l namedLog) bool { return l.Assumed })
}

// isPairing reports whether each log of a group may be a copy of exactly the others.
func isPairing(group, all []namedLog) bool {
	return len(group) > 1 && !slices.ContainsFunc(group, func(l namedLog) bool {
		return !slices.EqualFunc(group, lists.Filter(all, l.mayBeCopyOf), func(a, b namedLog) bool { return a.Partition == b.Partition })
	})
}

// assume makes copies of one partition of a group.
func (d *discovery) assume(group []namedLog) {
	const longestName = 3 // in logs
	var shown, typed, topics []string
	var readings []DirName
	for _, l := range group {
		shown = append(shown, l.Dir)
		typed = append(typed, strconv.Quote(cmp.Or(l.dir.typed, l.Dir)))
		topics = append(topics, l.Name())
		readings = append(readings, l.readings...)
	}
	// Copies of the metadata log are joined and not compared, so that name must not be given here.
	name, isShown := lists.Find(readings, func(r DirName) bool {
		isContradicted := slices.ContainsFunc(group, func(l namedLog) bool { return len(l.readings) > 0 && !slices.Contains(l.readings, r) })
		return !isContradicted && r.Topic != MetadataTopic
	})
	if !isShown {
		name = namelessLog(strings.Join(lists.Head(topics, longestName), "+"))
	}
	for _, l := range group {
		p := l.Partition
		p.Topic = name.Topic
		p.Partition = name.Partition
		p.Assumed = true
	}
	d.note(NoteAssumed, shown, "%s are assumed to be copies of one partition", words.Some(typed, 4))
}

// ownName returns the typed name of a log that belongs to no broker, or "". The folder above such a log says nothing
// about where it came from.
func (d *discovery) ownName(fd *found) string {
	isLoose := slices.ContainsFunc(fd.Partitions, func(p *Partition) bool { return p.Assumed || p.Partition < 0 })
	return words.When(isLoose && d.recovers(), fd.typed)
}

// UnreadPrestartDirs returns the log directories whose files of kafsck prestart were left out, because only some of
// their partitions were given.
func (c *Case) UnreadPrestartDirs() []*LogDir {
	return lists.Filter(c.LogDirs(), func(d *LogDir) bool {
		if !d.Partial || len(d.Partitions) == 0 || len(d.Partitions[0].Prestart) > 0 {
			return false
		}
		entries, _ := os.ReadDir(d.HostPath) // a directory that cannot be listed was not asked for
		return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return bundle.IsPrestartName(e.Name()) })
	})
}
