package restart

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"kafsck/broker"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/report/terminal"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

// Catchups prints what followers truncate and fetch, and how long that takes.
type Catchups struct {
	Paths    *page.Paths
	Scope    *page.Scope
	Plan     *predict.CatchupPlan
	InForce  []predict.ThrottleInForce
	Follower *int32 // the broker of --follower, or nil
	Version  broker.Version
	// Assumed is set if --kafka was not given.
	Assumed  bool
	Clusters []*model.Cluster
	All      bool
	// Reported is what kafsck loss reports for the same partitions.
	Reported verdict.Totals
}

// Limits on what is printed by default.
const (
	maxCatchupRows  = 20 // rows in the table of one broker
	maxCatchupNotes = 3  // explanations below the rows of one table
	maxUnpredicted  = 5
	maxInForce      = 5
)

// Print writes the text.
func (t *Catchups) Print(w io.Writer) error {
	var out narrate.Blocks
	paths := t.Paths
	out.Verbatim(append(page.ClustersApart(t.Clusters), page.NewerHeadline(paths)...)...)
	if t.Assumed {
		out.Verbatim(page.ReleaseHints(t.Clusters)...)
	}
	extend := slices.ContainsFunc(t.Plan.Followers, func(f predict.TimedCatchup) bool { return f.Extend })
	if extend {
		extendFirst(&out)
	}
	out = append(out, t.verdict()...)
	out.Verbatim(page.HotCopyLines(t.Scope, "The copies end at different times, so in-sync replicas are treated as equal to their leader.")...)
	var details narrate.Blocks
	for b := range lists.Pointers(t.Plan.Brokers) {
		if !verdict.CaughtUp(b) || t.All {
			t.broker(&details, b)
		}
	}
	var hint []string
	topics := t.byTopic()
	tooMany := topics.partitions > maxCatchupRows && !page.ShowsDetail(paths)
	if !t.All && (tooMany || page.ShouldFold(paths, topics.partitions, terminal.Render(slices.Concat(out, details)))) {
		details, hint = t.summary(topics), page.UnfoldHint(paths, topics.example, "predict", "catchup")
	}
	out = append(out, details...)
	t.unpredicted(&out)
	t.inForce(&out)
	t.throttles(&out)
	lines := page.Paragraphs(terminal.Render(out), append([]string{page.CheckedLine(t.Scope)}, hint...))
	if extend || t.drops() {
		lines = append(lines, runbook.ToVerdict(page.Commands(paths)).Lines(false)...)
	}
	return page.Write(w, lines)
}

// extendFirst warns that the prediction shows the worst outcome of a crash.
func extendFirst(out *narrate.Blocks) {
	out.Headline("EXTEND FIRST", "%s. This prediction assumes that worst case. To prevent it, extend the replicas first.", narrate.ShortestMayLead)
}

// showsAll reports whether --all or --full was given.
func (t *Catchups) showsAll() bool { return t.All || page.ShowsAll(t.Paths) }

// drops reports whether any follower discards records that its leader lacks.
func (t *Catchups) drops() bool {
	return slices.ContainsFunc(t.Plan.Brokers, func(b predict.BrokerCatchup) bool { return narrate.LostCounts(b.Lost) != "" })
}

// verdict returns the headlines: one for each broker that has to fetch or truncate.
func (t *Catchups) verdict() (out narrate.Blocks) {
	var synced []model.BrokerRef
	for b := range lists.Pointers(t.Plan.Brokers) {
		if verdict.CaughtUp(b) {
			if !b.Moves {
				synced = lists.AppendNew(synced, b.Follower)
			}
			continue
		}
		t.lossHeadline(&out, b)
		out.Headline(t.label(b), "%s", t.describeWork(b))
	}
	if t.drops() && t.Reported.Partitions > 0 {
		out.Headline("LOST SO FAR", "%s. The numbers above count each replica separately, "+
			"and include markers, aborted records and internal topics.", t.Reported.Phrase())
	}
	if len(synced) > 0 && (len(out) == 0 || t.Follower == nil) {
		out.Headline("IN SYNC   ", "%s %s everything that the leaders have", narrate.Brokers(synced), words.Plural(len(synced), "has", "have"))
	}
	if n := len(t.Plan.Untold); n > 0 {
		out.Headline("NOT KNOWN ", "%s cannot be predicted: the leader's log is missing, or a log could not be read", words.Count(n, "replica or partition", "replicas or partitions"))
	}
	if n := t.Scope.Errors; n > 0 {
		out.Headline("NOT READ  ", "%s could not be read (see stderr), so this prediction may be wrong", words.Count(n, "file or directory", "files and directories"))
	}
	switch {
	case len(out) > 0:
	case t.Follower != nil:
		out.Headline("NOTHING   ", "broker %d has no follower replica among these inputs", *t.Follower)
	default:
		out.Headline("NOTHING   ", "no follower among these inputs")
	}
	return out
}

// lossHeadline reports the records that a broker discards and its leaders lack.
func (t *Catchups) lossHeadline(out *narrate.Blocks, b *predict.BrokerCatchup) {
	what := narrate.LostCounts(b.Lost)
	if what == "" {
		return
	}
	counts := b.Lost[commitment.Yes]+b.Lost[commitment.Unknown] > 0
	var where, internal words.Phrases
	var leaders []model.BrokerRef
	guess := false
	for _, f := range t.replicasOf(b) {
		lost := f.Lost
		if counts {
			lost = possiblyCommitted(lost)
		}
		if len(lost) == 0 {
			continue
		}
		if place := f.Partition + ": " + narrate.GoneRanges(lost); verdict.IsInternal(f.Topic) {
			internal.Add(place)
		} else {
			where.Add(place)
		}
		guess = guess || f.Guess
		leaders = lists.AppendNew(leaders, f.Leader)
	}
	if where.Add(internal...); len(where) > 4 {
		where = []string{"in " + words.Partitions(len(where))}
	}
	lack := words.If(len(leaders) > 1, "lack", "lacks")
	who := narrate.Brokers(leaders)
	if guess {
		who += " (guessed to be leading)"
	}
	out.Headline("TRUNCATES ", "broker %s truncates what %s %s: %s (%s)%s", b.Follower.Name, who, lack, what, strings.Join(where, "; "),
		words.When(counts, ". They have to be saved first"))
}

func (t *Catchups) label(b *predict.BrokerCatchup) string {
	switch {
	case b.Moves && b.Never == 0:
		return "MOVE      "
	case b.Never > 0:
		return "NEVER?    "
	case b.Replicas[broker.Stuck] > 0:
		return "STUCK     "
	case b.Replicas[broker.Rebuild] > 0:
		return "REBUILD   "
	case b.FetchBytes == 0:
		return "TRUNCATES "
	}
	return "CATCH UP  "
}

// describeWork says how much a broker has to fetch, how long that takes, and how much disk it needs.
func (t *Catchups) describeWork(b *predict.BrokerCatchup) string {
	var parts words.Phrases
	who := "broker " + b.Follower.Name
	if b.Moves {
		who += "'s move between disks"
	}
	amount := words.Bytes(b.FetchBytes)
	if b.Absent {
		amount = "at most " + amount
	}
	switch {
	case b.Never > 0:
		parts.Addf("%s may never catch up (%s to fetch %s): %s", who, amount, t.rates(b), t.requiredRate(b))
	case b.FetchBytes == 0:
		parts.Addf("%s truncates %s and has nothing to fetch", who, words.Bytes(b.CutBytes+b.DeletedBytes))
	case math.IsNaN(b.Seconds) && b.Rate+b.LeaderRate > 0:
		parts.Addf("%s has %s to fetch; the time is unknown, because some of its replicas are not throttled", who, amount)
	case math.IsNaN(b.Seconds):
		parts.Addf("%s has %s to %s; the time is unknown without a throttle", who, amount, words.If(b.Moves, "copy", "fetch"))
	default:
		parts.Addf("%s copies %s in %s %s", who, amount, words.Duration(b.Seconds), t.rates(b))
	}
	if n := b.Replicas[broker.Stuck]; n > 0 {
		parts.Add(words.Count(n, "partition gets stuck", "partitions get stuck"))
	}
	if n := b.Replicas[broker.Rebuild]; n > 0 {
		parts.Add(words.Count(n, "partition is rebuilt from scratch", "partitions are rebuilt from scratch"))
	}
	if n := b.Truncated; n > 0 && b.FetchBytes > 0 && narrate.LostCounts(b.Lost) == "" {
		parts.Add(words.Count(n, "partition is truncated first", "partitions are truncated first"))
	}
	var peak int64
	grows := false
	for _, d := range b.Dirs {
		peak += d.Peak
		grows = grows || d.Grows
	}
	text := "peak disk use " + words.When(grows, "at least ") + words.Bytes(peak)
	return strings.Join(append(parts, text), "; ")
}

// rates says which throttles limit a broker.
func (t *Catchups) rates(b *predict.BrokerCatchup) string {
	var parts words.Phrases
	if b.Rate > 0 {
		parts.Add(rateText(b.Rate))
	}
	if b.LeaderRate > 0 {
		parts.Add(rateText(b.LeaderRate) + " per leader")
	}
	s := "at " + strings.Join(parts, " and ")
	if b.InForce {
		s += " (already set in the cluster)"
	}
	if b.Write > 0 {
		s += ", with " + rateText(b.Write) + " of new data"
	}
	return s
}

// requiredRate says how high a throttle has to be for a broker to catch up at all.
func (t *Catchups) requiredRate(b *predict.BrokerCatchup) string {
	if len(b.Needs) == 0 {
		return "new writes use up the entire throttle"
	}
	n := &b.Needs[0]
	s := throttleName(n) + " must be above " + rateText(n.Rate)
	if rest := len(b.Needs) - 1; rest > 0 {
		s += " (and " + words.Quantity(rest, "more throttle") + ")"
	}
	if !math.IsInf(n.AtTwice, 0) && !math.IsNaN(n.AtTwice) {
		s += "; at twice that it takes " + words.Duration(n.AtTwice)
	}
	return s
}

func throttleName(n *predict.Need) string {
	switch n.Side {
	case "leader":
		return "the throttle of leader " + n.Broker.Name
	case "move":
		return "its throttle for moves"
	}
	return "its throttle"
}

// broker describes one broker: a table of its partitions, its disk use, and what it truncates.
func (t *Catchups) broker(out *narrate.Blocks, b *predict.BrokerCatchup) {
	title := "broker " + b.Follower.Name
	if b.Moves {
		title += ", -future copies"
	}
	if b.Absent {
		title += ": its disks are not among these inputs and are counted as empty"
	}
	out.Gap()
	out.Text(0, "%s", title)
	rows := slices.DeleteFunc(t.replicasOf(b), func(f *predict.TimedCatchup) bool { return f.Way == broker.InSync && !f.Truncates() && !t.All })
	tab := narrate.Table{Header: []string{"PARTITION", ">LEADER", ">LOG END", ">TRUNCATE TO", "THEN", ">FETCH FROM", ">TO FETCH", ">DROPPED", ">TIME"},
		Limit: terminal.Limit(maxCatchupRows, t.showsAll()), More: fmt.Sprintf("… the %d largest; %%s more with --full or --json", maxCatchupRows)}
	folded := len(rows) > maxCatchupRows && !t.showsAll()
	if folded {
		lists.SortStableBy(rows, func(f *predict.TimedCatchup) int64 { return -f.FetchBytes })
	}
	notes := 0
	for _, f := range rows {
		cut := words.If(f.Truncates(), fmt.Sprint(f.TruncateTo), "-")
		leader := f.Leader.Name + words.When(f.Guess, "?")
		end := fmt.Sprint(f.LogEnd)
		if f.State == model.FollowerEmpty || f.State == model.FollowerAbsent {
			end = "-"
		}
		tab.Add(f.Partition, leader, end, cut, wayText(f), fmt.Sprint(f.FetchFrom), words.Bytes(f.FetchBytes), words.Bytes(f.ThrownAway()), timeText(f.Seconds))
		if (f.Why != "" || f.State == model.FollowerEmpty || f.CutByStart.From < f.CutByStart.To) && (notes < maxCatchupNotes || t.showsAll()) {
			notes++
			lists.LastOrNil(tab.Rows).Notes = []string{t.explainReplica(f)}
		}
	}
	if len(rows) > 1 {
		tab.Total = []string{"total", "", "", "", "", "", words.Bytes(b.FetchBytes), words.Bytes(b.CutBytes + b.DeletedBytes), timeText(b.Seconds)}
	}
	out.Table(2, tab)
	cutOnly := 0
	for _, f := range rows {
		if f.Way == broker.InSync && f.Truncates() {
			cutOnly++
		}
	}
	if n := b.Replicas[broker.InSync] - cutOnly; n > 0 && !folded && !t.All {
		out.Text(2, "%s in sync", words.Count(n, "other partition is", "other partitions are"))
	}
	for _, d := range b.Dirs {
		least := words.When(d.Grows, "at least ")
		out.Text(2, "%s: these partitions use %s now, %s%s at the peak, and %s%s after catching up.",
			cmp.Or(d.Path, "an unknown disk"), words.Bytes(d.Now), least, words.Bytes(d.Peak), least, words.Bytes(d.After))
	}
	if b.CutBytes > 0 {
		out.Text(2, "Truncation removes %s at once. Copy the files before the broker starts.", words.Bytes(b.CutBytes))
	}
	if b.DeletedBytes > 0 {
		out.Text(2, "Segments of %s are renamed to .deleted and removed after %s, or sooner if the broker restarts. If you may need them, copy them before it starts.",
			words.Bytes(b.DeletedBytes), words.Duration(t.Plan.Rates.DeleteDelay.Seconds()))
	}
	t.guesses(out, b)
}

func wayText(f *predict.TimedCatchup) string {
	switch f.Way {
	case broker.InSync:
		if f.Truncates() {
			return "nothing"
		}
		return "in sync"
	case broker.Stuck:
		return fmt.Sprintf("stuck at %d", f.StuckAt)
	case broker.Rebuild:
		return "rebuild"
	}
	return "catch up"
}

// explainReplica explains why a replica is rebuilt or stuck, and what its own start truncates.
func (t *Catchups) explainReplica(f *predict.TimedCatchup) string {
	s := f.Why
	switch f.State {
	case model.FollowerEmpty:
		s = "the broker has no replica of this partition yet"
	case model.FollowerAbsent:
		s = fmt.Sprintf("the leader's log starts at %d", f.FetchFrom)
	}
	if f.EmptyDeleted >= 0 {
		s += fmt.Sprintf("; offset %d is inside a batch, so the first segment will be %020d.log", f.FetchFrom, f.FirstSegment)
	}
	if cut := f.CutByStart; cut.From < cut.To {
		s += words.If(s == "", "", "; ") + "the broker's start already truncates " + words.Offsets(cut.From, cut.To) + "; see " + t.Paths.Again("predict", "start")
	}
	return s
}

// guesses says for how many partitions the leader is a guess, with one example.
func (t *Catchups) guesses(out *narrate.Blocks, b *predict.BrokerCatchup) {
	n, why := 0, ""
	for _, f := range t.replicasOf(b) {
		if f.Guess && f.Way != broker.InSync {
			if n++; n == 1 {
				why = fmt.Sprintf("broker %s for %s (%s)", f.Leader.Name, f.Partition, f.LeaderWhy)
			}
		}
	}
	if n == 1 {
		out.Text(2, "The leader is a guess: %s. Use --leader PARTITION=ID to choose another.", why)
	} else if n > 1 {
		out.Text(2, "The leader is a guess for %s partitions, such as %s. Use --leader PARTITION=ID to choose another.", words.Comma(n), why)
	}
}

// unpredicted lists the partitions that cannot be predicted.
func (t *Catchups) unpredicted(out *narrate.Blocks) {
	out.Gap()
	alone := 0
	untold := t.Plan.Untold
	for i, u := range untold {
		if i == maxUnpredicted && !t.All {
			out.Text(2, "… and %s more with --all", words.Comma(len(untold)-i))
			return
		}
		out.Headline(u.Partition+"  not predicted:", "%s", u.Why)
		if u.Alone {
			alone++
		}
	}
	if alone > 0 {
		out.Text(0, "No other replica %s is among the inputs. Add the log directories of the other brokers.", words.Plural(len(untold), "of it", "of these partitions"))
	}
	if len(untold) > alone {
		out.Text(0, "Use --leader PARTITION=ID to name a leader whose log is among the inputs.")
	}
}

// rateText formats a rate in the unit in which it is a round number.
func rateText(r float64) string {
	for _, u := range []struct {
		name string
		size float64
	}{{"GiB/s", 1 << 30}, {"MiB/s", 1 << 20}, {"KiB/s", 1 << 10}, {"GB/s", 1e9}, {"MB/s", 1e6}, {"kB/s", 1e3}} {
		if v := r / u.size; v >= 1 && v*10 == math.Trunc(v*10) {
			return humanize.Ftoa(v) + " " + u.name
		}
	}
	return words.Bytes(int64(r)) + "/s"
}

// timeText formats a duration for a table cell.
func timeText(seconds float64) string {
	switch {
	case math.IsNaN(seconds):
		return "?"
	case math.IsInf(seconds, 1):
		return "never"
	case seconds == 0:
		return "-"
	}
	return words.Duration(seconds)
}

// replicasOf returns the replicas that b sums up.
func (t *Catchups) replicasOf(b *predict.BrokerCatchup) (list []*predict.TimedCatchup) {
	for f := range lists.Pointers(t.Plan.Followers) {
		if f.Follower == b.Follower && (f.State == model.FollowerFuture) == b.Moves {
			list = append(list, f)
		}
	}
	return list
}
