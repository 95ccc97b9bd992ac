package inspect

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"sync"

	"kafsck/broker"
	"kafsck/incident/agreement"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/quorum"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
)

// One rule keeps check and the verdict in step with predict start: whatever stops a start, or makes it drop intact
// records, is at least damage. The model of the broker reads logs again, so it is asked only where something unusual
// was found.

// loaderOf predicts the load of a copy once, when it is first needed. A failed read is an error of the partition.
func loaderOf(ctx context.Context, p *model.Partition, c *model.Copy) check.Loader {
	return sync.OnceValue(func() *broker.Loaded {
		loaded, err := model.LoadCopy(ctx, c, model.LikelyRelease(p.Cluster))
		if err != nil && ctx.Err() == nil && !errors.Is(err, broker.ErrRoutineStart) {
			p.ReadFailed(c.Dir, err)
		}
		return loaded
	})
}

// gradeByLoad applies the rule to the findings about one replica.
func gradeByLoad(p *model.Partition, c *model.Copy, load check.Loader, list []finding.Finding) []finding.Finding {
	if c.State != replica.Live {
		return gradeLeftover(p, c, load, list)
	}
	isOrdinary := !slices.ContainsFunc(list, isUnusual) && !c.Log.HidesBatches()
	if slices.ContainsFunc(list, isDamage) || isOrdinary {
		return list
	}
	loaded := load()
	if loaded == nil || isAppleDouble(loaded.File) {
		return list
	}
	at := subjectOf(p, c.Broker.Name).At(c.Dir)
	switch {
	case loaded.Outcome == broker.BrokerAborts || loaded.Outcome == broker.DirOffline:
		return escalate(list, at, "the next start fails", loaded.Why, func(file string) bool { return path.Base(file) == loaded.File })
	case !c.Hot() && hasWholeBatchFrom(c.Log, loaded.LogEndOffset):
		cuts := slices.ContainsFunc(loaded.Actions, func(a broker.Action) bool { return a.Action == broker.ActTruncate })
		effect := "the next start " + words.If(cuts, "drops ", "hides ") + words.Offsets(loaded.LogEndOffset, c.Log.LogEndOffset)
		return escalate(list, at, effect, "", func(file string) bool { return path.Ext(file) == ".log" })
	}
	return list
}

// gradeLeftover applies the rule to a -delete, -stray or -future directory. Kafka loads it like any other log, and only then
// looks at its name (LogManager.loadLog).
func gradeLeftover(p *model.Partition, c *model.Copy, load check.Loader, list []finding.Finding) []finding.Finding {
	isLoaded := slices.Contains([]replica.State{replica.Delete, replica.Stray, replica.Future}, c.State)
	if !isLoaded || !slices.ContainsFunc(list, isUnusual) {
		return list
	}
	loaded := load()
	if loaded == nil || isAppleDouble(loaded.File) {
		return list
	}
	if loaded.Outcome != broker.BrokerAborts && loaded.Outcome != broker.DirOffline {
		return list
	}
	isCause := func(file string) bool { return path.Base(file) == loaded.File }
	list = escalate(list, subjectOf(p, c.Broker.Name).At(c.Dir), "the next start fails", loaded.Why, isCause)
	for _, f := range list {
		if isDamage(f) && (isCause(f.At.File) || f.Code == finding.StartUnsafe) {
			p.FailingLeftovers = append(p.FailingLeftovers, f)
		}
	}
	return list
}

// isAppleDouble reports whether a path names a file that macOS adds to a copy. Discovery has a note on
// these, and the broker's own disk has none.
func isAppleDouble(file string) bool { return strings.Contains("/"+file, "/._") }

func failsOnAppleDouble(s *model.BrokerStart) bool {
	return isAppleDouble(s.Where) || slices.ContainsFunc(s.Dirs, func(d *broker.StartedDir) bool {
		m := d.Metadata
		return m != nil && m.Loaded != nil && m.Partition.Dir == s.Where && isAppleDouble(m.File)
	})
}

func hasWholeBatchFrom(l *replica.Log, offset int64) bool {
	if offset >= l.LogEndOffset {
		return false
	}
	for b, err := range l.Blocks(offset, l.LogEndOffset) {
		if err != nil || b.Whole() {
			return err == nil
		}
	}
	return false
}

// gradeByStart applies the rule to the findings about the nodes of a cluster. It does not load their partitions.
func gradeByStart(inc *model.Inputs, cl *model.Cluster, list []finding.Finding) []finding.Finding {
	opt := broker.StartOptions{Only: func(*logdir.Partition) bool { return false }}
	opt.Version = model.LikelyRelease(cl)
	starter := quorum.NewStarter(inc, cl)
	for _, b := range cl.Brokers {
		ref := cl.BrokerRefs[b]
		if inc.Options.Files { // the other verbs need these findings only for their steps
			inc.Errors = append(inc.Errors, quorum.UnusedSettings(cl, b)...)
		}
		has := func(test func(finding.Finding) bool) bool {
			return slices.ContainsFunc(list, func(f finding.Finding) bool { return f.At.Broker == ref.Name && test(f) })
		}
		knowsNoTopics := cl.EmptyZooKeeper != nil || cl.ZooKeeperWithoutLogs != "" && cl.ZooKeeper == nil
		if refused, _ := agreement.OtherClusterID(cl, b); refused != "" || knowsNoTopics && cl.UsesZooKeeper() {
			continue // one finding covers all brokers
		}
		if !has(isUnusual) && !starter.Suspects(b, opt.Version) && !hasOddIdentity(b) {
			continue
		}
		s, err := starter.Start(context.Background(), ref, b, opt)
		if err != nil || s.Outcome == broker.OK && s.Doubt == "" || failsOnAppleDouble(s) {
			continue
		}
		where := cmp.Or(s.Where, s.DoubtFile)
		causes := func(file string) bool { return file == where }
		named := slices.ContainsFunc(list, func(f finding.Finding) bool { return causes(f.At.File) })
		if has(func(f finding.Finding) bool { return f.Code == finding.NodeIDMismatch }) {
			continue // whatever else stops the start follows from the wrong id
		}
		if !named && s.Advice == "" && (has(isDamage) || reportedElsewhere(list, b, where)) {
			continue
		}
		effect := words.If(s.Outcome == broker.OK, "the next start may fail", "the next start fails")
		n := len(list)
		list = escalate(list, check.Subject{Broker: ref.Name}.At(where), effect, words.If(s.Advice == "", "", where+": ")+cmp.Or(s.Why, s.Doubt), causes)
		if len(list) > n && s.Advice != "" {
			list[n].Next = s.Advice
		}
	}
	return list
}

// hasOddIdentity reports whether a meta.properties is not as a KRaft node writes it.
func hasOddIdentity(b *logdir.Broker) bool {
	return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool {
		return d.Meta != nil && (d.Meta.Version != 1 || d.Meta.ClusterID != b.ClusterID)
	})
}

// reportedElsewhere reports whether a finding about a partition or about another node already covers the cause of a
// failure.
func reportedElsewhere(list []finding.Finding, b *logdir.Broker, where string) bool {
	for _, d := range b.Dirs {
		if slices.ContainsFunc(d.Partitions, func(p *logdir.Partition) bool { return p.Dir == where }) {
			return true
		}
	}
	return path.Base(where) == "meta.properties" && model.HasCode(list, finding.ClusterIDMismatch)
}

// escalate raises the finding about the file that causes an effect to the severity damage. If no finding about that
// file can have that severity, it adds one.
func escalate(list []finding.Finding, at finding.Location, effect, why string, causes func(file string) bool) []finding.Finding {
	if slices.ContainsFunc(list, func(f finding.Finding) bool { return isDamage(f) && causes(f.At.File) }) {
		return list
	}
	for f := range lists.Pointers(list) {
		if code, _ := check.Lookup(f.Code); f.Severity == finding.Warning && causes(f.At.File) && slices.Contains(code.Severities, finding.Damage) {
			f.Severity, f.Summary = finding.Damage, f.Summary+"; "+effect
			return list
		}
	}
	const code = finding.StartUnsafe
	return append(list, finding.Finding{Code: code, Severity: finding.Damage, Count: 1, At: at, Summary: effect + words.Prefixed(": ", why), Next: check.Next(code)})
}

func isDamage(f finding.Finding) bool { return f.Severity >= finding.Damage }

func isUnusual(f finding.Finding) bool {
	if f.Code == finding.EpochFileMissing {
		return false // Kafka loads the log as usual
	}
	code, _ := check.Lookup(f.Code)
	return f.Severity > finding.Note || !code.Normal
}
