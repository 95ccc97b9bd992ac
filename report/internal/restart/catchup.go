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
	"kafsck/commitment"
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/terminal"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// Catchups prints what followers throw away and fetch, and how long it takes.
type Catchups struct {
	Paths    *page.Paths
	Scope    *page.Scope
	Plan     *incident.CatchupPlan
	InForce  []incident.ThrottleInForce
	Follower *int32 // asked for
	Version  broker.Version
	// Assumed: nobody has named the release.
	Assumed  bool
	Clusters []*incident.Cluster
	All      bool
	// Reported is what kafsck loss reports for the same partitions.
	Reported verdict.Totals
}

// What is shown without All.
const (
	maxCatchupRows  = 20 // of a broker's table
	maxCatchupNotes = 3  // reasons of rebuilds
	maxUntold       = 5
	maxInForce      = 5
)

// Print writes the text.
func (t *Catchups) Print(w io.Writer) error {
	var out narrate.Blocks
	out.Verbatim(append(page.ClustersApart(t.Clusters), page.NewerHeadline(t.Paths)...)...)
	if t.Assumed {
		out.Verbatim(page.ReleaseHints(t.Clusters)...)
	}
	extend := slices.ContainsFunc(t.Plan.Followers, func(f incident.TimedCatchup) bool { return f.Extend })
	if extend {
		extendFirst(&out)
	}
	out = append(out, t.verdict()...)
	out.Verbatim(page.HotCopyLines(t.Scope, "In-sync replicas count as equal to their leader, wherever their copies end.")...)
	for i := range t.Plan.Brokers {
		if b := &t.Plan.Brokers[i]; !verdict.CaughtUp(b) || t.All {
			t.broker(&out, b)
		}
	}
	t.unpredicted(&out)
	t.inForce(&out)
	t.throttles(&out)
	lines := page.Paragraphs(terminal.Render(out), []string{page.CheckedLine(t.Scope)})
	if extend {
		lines = append(lines, page.NextSteps(page.ExtendCommand(t.Paths, t.Scope))...)
	} else if t.drops() {
		lines = append(lines, page.NextSteps(t.Paths.Again("loss"))...)
	}
	return page.Write(w, lines)
}

// extendFirst warns that the prediction shows the worst outcome of a crash.
func extendFirst(out *narrate.Blocks) {
	out.Headline("EXTEND FIRST", "%s. This prediction is for that case; an extension of the replicas prevents it.", narrate.ShortestMayLead)
}

// drops reports whether any follower discards records that its leader lacks.
func (t *Catchups) drops() bool {
	return slices.ContainsFunc(t.Plan.Brokers, func(b incident.BrokerCatchup) bool { return narrate.LostCounts(b.Lost) != "" })
}

// verdict is one sentence for each broker that has something to do.
func (t *Catchups) verdict() (out narrate.Blocks) {
	var synced []incident.BrokerRef
	for i := range t.Plan.Brokers {
		b := &t.Plan.Brokers[i]
		if verdict.CaughtUp(b) {
			if !b.Moves && !slices.Contains(synced, b.Follower) {
				synced = append(synced, b.Follower)
			}
			continue
		}
		t.lossHeadline(&out, b)
		out.Headline(t.label(b), "%s", t.sentence(b))
	}
	if t.drops() && t.Reported.Partitions > 0 {
		out.Headline("LOST NOW  ", "%s, as kafsck loss counts. The numbers above count a record once for each broker that drops it, "+
			"and include transaction markers, aborted records and Kafka's own topics.", t.Reported.Phrase())
	}
	if len(synced) > 0 && (len(out) == 0 || t.Follower == nil) {
		out.Headline("IN SYNC   ", "%s %s everything%s", narrate.Brokers(synced), words.Plural(len(synced), "has", "have"), words.If(len(out) == 0, " that the leaders have", ""))
	}
	if n := len(t.Plan.Untold); n > 0 {
		out.Headline("NOT KNOWN ", "%s without a leader's log to fetch from, or with a log that could not be read", words.Count(n, "replica or partition", "replicas or partitions"))
	}
	if n := t.Scope.Errors; n > 0 {
		out.Headline("NOT READ  ", "%s (named on stderr): this prediction may be wrong", words.Count(n, "file or directory", "files and directories"))
	}
	switch {
	case len(out) > 0:
	case t.Follower != nil:
		out.Headline("NOTHING   ", "no replica of broker %d that follows among these inputs", *t.Follower)
	default:
		out.Headline("NOTHING   ", "no follower among these inputs")
	}
	return out
}

// lossHeadline reports the records that a broker discards and its leaders lack.
func (t *Catchups) lossHeadline(out *narrate.Blocks, b *incident.BrokerCatchup) {
	what := narrate.LostCounts(b.Lost)
	if what == "" {
		return
	}
	counts := b.Lost[commitment.Yes]+b.Lost[commitment.Unknown] > 0
	var where, internal []string
	var leaders []incident.BrokerRef
	guess := false
	for i := range t.Plan.Followers {
		f := &t.Plan.Followers[i]
		if f.Follower != b.Follower || (f.State == incident.FollowerFuture) != b.Moves {
			continue
		}
		lost := f.Lost
		if counts {
			lost = counting(lost)
		}
		if len(lost) == 0 {
			continue
		}
		if place := f.Partition + ": " + narrate.GoneRanges(lost); verdict.IsInternal(f.Topic) {
			internal = append(internal, place)
		} else {
			where = append(where, place)
		}
		guess = guess || f.Guess
		if !slices.Contains(leaders, f.Leader) {
			leaders = append(leaders, f.Leader)
		}
	}
	if where = append(where, internal...); len(where) > 4 {
		where = append(where[:3], fmt.Sprintf("and %d partitions more", len(where)-3))
	}
	lack := words.If(len(leaders) > 1, "lack", "lacks")
	who := narrate.Brokers(leaders)
	if guess {
		who += " (guessed to lead)"
	}
	out.Headline("CUTS      ", "broker %s drops %s, which %s %s (%s)%s", b.Follower.Name, what, who, lack, strings.Join(where, "; "),
		words.If(counts, ": keep it stopped until they are saved or it is elected", ""))
}

func (t *Catchups) label(b *incident.BrokerCatchup) string {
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
		return "CUTS      "
	}
	return "CATCH UP  "
}

func (t *Catchups) sentence(b *incident.BrokerCatchup) string {
	var parts []string
	who := "broker " + b.Follower.Name
	if b.Moves {
		who += "'s copying between its disks"
	}
	amount := words.Bytes(b.FetchBytes)
	if b.Absent {
		amount = "at most " + amount
	}
	switch {
	case b.Never > 0:
		parts = append(parts, fmt.Sprintf("%s may never catch up (%s to fetch %s): %s", who, amount, t.rates(b), t.need(b)))
	case b.FetchBytes == 0:
		parts = append(parts, fmt.Sprintf("%s cuts %s off and has nothing to fetch", who, words.Bytes(b.CutBytes+b.DeletedBytes)))
	case math.IsNaN(b.Seconds) && b.Rate+b.LeaderRate > 0:
		parts = append(parts, fmt.Sprintf("%s has %s to fetch; some of its replicas are under no throttle, so the time is unknown", who, amount))
	case math.IsNaN(b.Seconds):
		parts = append(parts, fmt.Sprintf("%s has %s to %s; no throttle is given, so the time is unknown", who, amount, words.If(b.Moves, "copy", "fetch")))
	default:
		parts = append(parts, fmt.Sprintf("%s catches up %s in %s %s", who, amount, words.Duration(b.Seconds), t.rates(b)))
	}
	if n := b.Replicas[broker.Stuck]; n > 0 {
		parts = append(parts, words.Count(n, "partition gets stuck", "partitions get stuck"))
	}
	if n := b.Replicas[broker.Rebuild]; n > 0 {
		parts = append(parts, words.Count(n, "partition is rebuilt from scratch", "partitions are rebuilt from scratch"))
	}
	if n := b.Truncated; n > 0 && b.FetchBytes > 0 && narrate.LostCounts(b.Lost) == "" {
		parts = append(parts, words.Count(n, "partition cuts its log first", "partitions cut their logs first"))
	}
	var peak int64
	grows := false
	for _, d := range b.Dirs {
		peak += d.Peak
		grows = grows || d.Grows
	}
	text := "peak disk " + words.Bytes(peak)
	if grows {
		text = "peak disk at least " + words.Bytes(peak)
	}
	return strings.Join(append(parts, text), "; ")
}

// rates says what limits a broker.
func (t *Catchups) rates(b *incident.BrokerCatchup) string {
	var parts []string
	if b.Rate > 0 {
		parts = append(parts, rateText(b.Rate))
	}
	if b.LeaderRate > 0 {
		parts = append(parts, rateText(b.LeaderRate)+" a leader")
	}
	s := "at " + strings.Join(parts, " and ")
	if b.InForce {
		s += " (set already, by the metadata)"
	}
	if b.Write > 0 {
		s += ", with " + rateText(b.Write) + " of new data"
	}
	return s
}

func (t *Catchups) need(b *incident.BrokerCatchup) string {
	if len(b.Needs) == 0 {
		return "its share is used up by new data"
	}
	n := &b.Needs[0]
	s := fmt.Sprintf("%s must be above %s", needFlag(n), rateText(n.Rate))
	if rest := len(b.Needs) - 1; rest > 0 {
		s += fmt.Sprintf(" (and %s)", words.Count(rest, "more throttle", "more throttles"))
	}
	if !math.IsInf(n.AtTwice, 0) && !math.IsNaN(n.AtTwice) {
		s += fmt.Sprintf("; at twice that it takes %s", words.Duration(n.AtTwice))
	}
	return s
}

func needFlag(n *incident.Need) string {
	switch n.Side {
	case "leader":
		return "the throttle of leader " + n.Broker.Name
	case "move":
		return "its throttle for moves"
	}
	return "its throttle"
}

// broker is the table of one broker, its disks, and what is thrown away.
func (t *Catchups) broker(out *narrate.Blocks, b *incident.BrokerCatchup) {
	title := "broker " + b.Follower.Name
	if b.Moves {
		title += ", -future copies"
	}
	if b.Absent {
		title += ": its disks are not among these inputs and are counted as empty"
	}
	out.Gap()
	out.Text(0, "%s", title)
	var rows []*incident.TimedCatchup
	for i := range t.Plan.Followers {
		f := &t.Plan.Followers[i]
		if f.Follower == b.Follower && (f.State == incident.FollowerFuture) == b.Moves && (f.Way != broker.InSync || f.Truncates() || t.All) {
			rows = append(rows, f)
		}
	}
	tab := narrate.Table{Header: []string{"PARTITION", ">LEADER", ">LOG END", ">CUT TO", "THEN", ">FETCH FROM", ">TO FETCH", ">THROWN AWAY", ">TIME"},
		Limit: terminal.Limit(maxCatchupRows, t.All), More: fmt.Sprintf("… the %d largest; %%s more with --all or --json", maxCatchupRows)}
	folded := len(rows) > maxCatchupRows && !t.All
	if folded {
		slices.SortStableFunc(rows, func(a, b *incident.TimedCatchup) int { return cmp.Compare(b.FetchBytes, a.FetchBytes) })
	}
	notes := 0
	for _, f := range rows {
		cut := "-"
		if f.Truncates() {
			cut = fmt.Sprint(f.TruncateTo)
		}
		leader := f.Leader.Name
		if f.Guess {
			leader += "?"
		}
		end := fmt.Sprint(f.LogEnd)
		if f.State == incident.FollowerEmpty || f.State == incident.FollowerAbsent {
			end = "-"
		}
		tab.Add(f.Partition, leader, end, cut, wayText(f), fmt.Sprint(f.FetchFrom), words.Bytes(f.FetchBytes), words.Bytes(f.ThrownAway()), timeText(f.Seconds))
		if (f.Why != "" || f.State == incident.FollowerEmpty || f.CutByStart.From < f.CutByStart.To) && (notes < maxCatchupNotes || t.All) {
			notes++
			tab.Rows[len(tab.Rows)-1].Notes = []string{t.sentenceOf(f)}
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
		least := words.If(d.Grows, "at least ", "")
		out.Text(2, "%s: .log files of these partitions %s now, %s%s at the peak, %s%s when all is fetched and the old segments are gone.",
			cmp.Or(d.Path, "a disk that is not known"), words.Bytes(d.Now), least, words.Bytes(d.Peak), least, words.Bytes(d.After))
	}
	if b.CutBytes > 0 {
		out.Text(2, "%s are cut off inside a file and gone at once: copy the files before the broker starts.", words.Bytes(b.CutBytes))
	}
	if b.DeletedBytes > 0 {
		out.Text(2, "%s are renamed .deleted and removed after %s, or at once when the broker restarts: copy them before it starts if anybody may need them.",
			words.Bytes(b.DeletedBytes), words.Duration(t.Plan.Rates.DeleteDelay.Seconds()))
	}
	t.guesses(out, b)
}

func wayText(f *incident.TimedCatchup) string {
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

// sentenceOf explains a rebuild, a replica that gets stuck, and what its own start cuts.
func (t *Catchups) sentenceOf(f *incident.TimedCatchup) string {
	s := f.Why
	switch f.State {
	case incident.FollowerEmpty:
		s = "its disks hold no replica of it"
	case incident.FollowerAbsent:
		s = fmt.Sprintf("the leader's log starts at %d", f.FetchFrom)
	}
	if f.EmptyDeleted >= 0 {
		s += fmt.Sprintf("; offset %d lies inside a batch, so that its first segment is %020d.log", f.FetchFrom, f.FirstSegment)
	}
	if cut := f.CutByStart; cut.From < cut.To {
		if s != "" {
			s += "; "
		}
		s += fmt.Sprintf("its own start cuts %s off already: %s", words.Offsets(cut.From, cut.To), t.Paths.Again("predict", "start"))
	}
	return s
}

// guesses names one leader that is a guess.
func (t *Catchups) guesses(out *narrate.Blocks, b *incident.BrokerCatchup) {
	n, why := 0, ""
	for i := range t.Plan.Followers {
		if f := &t.Plan.Followers[i]; f.Follower == b.Follower && f.Guess && f.Way != broker.InSync && (f.State == incident.FollowerFuture) == b.Moves {
			if n++; n == 1 {
				why = fmt.Sprintf("%s from broker %s: %s", f.Partition, f.Leader.Name, f.LeaderWhy)
			}
		}
	}
	if n == 1 {
		out.Text(2, "The leader is a guess. %s. --leader PARTITION=ID takes another.", why)
	} else if n > 1 {
		out.Text(2, "The leader is a guess for %s partitions, such as %s. --leader PARTITION=ID takes another.", words.Comma(n), why)
	}
}

// unpredicted lists the partitions that cannot be predicted.
func (t *Catchups) unpredicted(out *narrate.Blocks) {
	out.Gap()
	alone := 0
	for i, u := range t.Plan.Untold {
		if i == maxUntold && !t.All {
			out.Text(2, "… and %s more with --all", words.Comma(len(t.Plan.Untold)-i))
			return
		}
		out.Headline(u.Partition+"  not predicted:", "%s", u.Why)
		if u.Alone {
			alone++
		}
	}
	if alone > 0 {
		out.Text(0, "No other replica %s is among the inputs, which could lead instead: give the log directories of the other brokers as well.", words.Plural(len(t.Plan.Untold), "of it", "of these partitions"))
	}
	if len(t.Plan.Untold) > alone {
		out.Text(0, "Name a leader whose log is among the inputs: --leader PARTITION=ID")
	}
}

// rateText is a rate for people: in the unit in which it is a round number.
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

// timeText is Duration in a table.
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
