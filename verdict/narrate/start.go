package narrate

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// StartEpochs lists the leader epochs of a log after the start, up to a limit.
func StartEpochs(ps *model.PartitionStart, most int) string {
	var parts []string
	for i, e := range ps.Epochs {
		if i == most {
			parts = append(parts, fmt.Sprintf("and %d more", len(ps.Epochs)-most))
			break
		}
		parts = append(parts, fmt.Sprintf("%d from %d", e.Epoch, e.StartOffset))
	}
	return cmp.Or(strings.Join(parts, ", "), "none")
}

// StartAction says what a start does to a file.
func StartAction(ps *model.PartitionStart, x broker.Action) string {
	file := x.File
	offsets := words.If(x.From < x.ToOffset, ", "+words.Offsets(x.From, x.ToOffset), "")
	s := ""
	switch x.Action {
	case broker.ActTruncate:
		s = fmt.Sprintf("truncates %s at position %d, dropping %s", file, x.Position, words.ExactBytes(x.Bytes))
		s += offsets
	case broker.ActDelete:
		if x.Bytes == 0 && x.Effect() == broker.DeletesSetAside {
			return "deletes " + file + ": it is empty (0 bytes)"
		}
		s = fmt.Sprintf("deletes %s: %s", file, words.ExactBytes(x.Bytes)) + offsets
	case broker.ActMarkDeleted:
		s = fmt.Sprintf("renames %s to .deleted and deletes it a minute later", file)
		if x.Bytes > 0 {
			s += ": " + words.ExactBytes(x.Bytes)
		}
		s += offsets
	case broker.ActRename:
		s = fmt.Sprintf("renames %s to %s", file, x.To)
	case broker.ActRecover:
		s = "reads every batch of " + file + " and rebuilds its indexes"
	case broker.ActCreateTimeIndex:
		s = "creates an empty " + file
	case broker.ActRebuildIndex, broker.ActRebuildTxnIndex:
		s = "rebuilds " + file
	case broker.ActWriteSnapshot, broker.ActRewriteEpochs, broker.ActWriteMetadata:
		s = "writes " + file
	case broker.ActDeleteSnapshot:
		s = "deletes " + file
	case broker.ActCreateSegment:
		s = "creates the empty segment " + file
	case broker.ActSplit:
		s = "splits " + file
	case broker.ActRenameStray:
		s = "renames the directory to -stray"
	default:
		s = strings.ReplaceAll(x.Action, "-", " ") + " " + file
	}
	if x.Why != "" {
		s += " (" + strings.TrimSuffix(x.Why, ".") + ")"
	}
	for _, g := range ps.Gone {
		if path.Base(g.File) != x.File || x.Action != broker.ActDelete && x.Action != broker.ActMarkDeleted && x.Action != broker.ActTruncate {
			continue
		}
		s += "; " + goneProse(&g)
	}
	return s
}

// goneProse describes records that a start removes: which other copies have them, and whether they were committed.
func goneProse(g *model.GoneRecords) string {
	s := words.When(isEstimated(*g), "about ") + fmt.Sprintf("%s at %s ", words.Records(g.Records), words.Offsets(g.From, g.To))
	switch {
	case !g.Lost:
		return s + "that no other replica among these inputs has"
	case len(g.HeldBy) > 0:
		s += "that the leader lacks, still on " + Brokers(g.HeldBy)
	default:
		s += "that no replica has"
	}
	switch g.Committed {
	case "yes":
		s += ", committed"
	case "no":
		s += ", never committed"
	default:
		s += ", possibly committed"
	}
	return s
}

// BelowWatermark describes the offsets below the high watermark that are missing after a start has
// truncated the log.
func BelowWatermark(ps *model.PartitionStart) string {
	s := ps.BelowWatermark
	prose := fmt.Sprintf("%s will be missing after the start, although the high watermark is %d. ", words.Offsets(s.From, s.To), s.To)
	switch {
	case len(ps.WatermarkHeldBy) > 0:
	case len(ps.WatermarkCutBy) > 0:
		return prose + words.Capital(Brokers(ps.WatermarkCutBy)) + " " + words.Plural(len(ps.WatermarkCutBy), "does", "do") +
			" not keep all of them either, so the logs need a repair first"
	default:
		return prose + "No other replica among these inputs has them"
	}
	return prose + words.Capital(Brokers(ps.WatermarkHeldBy)) + " " + words.Plural(len(ps.WatermarkHeldBy), "has", "have") + " these offsets"
}

// AsFollower says what a replica truncates after its start, when it begins to follow the leader.
func AsFollower(f *model.Follows) string {
	s := fmt.Sprintf("as a follower of broker %s%s, it then ", f.Leader.Name, words.If(f.Guess, " (a guess)", ""))
	if f.Rebuild {
		s += fmt.Sprintf("discards its log and restarts at %d", f.To)
	} else {
		s += fmt.Sprintf("truncates its log to %d", f.To)
	}
	return s + words.If(len(f.Lost) == 0, "", ": "+lostProse(f.Lost)+" ("+GoneRanges(f.Lost)+")")
}

// lostProse counts records by grade: "100 committed records and 3 that may have been committed".
func lostProse(list []model.GoneRecords) string {
	n := map[commitment.Grade]int64{}
	for _, g := range list {
		n[g.Committed] += g.Records
	}
	return words.When(slices.ContainsFunc(list, isEstimated), "about ") + LostCounts(n)
}

func isEstimated(g model.GoneRecords) bool { return g.Of != nil && g.Of.Estimated }

// LostCounts formats numbers of records by whether they were committed.
func LostCounts(n map[commitment.Grade]int64) string {
	var parts []string
	add := func(n int64, one, many string) {
		if n > 0 {
			parts = append(parts, words.Count(n, one, many))
		}
	}
	add(n[commitment.Yes], "committed record", "committed records")
	if len(parts) == 0 {
		add(n[commitment.Unknown], "record that may have been committed", "records that may have been committed")
	} else {
		add(n[commitment.Unknown], "that may have been committed", "that may have been committed")
	}
	if len(parts) == 0 {
		add(n[commitment.No], "record that was never committed", "records that were never committed")
	}
	return words.List(parts)
}

// GoneRanges lists the offsets of removed records. Adjacent ranges are joined.
func GoneRanges(all []model.GoneRecords) string {
	var parts []string
	var from int64
	for i, g := range all {
		if i > 0 && all[i-1].To == g.From {
			parts = parts[:len(parts)-1]
		} else {
			from = g.From
		}
		parts = append(parts, words.Offsets(from, g.To))
	}
	return words.List(FewRanges(parts))
}

// everyDir refers to all log directories of a broker, in the singular or the plural.
func everyDir(b *model.BrokerStart) string {
	return words.Plural(len(b.Dirs), "its log directory", "each of its log directories")
}

// StartFailure says why a broker does not start, or starts without a log directory.
func StartFailure(b *model.BrokerStart, who string) (out Lines) {
	say := func(word, format string, args ...any) { out.At(LevelDamage, word, fmt.Sprintf(format, args...)) }
	reason := b.Reason()
	switch {
	case b.Outcome == broker.BrokerAborts:
		say("FAILS", "%s does not start: %s", who, reason)
	case b.LastDir():
		say("FAILS", "%s stops unless it has other log directories, because %s goes offline: %s", who, everyDir(b), reason)
	case b.Stops():
		say("FAILS", "%s stops, because the directory with its metadata log goes offline: %s", who, reason)
	case b.Outcome == broker.DirOffline:
		say("FAILS", "%s starts without a log directory: %s", who, reason)
	}
	if b.Doubt != "" {
		say(verdict.StartMayFail.Word(), "%s may not come up: %s", who, b.DoubtFile+": "+b.Doubt)
	}
	if b.Advice != "" {
		say("", "%s", b.Advice)
	}
	if b.Order != "" {
		say("", "Or %s.", b.Order)
	}
	if b.Outcome != broker.OK && !b.BeforeLogs && b.Advice == "" && slices.ContainsFunc(b.Dirs, func(d *broker.StartedDir) bool { return d.Marker }) {
		say("", "The failed start removes .kafka_cleanshutdown, so the next start runs log recovery.")
	}
	return out
}

// Stray says why a start takes a directory out of service, and how. It returns "" if the directory stays.
func Stray(ps *model.PartitionStart) string {
	if ps.DeletesStray() {
		return "deleted with its " + words.Records(ps.StrayRecords) + ": " + ps.Stray
	}
	return words.Prefixed("renamed to -stray: ", ps.Stray)
}

// Settings lists which settings in a node's server.properties were compared with its directories, and which could not
// be.
func Settings(b *model.BrokerStart) (out []string) {
	if c := b.Settings; c != nil && len(c.Compared) > 0 {
		out = append(out, c.File+": compared "+words.List(c.Compared))
	}
	if c := b.Settings; c != nil && len(c.NotCompared) > 0 {
		out = append(out, "could not compare "+strings.Join(c.NotCompared, "; "))
	}
	return out
}

// Shutdown says whether a start treats the last shutdown of a log directory as clean.
func Shutdown(d *broker.StartedDir) string {
	switch {
	case d.Clean && d.Marker:
		return "clean shutdown"
	case d.Clean:
		return "assuming a clean shutdown, although .kafka_cleanshutdown is missing"
	case d.Marker:
		return "assuming an unclean shutdown, although .kafka_cleanshutdown exists"
	}
	return "unclean shutdown (no .kafka_cleanshutdown)"
}

// BrokerStart describes the start of a broker, apart from its partitions.
func BrokerStart(b *model.BrokerStart) Lines {
	out := StartFailure(b, "broker "+b.Broker.Name)
	for _, d := range b.Dirs {
		out.Add("log dir", d.LogDir.Path+": "+Shutdown(d))
		for _, text := range d.Ignored {
			out.At(LevelWarning, "", text)
		}
	}
	for _, e := range b.Errors {
		out.At(LevelUnread, "not read", e.Error())
	}
	return out
}

// DirectoryStart describes what a start does to a partition directory, most serious first.
func DirectoryStart(ps *model.PartitionStart) (out Lines) {
	if ps.Loaded == nil {
		return Lines{{"not read", fmt.Sprint(ps.Err), LevelUnread}}
	}
	out.At(LevelDamage, "fails", ps.Why)
	out.At(LevelWarning, "stray", Stray(ps))
	out.Add("uncertain", ps.Unsure)
	for i := range ps.Gone {
		g := &ps.Gone[i]
		out.At(max(LevelNote, LevelLoss.When(g.Counts())), onFirst(i, "removes"), path.Base(g.File)+": "+goneProse(g))
	}
	if ps.BelowWatermark.From < ps.BelowWatermark.To {
		out.At(LevelLoss, "watermark", BelowWatermark(ps))
	}
	switch f := ps.Follows; {
	case f != nil && (f.Rebuild || f.To < ps.LogEndOffset || len(f.Lost) > 0):
		out.At(LevelLoss.When(len(f.Lost) > 0), "afterwards", AsFollower(f))
	case f != nil:
		out.Add("afterwards", "follows broker "+f.Leader.Name+words.If(f.Guess, " (a guess)", "")+" and truncates nothing")
	case ps.LeaderAway != nil:
		out.At(LevelWarning, "afterwards", "add the disk of the leader, broker "+ps.LeaderAway.Name+", to see what it truncates as a follower")
	case ps.Unled:
		out.At(LevelWarning, "afterwards", "there is no leader; the election decides what is lost")
	}
	for i, a := range ps.Actions {
		out.At(LevelWarning.When(verdict.ActionMatters(ps, a)), onFirst(i, "actions"), StartAction(ps, a))
	}
	out.Add("epochs", StartEpochs(ps, 12))
	return out
}

// StartCondition returns the condition on which the predicted starts depend, or "" if there is
// none.
func StartCondition(brokers []*model.BrokerStart) string {
	if slices.ContainsFunc(brokers, func(b *model.BrokerStart) bool { return b.MetadataAbsent }) {
		return "the controllers still have __cluster_metadata-0, which these inputs lack. If the only controller has lost it, a start renames every partition to -stray. kafsck repair plan --rebuild-metadata writes new metadata."
	}
	var refetching []model.BrokerRef
	for _, b := range brokers {
		if b.Refetches && b.MetadataLoss == "" && b.Doubt == "" {
			refetching = append(refetching, b.Broker)
		}
	}
	return Refetching(refetching)
}

// DirsCondition returns the condition for nodes whose configured directories are not all among the inputs, or "".
func DirsCondition(brokers []*model.BrokerStart) string {
	var dirs []string
	for _, b := range brokers {
		if b.Settings != nil && b.Settings.DirsNotGiven != "" {
			dirs = append(dirs, b.Settings.DirsNotGiven+" on node "+b.Broker.Name)
		}
	}
	if len(dirs) == 0 {
		return ""
	}
	return "the other directories of --server-properties are present and intact. These inputs lack " + words.Some(dirs, 3) + ". Add them and run again."
}

// Refetching returns the condition under which nodes can start although their own metadata log is missing or
// unreliable. It returns "" if there are no such nodes.
func Refetching(nodes []model.BrokerRef) string {
	if len(nodes) == 0 {
		return ""
	}
	return "the controllers still have the cluster metadata, and are running first. The metadata log of " + Brokers(nodes) + " is missing, incomplete or contradicted, so it must be fetched again."
}
