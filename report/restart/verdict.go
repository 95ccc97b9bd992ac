package restart

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// safeStart describes a start that does no harm. Nodes with the same description share one headline.
type safeStart struct {
	prose      string // "" if the start is not safe
	controller bool   // the node is a dedicated controller
	bare       bool   // the input has partition directories but no meta.properties or checkpoints
}

// verdicts returns the headlines of all brokers. Brokers whose start is safe share one headline.
// isHeldBack is set if the steps have work to do before any start.
func (t *Starts) verdicts(isHeldBack bool) (out narrate.Blocks) {
	var fine lists.Groups[safeStart, model.BrokerRef]
	for _, b := range t.Brokers {
		lines, ok := t.verdict(b)
		out = append(out, lines...)
		affects := func(e verdict.StartEffects) bool { return slices.Contains(t.tally.Brokers[e], b.Broker) }
		if ok.prose == "" || b.Blocked || slices.ContainsFunc((verdict.StartStale|verdict.StartMixesClusters|verdict.StartEmpties|verdict.StartUnserved|verdict.StartDisagrees).Each(), affects) {
			continue
		}
		fine.Add(ok, b.Broker)
	}
	if n := len(t.leaderless); n > 0 {
		names := t.leaderless
		if n > 4 {
			names = append(names[:3:3], fmt.Sprint(n-3, " more"))
		}
		out.Headline("WAIT", "%s no leader (%s). The order in which the brokers start may decide what is lost, so run kafsck predict leader first",
			words.Count(n, "partition has", "partitions have"), words.List(names))
	}
	for _, e := range (t.tally.Effects & (verdict.StartBlocked | verdict.StartMixesClusters | verdict.StartEmpties | verdict.StartUnserved | verdict.StartDisagrees | verdict.StartStale | verdict.StartUndetermined | verdict.StartPassedOver)).Each() {
		t.effect(&out, e)
	}
	if t.tally.Effects&(verdict.StartForgets|verdict.StartOutdated|verdict.StartPassedOver) != 0 || t.Scope.Wait().Doubts() {
		return out // with these problems, no start can be called safe
	}
	for k, refs := range fine.All {
		n := len(verdict.Union(nil, refs...)) // a broker may have been copied twice
		who, verb := narrate.Brokers(refs), words.Plural(n, "starts", "start")
		switch {
		case k.controller:
			who = nodes("controller", refs)
		case k.bare:
			who, verb = "the copied part of "+who, words.Plural(n, "loads", "load")
		}
		if isHeldBack && !k.controller && !k.bare {
			out.Headline("LOADS", "%s can load %s own logs, but that does not make a start safe; see the steps", who, words.Plural(n, "its", "their"))
			continue
		}
		out.Headline(t.okWord(), "%s %s; %s", who, verb, k.prose)
	}
	return out
}

// okWord returns the status word for a safe start. It is "OK?" instead of "OK" if the prediction
// depends on a condition, which an ONLY IF line then states.
// One broker of several is never OK, because a loss shows only beside the other replicas.
func (t *Starts) okWord() string {
	if t.lacksOtherBrokers() {
		return page.SoFar(t.Scope).Word(verdict.OK)
	}
	return words.If(len(t.conditions()) > 0, t.Scope.Quick.Word("OK?"), page.OkWord(t.Scope))
}

// conditions returns what must be true for the predictions to hold.
func (t *Starts) conditions() (out []string) {
	if t.tally.Effects&(verdict.StartTruncates|verdict.StartPassedOver|verdict.StartStale|verdict.StartForgets|verdict.StartFails) == 0 {
		out = append(out, page.LaterElection(t.Scope))
	}
	return slices.DeleteFunc(append(out, narrate.StartCondition(t.Brokers), narrate.DirsCondition(t.Brokers)), func(s string) bool { return s == "" })
}

// nodes lists the names of nodes after the given noun, such as "controller 1" or "controllers 1 and
// 2". Each name appears once.
func nodes(noun string, refs []model.BrokerRef) string {
	var names []string
	for _, b := range refs {
		names = lists.AppendNew(names, b.Name)
	}
	return words.Named(noun, names, len(names))
}

func (t *Starts) who(b *model.BrokerStart) string {
	return words.If(b.Cluster.IsDedicatedController(b.Started.Broker), "controller ", "broker ") + b.Broker.Name
}

// verdict returns the headlines of one broker. If its start is safe, there are none, and ok describes the start.
func (t *Starts) verdict(b *model.BrokerStart) (out narrate.Blocks, ok safeStart) {
	sum, who := t.total(b), t.who(b)
	say := out.Headline
	if b.MetadataLoss != "" {
		say(verdict.StartForgets.Word(), "%s", b.MetadataLoss+words.If(b.Cluster.UsesZooKeeper() && b.Advice != "", "", ": "+verdict.StartForgets.Meaning()))
	}
	for _, l := range narrate.StartFailure(b, who) {
		say(l.Label, "%s", l.Text)
	}
	after := "starting " + who
	if b.BeforeLogs {
		after = "once that is fixed, starting " + who
	} else if b.Outcome == broker.BrokerAborts && b.Advice != "" {
		after = "even the failing start of " + who
	}
	t.warnOfTruncation(&out, sum, who, b.Outcome == broker.BrokerAborts)
	if d := sum.DeletedStrays; len(d.Files) > 0 {
		say("DELETES", "%s deletes %s with %s, because the cluster metadata does not assign %s to this broker. Copy %[4]s first", after,
			words.Count(len(d.Files), "partition directory", "partition directories"), words.Records(d.Records), words.Plural(len(d.Files), "it", "them"))
	}
	save := &sum.Save
	if len(save.Files) > 0 && save.Records > 0 {
		kind := words.If(save.Records == 1, "lost record", "lost records")
		if !sum.SaveIsLost {
			kind = words.Plural(save.Records, "record", "records") + " that no other replica among these inputs has"
		}
		say("COPY", "%s %s %s %s. Copy %s first", after, actsOn(save.Files), words.Comma(save.Records), kind, words.Plural(len(save.Files), "it", "these"))
		listFiles(&out, save.Files)
	}
	if n := len(sum.DeletedTopics.Files); n > 0 {
		say("DELETES", "%s deletes %s, with %s. If a topic was deleted by mistake, copy its directories first", after, words.Count(n, "directory of a deleted topic", "directories of deleted topics"), words.Records(sum.DeletedTopics.Records))
		listFiles(&out, sum.DeletedTopics.Files)
	}
	if sum.Cut.Logs > 0 {
		say("CUTS", "%s truncates %s: %s (%s)", after, words.Quantity(sum.Cut.Logs, "log"), cutProse(&sum.Cut), firstCut(sum.FirstCut)+words.When(sum.Cut.Logs > 1, ", …"))
		var missing narrate.Blocks
		for _, m := range sum.Missing {
			missing.Text(page.BodyIndent, "%s", watermarkShort(m))
		}
		out.List(missing, maxStartActions, "… and %s more partitions")
	}
	var hidden narrate.Blocks
	for _, h := range sum.Hidden {
		hidden.Headline("HIDES", "after %s, %s ends at offset %d. Offsets %d–%d become unreadable and will be reused. Repair it first with kafsck repair plan", words.If(b.BeforeLogs, "that is fixed and "+who+" starts", who+" starts"), h.Partition, h.From, h.From, h.To-1)
	}
	out.List(hidden, maxStartActions, "… and records of %s more partitions")
	if n := len(sum.Undated); n > 0 {
		say(verdict.StartExpires.Word(), "%s, %s (%s): %s", who, words.Quantity(n, "segment"), sum.Undated[0]+words.When(n > 1, ", …"), verdict.StartExpires.Meaning())
	}
	if sum.Strays > 0 {
		say("STRAY", "%s renames %s to -stray and no longer serves the records there", after, words.Count(sum.Strays, "partition directory", "partition directories"))
	}
	if m := truncatedMetadataLog(b); m != nil {
		say("CUTS", "%s truncates its metadata log %s", after, m.Partition.Dir)
	}
	if sum.Unreadable > 0 {
		say("NOT READ", "%s of %s could not be read", words.Count(sum.Unreadable, "partition directory", "partition directories"), who)
	}
	if failed := t.failedReads(b); len(failed) > 0 {
		more := words.When(len(failed) > 1, fmt.Sprintf(", and %d more", len(failed)-1))
		say("NOT READ", "%s could not be read, so the prediction for %s is uncertain", failed[0].Path+more, who)
	}
	if len(out) > 0 {
		return out, ok
	}
	switch {
	case sum.Uncommitted > 0:
		say("COPY", "%s deletes %s never committed; acks=1 producers may have had an acknowledgement", after, words.Count(sum.Uncommitted, "record that was", "records that were"))
		return out, ok
	case sum.Zeros.Logs > 0:
		ok.prose = zerosProse(&sum.Zeros)
	case t.lacksOtherBrokers():
		ok.prose = "it loads all its records, and the leaders then decide what it truncates"
	default:
		ok.prose = verdict.StartEffects(0).Meaning()
	}
	switch {
	case b.Cluster.IsDedicatedController(b.Started.Broker):
		ok.controller = true
	case slices.ContainsFunc(b.Dirs, func(d *broker.StartedDir) bool { return d.LogDir.Bare }):
		ok.bare = true
		ok.prose += "; a real start also needs meta.properties (see below)"
	case sum.LeaderAway > 0 || sum.Replicated > 0 && t.alone(b):
		ok.prose += "; add the leader's disk to see what it truncates as a follower"
	}
	return nil, ok
}

// failedReads returns the read errors in a broker's log directories, except those inside a partition directory.
func (t *Starts) failedReads(b *model.BrokerStart) (out []logdir.PathError) {
	for _, e := range t.Errors {
		inPartition := false
		of := false
		for _, d := range b.Dirs {
			path := d.LogDir.Path
			root := path + "/"
			of = of || path == "." || path == "" || strings.HasPrefix(e.Path, root)
			for _, p := range d.Partitions {
				inPartition = inPartition || e.Path == p.Partition.Dir || strings.HasPrefix(e.Path, p.Partition.Dir+"/")
			}
		}
		if of && !inPartition && !slices.ContainsFunc(out, func(x logdir.PathError) bool { return x.Path == e.Path }) {
			out = append(out, e)
		}
	}
	return out
}

// alone reports whether no other broker of the cluster is among the inputs.
func (t *Starts) alone(b *model.BrokerStart) bool {
	return !slices.ContainsFunc(t.Brokers, func(o *model.BrokerStart) bool { return o != b && o.Cluster == b.Cluster })
}

// warnOfTruncation warns that a broker truncates lost records as soon as it follows its leader.
func (t *Starts) warnOfTruncation(out *narrate.Blocks, sum *verdict.NodeStart, who string, aborts bool) {
	k := &sum.Follower
	if len(k.Partitions) == 0 {
		return
	}
	var where words.Phrases
	for i, name := range k.Partitions {
		where.Add(name + ": " + narrate.GoneRanges(k.Records[i]))
	}
	if len(where) > 4 {
		where = []string{"in " + words.Partitions(len(where))}
	}
	leader := narrate.Brokers(k.Leaders) + words.When(k.Guess, " (guessed to be leading)")
	out.Headline("KEEP STOPPED", "%s: %s it %s what %s %s: %s (%s)", who, words.If(aborts, "once it is able to start,", "if it starts,"),
		words.If(k.Guess, "may truncate", "truncates"), leader, words.Plural(len(k.Leaders), "lacks", "lack"), k.Lost.Phrase(), strings.Join(where, "; "))
}

// firstCut names a truncated partition, and the offsets if they are known.
func firstCut(s verdict.PartitionSpan) string {
	return s.Partition + words.When(s.From < s.To, ", "+words.Offsets(s.From, s.To))
}

// actsOn returns the verb phrase that says whether a start deletes or truncates the given files.
func actsOn(save []verdict.DoomedFile) string {
	deletes := 0
	for _, f := range save {
		if f.Deleted {
			deletes++
		}
	}
	one, many := doomedNouns(save)
	switch cuts := len(save) - deletes; {
	case deletes == 0:
		return "truncates " + words.Count(cuts, "file that holds", "files that hold")
	case cuts > 0:
		return fmt.Sprintf("deletes %s and truncates %d more, which together hold", words.Quantity(deletes, "file"), cuts)
	}
	return "deletes " + words.Count(deletes, one+" that holds", many+" that hold")
}

// listFiles lists files with the offsets that they hold.
func listFiles(out *narrate.Blocks, files []verdict.DoomedFile) {
	var items narrate.Blocks
	for _, f := range files {
		items.Command(9, "", f.Path+"  "+savedProse(&f))
	}
	out.List(items, maxStartActions, "… and %s more")
}

func truncatedMetadataLog(b *model.BrokerStart) *broker.StartedPartition {
	for _, d := range b.Dirs {
		if d.Metadata != nil && d.Metadata.Loaded != nil && verdict.LoadCuts(d.Metadata) {
			return d.Metadata
		}
	}
	return nil
}
