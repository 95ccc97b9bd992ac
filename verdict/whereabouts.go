package verdict

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// Whereabouts says why no file has some lost records. The values appear in JSON.
type Whereabouts string

// The values of Whereabouts.
const (
	OnNoDisk           Whereabouts = "on-no-disk"
	LeftOutByPrestart  Whereabouts = "left-out-by-prestart"
	TruncatedAtStart   Whereabouts = "truncated-without-prestart"
	TruncatedRunning   Whereabouts = "truncated-while-running"
	WhereaboutsUnknown Whereabouts = "unknown"
)

// WhereaboutsOf judges a loss that no copy has.
func WhereaboutsOf(p *model.Partition, l *model.Loss) Whereabouts {
	wasTruncated := slices.ContainsFunc(l.Evidence, func(e commitment.Evidence) bool { return e.Kind == commitment.ServerLogKind })
	crash := p.CrashBefore(l)
	switch {
	case l.Cause == model.CauseDamage || l.Cause == model.CauseMissingRange:
		return OnNoDisk
	case l.From == nil || len(l.AskFor) > 0:
		return WhereaboutsUnknown
	case KeptInPart(p, l) != nil:
		return LeftOutByPrestart
	case l.Election != nil:
		return afterElection(p, l, wasTruncated)
	case crash != nil && wasTruncated:
		return TruncatedAtStart
	case crash != nil:
		return afterCrash(p, crash, *l.From)
	}
	return WhereaboutsUnknown
}

// KeptInPart returns the end of a log that had the first record of a loss, although kafsck prestart did not keep it.
func KeptInPart(p *model.Partition, l *model.Loss) *logdir.PrestartOrigin {
	var runs []*model.Run
	if l.Election != nil {
		runs = append(runs, p.FormerLeader(l.Election.Epoch))
	} else if crash := p.CrashBefore(l); crash != nil {
		runs = crashedRuns(p, crash)
	}
	for _, run := range runs {
		if run == nil {
			continue
		}
		kept := p.KeptAfter(run)
		if kept == nil || kept.Last.End <= *l.From {
			continue
		}
		if len(kept.Segments) == 0 || firstKept(p, kept) > *l.From {
			return kept
		}
	}
	return nil
}

// TruncatedBytes estimates the size of all that a start has truncated, if kafsck prestart has kept only a part of it.
func TruncatedBytes(p *model.Partition) (most int64) {
	for l := range lists.Pointers(p.Losses) {
		if !l.Counts() || len(l.HeldBy) > 0 || WhereaboutsOf(p, l) != LeftOutByPrestart {
			continue
		}
		kept := KeptInPart(p, l)
		if kept.LeftOut == "" {
			continue
		}
		var bytes int64
		for _, s := range kept.Segments {
			bytes += s.Size
		}
		most = max(most, bytes/max(kept.Last.End-firstKept(p, kept), 1)*(kept.Last.End-*l.From))
	}
	return most
}

// firstKept returns the first offset of a kept end, or -1 if it was not read.
func firstKept(p *model.Partition, kept *logdir.PrestartOrigin) int64 {
	for c := range p.ReadableCopies {
		if c.Log.Partition.Origin == kept && len(c.Log.Lineage) > 0 {
			return c.Log.Lineage[0].From
		}
	}
	return -1
}

func crashedRuns(p *model.Partition, crash *model.Crash) (runs []*model.Run) {
	for _, process := range crash.Processes {
		if run, found := lists.Find(p.Cluster.Runs[process.Broker], func(r model.Run) bool { return r.Process == process }); found {
			runs = append(runs, &run)
		}
	}
	return runs
}

// afterCrash judges the records from an offset on by the logs that the crashed brokers had at their next start.
func afterCrash(p *model.Partition, crash *model.Crash, from int64) Whereabouts {
	if crash.Pending || crash.Single {
		return OnNoDisk
	}
	result := OnNoDisk
	for _, run := range crashedRuns(p, crash) {
		end, known := p.EndLeftBy(run)
		switch {
		case run.Broker == crash.Leader && crash.End != nil:
		case !known:
			result = WhereaboutsUnknown
		case end > from && p.KeptAfter(run) == nil:
			return TruncatedAtStart
		case end > from:
			result = WhereaboutsUnknown
		}
	}
	return result
}

// afterElection judges a loss by what the former leader has done since.
func afterElection(p *model.Partition, l *model.Loss, wasTruncated bool) Whereabouts {
	run := p.FormerLeader(l.Election.Epoch)
	if run == nil {
		return WhereaboutsUnknown
	}
	rejoined, hasRejoined := lists.Find(kraft.ChangesFrom(p.Changes, l.Election.Epoch), func(c kraft.Change) bool {
		return slices.Contains(c.ISR, run.Broker)
	})
	hasRestarted := run.Replaced.Recorded() && (!hasRejoined || run.Replaced.Offset < rejoined.Offset)
	end, known := p.EndLeftBy(run)
	switch {
	case !hasRestarted && hasRejoined:
		return TruncatedRunning
	case !hasRestarted:
		return WhereaboutsUnknown
	case known && end <= *l.From && !wasTruncated:
		return OnNoDisk
	case p.KeptAfter(run) != nil:
		return WhereaboutsUnknown
	case known || wasTruncated || run.Stopping.Recorded():
		return TruncatedAtStart
	}
	return WhereaboutsUnknown
}
