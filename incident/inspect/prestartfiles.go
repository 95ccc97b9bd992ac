package inspect

import (
	"context"
	"path"
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica/keptend"
)

// whyFileStays has a place for the names of the logs.
var whyFileStays = map[keptend.State]string{
	keptend.Unchanged:      "%s: unchanged, and nothing shows that the broker has followed a leader since",
	keptend.Short:          "%s: ended below the high watermark, and nothing proves that the broker has fetched those offsets again",
	keptend.Unflushed:      "%s: led since by a broker that had begun a shutdown, and nothing proves that it had flushed its logs",
	keptend.Expired:        "%s: the broker no longer has the records to compare, as after retention or compaction",
	keptend.Unreadable:     "%s: the comparison failed on a read error or damage",
	keptend.Absent:         "%s: not among the broker's logs, and nothing proves that another broker has the records",
	keptend.NoRemoteEpochs: "%s: lacked the epochs of the remote part, and a leader without them deletes the remote segments",
	keptend.Suspect:        "%s: truncated, or led since by a broker that may have lacked committed records",
}

// prestartFiles names the files of kafsck prestart that no run removes. Those whose truncated records can be compared
// with the log are left to the search for losses.
func prestartFiles(inc *model.Inputs, cl *model.Cluster, d *logdir.LogDir) (out []finding.Finding) {
	if len(d.PrestartFiles) == 0 || inc.Options.FilesOnly {
		return nil
	}
	broker := cl.BrokerRefs[d.Broker].Name
	history := keptend.NewHistory(cl.Metadata, d.Broker.ID)
	for _, file := range d.PrestartFiles {
		f := finding.Finding{Code: finding.PrestartFileStays, Severity: finding.Warning, Count: 1, At: check.Subject{Broker: broker}.At(file.Path),
			Next: check.Next(finding.PrestartFileStays)}
		name := path.Base(file.Path)
		switch {
		case file.Ends.Damaged:
			f.Summary = name + " is damaged, so it stays"
			f.Next = "kafsck salvage --scan finds every intact batch in " + name + ". Delete that file once you do not need its records."
		case file.Ends.Node != d.Broker.PrestartName():
			f.Summary = name + " is from another cluster or node (" + file.Ends.Node + ")"
		default:
			waiting, lost := judgeEnds(inc, cl, history, d, file, broker)
			out = append(out, lost...)
			if len(waiting) == 0 {
				continue
			}
			describeWaiting(&f, waiting)
		}
		if inc.Options.Recovering {
			f.Severity = finding.Note
		}
		out = append(out, f)
	}
	return out
}

// judgeEnds returns the names of the logs that cannot be judged, and a finding for each that has lost records.
func judgeEnds(inc *model.Inputs, cl *model.Cluster, history keptend.History, d *logdir.LogDir, file *logdir.PrestartFile, broker string) (waiting map[keptend.State][]string, lost []finding.Finding) {
	waiting = map[keptend.State][]string{}
	for _, l := range file.Logs {
		if name, _ := logdir.ParseDirName(l.Partition); !inc.Selects(name.Topic, name.Partition) {
			continue
		}
		if isComparedWithLeader(cl, l) {
			continue
		}
		now := keptend.Compare(context.Background(), l)
		state := history.WhyItStays(file.Ends, l.LogEnd, now)
		gone := keptend.LossOf(l.LogEnd, now)
		if now == nil && state > keptend.Truncated {
			toLeader := history.LossToLeader(file.Ends, l.LogEnd, cl.Broker)
			switch {
			case toLeader == nil:
			case isFormerReplica(d, l.LogEnd):
				state = keptend.Truncated
			// A bundle of an earlier release lacks the batches of such an end. After clean elections, a tail above the high
			// watermark was never committed.
			case gone == nil && (toLeader.Committed || state != keptend.Unflushed):
				gone = toLeader
				state = keptend.Lost
			}
		}
		if state == keptend.Lost && isStillComparable(d, l.Partition, gone, now) {
			state = keptend.Expired // only the records before the loss cannot be judged
		}
		switch {
		case state <= keptend.Truncated:
		case state >= keptend.Suspect && isKnown(inc.Options.Known.Of(cl.ID, l.TopicID, l.Partition), l.LogEnd):
		case state == keptend.Lost:
			f := finding.Finding{Code: finding.TruncatedAtStart, Severity: finding.Warning, Count: 1,
				At:      check.Subject{Partition: l.Partition, TopicID: l.TopicID, Broker: broker}.At(file.Path),
				Summary: "broker " + broker + " has truncated " + words.Offsets(gone.From, gone.To) + ", which kafsck prestart kept before its start",
				Next:    howToSave(file.PathOf(l.Partition))}
			if gone.Committed {
				f.Severity = finding.Loss
			} else if cl.State == nil && l.HighWatermark != nil { // as in ReportTruncated
				f.Severity = finding.Note
			}
			lost = append(lost, f)
		default:
			lists.AppendAt(waiting, state, l.Partition)
		}
	}
	return waiting, lost
}

// isComparedWithLeader reports whether the search for losses judges a kept end against a running leader.
func isComparedWithLeader(cl *model.Cluster, l *logdir.PrestartLog) bool {
	isSearched := l.Dir != nil && l.Lost == nil && !l.IsUnkept() && l.NoEpochsBelow == nil
	if cl.Survey == nil || !isSearched {
		return false
	}
	state := cl.Survey.Partitions[l.Partition]
	return state != nil && state.Log != nil && (state.TopicID == "" || l.TopicID == "" || state.TopicID == l.TopicID)
}

// isStillComparable reports whether the log still shows where a loss begins, and has segments at its offsets. The search
// for losses then finds it.
func isStillComparable(d *logdir.LogDir, partition string, gone *bundle.LostRange, now *bundle.LogNow) bool {
	showsFork := now != nil && now.Fork != nil && *now.Fork <= gone.From
	return showsFork && slices.ContainsFunc(d.Partitions, func(p *logdir.Partition) bool {
		if p.Name() != partition || p.State != logdir.Live {
			return false
		}
		segments := keptend.SegmentsOf(p)
		return len(segments) > 0 && segments[0].BaseOffset < gone.To
	})
}

// isFormerReplica reports whether the search for losses reads an end whose log the broker no longer has.
func isFormerReplica(d *logdir.LogDir, l *bundle.LogEnd) bool {
	hasEnd := func(p *logdir.Partition) bool { return p.Name() == l.Partition && len(p.Prestart) > 0 }
	// The end belongs to a -delete or -stray directory for as long as that exists.
	return slices.ContainsFunc(d.FormerReplicas, hasEnd) || slices.ContainsFunc(d.Partitions, hasEnd)
}

// howToSave advises on lost records that the search for losses does not reach. Either the inputs lack the leader's log, or
// all logs now start after those offsets.
func howToSave(keptEnd string) string {
	return "Only this file has those records, and kafsck export --lost does not find them by itself. Run kafsck export without --lost on the PATH " + visible.Command(keptEnd) +
		". Once that export has them, move the file out of the log directory."
}

func describeWaiting(f *finding.Finding, waiting map[keptend.State][]string) {
	states := lists.SortedKeys(waiting)
	if lists.Last(states) <= keptend.Expired {
		f.Severity = finding.Note
	}
	logs := 0
	for _, state := range slices.Backward(states) {
		logs += len(waiting[state])
		f.AddClaim(whyFileStays[state], words.Few(waiting[state], 3))
	}
	f.Summary = path.Base(f.At.File) + " stays, because it is not known for " + words.Quantity(logs, "log") + " whether a start has truncated committed records"
	if len(waiting[keptend.Short]) == logs {
		f.Summary = path.Base(f.At.File) + " stays, because it shows that " + words.Quantity(logs, "log") + " lacked committed records before a start"
	}
	if unsafe := waiting[keptend.NoRemoteEpochs]; len(unsafe) > 0 {
		f.Summary = path.Base(f.At.File) + " shows that the broker deletes the remote segments of " + words.Few(unsafe, 3) + " if it leads, or has done so"
		f.Next = "If it has not led since, repair leader-epoch-checkpoint first. Otherwise check with kafka-get-offsets.sh where that log begins, and then delete the file."
	}
}

// isKnown reports whether a file of --known lists lost records of a kept end, in the epoch of its last batch.
func isKnown(files []*knownfile.Partition, l *bundle.LogEnd) bool {
	isInEnd := func(r knownfile.Range) bool {
		if r.From == nil || r.To == nil || r.AtRisk {
			return false
		}
		hasEpoch := slices.Contains(r.Epochs, l.Last.Epoch) || l.Last.Epoch < 0
		if len(l.Segments) == 0 {
			return hasEpoch && *r.From < l.Last.End
		}
		return hasEpoch && *r.From < l.Last.End && l.Segments[0].Base < *r.To
	}
	return slices.ContainsFunc(files, func(f *knownfile.Partition) bool { return !f.OnlyGone && slices.ContainsFunc(f.Ranges, isInEnd) })
}
