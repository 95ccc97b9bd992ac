package current

import (
	"cmp"
	"path"
	"regexp"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lazy"
	"kafsck/logdir"
)

// A decision names the earlier of two directories, or none.
type decision struct {
	earlier *logdir.LogDir
	why     string
}

// ordered takes a for the earlier one if order is negative, and b if it is positive.
func ordered(a, b *logdir.LogDir, order int, why string) decision {
	switch {
	case order < 0:
		return decision{a, why}
	case order > 0:
		return decision{b, why}
	}
	return decision{}
}

// by decides if isCurrent holds for exactly one of the directories. The other is then the earlier one.
func by(a, b *logdir.LogDir, isCurrent func(*logdir.LogDir) bool, why string) decision {
	return ordered(a, b, model.BoolToInt(isCurrent(a))-model.BoolToInt(isCurrent(b)), why)
}

// compare judges two directories of one broker that have a log in common.
func (e *evidence) compare(a, b *logdir.LogDir, all []*logdir.LogDir) decision {
	if a.Broker != b.Broker {
		return e.compareCopies(a, b)
	}
	// They seem to be two disks, and stay that in doubt.
	if a.Partial || b.Partial || (a.IsListed && b.IsListed) {
		return decision{}
	}
	var x decision
	if e.isRegistered(a) || e.isRegistered(b) {
		x = by(a, b, e.isRegistered, "it has started on a new folder, and has registered only that")
		if x.earlier == nil {
			return x
		}
		wereFormattedTogether := formatting(a) == formatting(b) && !e.wasRegisteredBy(x.earlier, x.earlier)
		if wereFormattedTogether || e.wasAddedLater(x.earlier) || e.wasPutBack(x.earlier, all) {
			return decision{}
		}
	} else {
		x = e.byFormatting(a, b)
		if x.earlier == b {
			a, b = b, a
		}
		if x.earlier != nil && !e.hasEndedBefore(a, b) {
			return decision{}
		}
	}
	if x.earlier == nil || x.earlier.Live || !isReplaced(x.earlier, all) {
		return decision{}
	}
	return x
}

var backupName = lazy.Regexp(`(?i)(\b|_)(bak|backup|old|orig)\b`)

func hasPlainName(d *logdir.LogDir) bool {
	if d.Collected != nil {
		return !backupName().MatchString(path.Base(d.Collected.LogDir.Source)) && !backupName().MatchString(d.Path)
	}
	return !backupName().MatchString(path.Base(cmp.Or(d.HostPath, d.Path)))
}

// compareCopies judges two directories that cannot be two disks.
func (e *evidence) compareCopies(a, b *logdir.LogDir) decision {
	for _, rule := range []func() decision{
		func() decision {
			return by(a, b, func(d *logdir.LogDir) bool { return d.Live }, "it holds only that lock")
		},
		func() decision { return by(a, b, e.isRegistered, "it has registered only that") },
		func() decision { return e.byFormatting(a, b) },
		// After a repair, or a power cut, the backup has the longer logs.
		func() decision { return by(a, b, hasPlainName, "that has the name of a backup") },
		func() decision { return e.byMetadata(a, b) },
		func() decision { return byMomentInName(a, b) },
		func() decision { return e.byFileTimes(a, b) },
		// The ends of the logs come last, because a truncation makes the later copy look like the earlier one.
		func() decision { return e.byNamedOrder(a, b) },
		func() decision { return e.byLogs(a, b) },
	} {
		if x := rule(); x.earlier != nil {
			return x
		}
	}
	return decision{}
}

// byFormatting takes the directory that was formatted later for the current one, unless the broker has gone back to the other.
func (e *evidence) byFormatting(a, b *logdir.LogDir) decision {
	first, second := formatting(a), formatting(b)
	if first.ms == 0 || second.ms == 0 || first.ms == second.ms {
		return decision{}
	}
	if first.ms > second.ms {
		return e.byFormatting(b, a)
	}
	if newest := e.newestBatches(a, b); newest[0] > max(newest[1], second.latestMs()) {
		return decision{b, "its batches are older"}
	}
	return decision{a, "the dates in meta.properties show a later start, as on a new folder"}
}

// hasEndedBefore reports whether a directory got no batch once another was formatted, and that other is no copy by hand.
func (e *evidence) hasEndedBefore(old, next *logdir.LogDir) bool {
	newest := e.newestBatches(old, next)
	wasUsed := next.HighWatermarks != nil || next.Metadata != nil
	return wasUsed && newest[0] != newest[1] && newest[0] <= formatting(next).latestMs()
}

func (e *evidence) byMetadata(a, b *logdir.LogDir) decision {
	first, second := e.metadataBeside(a), e.metadataBeside(b)
	if first == nil || second == nil {
		return decision{}
	}
	return ordered(a, b, cmp.Compare(first.EndTimeMs, second.EndTimeMs), "its metadata log ends earlier")
}

var (
	beforeName = lazy.Regexp(`(?i)(\b|_)before(\b|_)`)
	afterName  = lazy.Regexp(`(?i)(\b|_)after(\b|_)`)
)

// byMomentInName decides if one path has "before" where the other has "after".
func byMomentInName(a, b *logdir.LogDir) decision {
	count := func(name *regexp.Regexp, d *logdir.LogDir) int {
		return len(name.FindAllStringIndex(d.Input+"/"+d.Path, -1))
	}
	order := cmp.Compare(count(afterName(), a), count(afterName(), b))
	if order != cmp.Compare(count(beforeName(), b), count(beforeName(), a)) {
		return decision{}
	}
	return ordered(a, b, order, "its name says so")
}

// byFileTimes compares the times of the last checkpoints, which a running broker writes every few seconds.
func (e *evidence) byFileTimes(a, b *logdir.LogDir) decision {
	newest := e.newestBatches(a, b)
	first, second := lastCheckpoint(a, newest[0]), lastCheckpoint(b, newest[1])
	if first.IsZero() || second.IsZero() || first.Sub(second).Abs() <= timeSlack {
		return decision{}
	}
	return ordered(a, b, first.Compare(second), "its checkpoints were written earlier")
}

func (e *evidence) byNamedOrder(a, b *logdir.LogDir) decision {
	if e.namedOrder == nil {
		return decision{}
	}
	return ordered(a, b, cmp.Compare(e.namedOrder(a), e.namedOrder(b)), "only the command line says so")
}

// byLogs decides if the logs of both directories agree on it.
func (e *evidence) byLogs(a, b *logdir.LogDir) decision {
	var orders []int
	hasEmptyLog := false
	for _, pair := range sample(a, b) {
		x, y := e.endOf(pair[0]), e.endOf(pair[1])
		order := cmp.Compare(x.epoch, y.epoch)
		if (x.newestMs > 0) != (y.newestMs > 0) { // an empty log may be from before the records, or on a new folder
			hasEmptyLog = true
			continue
		}
		orders = append(orders, cmp.Or(order, cmp.Compare(x.newestMs, y.newestMs), cmp.Compare(x.offset, y.offset)))
	}
	isOlder, isNewer := slices.Contains(orders, -1), slices.Contains(orders, 1)
	switch {
	case isOlder != isNewer:
		return ordered(a, b, cmp.Or(orders...), "its logs end earlier")
	case !isOlder && !hasEmptyLog:
		// Two PATHs count in their order, as for diff, which prints this command. Within one PATH, a copy sorts after its original.
		byPlace := -1
		if a.Input == b.Input {
			byPlace = 1
		}
		return ordered(a, b, cmp.Or(len(a.Partitions)-len(b.Partitions), byPlace), "their logs end alike")
	}
	return decision{}
}
